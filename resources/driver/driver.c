#include "resources/driver/driver.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <time.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/file.h"
#include "base/memory.h"
#include "base/os/limit_clock.h"
#include "net/msgpack.h"
#include "resources/driver/handler/service_variables.h"
#include "resources/driver/private.h"
#include "resources/driver/program.h"
#include "resources/driver/secrets.h"
#include "resources/driver/service_guard.h"
#include "resources/driver/standby_question.h"
#include "resources/guardian/cleanup/mount_table.h"
#include "resources/guardian/guardian.h"
#include "resources/os/machine_kind.h"
#include "resources/schema/disk_order.h"
#include "resources/schema/quote.h"

enum { LOG_LINE_BYTES = 1024, LOG_PATIENCE_NS = 250 * 1000 * 1000 };
enum { WATCHED_MAX = 4, UNDO_GROWTH = 4, UNDO_ENOUGH_MS = 60000 };
/* A stop leaves 1/10 of the TerminateBudget, at most 1 s, for killing the remaining processes. */
enum { RESERVE_PARTS = 10, RESERVE_MS_MAX = 1000 };

/* Each driver process serves one resource, so its state is in static variables. */
static struct driver_message answer;
static bool answer_is_for_log;
static bool answer_deviates; /* The call succeeded, but not as requested: driver_deviate(). */
static struct pollfd watched[1 + WATCHED_MAX]; /* [0]: socket to the monitor process. */
static unsigned watched_count = 1;
static uint64_t wake_ms;     /* When to call the driver's wake(); 0: never. */
static _Atomic bool serving; /* False in clean_up(), where no monitor process listens. */
static bool in_maintenance, wakes_for_maintenance, has_client_lock;
static uint64_t client_lock_ended_ms;
static struct driver_message notices[DRIVER_TOPICS]; /* Last notice of each topic; zeroed: none. */
static pid_t reported_pid;
static struct disk_report prediction;  /* Disk protection that a start would get. */
static const char *log_reference = ""; /* Replaces the quotes in messages to the monitor. */

/* ------------------------------------------------------------ to the monitor */

/* Like vsnprintf(). The secrets are redacted before the text is truncated: a part of one would not
 * be found afterwards. */
__attribute__((format(printf, 3, 0))) static void format_redacted(char *text, size_t size,
                                                                  const char *format, va_list list)
{
    char *whole;

    if (vasprintf(&whole, format, list) < 0)
        abort(); /* No memory is left. */
    char *redacted = driver_secrets_redact(whole, false);
    snprintf(text, size, "%s", redacted);
    free(redacted);
    free(whole);
}

static void write_log_line(char *text)
{
    struct timespec now;
    struct tm parts;
    char when[32];

    message_reveal_quotes(text);
    clock_gettime(CLOCK_REALTIME, &now);
    strftime(when, sizeof when, "%FT%T", gmtime_r(&now.tv_sec, &parts));
    dprintf(2, "%s.%03ldZ holdfast: %s\n", when, now.tv_nsec / 1000000, text);
}

static void *write_and_free_log_line(void *text)
{
    write_log_line(text);
    free(text);
    return NULL;
}

/* Log a message before it is sent: the driver may be killed as soon as it has reported a stop or a
 * failure. Wait only briefly, because the log's disk may hang. */
static void log_before_sending(const char *text)
{
    char *line = xstrdup(text);
    struct timespec end;
    pthread_t writer;

    if (pthread_create(&writer, NULL, write_and_free_log_line, line) != 0) {
        write_and_free_log_line(line);
        return;
    }
    clock_gettime(CLOCK_REALTIME, &end);
    end.tv_sec += (end.tv_nsec + LOG_PATIENCE_NS) / 1000000000;
    end.tv_nsec = (end.tv_nsec + LOG_PATIENCE_NS) % 1000000000;
    if (pthread_timedjoin_np(writer, NULL, &end) != 0)
        pthread_detach(writer);
}

/* Only the log keeps the quotes of a message. */
static void log_if_quoting(const char *text)
{
    if (message_has_quote(text))
        log_before_sending(text);
}

static void send_without_quotes(enum driver_news news, uint32_t value, uint32_t code,
                                const char *text)
{
    struct driver_message m = {.news = news, .number = answer.number, .value = value, .code = code};
    struct arena a = {0};

    snprintf(m.text, sizeof m.text, "%s", message_replace_quotes(text, log_reference, &a));
    arena_release(&a);
    while (serving && send(GUARDIAN_DRIVER_LINK, &m, sizeof m, MSG_NOSIGNAL) < 0 && errno == EINTR)
        continue;
}

static void send_to_monitor(enum driver_news news, uint32_t value, uint32_t code, const char *text)
{
    log_if_quoting(text);
    send_without_quotes(news, value, code, text);
}

enum driver_outcome driver_set_answer(enum driver_outcome outcome, uint32_t code,
                                      const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    format_redacted(answer.text, sizeof answer.text, format, arguments);
    va_end(arguments);
    answer.code = code;
    answer_deviates = outcome == DRIVER_DONE && code != 0;
    return outcome;
}

