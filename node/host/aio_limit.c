#include "node/host/aio_limit.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/file.h"
#include "base/log/log.h"

enum { CHECK_MS = 600000, WARN_PERCENT = 90 };

static bool read_number(const char *dir, const char *name, uint64_t *ret)
{
    char path[200];

    snprintf(path, sizeof path, "%s/%s", dir, name);
    return file_read_number(path, ret);
}

void aio_limit_check(struct aio_limit *r, const char *dir)
{
    bool had_warned = r->text[0] != '\0';
    uint64_t used, most;

    if (!read_number(dir, "aio-nr", &used) || !read_number(dir, "aio-max-nr", &most))
        return;
    r->text[0] = '\0';
    if (used >= most / 100 * WARN_PERCENT)
        snprintf(r->text, sizeof r->text,
                 "programs use %" PRIu64 " of the %" PRIu64
                 " asynchronous I/O requests that this machine allows, and holdfastd needs some "
                 "for its Raft log: allow more with `sysctl -w fs.aio-max-nr=%" PRIu64 "`",
                 used, most, 2 * most);
    if (r->text[0] != '\0' && !had_warned)
        log_warn("disk", "%s", r->text);
    if (r->text[0] == '\0' && had_warned)
        log_info("disk", "enough asynchronous I/O requests (fs.aio-max-nr) are available again");
}

static void on_aio_check_timer(uv_timer_t *timer)
{
    aio_limit_check(timer->data, "/proc/sys/fs");
}

void aio_limit_open(struct aio_limit *r, uv_loop_t *loop)
{
    *r = (struct aio_limit){0};
    uv_timer_init(loop, &r->timer);
    r->timer.data = r;
    uv_timer_start(&r->timer, on_aio_check_timer, CHECK_MS, CHECK_MS);
    on_aio_check_timer(&r->timer);
}

void aio_limit_close(struct aio_limit *r)
{
    uv_close((uv_handle_t *)&r->timer, NULL);
}

const char *aio_limit_get_warning(const struct aio_limit *r)
{
    return r->text[0] != '\0' ? r->text : NULL;
}
