/* --wait: follows a group or resource until the operation has ended, no restart or failover is
 * planned, and nothing in the group is pending. If the wait ended earlier, the next command could
 * be refused.
 *
 * A service that cannot tell when it is ready is Online as soon as it has been started, even if it
 * ends a moment later. So the wait ends only when the service has stayed Online for a while:
 * START_PROOF_MS after a start, since it may be new or just repaired; MOVE_PROOF_MS after a move,
 * since it ran before. */
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/text.h"
#include "cli/call.h"
#include "cli/output.h"

enum { POLL_MS = 75, START_PROOF_MS = 3000, FAILURES_SHOWN = 4 };

struct wait {
    struct cli *cli;
    const struct change *change;
    const char *about; /* "group DemoGroup" */
    uint64_t operation;
    uint64_t begun_ms;
    uint64_t life;      /* Newest unproved_life(): it must stay Online for a while; 0: none. */
    uint64_t online_ms; /* When that life was first seen Online, by clock_boot_ms(). */
    bool restless;      /* The resource is done, but its group is still busy. */
    unsigned turns;     /* Updates of the live line. */
    bool live;
};

static const char *wait_elapsed(const struct wait *w, struct arena *a)
{
    return text_duration(a, clock_boot_ms() - w->begun_ms);
}

/* Get the time until the operation ended. The time for which the service then had to stay Online
 * does not count. */
static uint64_t end_elapsed_ms(const struct wait *w)
{
    return (w->life != 0 ? w->online_ms : clock_boot_ms()) - w->begun_ms;
}

static int wait_poll(struct wait *w, struct arena *a, const struct value **ret)
{
    struct call call;

    call_init(&call, strcmp(w->change->kind, "group") == 0 ? "group.get" : "resource.get", false);
    call_str(&call, "name", w->change->name);
    return cli_call(w->cli, &call, w->about, a, ret);
}

static bool is_pending(const char *state)
{
    return style_of_state(state) == STYLE_BUSY && strcmp(state, "PartialOnline") != 0;
}

static bool waits_turn(const struct value *resource)
{
    bool waits = false;

    return value_get_bool(resource, "waits_turn", &waits) && waits;
}

/* Returns whether nothing in the group is pending. A resource may be pending even if the group is
 * Failed. */
static bool is_at_rest(struct arena *a, const struct value *group)
{
    const struct value *resources = value_get_array(group, "resources");

    for (uint32_t i = 0; resources != NULL && i < resources->len; i++)
        if (is_pending(text_field(a, &resources->items[i], "state")) &&
            !waits_turn(&resources->items[i]))
            return false;
    return !is_pending(text_field(a, group, "state"));
}

/* Get the group of a resource, or the group that `object` is. Resources that depend on a resource
 * stop and start with it: they may still be pending, or may have stayed online. */
static int look_at_group(struct wait *w, struct arena *a, const struct value *object,
                         const struct value **ret_group)
{
    const char *name;
    struct call call;

    *ret_group = object;
    if (!value_get_str(object, "group", SIZE_MAX, &name))
        return CLI_DONE;
    call_init(&call, "group.get", false);
    call_str(&call, "name", name);
    return cli_call(w->cli, &call, w->about, a, ret_group);
}

/* Get the resource of `group` that stayed online against the operation; NULL: none did. */
static const struct value *find_stayed(const struct wait *w, const struct value *group)
{
    const struct value *r = outcome_stayed(group);

    return r != NULL && value_number(r, "operation") >= w->operation ? r : NULL;
}

/* Returns whether the cluster is about to restart the object or to fail it over. */
static bool recovers(const struct value *object)
{
    bool group = false;

    value_get_bool(object, "recovers", &group);
    return group || value_get_map(object, "recovery") != NULL;
}

static bool is_as_asked(const struct wait *w, struct arena *a, const struct value *object)
{
    const struct change *change = w->change;
    const char *state = text_field(a, object, "state");
    const char *owner = text_field(a, object, "owner");

    if (change->owner != NULL && !name_equal(owner, change->owner))
        return false;
    if (change->owner == NULL && change->source != NULL && name_equal(owner, change->source))
        return false;
    return change->want[0] == '\0' ? strcmp(state, "Failed") != 0
                                   : strcmp(state, change->want) == 0;
}