enum driver_outcome driver_fail_without_recheck(bool thorough)
{
    answer.code = ERROR_RESOURCE_FAILED; /* All failed health checks report this code. */
    return thorough ? DRIVER_BROKEN : DRIVER_FAILED;
}

enum driver_outcome driver_refuse_unprivileged(const char *why)
{
    return why == NULL ? DRIVER_DONE
                       : driver_set_answer(DRIVER_NOT_HERE, ERROR_ACCESS_DENIED, "%s", why);
}

void driver_log_answer(void)
{
    answer_is_for_log = true;
}

void driver_append_answer(const char *format, ...)
{
    size_t len = strlen(answer.text);
    va_list arguments;

    va_start(arguments, format);
    format_redacted(answer.text + len, sizeof answer.text - len, format, arguments);
    va_end(arguments);
}

void driver_progress(uint32_t wait_ms, const char *format, ...)
{
    char text[DRIVER_TEXT_BYTES];
    va_list arguments;

    va_start(arguments, format);
    format_redacted(text, sizeof text, format, arguments);
    va_end(arguments);
    send_to_monitor(DRIVER_PROGRESS, wait_ms, 0, text);
}

void driver_report_pid(pid_t pid)
{
    reported_pid = pid;
    send_to_monitor(DRIVER_PID, (uint32_t)pid, 0, "");
}

void driver_report_embedded_failure(bool failed, const char *text)
{
    char *redacted = driver_secrets_redact(text, false);

    send_to_monitor(DRIVER_EMBEDDED, failed, 0, redacted);
    free(redacted);
}

static void send_report_if_changed(struct driver_message *last, enum driver_news news,
                                   uint32_t value, const char *text)
{
    struct driver_message m = {.news = news, .value = value};
    char *redacted = driver_secrets_redact(text != NULL ? text : "", false);

    snprintf(m.text, sizeof m.text, "%s", redacted);
    if (memcmp(&m, last, sizeof m) != 0)
        send_to_monitor(news, value, 0, m.text);
    *last = m;
    free(redacted);
}

void driver_report_locked(const char *reason)
{
    static struct driver_message last;

    send_report_if_changed(&last, DRIVER_LOCKED, reason != NULL, reason);
}

void driver_report_guest_files(enum guest_files files)
{
    send_to_monitor(DRIVER_GUEST_FILES, files, 0, "");
}

void driver_report_guest_use(uint32_t memory_mib, const char *links)
{
    static struct driver_message last;

    send_report_if_changed(&last, DRIVER_GUEST_USE, memory_mib, links);
}

void driver_request_notifications(void)
{
    send_to_monitor(DRIVER_LISTENS, 0, 0, "");
}

void driver_report_readiness_unknown(void)
{
    send_to_monitor(DRIVER_UNPROVED, 0, 0, "");
}

void driver_report_notice(unsigned topic, enum notice_level level, const char *format, ...)
{
    struct driver_message m = {.news = DRIVER_NOTICE, .code = level};
    va_list arguments;

    assert(topic < DRIVER_TOPICS);
    va_start(arguments, format);
    format_redacted(m.text, sizeof m.text, format, arguments);
    va_end(arguments);
    if (memcmp(&m, &notices[topic], sizeof m) != 0)
        send_to_monitor(DRIVER_NOTICE, topic, level, m.text);
    notices[topic] = m;
}

void driver_drop_notice(unsigned topic)
{
    driver_report_notice(topic, NOTICE_INFO, "%s", "");
}

void driver_report_disk_protection(struct driver *d, enum disk_guard guard, uint32_t flags,
                                   const char *why)
{
    char *redacted = driver_secrets_redact(why, false);

    if (machine_kind("") != MACHINE_PHYSICAL)
        flags |= DISK_FLAG_VIRTUAL;
    d->guard = guard;
    if (d->question != NULL)
        prediction = (struct disk_report){guard, flags, arena_printf(&d->arena, "%s", redacted)};
    else
        send_to_monitor(DRIVER_GUARD, guard, flags, redacted);
    free(redacted);
}

void driver_report_suspendable(enum suspend_rating rating, const char *why)
{
    static struct driver_message last; /* The last report sent, to suppress repeats. */

    send_report_if_changed(&last, DRIVER_SUSPENDABLE, rating, why);
}

bool process_file_has(pid_t pid, const char *name, const char *text)
{
    [[gnu::cleanup(bytes_release)]] struct bytes all = BYTES_INIT;
    char path[64];

    snprintf(path, sizeof path, "/proc/%d/%s", (int)pid, name);
    (void)file_load(path, 0, SIZE_MAX, &all);
    return all.len > 0 && memmem(all.data, all.len, text, strlen(text)) != NULL;
}

struct suspendability rate_suspension_by_file_systems(pid_t pid, struct arena *a)
{
    const char *point = mount_table_find_shared_storage(pid, a);

