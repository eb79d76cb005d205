#include "resources/guardian/orphans.h"

#include <criterion/criterion.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mount.h>
#include <sys/wait.h>
#include <unistd.h>

/* Make `source` appear at `dir` for this process and its children only. */
static bool see(const char *source, const char *dir)
{
    return unshare(CLONE_NEWNS) == 0 && mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0 &&
           mount(source, dir, NULL, MS_BIND, NULL) == 0;
}

/* Hide `dir`, as if this process had changed its root. */
static bool lose(const char *dir)
{
    return unshare(CLONE_NEWNS) == 0 && mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0 &&
           chdir("/") == 0 && mount("none", "/tmp", "tmpfs", 0, NULL) == 0 &&
           access(dir, F_OK) != 0;
}

/* Become a service of `dir` and say so. */
static _Noreturn void serve(const char *dir, int ready)
{
    dup2(ready, STDOUT_FILENO);
    setenv(ORPHANS_VARIABLE, dir, 1);
    execl("/bin/sh", "sh", "-c", "echo; exec >&-; read word", (char *)NULL);
    _exit(1);
}

struct service {
    pid_t pid;
    int input; /* The service ends when this end of its pipe is closed. */
};

/* Start a service of `dir`. With `other`, it runs in a container that has that directory there;
 * with `rootless`, it sees no such directory itself, but its parent does. */
static struct service start(const char *dir, const char *other, bool rootless)
{
    int ready[2], input[2];
    struct service s;
    char byte;

    cr_assert_eq(pipe2(ready, O_CLOEXEC), 0);
    cr_assert_eq(pipe2(input, O_CLOEXEC), 0);
    s.pid = fork();
    if (s.pid == 0) {
        dup2(input[0], STDIN_FILENO);
        if (other != NULL && !see(other, dir))
            _exit(1);
        if (!rootless)
            serve(dir, ready[1]);
        pid_t child = fork();
        if (child == 0 && lose(dir))
            serve(dir, ready[1]);
        close_range(3, ~0u, 0); /* This process must not keep the pipes of others open. */
        int status = 0;
        waitpid(child, &status, 0);
        _exit(WIFSIGNALED(status) ? 2 : 0);
    }
    close(ready[1]);
    close(input[0]);
    cr_assert_eq(read(ready[0], &byte, 1), 1);
    close(ready[0]);
    s.input = input[1];
    return s;
}

/* End the service in order. Returns false if something has killed it. */
static bool end(const struct service *s)
{
    int status;

    close(s->input);
    cr_assert_eq(waitpid(s->pid, &status, 0), s->pid);
    return !WIFSIGNALED(status) && WEXITSTATUS(status) != 2;
}

Test(orphans, services_of_nodes_in_containers_are_spared)
{
    char dir[] = "/tmp/holdfast-leftover-XXXXXX", other[] = "/tmp/holdfast-leftover-XXXXXX";

    if (geteuid() != 0 || unshare(CLONE_NEWNS) != 0)
        cr_skip_test("mounts need root");
    cr_assert_not_null(mkdtemp(dir));
    cr_assert_not_null(mkdtemp(other));

    struct service own = start(dir, NULL, false), own_rootless = start(dir, NULL, true);
    struct service foreign = start(dir, other, false), foreign_rootless = start(dir, other, true);

    cr_expect_eq(orphans_kill(dir), 2);
    cr_expect(!end(&own));
    cr_expect(!end(&own_rootless));
    cr_expect(end(&foreign));
    cr_expect(end(&foreign_rootless));
    cr_assert_eq(rmdir(dir), 0);
    cr_assert_eq(rmdir(other), 0);
}
