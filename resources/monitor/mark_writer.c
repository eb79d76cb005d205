#include "resources/monitor/mark_writer.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/array.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/os/reset_mark.h"
#include "base/os/spawn.h"
#include "resources/os/process_setup.h"
#include "resources/os/realtime.h"

struct mark_writer {
    const char *dir;
    int link;                                             /* -1: no writing process. */
    enum { ASKED_NOTHING, ASKED_CLEAR, ASKED_SET } asked; /* The last request sent. */
    unsigned unanswered;
    uint32_t code; /* Result in the last answer. */
    bool stuck;    /* The last wait for an answer timed out. */
};

static uint32_t set_or_clear_marker(const char *dir, bool set)
{
    return set ? reset_mark_set(dir) : reset_mark_clear(dir);
}

/* ------------------------------------------------------------------ the process */

/* Wait for the next request, and set the marker file again whenever it has vanished. */
static void keep_marker_set(const char *dir, int link)
{
    enum { CHECK_MS = 500 };

    while (poll(&(struct pollfd){.fd = link, .events = POLLIN}, 1, CHECK_MS) == 0)
        (void)reset_mark_set(dir);
}

static _Noreturn void serve_requests(const char *dir, int link)
{
    bool set;

    while (recv(link, &set, sizeof set, 0) == sizeof set) {
        uint32_t code = set_or_clear_marker(dir, set);
        if (send(link, &code, sizeof code, MSG_NOSIGNAL) < 0 && set)
            (void)reset_mark_clear(dir);
        else if (set && code == 0)
            keep_marker_set(dir, link);
    }
    _exit(0);
}

static _Noreturn void writer_main(const char *dir)
{
    static const int ignored[] = {SIGHUP, SIGINT, SIGTERM, SIGPIPE};

    for (size_t i = 0; i < COUNT(ignored); i++)
        signal(ignored[i], SIG_IGN);
    self_set_process_title("hf-mark", NULL);
    realtime_follow();
    serve_requests(dir, STDIN_FILENO);
}

/* Start the marker file's writer process. Returns whether it runs. Like the process of
 * base/log/writer.h, it is not a child of this process. */
static bool start_detached_writer(const char *dir, int link, int lock_fd)
{
    const struct spawn_plan plan = {.input = spawn_fd(link),
                                    .passed = spawn_fd(lock_fd),
                                    .closes_others = true,
                                    .is_detached = true,
                                    .limit_ms = SPAWN_FOREVER};
    struct spawn child;

    if (spawn_fork(&child, &plan))
        writer_main(dir);
    return spawn_wait(&child, SPAWN_FOREVER) && child.status == 0;
}

/* ------------------------------------------------------------------- the monitor */

struct mark_writer *mark_writer_open(const char *dir, int lock_fd)
{
    struct mark_writer *w = xcalloc(1, sizeof *w);
    int ends[2];

    *w = (struct mark_writer){.dir = dir, .link = -1};
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0)
        return w;
    if (start_detached_writer(dir, ends[1], lock_fd))
        w->link = ends[0];
    else
        close(ends[0]);
    close(ends[1]);
    return w;
}

static void disconnect_writer(struct mark_writer *w)
{
    if (w->link >= 0)
        close(w->link);
    w->link = -1;
    w->unanswered = 0;
}

static void read_answers(struct mark_writer *w, int ms)
{
    struct pollfd answer = {.fd = w->link, .events = POLLIN};

    while (w->unanswered > 0 && poll(&answer, 1, ms) > 0) {
        if (recv(w->link, &w->code, sizeof w->code, MSG_DONTWAIT) == sizeof w->code)
            w->unanswered--;
        else
            disconnect_writer(w);
    }
}

static void send_request(struct mark_writer *w, bool set)
{
    if (send(w->link, &set, sizeof set, MSG_NOSIGNAL | MSG_DONTWAIT) == sizeof set) {
        w->asked = set ? ASKED_SET : ASKED_CLEAR;
        w->unanswered++;
    } else if (errno != EAGAIN) {
        disconnect_writer(w);
    }
}

uint32_t mark_writer_set_or_clear(struct mark_writer *w, bool set)
{
    const int request = set ? ASKED_SET : ASKED_CLEAR;

    read_answers(w, 0);
    w->stuck = w->stuck && w->unanswered > 0;
    bool has_failed = w->unanswered == 0 && w->code != 0;
    if (w->link >= 0 && ((int)w->asked != request || has_failed))
        send_request(w, set);
    read_answers(w, w->stuck ? 0 : MARK_WRITER_WAIT_MS);
    w->stuck = w->unanswered > 0;
    if (w->link < 0)
        return set_or_clear_marker(w->dir, set);
    /* Report "pending" also if the request was never sent, as a long hang had filled the socket.
     * `w->code` is then the result of an earlier request. */
    return w->stuck || (int)w->asked != request ? ERROR_IO_PENDING : w->code;
}

const char *mark_writer_dir(const struct mark_writer *w)
{
    return w->dir;
}

void mark_writer_close(struct mark_writer *w)
{
    if (w == NULL)
        return;
    disconnect_writer(w);
    free(w);
}