    if (point == NULL)
        return (struct suspendability){SUSPEND_BY_DEFAULT, NULL};
    return (struct suspendability){
        SUSPEND_ON_REQUEST,
        arena_printf(a,
                     "the service may have locks and unwritten data on the shared file system %s",
                     point)};
}

void driver_log(const char *format, ...)
{
    char text[LOG_LINE_BYTES];
    va_list arguments;

    va_start(arguments, format);
    format_redacted(text, sizeof text, format, arguments);
    va_end(arguments);
    write_log_line(text);
}

/* A call that is repeated every few seconds is logged only if it has a new quote. */
static void send_call_outcome(struct driver *d, enum driver_news news, enum driver_outcome outcome,
                              bool is_repeated)
{
    /* A successful call may have recovered from an error, whose code must not be reported. */
    bool is_plain = outcome == DRIVER_DONE && !answer_deviates;
    bool is_for_log = !is_plain || (answer_is_for_log && answer.text[0] != '\0');
    const char *text = is_for_log ? answer.text : message_before_quotes(answer.text, &d->call);
    static char last[DRIVER_TEXT_BYTES];

    if (!is_repeated && is_for_log)
        log_before_sending(text);
    else if (!is_repeated || strcmp(text, last) != 0)
        log_if_quoting(text);
    snprintf(last, sizeof last, "%s", text);
    send_without_quotes(news, outcome, is_plain ? 0 : answer.code, text);
    answer_is_for_log = answer_deviates = false;
    d->copy.lists = NULL;
    arena_release(&d->call);
}

/* --------------------------------------------------------------- time limits */

static _Atomic uint64_t clock_position; /* As in struct driver_call. */

uint64_t driver_clock_ms(void)
{
    static _Atomic uint64_t excused_ms, latest_ms;
    uint64_t boot_ms = clock_boot_ms();
    struct limit_clock_offset offset;

    if (clock_position != 0 && holds_lease_expiry_ms(GUARDIAN_DRIVER_HOLDS) == 0) {
        holds_read_clock(GUARDIAN_DRIVER_HOLDS, clock_position, &offset);
        excused_ms = limit_clock_excused_ms(&offset, boot_ms);
    }
    uint64_t now_ms = boot_ms - excused_ms, before_ms = latest_ms;
    while (now_ms > before_ms && !atomic_compare_exchange_weak(&latest_ms, &before_ms, now_ms))
        continue;
    return now_ms > before_ms ? now_ms : before_ms;
}

bool driver_wait_readable(int fd, uint32_t limit_ms)
{
    struct pollfd readable = {.fd = fd, .events = POLLIN};
    bool is_pause = limit_ms < LIMIT_CLOCK_STEP_MS;
    uint64_t now_ms = is_pause ? 0 : driver_clock_ms(), end_ms = now_ms + limit_ms;

    while (poll(&readable, 1, (int)MIN(end_ms - now_ms, INT32_MAX)) != 1)
        if (is_pause || (now_ms = driver_clock_ms()) >= end_ms)
            return false;
    return true;
}

/* Unlike send_to_monitor(), this touches no state of the main thread. */
static void send_from_any_thread(enum driver_news news, uint32_t value, uint32_t code)
{
    const struct driver_message m = {.news = news, .value = value, .code = code};

    while (serving && send(GUARDIAN_DRIVER_LINK, &m, sizeof m, MSG_NOSIGNAL) < 0 && errno == EINTR)
        continue;
}

void driver_report_helper(enum driver_helper helper, pid_t pid)
{
    static _Atomic pid_t reported[DRIVER_HELPERS]; /* The pid plus 1; 0: no report yet. */

    if (serving && atomic_exchange(&reported[helper], pid + 1) != pid + 1)
        send_from_any_thread(DRIVER_HELPER, (uint32_t)pid, helper);
}

void driver_keep_clock_sampling(uint32_t ms)
{
    static _Atomic uint64_t sent_ms;
    uint64_t now_ms = clock_boot_ms();

    if (now_ms - sent_ms < ms / 2)
        return;
    sent_ms = now_ms;
    send_from_any_thread(DRIVER_TIMING, ms + ms / 2, 0);
}

void driver_promise_round(uint32_t ms)
{
    static uint64_t sent_ms = 1; /* 0: no promise stands, not even one of a former driver. */

    if (ms == 0 ? sent_ms == 0 : clock_boot_ms() - sent_ms < DRIVER_ROUND_MS)
        return;
    sent_ms = ms == 0 ? 0 : clock_boot_ms();
    send_from_any_thread(DRIVER_NEXT_ROUND, ms, 0);
}

/* -------------------------------------------------------------------- waking */

void driver_watch_fd(int fd)
{
    driver_unwatch_fd(fd);
    assert(watched_count <= WATCHED_MAX);
    watched[watched_count++] = (struct pollfd){.fd = fd, .events = POLLIN};
}

void driver_unwatch_fd(int fd)
{
    for (unsigned i = 1; i < watched_count; i++)
        if (watched[i].fd == fd)
            watched[i] = watched[--watched_count];
}