/* Get the life of a resource that must stay Online for a while; otherwise 0. A resource must do so
 * if this operation or a later one brought it Online, and it cannot tell when it is ready. A life
 * lasts from one start to the next; its number is the index at which the resource last began to
 * start or stop. */
static uint64_t unproved_life(const struct wait *w, const struct value *resource)
{
    bool tells_ready = true;
    uint64_t life = 0;

    value_get_bool(resource, "tells_ready", &tells_ready);
    value_get_uint(resource, "operation", &life);
    return tells_ready || life < w->operation ||
                   !value_is_str(value_get(resource, "state"), "Online")
               ? 0
               : life;
}

static uint64_t proof_ms(const struct wait *w)
{
    return strcmp(w->change->want, "Online") == 0 ? START_PROOF_MS : MOVE_PROOF_MS;
}

/* Returns whether all services have stayed Online for long enough. A restart between two polls
 * begins a life with a higher number, so it is enough to compare the newest one. */
static bool is_proved(struct wait *w, const struct value *object)
{
    const struct value *resources = value_get_array(object, "resources");
    uint64_t now_ms = clock_boot_ms(), newest = unproved_life(w, object);

    for (uint32_t i = 0; resources != NULL && i < resources->len; i++) {
        uint64_t life = unproved_life(w, &resources->items[i]);
        newest = life > newest ? life : newest;
    }
    if (newest != w->life) {
        w->life = newest;
        w->online_ms = now_ms;
    }
    return newest == 0 || now_ms - w->online_ms >= proof_ms(w) ||
           (w->cli->deadline_ms != 0 && now_ms + POLL_MS >= w->cli->deadline_ms);
}

/* Returns whether the operation has ended. If another one has begun meanwhile, the state stays
 * Pending: wait for that one, too, and take the state in which it ends. */
static bool has_ended(struct wait *w, struct arena *a, const struct value *object)
{
    uint64_t running = 0;

    value_get_uint(value_get_map(object, "operation"), "id", &running);
    if (strcmp(w->change->want, "Offline") == 0 && value_is_true(object, "may_still_run"))
        return false;
    if (!is_at_rest(a, object) || (running != 0 && running == w->operation))
        return false;
    if (is_as_asked(w, a, object))
        return is_proved(w, object);
    /* A service that is Online on the wrong node must also stay Online for a while. Otherwise the
     * report would suggest that the service is safe on that node. */
    return !recovers(object) &&
           (value_is_str(value_get(object, "state"), "Failed") || is_proved(w, object));
}

/* -------------------------------------------------------------- live line */

static void live_clear(const struct wait *w)
{
    if (w->live && w->turns > 0) {
        fputs("\r\033[K", w->cli->io->err);
        fflush(w->cli->io->err);
    }
}

/* Rewrite the live line in place. It is never longer than the terminal is wide, since a line that
 * wraps could not be erased. Resources that are still pending come first. */
static void live_show(struct wait *w, struct arena *a, const struct value *object)
{
    static const char spinner[] = "|/-\\";
    const struct cli_io *io = w->cli->io;
    unsigned width = io->columns > 1 ? io->columns - 1 : 79;
    const struct value *resources = value_get_array(object, "resources");
    const char *line = arena_printf(a, "%c %s  %s  %s", spinner[w->turns % 4],
                                    text_clean(a, w->change->name, strlen(w->change->name)),
                                    text_state(a, object, "state"), wait_elapsed(w, a));

    if (!w->live)
        return;
    w->turns++;
    for (int pending = 1; pending >= 0; pending--) {
        for (uint32_t i = 0; resources != NULL && i < resources->len; i++) {
            const struct value *r = &resources->items[i];
            const char *state = text_field(a, r, "state"), *recovery = text_recovery(a, r);
            if (text_width(line) > width)
                break;
            if ((is_pending(state) || recovery[0] != '\0') == (pending == 1))
                line = arena_printf(a, "%s  %s %s", line, text_field(a, r, "name"),
                                    recovery[0] != '\0' ? recovery : state);
        }
    }
    fprintf(io->err, "\r%s\033[K", text_fit(a, line, width));
    fflush(io->err);
}

/* ---------------------------------------------------------------- the end */

const char *text_watched(struct arena *a, uint64_t since_ms)
{
    return arena_printf(a, ", then watched for %s", text_duration(a, clock_boot_ms() - since_ms));
}

