#include "resources/types/container/output.h"

#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <sys/file.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/os/spawn.h"
#include "resources/guardian/cleanup/process.h"
#include "resources/guardian/guardian.h"
#include "resources/types/container/engine.h"

enum { FRAME_HEAD_BYTES = 8, RECONNECT_MS = 1000, FINISH_STEP_MS = 5 };

struct follower {
    const struct container_facts *facts;
    struct timespec since; /* When the last output arrived. */
};

/* A log frame has four bytes that name the stream, four bytes of length, and then the text. */
static void on_container_output(struct bytes *arrived, void *data)
{
    struct follower *f = data;
    size_t used = f->facts->has_terminal ? arrived->len : 0;

    clock_gettime(CLOCK_REALTIME, &f->since);
    (void)file_write_all(STDERR_FILENO, arrived->data, used);
    while (arrived->len - used >= FRAME_HEAD_BYTES) {
        const uint8_t *head = arrived->data + used;
        size_t len = (size_t)big_endian(head + 4, 4);

        if (arrived->len - used - FRAME_HEAD_BYTES < len)
            break;
        (void)file_write_all(STDERR_FILENO, head + FRAME_HEAD_BYTES, len);
        used += FRAME_HEAD_BYTES + len;
    }
    bytes_consume(arrived, used);
}

static _Noreturn void run_log_follower(struct driver *d, struct follower *f)
{
    struct pollfd process = {.fd = -1, .events = POLLIN};
    struct engine_request request = {.method = "GET", .receive = on_container_output, .data = f};
    struct engine_answer answer;
    struct hold hold;

    if (holds_find(d->holds, HOLD_PROCESS, &hold))
        process.fd = hold_process_open(&hold);
    do {
        arena_release(&d->call);
        request.path = arena_printf(
            &d->call, "/containers/%s/logs?stdout=1&stderr=1&follow=1&since=%" PRId64 ".%09ld",
            f->facts->id, (int64_t)f->since.tv_sec, f->since.tv_nsec);
        answer = engine_call_api(d, &request);
    } while (process.fd >= 0 && poll(&process, 1, RECONNECT_MS) == 0);
    if (!answer.ok && answer.status != HTTP_NOT_FOUND)
        driver_log("the container's output may be incomplete: %s", answer.text);
    _exit(0);
}

/* Take the lock that the log follower process holds until it exits. Returns an fd, or -1. */
static int take_log_follower_lock(const struct driver *d)
{
    /* Open the file again: all processes share the inherited descriptor, and so its lock. */
    char path[32];
    int fd;

    snprintf(path, sizeof path, "/proc/self/fd/%d", d->holds);
    fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) != 0) {
        close(fd);
        return -1;
    }
    return fd;
}

void output_start_copy(struct driver *d, const struct container_facts *facts, uint64_t since_ms)
{
    struct follower f = {facts, {(time_t)(since_ms / 1000), (long)(since_ms % 1000) * 1000000}};
    int fd = take_log_follower_lock(d);
    struct spawn child;

    if (fd < 0)
        return;
    spawn_reap_all(NULL); /* Reap an earlier log follower process. */
    /* Leave the driver's process group, which is killed when the driver exits. */
    if (spawn_fork(&child,
                   &(struct spawn_plan){.group = SPAWN_OWN_GROUP, .limit_ms = SPAWN_FOREVER})) {
        close(GUARDIAN_DRIVER_LINK);
        run_log_follower(d, &f);
    }
    spawn_release(&child);
    close(fd);
}

void output_await_log_follower(struct driver *d)
{
    uint64_t end_ms = clock_boot_ms() + ENGINE_BRIEF_MS;
    int fd;

    while ((fd = take_log_follower_lock(d)) < 0 && clock_boot_ms() < end_ms)
        poll(NULL, 0, FINISH_STEP_MS);
    if (fd >= 0)
        close(fd);
}