void driver_schedule_wakeup(uint32_t ms)
{
    wake_ms = clock_boot_ms() + ms;
}

bool driver_in_maintenance(void)
{
    return in_maintenance;
}

void driver_wake_for_maintenance(void)
{
    wakes_for_maintenance = true;
}

bool driver_has_client_lock(void)
{
    return has_client_lock;
}

uint64_t driver_client_lock_ended_ms(void)
{
    return client_lock_ended_ms;
}

static void store_modes(const struct driver_call *call)
{
    bool on = call->in_maintenance != 0;

    if (on != in_maintenance && wakes_for_maintenance)
        driver_schedule_wakeup(0);
    in_maintenance = on;
    if (has_client_lock && call->has_client_lock == 0)
        client_lock_ended_ms = clock_boot_ms();
    has_client_lock = call->has_client_lock != 0;
}

void driver_ask_monitor(enum driver_news request, struct driver_reply *ret)
{
    union {
        struct driver_reply reply;
        struct driver_call call;
    } got = {0};

    assert(serving);
    send_to_monitor(request, 0, 0, "");
    while (got.reply.verb != DRIVER_REPLY) {
        ssize_t n = recv(GUARDIAN_DRIVER_LINK, &got, sizeof got, 0);

        if (n == 0 || (n < 0 && errno != EINTR))
            _exit(0); /* The monitor process has exited; the guardian kills everything. */
        if (got.call.verb == DRIVER_MAINTENANCE)
            store_modes(&got.call);
    }
    *ret = got.reply;
}

static int ms_until_wakeup_timer(void)
{
    uint64_t now_ms = clock_boot_ms();

    if (wake_ms == 0)
        return -1;
    if (wake_ms <= now_ms)
        return 0;
    return wake_ms - now_ms < INT32_MAX ? (int)(wake_ms - now_ms) : INT32_MAX;
}

/* ------------------------------------------------------------------- undoing */

uint32_t driver_cleanup_stop_ms(const struct driver *d, uint32_t stop_ms)
{
    struct hold hold = {0};

    holds_find(d->holds, HOLD_UNDO, &hold);
    return hold.undo.stop_ms > stop_ms ? hold.undo.stop_ms : stop_ms;
}

void driver_extend_cleanup_timeout(const struct driver *d, uint32_t stop_ms)
{
    struct hold old, longer;

    if (stop_ms >= UNDO_ENOUGH_MS || !holds_find(d->holds, HOLD_UNDO, &old))
        return;
    longer = old;
    longer.undo.stop_ms = UNDO_GROWTH * stop_ms;
    if (longer.undo.limit_ms < INT32_MAX) /* A clean-up may run the stop action twice. */
        longer.undo.limit_ms += 2 * longer.undo.stop_ms;
    if (longer.undo.stop_ms > old.undo.stop_ms && holds_add(d->holds, &longer))
        holds_drop_one_record(d->holds, &old);
}

static uint32_t budget_reserved_for_kill_ms(const struct driver *d)
{
    uint32_t part_ms = d->budget_ms / RESERVE_PARTS;

    return part_ms < RESERVE_MS_MAX ? part_ms : RESERVE_MS_MAX;
}

uint64_t driver_budget_deadline_ms(const struct driver *d)
{
    uint64_t end_ms = holds_lease_expiry_ms(d->holds), due_ms = end_ms + d->budget_ms;

    return end_ms != 0 && clock_boot_ms() + budget_reserved_for_kill_ms(d) < due_ms ? due_ms : 0;
}

uint32_t driver_cap_stop_timeout_ms(const struct driver *d, uint32_t stop_ms)
{
    uint64_t from_ms = clock_boot_ms() + budget_reserved_for_kill_ms(d),
             due_ms = driver_budget_deadline_ms(d);

    return due_ms > from_ms && due_ms - from_ms < stop_ms ? (uint32_t)(due_ms - from_ms) : stop_ms;
}

bool driver_must_stop(const struct driver *d)
{
    return d->must_stop || holds_lease_expiry_ms(d->holds) != 0;
}

bool driver_stop_obeys_locks(const struct driver *d)
{
    return d->heeds_locks && !driver_must_stop(d);
}

bool driver_ignores_locks(const struct driver *d)
{
    return d->ignores_locks || driver_must_stop(d);
}

/* Peek at the socket for a cancel request (DRIVER_WITHDRAW). The monitor process sends nothing else
 * during a call, and the request stays in the socket until the call is over. */
bool driver_stop_is_cancelled(void)
{
    struct driver_call message = {0};

    return recv(GUARDIAN_DRIVER_LINK, &message, sizeof message, MSG_DONTWAIT | MSG_PEEK) > 0 &&
           message.verb == DRIVER_WITHDRAW;
}

