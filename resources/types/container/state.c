#include "resources/types/container/state.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <unistd.h>

#include "base/error.h"
#include "resources/guardian/cleanup/process.h"
#include "resources/schema/quote.h"
#include "resources/types/container/engine.h"
#include "resources/types/container/output.h"

enum { ASK_AGAIN_MS = 20, SIGNAL_BASE = 128, SIGNAL_MAX = 64 };

bool container_exits_within(const struct driver *d, uint32_t wait_ms)
{
    struct hold hold;

    if (!holds_find(d->holds, HOLD_PROCESS, &hold))
        return true;
    int fd = hold_process_open(&hold);
    if (fd < 0)
        return errno == ESRCH;
    bool exited = driver_wait_readable(fd, wait_ms);
    close(fd);
    return exited;
}

static const char *describe_failed_health_check(const json_t *health, struct arena *a)
{
    const json_t *runs = json_object_get(health, "Log");
    const char *said =
        json_text(json_object_get(json_array_get(runs, json_array_size(runs) - 1), "Output"));

    return arena_printf(a, "the container's health check fails%s", quote_as_suffix(said, a));
}

static bool is_just_thawed;

void container_record_thaw(void)
{
    is_just_thawed = true;
}

static bool failures_may_be_due_to_freeze(const json_t *health)
{
    static int excused; /* Failed checks to ignore: those before the thaw, and one in progress. */
    int streak = (int)json_number_value(json_object_get(health, "FailingStreak"));

    if (is_just_thawed)
        excused = streak + 1;
    else if (streak != excused && streak != excused - 1)
        excused = 0;
    is_just_thawed = false;
    return streak > 0 && streak <= excused;
}

enum health container_query_health(struct driver *d, const char *id, const char **ret_text)
{
    struct engine_answer a = engine_call_container(d, "GET", id, "/json", ENGINE_BRIEF_MS);
    const json_t *health = json_nested(a.body, "State", "Health");
    const char *status = json_text(json_object_get(health, "Status"));

    *ret_text = a.text;
    if (!a.ok)
        return HEALTH_UNKNOWN;
    if (json_is_true(json_nested(a.body, "State", "Paused"))) {
        *ret_text = "the container is paused";
        return HEALTH_BAD;
    }
    if (failures_may_be_due_to_freeze(health))
        return HEALTH_OUTDATED;
    if (strcmp(status, "unhealthy") == 0) {
        *ret_text = describe_failed_health_check(health, &d->call);
        return HEALTH_BAD;
    }
    if (strcmp(status, "healthy") == 0)
        return HEALTH_GOOD;
    return strcmp(status, "starting") == 0 ? HEALTH_STARTING : HEALTH_UNCHECKED;
}

static enum driver_outcome fail_with_exit_status(const json_t *container)
{
    int status = (int)json_number_value(json_nested(container, "State", "ExitCode"));
    /* Docker sets OOMKilled permanently when any process of the container is OOM-killed. */
    bool had_oom_kill = json_is_true(json_nested(container, "State", "OOMKilled"));

    if (had_oom_kill && status == SIGNAL_BASE + SIGKILL)
        return driver_fail(
            ERROR_NOT_ENOUGH_MEMORY,
            "the container ran out of memory and exited with status %d; raise MemoryLimit", status);
    /* The engines report a signal as the status 128 + its number, as a shell does. */
    if (status > SIGNAL_BASE && status <= SIGNAL_BASE + SIGNAL_MAX)
        return driver_fail(ERROR_RESOURCE_FAILED,
                           "the container was killed by signal %d (status %d)",
                           status - SIGNAL_BASE, status);
    return driver_fail(ERROR_RESOURCE_FAILED, "the container exited with status %d%s", status,
                       had_oom_kill ? "; the OOM killer had hit one of its processes at some time"
                                    : "");
}

static bool response_shows_exit(const struct engine_answer *a)
{
    return a->ok && !json_is_true(json_nested(a->body, "State", "Running"));
}

/* Inspect an exited container. The engine learns of the exit a moment later than the kernel. */
static struct engine_answer inspect_exited_container(struct driver *d, const char *id)
{
    for (uint64_t end_ms = driver_clock_ms() + ENGINE_BRIEF_MS;; poll(NULL, 0, ASK_AGAIN_MS)) {
        struct engine_answer a = engine_call_container(d, "GET", id, "/json", ENGINE_BRIEF_MS);

        if (!a.ok || response_shows_exit(&a) || driver_clock_ms() >= end_ms)
            return a;
    }
}

int container_query_crash_signal(struct driver *d, const char *id)
{
    struct engine_answer a = inspect_exited_container(d, id);
    int number = (int)json_number_value(json_nested(a.body, "State", "ExitCode")) - SIGNAL_BASE;
    bool is_crash = number == SIGKILL || number == SIGSEGV || number == SIGBUS ||
                    number == SIGILL || number == SIGFPE || number == SIGABRT;

    return response_shows_exit(&a) && is_crash ? number : 0;
}

enum driver_outcome fail_because_container_exited(struct driver *d, const char *id)
{
    struct engine_answer a;

    driver_progress(3 * ENGINE_BRIEF_MS,
                    "the container engine to report the container's exit status");
    output_await_log_follower(d);
    a = inspect_exited_container(d, id);
    if (response_shows_exit(&a))
        return fail_with_exit_status(a.body);
    return driver_fail(
        ERROR_RESOURCE_FAILED, "the container's process is gone, and %s",
        a.ok ? "the engine has not noticed that, or reports PIDs from another PID namespace"
             : a.text);
}