static int end_well(const struct wait *w, struct arena *a, const struct value *object)
{
    const struct cli *cli = w->cli;

    if (cli_has(cli, OPTION_JSON)) {
        json_t *j = json_from_value(object);
        json_object_set_new(j, "code", json_integer(0));
        json_object_set_new(j, "index", json_integer((json_int_t)w->operation));
        json_object_set_new(j, "elapsed_ms", json_integer((json_int_t)end_elapsed_ms(w)));
        return json_print(cli, j);
    }
    fprintf(cli->io->out, "%s: %s on %s after %s%s\n", text_clean(a, w->about, strlen(w->about)),
            text_field(a, object, "state"), text_field(a, object, "owner"),
            text_duration(a, end_elapsed_ms(w)), w->life != 0 ? text_watched(a, w->online_ms) : "");
    return CLI_DONE;
}

/* "resource db failed: disk is gone (1117 ERROR_IO_DEVICE)" for the first few resources that
 * failed, or that stopped by themselves after a start by command `since` or later; *ret_code is the
 * code of the first. */
static const char *list_failures(struct arena *a, const struct value *object, uint64_t since,
                                 uint32_t *ret_code)
{
    const struct value *resources = value_get_array(object, "resources");
    const char *list = "";
    unsigned count = 0;

    for (uint32_t i = 0; resources != NULL && i < resources->len; i++) {
        const struct value *r = &resources->items[i];
        const char *failure = text_failure(a, r);
        bool ended = outcome_has_ended(r) && value_number(r, "operation") >= since;
        if ((!ended && !value_is_str(value_get(r, "state"), "Failed")) || ++count > FAILURES_SHOWN)
            continue;
        if (count == 1)
            value_get_u32(r, "code", ret_code);
        list = arena_printf(a, "%s%sresource %s %s%s%s", list, count == 1 ? "" : "; ",
                            text_field(a, r, "name"), ended ? "stopped by itself" : "failed",
                            failure[0] == '\0' ? "" : ": ", failure);
    }
    return count <= FAILURES_SHOWN
               ? list
               : arena_printf(a, "%s; and %u more", list, count - FAILURES_SHOWN);
}

/* Get the commands that help after a failure: `why`, and `resource logs` for the first resource
 * that failed. */
static const char *text_look(const struct wait *w, struct arena *a, const struct value *object)
{
    const struct value *resources = value_get_array(object, "resources");
    const char *failed = strcmp(w->change->kind, "resource") == 0 ? w->change->name : NULL;

    for (uint32_t i = 0; resources != NULL && i < resources->len && failed == NULL; i++)
        if (value_is_str(value_get(&resources->items[i], "state"), "Failed"))
            failed = text_field(a, &resources->items[i], "name");
    return arena_printf(a, "holdfast why %s%s%s", w->change->name,
                        failed != NULL ? "; holdfast resource logs " : "",
                        failed != NULL ? failed : "");
}

static bool has_resource(const struct value *group, const struct value *event)
{
    const struct value *resources = value_get_array(group, "resources");

    for (uint32_t i = 0; resources != NULL && i < resources->len; i++)
        if (value_number(&resources->items[i], "id") == value_number(event, "id"))
            return true;
    return false;
}

/* Find the event of the first failure in `group` since the operation began; NULL: none is known. A
 * resource that runs again no longer says how it failed. */
static const struct value *find_past_failure(const struct wait *w, const struct value *group)
{
    const struct value *events = cli_read_events_quietly(w->cli, w->operation);

    for (uint32_t i = 0; events != NULL && i < events->len; i++) {
        const struct value *e = &events->items[i];

        if (value_is_str(value_get(e, "object"), "resource") && has_resource(group, e) &&
            value_is_str(value_get(e, "to"), "Failed") &&
            !value_is_str(value_get(e, "from"), "Failed"))
            return e;
    }
    return NULL;
}

/* Get "resource db failed on n2: disk is gone". Omit the code: the report ends with its own
 * code. */
static const char *text_past_failure(struct arena *a, const struct value *event)
{
    const char *text = text_field(a, event, "text");
    uint32_t code = ERROR_RESOURCE_FAILED;

    value_get_u32(event, "code", &code);
    return arena_printf(a, "resource %s failed on %s: %s", text_field(a, event, "name"),
                        text_field(a, event, "node"),
                        text_is_known(text) ? text : error_text(code));
}