uint32_t driver_time_left_ms(const struct driver *d)
{
    uint64_t end_ms = holds_lease_expiry_ms(d->holds),
             from_ms = clock_boot_ms() + budget_reserved_for_kill_ms(d);
    uint32_t share_ms = stop_share_of_budget_ms(d->budget_ms), after_ms = d->kill_after_ms;

    if (end_ms == 0)
        return UINT32_MAX;
    if (share_ms < after_ms && holds_find(d->holds, HOLD_UNDO, NULL))
        after_ms = share_ms;
    return end_ms + after_ms > from_ms ? (uint32_t)(end_ms + after_ms - from_ms) : 0;
}

bool driver_stop_is_overdue(const struct driver *d)
{
    return holds_lease_expiry_ms(d->holds) != 0 && driver_budget_deadline_ms(d) == 0;
}

bool driver_budget_ends_before(const struct driver *d, uint64_t at_ms)
{
    uint64_t end_ms = holds_lease_expiry_ms(d->holds);

    return end_ms != 0 && end_ms + d->budget_ms < at_ms;
}

/* ------------------------------------------------- requests from the monitor */

const char *driver_text(struct driver *d, const char *name)
{
    return type_get_text(d->type, d->properties, name, &d->call);
}

uint32_t driver_number(const struct driver *d, const char *name)
{
    return type_get_dword(d->type, d->properties, name);
}

const char **driver_list_property(struct driver *d, const char *name)
{
    return type_get_strings(d->type, d->properties, name, &d->call);
}

static const char *text_or_null(const struct value *order, const char *key)
{
    return value_text_or(order, key, SIZE_MAX, NULL);
}

/* Copy the fields of a request into `d`. Only the first request identifies the resource. */
static bool apply_monitor_request(struct driver *d, const struct value *order, bool is_first)
{
    d->newest = value_get(order, "properties");
    d->copy = clone_parameters_read(order);
    d->instruction = value_get(order, "instruction");
    d->destination = text_or_null(order, "destination");
    d->destination_host = text_or_null(order, "destination_host");
    d->must_stop = value_is_true(order, "must_stop");
    d->heeds_locks = value_is_true(order, "heeds_locks");
    d->ignores_locks = value_is_true(order, "ignores_locks");
    d->is_inherited = value_is_true(order, "inherited");
    if (!is_first)
        return true;
    d->properties = d->newest;
    driver_secrets_note_passwords(d->properties);
    d->type_name = text_or_null(order, "type");
    d->node = text_or_null(order, "node");
    d->group = text_or_null(order, "group");
    d->resource = text_or_null(order, "resource");
    d->dir = text_or_null(order, "dir");
    d->id = value_number(order, "id");
    d->token = value_number(order, "token");
    d->run = value_number(order, "run");
    d->last_run = value_number(order, "last_run");
    d->only_if_running = value_is_true(order, "only_if_running");
    d->state_paths = value_get(order, "state_paths");
    d->budget_ms = (uint32_t)value_number(order, "budget_ms");
    if (!value_get_u32(order, "kill_after_ms", &d->kill_after_ms))
        d->kill_after_ms = d->budget_ms;
    d->type = d->type_name != NULL ? type_find(d->type_name) : NULL;
    return d->type != NULL && d->dir != NULL && disk_fencing_request_read(order, &d->disk);
}

/* Decode the monitor's request at `offset` in the cleanup file; NULL if it is unreadable. */
static const struct value *decode_monitor_request(const struct driver *d, uint64_t offset,
                                                  struct arena *a)
{
    [[gnu::cleanup(bytes_release)]] struct bytes encoded = BYTES_INIT;
    const struct value *order;
    bool read = holds_read_request(d->holds, offset, &encoded) &&
                msgpack_read(encoded.data, encoded.len, a, &order) == 0;

    return read ? order : NULL;
}

static bool load_monitor_request(struct driver *d, uint64_t offset)
{
    const struct value *order = decode_monitor_request(d, offset, &d->arena);

    return order != NULL && apply_monitor_request(d, order, offset == HOLDS_FIRST_ORDER);
}

/* ------------------------------------------------------------------- serving */

enum driver_outcome driver_release_noop(struct driver *)
{
    return DRIVER_DONE;
}

static enum driver_outcome refuse_to_unmanage(void)
{
    return driver_fail(ERROR_NOT_SUPPORTED, "its type cannot be left running unmanaged");
}

static enum driver_outcome unmanage_resource(struct driver *d, const struct driver_ops *ops)
{
    if ((ops->release != NULL ? ops->release(d) : refuse_to_unmanage()) != DRIVER_DONE)
        return DRIVER_STAYS_ONLINE;
    for (enum hold_kind kind = HOLD_NONE + 1; kind < HOLD_KIND_COUNT; kind++)
        holds_drop(d->holds, kind);
    driver_log_answer();
    return driver_set_answer(DRIVER_DONE, 0, "released: the service was left running");
}

/* Stop the resource. If it stays online, reload its start request, so that later calls do not see
 * the options and the destination node of the refused stop. */
