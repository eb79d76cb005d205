/* A fuzz target for what a driver says to its monitor. The input's first byte is the state of the
 * resource. Each message follows as five bytes (news, call, value, code, length) and its text. The
 * handler's guardian is played by the functions here, so no process is made. */
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/text.h"
#include "resources/driver/handler/driven_private.h"
#include "tests/fuzz/fuzz.h"

enum { HEAD_BYTES = 5, TEXT_FILLS = 255 };

/* ------------------------------------------------------------------ guardian */

struct guardian *guardian_start(struct guardians *gs, const struct guardian_plan *plan,
                                const struct guardian_events *events, void *data)
{
    (void)gs, (void)plan, (void)events, (void)data;
    abort(); /* The resource holds nothing, so it needs no second guardian. */
}

#define IGNORE(name)              \
    void name(struct guardian *g) \
    {                             \
        (void)g;                  \
    }
IGNORE(guardian_free)
IGNORE(guardian_go_on)
IGNORE(guardian_kill)
IGNORE(guardian_kill_at_once)
IGNORE(guardian_kill_driver)
IGNORE(guardian_kill_control_command)
IGNORE(guardian_release)
IGNORE(guardian_suspend)
IGNORE(guardian_resume)

void guardian_allow_suspension(struct guardian *g, uint32_t limit_ms)
{
    (void)g, (void)limit_ms;
}

bool guardian_control(struct guardian *g, const struct guardian_control *control)
{
    (void)g, (void)control;
    abort(); /* Controls do not take the driver's link. */
}

void guardian_stop(struct guardian *g, bool terminate)
{
    (void)g, (void)terminate;
}

void guardian_run(struct guardian *g, enum guardian_command command)
{
    (void)g, (void)command;
}

/* ------------------------------------------------------------------- monitor */

/* A text goes on into the replicated state and the log. */
static void check_text(const char *text)
{
    MUST(utf8_is_valid(text, strlen(text)) && strpbrk(text, "\n\033") == NULL);
}

static void on_status(enum handler_status status, uint32_t code, const char *text, void *data)
{
    bool *has_failed = data;

    (void)code;
    check_text(text);
    MUST(!*has_failed); /* A failure is the last report before terminate(). */
    *has_failed = status != HANDLER_ONLINE && status != HANDLER_STAYS_ONLINE;
}

static void on_verdict(bool verdict, const char *text, void *data)
{
    (void)verdict, (void)data;
    check_text(text);
}

static void on_notice(unsigned topic, bool warns, const char *text, void *data)
{
    MUST(topic < HANDLER_TOPICS);
    on_verdict(warns, text, data);
}

static void on_suspension(enum suspension_news news, const char *text, void *data)
{
    (void)data;
    MUST(news == SUSPENSION_RATED); /* The resource is not suspended, so it cannot resume. */
    check_text(text);
}

static void on_guard(const struct disk_report *report, void *data)
{
    (void)data;
    MUST(report->guard < DISK_GUARD_COUNT);
    check_text(report->why);
}

static uint32_t hold_watchdog(char *message, size_t size, void *data)
{
    (void)data;
    memset(message, 0, size); /* The sanitizer checks that the buffer has this size. */
    return 0;
}

static void on_checkpoint(uint32_t checkpoint, void *data)
{
    (void)checkpoint, (void)data;
}

static void on_locked(const char *reason, void *data)
{
    (void)reason, (void)data;
}

static void on_guest_use(uint32_t memory_mib, const char *links, void *data)
{
    (void)memory_mib, (void)data;
    check_text(links);
}

static void on_pid(long pid, void *data)
{
    (void)pid, (void)data;
}

static void on_clock_changed(void *data)
{
    (void)data;
}

static void say_all(struct handler *h, const uint8_t *data, size_t size)
{
    for (size_t len; size >= HEAD_BYTES; data += HEAD_BYTES + len, size -= HEAD_BYTES + len) {
        struct driver_message m = {
            .news = data[0], .number = data[1], .value = data[2], .code = data[3]};

        len = data[4] < size - HEAD_BYTES ? data[4] : size - HEAD_BYTES;
        if (data[4] == TEXT_FILLS)
            memset(m.text, 'x', sizeof m.text);
        memcpy(m.text, data + HEAD_BYTES, len);
        MUST(send(h->driver.link_fd, &m, sizeof m, MSG_DONTWAIT) == sizeof m);
        driven_on_readable(&h->poll, 0, UV_READABLE);
        if (driven_is_failed_or_killing(h))
            return;
        if (h->state == DRIVEN_ONLINE && h->check == 0)
            driven_handler.is_alive(h);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct handler_events events = {.status = on_status,
                                                 .checkpoint = on_checkpoint,
                                                 .locked = on_locked,
                                                 .embedded = on_verdict,
                                                 .guest_use = on_guest_use,
                                                 .guest_files = on_checkpoint,
                                                 .alive = on_verdict,
                                                 .notice = on_notice,
                                                 .guard = on_guard,
                                                 .hold_watchdog = hold_watchdog,
                                                 .suspension = on_suspension,
                                                 .pid = on_pid};
    bool has_failed = false;
    static const struct resource_clock_events clock_events = {.changed = on_clock_changed};
    struct resource_clock clock;
    const struct handler_context context = {.loop = uv_default_loop(),
                                            .clock = &clock,
                                            .resource = "r",
                                            .events = &events,
                                            .data = &has_failed};
    struct handler *h;
    int link[2];

    if (size == 0)
        return 0;
    fuzz_quiet();
    MUST(socketpair(AF_UNIX, SOCK_SEQPACKET, 0, link) == 0);
    resource_clock_init(&clock, context.loop, NULL, &clock_events, NULL);
    h = driven_handler.open(&context);
    h->state = (enum driven_state)(data[0] % (DRIVEN_STOPPING + 1));
    h->link = link[0];
    h->driver.link_fd = link[1];
    uv_poll_init(context.loop, &h->poll, h->link);
    h->poll.data = h;
    h->open_handles++;
    say_all(h, data + 1, size - 1);
    driven_handler.close(h);
    uv_close((uv_handle_t *)&clock.handle, NULL);
    uv_run(context.loop, UV_RUN_DEFAULT);
    return 0;
}
