#include "resources/os/subprocess.h"

#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/memory.h"
#include "base/os/spawn.h"

enum { DRAIN_MS = 1000 }; /* How long to wait for remaining output after the program exits. */

_Static_assert((int)SUBPROCESS_PASSED_FD == (int)SPAWN_PASSED_FD, "the same descriptor");

struct subprocess {
    struct subprocess_plan plan;
    struct spawn child;
    uv_timer_t timer;
    uv_poll_t poll;
    bool polls; /* `poll` was initialized. */
};

static void on_timer_closed(uv_handle_t *handle)
{
    struct subprocess *e = handle->data;
    const struct spawn *s = &e->child;

    e->plan.done(s->error != 0   ? SUBPROCESS_NOT_STARTED
                 : s->timed_out  ? SUBPROCESS_TIMED_OUT
                 : s->status < 0 ? SUBPROCESS_SIGNALLED
                                 : s->status,
                 e->plan.data);
    free(e);
}

static void on_poll_closed(uv_handle_t *handle)
{
    struct subprocess *e = handle->data;

    uv_close((uv_handle_t *)&e->timer, on_timer_closed);
}

static bool is_closing(const struct subprocess *e)
{
    return !e->polls || uv_is_closing((const uv_handle_t *)&e->poll);
}

static void close_handles(struct subprocess *e)
{
    uv_timer_stop(&e->timer);
    if (!is_closing(e))
        uv_close((uv_handle_t *)&e->poll, on_poll_closed);
}

static void on_timer(uv_timer_t *timer)
{
    struct subprocess *e = timer->data;

    if (spawn_poll(&e->child, 0))
        close_handles(e);
    else /* libuv's clock may be ahead of the child's, and must not make the loop spin. */
        uv_timer_start(timer, on_timer, spawn_idle_ms(&e->child) + UINT64_C(1), 0);
}

static void on_readable(uv_poll_t *poll, int, int)
{
    struct subprocess *e = poll->data;

    on_timer(&e->timer);
}

static void on_printed(int fd, const char *text, size_t len, void *data)
{
    const struct subprocess_plan *p = &((struct subprocess *)data)->plan;

    if (p->printed != NULL)
        p->printed(fd == STDERR_FILENO, text, len, p->data);
    else if (fd == STDOUT_FILENO && p->text != NULL)
        strncat(p->text, text, MIN(len, p->text_size - 1 - strlen(p->text)));
    else if (fd == STDOUT_FILENO && p->output->len < p->output_bytes_max)
        bytes_append(p->output, text, len);
}

void subprocess_kill(struct subprocess *e)
{
    spawn_kill(&e->child);
    if (!is_closing(e))
        uv_timer_start(&e->timer, on_timer, 0, 0);
}

void subprocess_abandon(struct subprocess *e)
{
    spawn_kill(&e->child);
    close_handles(e);
    spawn_release(&e->child);
}

int subprocess_start(uv_loop_t *loop, const struct subprocess_plan *plan, struct subprocess **ret)
{
    struct subprocess *e = *ret = xcalloc(1, sizeof *e);

    e->plan = *plan;
    uv_timer_init(loop, &e->timer);
    e->timer.data = e;
    const struct spawn_plan child_plan = {.argv = (const char *const *)plan->args,
                                          .environment = plan->environment,
                                          .data = e,
                                          .input = plan->input != NULL ? SPAWN_PIPE : SPAWN_NULL,
                                          .output = SPAWN_PIPE,
                                          .errors = SPAWN_PIPE,
                                          .passed = plan->passed_fd,
                                          .directory = "/",
                                          .feed = plan->input,
                                          .printed = on_printed,
                                          .group = SPAWN_OWN_SESSION,
                                          .limit_ms = plan->timeout_ms,
                                          .kills_leftovers = true,
                                          .drain_ms = DRAIN_MS};
    /* Until its exec, the child has copies of this process's sockets and file locks. */
    int rc = -spawn_start_and_await(&e->child, &child_plan);

    if (rc == 0 && (rc = uv_poll_init(loop, &e->poll, e->child.fd)) != 0) {
        spawn_kill(&e->child);
        spawn_release(&e->child);
    }
    if (rc != 0) {
        uv_close((uv_handle_t *)&e->timer, on_timer_closed);
        return rc;
    }
    e->polls = true;
    e->poll.data = e;
    uv_poll_start(&e->poll, UV_READABLE, on_readable);
    uv_timer_start(&e->timer, on_timer, 0, 0);
    return 0;
}