static enum driver_outcome stop_resource(struct driver *d, const struct driver_ops *ops,
                                         uint64_t order)
{
    enum driver_outcome outcome;

    if (!load_monitor_request(d, order))
        return driver_fail(ERROR_INVALID_DATA,
                           "the resource's driver cannot read the stop request");
    bool releases = value_is_true(decode_monitor_request(d, order, &d->call), "releases");
    outcome = releases ? unmanage_resource(d, ops) : ops->offline(d);
    if (outcome == DRIVER_STAYS_ONLINE)
        load_monitor_request(d, HOLDS_FIRST_ORDER);
    return outcome;
}

static enum driver_outcome run_clone_action(struct driver *d, const struct driver_ops *ops,
                                            enum copy_action action, uint64_t offset)
{
    const struct value *order = offset != 0 ? decode_monitor_request(d, offset, &d->call) : NULL;
    const struct copy_terms terms = clone_parameters_read(order);

    if (ops->act == NULL)
        return action == COPY_NOTIFY
                   ? DRIVER_DONE
                   : driver_fail(ERROR_NOT_SUPPORTED, "the type is not promotable");
    if (order == NULL && action != COPY_DEMOTE)
        return driver_fail(ERROR_DISK_FULL, "the action was not run: /run is full");
    d->copy.lists = terms.lists;
    d->copy.keeps_role = terms.keeps_role;
    d->copy.instruction = terms.instruction;
    d->copy.heeds_locks = terms.heeds_locks;
    return ops->act(d, action);
}

enum driver_outcome driver_found_nothing(void)
{
    return driver_fail(ERROR_SERVICE_NOT_ACTIVE, "was not running");
}

/* A type without a probe cannot be started manually. */
static enum driver_outcome probe_and_take_over(struct driver *d, const struct driver_ops *ops)
{
    static const struct value no_options = {.type = VALUE_MAP};
    enum presence found = PRESENCE_UNKNOWN;

    if (ops->probe == NULL)
        return driver_found_nothing();
    d->question = &no_options;
    enum driver_outcome outcome = ops->probe(d, &found);

    d->question = NULL;
    if (found == PRESENCE_STOPPED || found == PRESENCE_STATELESS)
        return driver_found_nothing();
    return outcome == DRIVER_DONE && found != PRESENCE_UNKNOWN ? ops->online(d) : DRIVER_FAILED;
}

/* Take over the service if an operator has started it manually. Only driver_found_nothing() lets
 * the group leave without a stop. */
static enum driver_outcome take_over_if_running(struct driver *d, const struct driver_ops *ops)
{
    enum driver_outcome outcome = ops->online_probes ? ops->online(d) : probe_and_take_over(d, ops);

    if (outcome == DRIVER_DONE ||
        (outcome == DRIVER_FAILED && answer.code == ERROR_SERVICE_NOT_ACTIVE))
        return outcome;
    const char *why = arena_printf(&d->call, "%s", answer.text);

    return driver_set_answer(
        DRIVER_NOWHERE, ERROR_SERVICE_ALREADY_RUNNING,
        "it may have been started manually in maintenance, so its group stays. Make sure that it "
        "is stopped, run `holdfast resource offline --force`, and move the group; %s",
        why);
}

static const char *find_host_name_obstacle(struct driver *d)
{
    return standby_check_host_name(configured_host_name(d->type, d->properties, &d->call));
}

static enum driver_outcome start_resource(struct driver *d, const struct driver_ops *ops)
{
    if (d->only_if_running)
        return take_over_if_running(d, ops);
    enum driver_outcome outcome = driver_refuse_unprivileged(find_host_name_obstacle(d));

    return outcome == DRIVER_DONE ? ops->online(d) : outcome;
}

static enum driver_outcome dispatch_call(struct driver *d, const struct driver_ops *ops,
                                         const struct driver_call *call)
{
    if (d->guard == DISK_GUARD_UNKNOWN && call->guard < DISK_GUARD_COUNT)
        d->guard = (enum disk_guard)call->guard;
    switch (call->verb) {
    case DRIVER_ONLINE:
        return start_resource(d, ops);
    case DRIVER_FIND:
        return ops->find(d);
    case DRIVER_RESUME:
        return ops->resume != NULL ? ops->resume(d) : ops->find(d);
    case DRIVER_OFFLINE:
        return stop_resource(d, ops, call->order);
    case DRIVER_PROMOTE:
        return run_clone_action(d, ops, COPY_PROMOTE, call->order);
    case DRIVER_DEMOTE:
        return run_clone_action(d, ops, COPY_DEMOTE, call->order);
    case DRIVER_NOTIFY:
        return run_clone_action(d, ops, COPY_NOTIFY, call->order);
    case DRIVER_LOOKS_ALIVE:
    case DRIVER_IS_ALIVE:
        return ops->check(d, call->verb == DRIVER_IS_ALIVE);
    default:
        return driver_fail(ERROR_INVALID_FUNCTION,
                           "the resource's driver is older than the monitor");
    }
}

