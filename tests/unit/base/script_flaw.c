#include "base/os/script_flaw.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

static const char *flaw_of(const char *text)
{
    int fd = memfd_create("script", 0);
    char path[32];

    cr_assert_eq(write(fd, text, strlen(text)), (ssize_t)strlen(text));
    snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    const char *flaw = script_flaw(path);
    close(fd);
    return flaw != NULL ? flaw : "";
}

Test(script_flaw, the_cause_is_named)
{
    cr_expect(strstr(flaw_of("#!/bin/sh\r\ntrue\r\n"), "CR LF"));
    cr_expect(strstr(flaw_of("#!/usr/bin/env bash\r\n"), "CR LF"));
    cr_expect(strstr(flaw_of("exit 0\r\n"), "CR LF"));
    cr_expect(strstr(flaw_of("\uFEFF#!/bin/sh\n"), "byte order mark"));
    cr_expect(strstr(flaw_of("\xFF\xFE#"), "UTF-16"));
    cr_expect(strstr(flaw_of("#! /no/such/python -u\n"), "interpreter"));
}

Test(script_flaw, good_programs_have_none)
{
    cr_expect_str_empty(flaw_of("#!/bin/sh -e\nprintf '\r'\n"));
    cr_expect_str_empty(flaw_of("true"));
    cr_expect_null(script_flaw("/bin/sh"));
    cr_expect_null(script_flaw("/no/such"));
}