/* Report that the operation did not end as requested. */
static int end_badly(const struct wait *w, struct arena *a, const struct value *object,
                     const struct value *stayed)
{
    const struct change *change = w->change;
    uint32_t code = 0;
    const char *failures = list_failures(a, object, w->operation, &code);
    const char *asked = change->want[0] == '\0' ? "moved" : change->want;
    const struct value *resources = value_get_array(object, "resources");
    const char *message, *look = text_look(w, a, object);
    const struct value *past;

    if (resources != NULL && resources->len == 0 && strcmp(change->want, "Online") == 0)
        failures = "it has no resources";
    if (stayed != NULL) {
        failures = text_stayed(a, stayed);
        value_get_u32(stayed, "code", &code);
    }
    if (failures[0] == '\0') {
        failures = text_failure(a, object);
        value_get_u32(object, "code", &code);
    }
    if (failures[0] == '\0' && (past = find_past_failure(w, object)) != NULL) {
        failures = text_past_failure(a, past);
        look = arena_printf(a, "%s; holdfast resource logs %s --node %s", look,
                            text_field(a, past, "name"), text_field(a, past, "node"));
    }
    if (stayed != NULL && is_as_asked(w, a, object))
        asked = "restarted";
    else if (change->want[0] == '\0' && change->owner != NULL &&
             name_equal(change->owner, text_field(a, object, "owner")))
        asked = "running there";
    else if (change->owner != NULL)
        asked = arena_printf(a, "%s%son %s", change->want, change->want[0] == '\0' ? "" : " ",
                             change->owner);
    message = arena_printf(a, "%s on %s after %s, not %s%s%s", text_field(a, object, "state"),
                           text_field(a, object, "owner"), wait_elapsed(w, a), asked,
                           failures[0] == '\0' ? "" : ": ", failures);
    cli_report(w->cli, w->about, code == 0 ? ERROR_RESOURCE_FAILED : code, message, look);
    return CLI_FAILED;
}

static int end_late(const struct wait *w, struct arena *a, const struct value *object)
{
    const char *state = text_state(a, object, "state");

    cli_report(w->cli, w->about, ERROR_TIMEOUT,
               arena_printf(a, "%s%s after %s; operation %llu goes on",
                            w->restless ? "its group is still busy, it is " : "still ", state,
                            wait_elapsed(w, a), (unsigned long long)w->operation),
               arena_printf(a, "holdfast %s show %s", w->change->kind, w->change->name));
    return CLI_TIMED_OUT;
}

/* Poll once. Returns true when the wait is over, with *ret_status. */
static bool wait_step(struct wait *w, int *ret_status)
{
    struct timespec pause = {.tv_nsec = POLL_MS * 1000000L};
    const struct value *object, *group = NULL;
    struct arena a = {0}; /* For this poll only: a wait may be long. */
    bool over = true, ended = false, rest = true;

    *ret_status = wait_poll(w, &a, &object);
    if (*ret_status == CLI_DONE && (ended = has_ended(w, &a, object)))
        *ret_status = look_at_group(w, &a, object, &group);
    if (*ret_status == CLI_DONE && ended)
        rest = is_at_rest(&a, group);
    w->restless = ended && !rest;
    if (*ret_status != CLI_DONE) {
        live_clear(w);
    } else if (ended && rest) {
        const struct value *stayed = find_stayed(w, group);

        live_clear(w);
        *ret_status = stayed == NULL && is_as_asked(w, &a, object)
                          ? end_well(w, &a, object)
                          : end_badly(w, &a, object, stayed);
    } else if (w->cli->deadline_ms != 0 && clock_boot_ms() + POLL_MS >= w->cli->deadline_ms) {
        live_clear(w);
        *ret_status = end_late(w, &a, object);
    } else {
        over = false;
        live_show(w, &a, object);
    }
    arena_release(&a);
    if (!over)
        nanosleep(&pause, NULL);
    return over;
}

int cli_wait(struct cli *cli, const struct change *change, uint64_t operation, uint64_t begun_ms)
{
    struct wait w = {
        .cli = cli,
        .change = change,
        .about = arena_printf(&cli->arena, "%s %s", change->kind, change->name),
        .operation = operation,
        .begun_ms = begun_ms,
        .live = cli->io->err_is_terminal && !cli_has(cli, OPTION_JSON),
    };
    int status;

    while (!wait_step(&w, &status))
        ;
    return status;
}