static bool is_online_after_call(const struct driver_call *call, enum driver_outcome outcome)
{
    if (call->verb == DRIVER_OFFLINE)
        return outcome == DRIVER_STAYS_ONLINE;
    if (call->verb == DRIVER_DEMOTE && outcome == DRIVER_STAYS_ONLINE)
        return true;
    /* The monitor process decides what a failed check means: in maintenance, it stops nothing. */
    if (call->verb == DRIVER_LOOKS_ALIVE || call->verb == DRIVER_IS_ALIVE)
        return outcome == DRIVER_DONE || outcome == DRIVER_FAILED || outcome == DRIVER_BROKEN;
    if (call->verb == DRIVER_PROMOTE || call->verb == DRIVER_NOTIFY)
        return outcome == DRIVER_DONE || outcome == DRIVER_FAILED;
    return outcome == DRIVER_DONE;
}

static int serve_calls(struct driver *d, const struct driver_ops *ops)
{
    struct driver_call call;
    enum driver_outcome outcome;
    bool online = false;

    /* Discard queued calls: they were meant for a previous driver process. */
    while (recv(GUARDIAN_DRIVER_LINK, &call, sizeof call, MSG_DONTWAIT) > 0)
        continue;
    watched[0] = (struct pollfd){.fd = GUARDIAN_DRIVER_LINK, .events = POLLIN};
    serving = true;
    send_to_monitor(DRIVER_READY, 0, 0, "");
    for (;;) {
        bool wakes = online && ops->wake != NULL;

        if (poll(watched, wakes ? watched_count : 1, wakes ? ms_until_wakeup_timer() : -1) < 0)
            continue;
        answer = (struct driver_message){.number = answer.number};
        if (watched[0].revents != 0) {
            call = (struct driver_call){0}; /* Members that the monitor does not know are 0. */
            if (recv(GUARDIAN_DRIVER_LINK, &call, sizeof call, 0) <= 0)
                return 0; /* The monitor process has exited; the guardian kills everything. */
            store_modes(&call);
            clock_position = call.clock;
            if (call.verb == DRIVER_WITHDRAW || call.verb == DRIVER_MAINTENANCE)
                continue;
            answer.number = call.number;
            if (call.verb == DRIVER_ONLINE && ops->survey != NULL)
                service_guard_prepare_start();
            outcome = dispatch_call(d, ops, &call);
            online = is_online_after_call(&call, outcome);
            if (outcome == DRIVER_DONE && ops->survey != NULL &&
                (call.verb == DRIVER_ONLINE || call.verb == DRIVER_PROMOTE ||
                 call.verb == DRIVER_LOOKS_ALIVE || call.verb == DRIVER_IS_ALIVE))
                service_guard_derive(d, ops, call.verb, reported_pid);
            send_call_outcome(d, DRIVER_ANSWER, outcome,
                              in_maintenance && call.verb == DRIVER_FIND);
        } else if (wakes) {
            if (ms_until_wakeup_timer() == 0)
                wake_ms = 0;
            outcome = ops->wake(d);
            online = outcome == DRIVER_DONE;
            if (online)
                arena_release(&d->call);
            else
                send_call_outcome(d, DRIVER_EVENT, outcome, false);
        }
    }
}

static uint32_t number_from_environment(const char *name)
{
    const char *text = getenv(name);

    return text != NULL ? (uint32_t)strtoul(text, NULL, 10) : 0;
}

bool driver_provider_may_create(const struct driver *d, const char *path)
{
    return dependency_may_create_path(d->question, path);
}

static const struct driver_ops *select_driver_variant(struct driver *d,
                                                      const struct driver_ops *ops)
{
    const struct driver_ops *variant = ops->variant != NULL ? ops->variant(d) : NULL;

    return variant != NULL ? variant : ops;
}

/* A check has no log. Only an administrator gets the result of one that was asked for. */
static const char *prepare_check_result(struct driver *d, const char *text)
{
    char *revealed = arena_strdup(&d->call, text);

    if (!start_check_is_thorough(d->question) || value_is_true(d->question, "periodic"))
        return message_replace_quotes(text, STANDBY_DETAILS, &d->call);
    message_reveal_quotes(revealed);
    return revealed;
}

const char *driver_public_answer(struct driver *d)
{
    return message_before_quotes(answer.text, &d->call);
}

static int run_probe_command(struct driver *d, const struct driver_ops *ops)
{
    static const char *const words[] = {[PRESENCE_UNKNOWN] = "unknown",
                                        [PRESENCE_STOPPED] = "stopped",
                                        [PRESENCE_RUNNING] = "running",
                                        [PRESENCE_PROMOTED] = "promoted",
                                        [PRESENCE_STATELESS] = "stateless"};
    bool is_managed = value_is_true(d->question, "runs_here");
    enum presence found = PRESENCE_UNKNOWN;
    enum driver_outcome outcome;
    /* The output of programs that the probe runs must not get into the reply to the daemon. */
    int to_daemon = fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0);

    dup2(STDERR_FILENO, STDOUT_FILENO);
    if (is_managed)
        outcome = ops->release != NULL ? DRIVER_DONE : refuse_to_unmanage();
    else if (ops->probe != NULL)
        outcome = ops->probe(d, &found);
    else
        outcome = driver_fail(ERROR_NOT_SUPPORTED, "its type has no probe");
    /* From a probe, DRIVER_STAYS_ONLINE means that `cluster release` is incomplete here. */
    const char *word = outcome == DRIVER_STAYS_ONLINE ? "unreleased" : words[found];
    dprintf(to_daemon, "%s %s\n", is_managed ? "managed" : word,
            outcome != DRIVER_DONE ? prepare_check_result(d, answer.text) : "");
    return 0;
}

