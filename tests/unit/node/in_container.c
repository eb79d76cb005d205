#include "node/host/in_container.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static void put(const char *name, const char *text)
{
    FILE *f = fopen(name, "w");

    cr_assert_not_null(f);
    fputs(text, f);
    fclose(f);
}

Test(in_container, ends_with_the_child_of_an_init_for_one)
{
    char dir[] = "/tmp/holdfast-proc-XXXXXX";

    cr_assert_not_null(mkdtemp(dir));
    cr_assert_eq(chdir(dir), 0);
    mkdir("1", 0700);
    mkdir("7", 0700);
    put("1/comm", "tini\n");
    put("7/stat", "7 (a) R) S 1 7 7 0 -1\n");
    cr_expect(container_exits_with_process(dir, 7));
    cr_expect(container_exits_with_process(dir, 1));
    cr_expect_not(container_exits_with_process(dir, 8), "there is none");
    cr_expect_not(container_exits_with_process(dir, 0), "there is no supervisor");
    put("1/comm", "systemd\n");
    cr_expect_not(container_exits_with_process(dir, 7));
    put("1/comm", "tini\n");
    put("7/stat", "7 (holdfastd) S 12 7 7 0 -1\n");
    cr_expect_not(container_exits_with_process(dir, 7), "a shell started it");
    unlink("1/comm");
    unlink("7/stat");
    rmdir("1");
    rmdir("7");
    cr_expect_eq(rmdir(dir), 0);
}
