/* A directory stands for a guest's cgroup, since no test may move a kernel thread. */
#include <criterion/criterion.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/file.h"
#include "base/value.h"
#include "resources/os/cgroup.h"

static void list_thread(const char *path, pid_t thread)
{
    FILE *file = fopen(path, "we");

    cr_assert_not_null(file);
    fprintf(file, "%d\n", (int)thread);
    cr_assert_eq(fclose(file), 0);
}

Test(cgroup_threads, only_a_kernel_thread_may_stay_unfrozen, .timeout = 60)
{
    char dir[] = "/tmp/holdfast-threads-XXXXXX", text[64] = "", *own;
    struct arena a = {0};

    (void)file_read_prefix("/proc/2/wchan", text, sizeof text);
    if (strcmp(text, "kthreadd") != 0 || (own = cgroup_own()) == NULL) {
        cr_skip_test("needs cgroups of version 2, and kernel threads in /proc");
        return;
    }
    const char *real = arena_printf(&a, "%s/threads-test-%d", own, (int)getpid());
    cr_assert(cgroup_make(real) && mkdtemp(dir) != NULL && chdir(dir) == 0 &&
              mkdir("vcpu", 0700) == 0);
    pid_t pid = fork();
    if (pid == 0)
        _exit(pause());
    cr_assert(cgroup_write(real, "cgroup.procs", arena_printf(&a, "%d", (int)pid)));
    list_thread("cgroup.threads", 2);
    list_thread("vcpu/cgroup.threads", pid);
    cr_expect_not(cgroup_threads_are_frozen(dir));
    cr_assert_neq(cgroup_freeze(real), FREEZE_FAILED);
    while (!cgroup_threads_are_frozen(dir))
        poll(NULL, 0, 1);

    cgroup_kill(real);
    waitpid(pid, NULL, 0);
    cgroup_remove(real);
    cr_assert(unlink("vcpu/cgroup.threads") == 0 && rmdir("vcpu") == 0 &&
              unlink("cgroup.threads") == 0 && rmdir(dir) == 0);
    arena_release(&a);
    free(own);
}
