#include "base/os/process.h"

#include <criterion/criterion.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

static int file_with(const char *text)
{
    int fd = memfd_create("text", 0);

    cr_assert_eq(pwrite(fd, text, strlen(text), 0), (ssize_t)strlen(text));
    return fd;
}

Test(process, a_name_does_not_shift_the_fields)
{
    int fd =
        file_with("1 (a) Z\n9 ) S 4 5 6 7 -8 9 10 11 12 13 14 15 16 17 18 19 20 21 22 23 24\n");
    struct process_stat s;
    char path[32];

    snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    cr_assert(process_read_stat_file(path, &s));
    cr_expect(!s.is_zombie && s.parent == 4 && s.group == 5 && s.threads == 20);
    cr_expect(s.start_ticks == 22 && s.virtual_bytes == 23 && s.resident_pages == 24);
    cr_expect(!process_stat(0, &s) && errno == ESRCH);
    close(fd);
}

Test(process, a_program_gets_its_streams_environment_and_group)
{
    const struct process_plan plan = {.path = "/bin/sh",
                                      .environment = (char *[]){"A=out", NULL},
                                      .input = file_with("echo $A; echo error >&2"),
                                      .output = file_with(""),
                                      .own_group = true};
    struct process_stat s;
    char text[16] = "";
    siginfo_t info;
    pid_t pid;

    cr_assert_eq(process_spawn(&plan, &pid), 0);
    cr_assert_eq(waitid(P_PID, (id_t)pid, &info, WEXITED | WNOWAIT), 0);
    cr_expect(process_stat(pid, &s) && s.is_zombie && s.parent == getpid() && s.group == pid);
    waitpid(pid, NULL, 0);
    cr_expect_gt(pread(plan.output, text, sizeof text - 1, 0), 0);
    cr_expect_str_eq(text, "out\nerror\n");
    close(plan.input);
    close(plan.output);
}

Test(process, a_program_is_searched_and_gets_its_arguments_and_a_session)
{
    const struct process_plan plan = {
        .path = "sh",
        .arguments = (const char *[]){"sh", "-c", "cat; echo $0; echo >&2", "word", NULL},
        .input = -1,
        .output = file_with(""),
        .keeps_stderr = true,
        .own_session = true};
    char text[16] = "";
    siginfo_t info;
    pid_t pid;

    cr_assert_eq(process_spawn(&plan, &pid), 0);
    cr_assert_eq(waitid(P_PID, (id_t)pid, &info, WEXITED | WNOWAIT), 0);
    cr_expect_eq(getsid(pid), pid);
    waitpid(pid, NULL, 0);
    cr_expect_gt(pread(plan.output, text, sizeof text - 1, 0), 0);
    cr_expect_str_eq(text, "word\n");
    close(plan.output);
}
