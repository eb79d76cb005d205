#include "resources/disk/tool.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/clock.h"

enum { OUTPUT_BYTES_MAX = 4 << 20, LINE_BYTES = 200, DYING_MS = 100 };

/* Exec the tool with /usr/sbin and /sbin added to PATH, since a daemon's PATH may lack them. */
static _Noreturn void exec_tool(const char *const *argv, int output, pid_t parent, struct arena *a)
{
    const char *path = getenv("PATH");

    /* Die with the caller, or the tool could register an old disk key after the next start. */
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != parent || dup2(output, STDOUT_FILENO) < 0 || dup2(output, STDERR_FILENO) < 0)
        _exit(1);
    closefrom(STDERR_FILENO + 1);
    setenv("PATH", arena_printf(a, "%s:/usr/sbin:/sbin", path != NULL ? path : "/usr/bin:/bin"), 1);
    execvp(argv[0], (char *const *)(uintptr_t)argv);
    _exit(TOOL_NOT_FOUND);
}

/* Read a tool's output until end of file. Returns false if `limit_ms` runs out first. */
static bool read_output(int fd, unsigned limit_ms, struct bytes *output)
{
    uint64_t end_ms = clock_boot_ms() + limit_ms, now_ms;

    while ((now_ms = clock_boot_ms()) < end_ms) {
        char piece[4096];

        if (poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, (int)(end_ms - now_ms)) <= 0)
            continue;
        ssize_t n = read(fd, piece, sizeof piece);
        if (n == 0)
            return true;
        if (n > 0 && output->len < OUTPUT_BYTES_MAX)
            bytes_append(output, piece, (size_t)n);
    }
    return false;
}

static struct tool_output wait_for_tool(pid_t child, int fd, unsigned limit_ms, struct arena *a)
{
    struct tool_output r = {TOOL_NO_ANSWER, "timed out"};
    struct bytes output = BYTES_INIT;
    int status = -1;

    if (read_output(fd, limit_ms, &output)) {
        while (waitpid(child, &status, 0) < 0 && errno == EINTR)
            continue;
        r.status = WIFEXITED(status) ? WEXITSTATUS(status) : TOOL_NO_ANSWER;
        r.output = output.len > 0 ? arena_strndup(a, (const char *)output.data, output.len) : "";
    } else {
        kill(child, SIGKILL);
        poll(NULL, 0, DYING_MS);
        waitpid(child, NULL, WNOHANG);
    }
    bytes_release(&output);
    return r;
}

struct tool_output tool_capture(const char *const *argv, unsigned limit_ms, struct arena *a)
{
    pid_t parent = getpid();
    int ends[2];

    if (pipe2(ends, O_CLOEXEC) != 0)
        return (struct tool_output){TOOL_NO_ANSWER, strerror(errno)};
    pid_t child = fork();
    if (child == 0)
        exec_tool(argv, ends[1], parent, a);
    struct tool_output r = {TOOL_NO_ANSWER, strerror(errno)};
    close(ends[1]);
    if (child > 0)
        r = wait_for_tool(child, ends[0], limit_ms, a);
    close(ends[0]);
    return r;
}

const char *tool_output_line(struct tool_output r, struct arena *a)
{
    char *line = arena_alloc(a, strlen(r.output) + 1);
    size_t len = 0;

    for (const char *at = r.output; *at != '\0'; at++) {
        if (*at > ' ' && *at <= '~')
            line[len++] = *at;
        else if (len > 0 && line[len - 1] != ' ')
            line[len++] = ' ';
    }
    if (len > 0 && line[len - 1] == ' ')
        line[--len] = '\0';
    return len == 0 ? "no output" : line + (len > LINE_BYTES ? len - LINE_BYTES : 0);
}