/* No driver starts without this directory, which is in /run for root. */
static const char *check_holds_directory(struct arena *a)
{
    char *directory = ensure_holds_directory();
    const char *lack = directory == NULL ? holds_describe_directory_error(errno, a) : NULL;

    free(directory);
    return lack;
}

/* Read the input of a process that has no guardian. */
static bool load_question(struct driver *d)
{
    /* Put /dev/null on the cleanup file's descriptor, or program_run() might write to a disk. */
    if (dup3(open("/dev/null", O_RDONLY | O_CLOEXEC), GUARDIAN_DRIVER_HOLDS, O_CLOEXEC) < 0 &&
        errno != EINVAL)
        return false;
    d->holds = -1;
    program_share_process_group();
    d->question = standby_read_check_input(&d->arena);
    return d->question != NULL && apply_monitor_request(d, d->question, true);
}

static int run_could_start_command(struct driver *d, const struct driver_ops *ops)
{
    if (!load_question(d))
        return 2;
    ops = select_driver_variant(d, ops);
    if (value_is_true(d->question, "probe"))
        return run_probe_command(d, ops);
    /* First, since could_start() may give up root. */
    const char *lack = check_holds_directory(&d->arena);
    if (lack == nullptr)
        lack = find_host_name_obstacle(d);
    bool has_failed = ops->could_start != NULL && ops->could_start(d) != DRIVER_DONE;
    if (value_text(d->question, "task")[0] != '\0') /* The output is the task's, not a verdict. */
        return 0;
    /* A missing secret file overrides the result of could_start(), which may be a mere warning. */
    if (lack == NULL)
        lack = standby_check_secret_files(d->question, &d->call);
    if (lack == NULL && has_failed)
        lack = answer.text;
    lack = check_health_command_programs(d->question, lack, &d->call);
    if (prediction.guard != DISK_GUARD_UNKNOWN)
        standby_print_disk_prediction(&prediction);
    if (lack != NULL)
        puts(prepare_check_result(d, lack));
    return 0;
}

int driver_main(int argc, char **argv, const struct driver_ops *ops)
{
    static struct driver d = {.holds = GUARDIAN_DRIVER_HOLDS};
    bool serves = argc >= 2 && strcmp(argv[1], "serve") == 0;
    bool controls = argc >= 2 && strcmp(argv[1], "control") == 0 && ops->control != NULL;

    /* holdfastd runs `probe` to test that the libraries load:
     * node/services/installed_types.c. */
    if (argc == 2 && strcmp(argv[1], "probe") == 0)
        _exit(0);
    if (argc == 2 && strcmp(argv[1], "could-start") == 0)
        return run_could_start_command(&d, ops);
    if (argc == 2 && strcmp(argv[1], "unmanaged") == 0)
        return load_question(&d) ? run_unmanaged_task(&d, select_driver_variant(&d, ops)) : 2;
    if (!serves && !controls && (argc < 2 || strcmp(argv[1], "clean-up") != 0)) {
        if (ops->command != NULL && argc >= 2)
            return ops->command(argc, argv);
        fprintf(stderr, "%s: only holdfast-monitor runs this program\n", argv[0]);
        return 2;
    }
    /* Programs that the driver runs must inherit neither the socket nor the cleanup file. */
    fcntl(GUARDIAN_DRIVER_LINK, F_SETFD, FD_CLOEXEC);
    fcntl(GUARDIAN_DRIVER_HOLDS, F_SETFD, FD_CLOEXEC);
    signal(SIGPIPE, SIG_IGN);
    if (!load_monitor_request(&d, HOLDS_FIRST_ORDER)) {
        fprintf(stderr, "%s: received no request from holdfast-monitor\n", argv[0]);
        return 2;
    }
    driver_secrets_reload(&d);
    if (d.resource != NULL && d.node != NULL)
        log_reference = quote_format_reference(d.resource, d.node, &d.arena);
    ops = select_driver_variant(&d, ops);
    if (serves)
        return serve_calls(&d, ops);
    d.copy.lists = NULL;
    if (controls)
        return ops->control(&d, number_from_environment("HOLDFAST_CONTROL_FUNCTION"),
                            number_from_environment("HOLDFAST_TIMEOUT_MS"));
    /* Run the remaining cleanups first: an older guardian skips record kinds unknown to it. */
    if (holds_run_all_cleanups(d.holds, true) && ops->clean_up != NULL)
        ops->clean_up(&d);
    return 0;
}
