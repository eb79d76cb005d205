#include "resources/monitor/unit.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/log/log.h"
#include "base/memory.h"
#include "resources/monitor/unit_private.h"

/* ------------------------------------------------------------------- states */

/* State before the first start. */
#define MONITOR_NEW ((enum monitor_resource_state)0)
#define TO(state) (1u << MONITOR_##state)
static const unsigned unit_next[] = {
    [0] = TO(ONLINE_PENDING) | TO(FAILED),
    [MONITOR_ONLINE_PENDING] = TO(ONLINE) | TO(OFFLINE_PENDING) | TO(TERMINATING),
    [MONITOR_ONLINE] = TO(OFFLINE_PENDING) | TO(TERMINATING),
    [MONITOR_OFFLINE_PENDING] = TO(OFFLINE) | TO(ONLINE) | TO(TERMINATING),
    [MONITOR_TERMINATING] = TO(OFFLINE) | TO(FAILED),
    [MONITOR_OFFLINE] = TO(ONLINE_PENDING) | TO(OFFLINE) | TO(FAILED),
    [MONITOR_FAILED] = TO(ONLINE_PENDING) | TO(OFFLINE) | TO(FAILED),
};
#undef TO

const char *monitor_state_name(enum monitor_resource_state state)
{
    static const char *const names[] = {
        [0] = "New",
        [MONITOR_ONLINE_PENDING] = "OnlinePending",
        [MONITOR_ONLINE] = "Online",
        [MONITOR_OFFLINE_PENDING] = "OfflinePending",
        [MONITOR_OFFLINE] = "Offline",
        [MONITOR_FAILED] = "Failed",
        [MONITOR_TERMINATING] = "Terminating",
    };

    return (size_t)state < sizeof names / sizeof names[0] ? names[state] : "unknown";
}

static void set_text(char **field, const char *text)
{
    char *copy = xstrdup(text);

    free(*field);
    *field = copy;
}

/* The only place that writes u->state. `text` may be u->text itself. */
static void unit_enter(struct unit *u, enum monitor_resource_state next, uint32_t code,
                       const char *text)
{
    enum log_level level =
        next == MONITOR_FAILED || (next == MONITOR_OFFLINE && code != 0 && u->was_online)
            ? LOG_WARN_
            : LOG_INFO_;
    const struct log_about about = {u->group, u->name, u->env->node, u->operation};

    assert(unit_next[u->state] & (1u << next));
    log_write_about(level, "resource", &about,
                    "%s: %s -> %s, operation %" PRIu64 "%s%s, code %" PRIu32, u->name,
                    monitor_state_name(u->state), monitor_state_name(next), u->operation,
                    text[0] == '\0' ? "" : ": ", text, code);
    unit_abort_controls(u); /* Only an online resource has any. */
    if (u->state == MONITOR_ONLINE_PENDING && next == MONITOR_ONLINE)
        u->state_lost = code != 0 && code != ERROR_IO_PENDING;
    u->state = next;
    u->code = code;
    set_text(&u->text, text);
    if (next == MONITOR_ONLINE || next == MONITOR_TERMINATING)
        life_set_lists(u->life, NULL); /* Their plan is done, or no longer holds. */
    unit_clear_copy_actions(u);
    u->env->changed(u, u->env->data);
}

bool unit_is_live(const struct unit *u)
{
    return u->handler != NULL;
}

/* ------------------------------------------------------------------ stopping */

static void unit_start(struct unit *u, struct life *life);

void unit_stop_timers(struct unit *u)
{
    unit_reset_checks(u);
    free(u->probe.online_text);
    u->probe.online_text = NULL;
    resource_timer_stop(&u->limit);
    check_timer_stop(&u->looks_alive);
    check_timer_stop(&u->is_alive);
    u->check = CHECK_NONE;
}

/* Finish a run of the resource, after the last of its processes has exited. `u` may be freed when
 * this returns. */
static void unit_over(struct unit *u, enum monitor_resource_state state, uint32_t code,
                      const char *text)
{
    struct life *life = u->life, *waiting = u->waiting;

    unit_stop_timers(u);
    u->life->ops->close(u->handler);
    u->handler = NULL;
    u->life = NULL;
    u->waiting = NULL;
    free(u->lock);
    u->lock = NULL;
    u->embedded_failure = false;
    u->guest_memory_mib = 0;
    free(u->guest_links);
    u->guest_links = NULL;
    u->unwatched = u->probing = u->probe.has_passed = false;
    u->took_ms[0] = u->took_ms[1] = 0;
    u->hard_ms = 0;
    u->expired = false;
    u->terminated = false;
    u->suspension = (struct unit_suspension){0};
    u->pid = 0;
    free(u->obstacle);
    u->obstacle = NULL;
    unit_drop_notices(u);
    if (state != MONITOR_FAILED)
        u->refusal = MONITOR_REFUSES_NOTHING;
    unit_enter(u, state, code, text);
    life_free(life); /* Free it only now: `text` may be in its memory. */
    if (waiting != NULL)
        unit_start(u, waiting);
    if (!unit_is_live(u) && (u->forget || u->env->ending))
        u->env->forgotten(u, u->env->data);
}

static void set_end(struct unit *u, enum monitor_resource_state state, uint32_t code,
                    const char *text)
{
    u->ended = false;
    u->end_state = state;
    u->end_code = code;
    set_text(&u->end_text, text);
}

void unit_begin_end(struct unit *u, enum monitor_resource_state state, uint32_t code,
                    const char *text)
{
    assert(u->state != MONITOR_TERMINATING);
    if (unit_is_suspended(u))
        u->suspension.phase = PHASE_KILLED;
    if (u->probe.online_text != NULL) /* A failed readiness check must not hide a lost state. */
        u->state_lost = u->probe.online_code != 0;
    set_end(u, state, code, text);
    unit_stop_timers(u);
    unit_enter(u, MONITOR_TERMINATING, code, text);
    unit_arm_slow_stop_timer(u);
}

void unit_end(struct unit *u, enum monitor_resource_state state, uint32_t code, const char *text)
{
    assert(unit_is_live(u));
    if (u->state == MONITOR_TERMINATING) {
        set_end(u, state, code, text);
        return;
    }
    unit_begin_end(u, state, code, text);
    u->terminated = true;
    u->life->ops->terminate(u->handler);
}

void unit_request_stop(struct unit *u)
{
    const struct bytes *instructions = &u->life->stop_instructions;

    u->may_retry = !u->life->context.must_stop;
    u->life->ops->offline(u->handler, instructions->data, instructions->len);
}

/* ------------------------------------------------------------------- pending */

static void unit_on_checkpoint(uint32_t checkpoint, void *data)
{
    struct unit *u = data;

    if (u->copy.promotion != NULL && u->copy.running != COPY_IDLE)
        unit_on_checkpoint(u->copy.promotion->checkpoint + 1, u->copy.promotion);
    if (u->state != MONITOR_ONLINE_PENDING && u->state != MONITOR_OFFLINE_PENDING)
        return;
    if (checkpoint <= u->checkpoint || unit_is_suspended(u))
        return;
    u->checkpoint = checkpoint;
    unit_arm_timeout(u);
}

/* ------------------------------------------------------ events of the handler */

static void unit_on_offline(struct unit *u, uint32_t code, const char *text)
{
    if (u->state == MONITOR_OFFLINE_PENDING) {
        unit_over(u, MONITOR_OFFLINE, code, text);
    } else {
        /* A stop within the budget says so if it has taken another way than requested. */
        char *end_text = code != 0 && code != u->end_code && !u->terminated
                             ? xasprintf("%s; %s", u->end_text, text)
                             : xstrdup(u->end_text);

        assert(u->state == MONITOR_TERMINATING);
        unit_over(u, u->end_state, u->end_code, end_text);
        free(end_text);
    }
}

static void unit_on_failure(struct unit *u, uint32_t code, const char *text)
{
    if (unit_is_suspended(u))
        unit_fail_suspended(u, text);
    else if (u->state != MONITOR_TERMINATING)
        unit_end(u, MONITOR_FAILED, code == 0 ? ERROR_RESOURCE_FAILED : code, text);
    else
        unit_kill_overdue(u); /* The resource could not be stopped gracefully. */
}

static void unit_on_stays(struct unit *u, uint32_t code, const char *text)
{
    /* The stop has become unavoidable meanwhile: the handler may know a gentler way than a kill. */
    if (u->may_retry && u->life->context.must_stop && !u->terminated) {
        if (u->state == MONITOR_OFFLINE_PENDING)
            unit_arm_timeout(u);
        u->checkpoint = 0;
        unit_request_stop(u);
        return;
    }
    if (u->state != MONITOR_OFFLINE_PENDING || !u->may_stay) {
        unit_on_failure(u, code, text);
        return;
    }
    unit_stop_timers(u);
    u->must_end = u->may_retry = false;
    u->life->context.releases = false;
    life_set_destination(u->life, NULL, NULL);
    /* If the lease expires before the cluster has heard of this answer, the call still holds. So
     * keep the instructions that the daemon has sent in advance: it takes those back. */
    if (!u->life->is_instructed)
        life_instruct(u->life, NULL, 0);
    unit_set_start_timeout(u, u->life->pending_timeout_ms); /* The limit of its checks. */
    /* The daemon repeats a stop that a lock has refused, if that stop need not heed locks. */
    if (code == ERROR_CLUSTER_RESOURCE_LOCKED_STATUS && !u->life->context.heeds_locks)
        code = ERROR_RESOURCE_FAILED;
    unit_enter(u, MONITOR_ONLINE, code == 0 ? ERROR_RESOURCE_FAILED : code, text);
    unit_plan_checks(u);
}

static void unit_on_ended(struct unit *u, const char *text)
{
    if (u->state != MONITOR_ONLINE) {
        unit_on_failure(u, 0, text);
        return;
    }
    unit_end(u, MONITOR_OFFLINE, 0, text);
    u->ended = true;
}

void unit_come_online(struct unit *u, uint32_t code, const char *text)
{
    unit_stop_timers(u);
    u->was_online = u->life->context.was_ready = true;
    unit_enter(u, MONITOR_ONLINE, code, text);
    unit_plan_checks(u);
}

static void unit_on_status(enum handler_status status, uint32_t code, const char *text, void *data)
{
    struct unit *u = data;

    switch (status) {
    case HANDLER_ONLINE:
        if (u->state == MONITOR_ONLINE_PENDING)
            unit_await_readiness(u, code, text);
        return;
    case HANDLER_OFFLINE:
        unit_on_offline(u, code, text);
        return;
    case HANDLER_CANNOT_ONLINE_HERE:
    case HANDLER_CANNOT_ONLINE_ANYWHERE:
        if (u->state == MONITOR_ONLINE_PENDING ||
            (u->state == MONITOR_ONLINE && u->life->context.copy.instance != NULL))
            u->refusal =
                status == HANDLER_CANNOT_ONLINE_HERE ? MONITOR_REFUSES_NODE : MONITOR_REFUSES_NODES;
        unit_on_failure(u, code, text);
        return;
    case HANDLER_FAILED:
        unit_on_failure(u, code, text);
        return;
    case HANDLER_STAYS_ONLINE:
        unit_on_stays(u, code, text);
        return;
    case HANDLER_ENDED:
        unit_on_ended(u, text);
        return;
    }
}

static void unit_on_embedded(bool failed, const char *text, void *data)
{
    struct unit *u = data;

    if ((u->state != MONITOR_ONLINE && u->probe.online_text == NULL) ||
        u->embedded_failure == failed)
        return;
    log_info("resource", "%s: %s: %s", u->name, failed ? "embedded failure" : "embedded recovery",
             text);
    u->embedded_failure = failed;
    set_text(&u->text, text);
    u->env->changed(u, u->env->data);
}

static void unit_on_guest_use(uint32_t memory_mib, const char *links, void *data)
{
    struct unit *u = data;

    u->guest_memory_mib = memory_mib;
    set_text(&u->guest_links, links);
    u->env->changed(u, u->env->data);
}

static void unit_on_guest_files(uint32_t files, void *data)
{
    struct unit *u = data;

    u->guest_files = files;
    u->guest_files_operation = u->operation;
}

static void unit_on_pid(long pid, void *data)
{
    struct unit *u = data;

    if (u->state == MONITOR_ONLINE && pid != 0 && pid != u->pid)
        unit_on_restarted(u);
    u->pid = pid;
    u->env->changed(u, u->env->data);
}

static const struct handler_events unit_events = {
    .status = unit_on_status,
    .checkpoint = unit_on_checkpoint,
    .locked = unit_on_lock_changed,
    .embedded = unit_on_embedded,
    .guest_use = unit_on_guest_use,
    .guest_files = unit_on_guest_files,
    .alive = unit_on_alive,
    .controlled = unit_on_control_done,
    .acted = unit_on_action_done,
    .demote_deviated = unit_on_demote_deviation,
    .pid = unit_on_pid,
    .note = unit_on_stop_blocked,
    .notice = unit_on_notice,
    .guard = unit_on_disk_protection,
    .hold_watchdog = unit_on_watchdog_request,
    .suspension = unit_on_suspension_event,
};

/* -------------------------------------------------------------------- orders */

/* Takes `life`. */
static void unit_start(struct unit *u, struct life *life)
{
    struct unit_refusal why = {.code = life->code, .text = life->text};

    assert(!unit_is_live(u));
    /* Properties are the same on all nodes, so the resource would fail on any other node, too.
     * Moving its group would only stop the other resources. */
    if (life->code == ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR)
        why.refusal = MONITOR_REFUSES_NODES;
    if (life->context.only_if_running && (life->ops == NULL || !life->ops->takes_over))
        why = (struct unit_refusal){.code = ERROR_SERVICE_NOT_ACTIVE, .text = "was not running"};
    u->operation = life->operation;
    u->checkpoint = 0;
    u->state_lost = false;
    u->guard = DISK_GUARD_UNKNOWN;
    u->refusal = MONITOR_REFUSES_NOTHING;
    u->forget = false;
    u->ended = u->was_online = u->must_end = u->may_retry = false;
    set_text(&u->name, life->context.resource);
    set_text(&u->group, life->context.group);
    u->type = life->context.type;
    if (why.code != 0 || !u->env->may_start(life, &why, u->env->data)) {
        u->refusal = why.refusal;
        unit_enter(u, MONITOR_FAILED, why.code, why.text);
        life_free(life);
        return;
    }
    u->life = life;
    life->context.events = &unit_events;
    life->context.data = u;
    life->context.clock = &u->clock;
    u->handler = life->ops->open(&life->context);
    unit_set_start_timeout(u, life->pending_timeout_ms);
    unit_enter(u, MONITOR_ONLINE_PENDING, 0, "");
    unit_arm_timeout(u);
    life->ops->online(u->handler, life->instructions, life->instructions_len);
}

void unit_online(struct unit *u, const struct monitor_order *order)
{
    struct life *life;

    if (order->operation <= u->operation ||
        (u->waiting != NULL && order->operation <= u->waiting->operation))
        return;
    life = life_new(u->env, order);
    if (!unit_is_live(u)) {
        unit_start(u, life);
        return;
    }
    if (unit_adopt_surviving_run(u, life)) {
        life_free(life);
        return;
    }
    life_free(u->waiting);
    u->waiting = life;
    u->forget = false;
    if (u->state != MONITOR_TERMINATING)
        unit_end(u, MONITOR_OFFLINE, 0, "superseded by a newer start request");
}

static bool has_instruction_for(const struct unit *u, const struct monitor_stop *stop)
{
    struct proplist_property found;

    return stop->instructions_len > 0 &&
           type_find_instruction(u->type, stop->instructions, stop->instructions_len, &found) == 0;
}

/* Answer an order to go offline that has come too late: the run is stopping, has failed, or has
 * exited. */
static void unit_miss_stop(struct unit *u, const struct monitor_stop *stop, bool has_ended_itself)
{
    bool is_ending = u->state == MONITOR_TERMINATING;
    uint32_t code = is_ending ? u->end_code : u->code;
    char *text;

    if (u->was_online && !has_ended_itself) {
        code = code != 0 ? code : ERROR_PROCESS_ABORTED;
        text = xasprintf("the resource was terminated before it could stop gracefully: %s",
                         is_ending ? u->end_text : u->text);
    } else if (has_ended_itself && has_instruction_for(u, stop)) {
        code = ERROR_RESOURCE_NOT_ONLINE;
        text = xstrdup("it exited before the instruction reached it");
    } else {
        code = 0;
        text = xstrdup(is_ending ? u->end_text : "was not running");
    }
    if (is_ending) {
        u->forget = false;
        set_end(u, MONITOR_OFFLINE, code, text);
        u->env->changed(u, u->env->data);
    } else {
        unit_enter(u, MONITOR_OFFLINE, code, text);
    }
    free(text);
}

static bool is_outdated(const struct unit *u, const struct monitor_stop *stop)
{
    if (u->waiting != NULL)
        return stop->next <= u->waiting->operation;
    if (stop->insists && u->state == MONITOR_ONLINE)
        return stop->next < u->operation;
    return stop->next <= u->operation;
}

/* Return whether the cluster state at `index` is older than what the monitor knows of `life`. */
static bool is_stale_state(const struct unit *u, const struct life *life, uint64_t index)
{
    return index < u->operation || (life != NULL && index < life->instructed_index);
}

void unit_offline(struct unit *u, const struct monitor_stop *stop)
{
    bool has_ended_itself = u->ended;
    bool is_stale = stop->unjoined_index != 0 && is_stale_state(u, u->life, stop->unjoined_index);

    if (is_outdated(u, stop) || unit_refuse_stop_if_forbidden(u, stop))
        return;
    life_free(u->waiting);
    u->waiting = NULL;
    u->operation = stop->next;
    u->ended = false;
    u->must_end = true;
    /* Only a resource that has come online can stay online. */
    u->may_stay = stop->may_stay && u->state == MONITOR_ONLINE;
    switch (u->state) {
    case MONITOR_ONLINE_PENDING:
    case MONITOR_ONLINE:
        unit_stop_timers(u);
        if (stop->properties != NULL)
            life_renew(u->life, stop->properties->data, stop->properties->len);
        life_set_destination(u->life, stop->destination, stop->destination_host);
        if (!is_stale)
            life_instruct(u->life, stop->instructions, stop->instructions_len);
        life_set_lists(u->life, stop->lists);
        u->life->context.must_stop = !u->may_stay;
        u->life->context.heeds_locks = stop->heeds_locks;
        u->life->context.ignores_locks = stop->ignores_locks;
        u->life->context.is_inherited = stop->is_inherited;
        u->life->context.releases = stop->releases && u->state == MONITOR_ONLINE;
        unit_set_stop_timeout(u, stop->pending_timeout_ms);
        u->checkpoint = 0;
        unit_enter(u, MONITOR_OFFLINE_PENDING, 0, "");
        if (unit_is_suspended(u))
            return;
        unit_arm_timeout(u);
        unit_request_stop(u);
        return;
    case MONITOR_OFFLINE_PENDING: /* Already under way; report it under the newer operation. */
        u->life->context.must_stop = true;
        u->env->changed(u, u->env->data);
        return;
    case MONITOR_TERMINATING:
    case MONITOR_FAILED:
        unit_miss_stop(u, stop, has_ended_itself);
        return;
    case MONITOR_OFFLINE:
        if (has_ended_itself)
            unit_miss_stop(u, stop, true);
        else
            unit_enter(u, MONITOR_OFFLINE, 0, "was not running");
        return;
    }
}

void unit_configure(struct unit *u, const uint8_t *properties, size_t len, uint32_t looks_alive_ms,
                    uint32_t is_alive_ms)
{
    if (u->waiting != NULL && u->waiting->code == 0) {
        life_renew(u->waiting, properties, len);
        life_take_checks(u->waiting, looks_alive_ms, is_alive_ms);
    }
    if (u->state == MONITOR_TERMINATING && u->obstacle != NULL) /* The user may give up on it. */
        life_renew(u->life, properties, len);
    if (u->state != MONITOR_ONLINE_PENDING && u->state != MONITOR_ONLINE)
        return;
    life_renew(u->life, properties, len);
    if (u->life->ops->configured != NULL)
        u->life->ops->configured(u->handler);
    unit_change_checks(u, looks_alive_ms, is_alive_ms);
}

void unit_instruct(struct unit *u, const struct monitor_instructions *next)
{
    struct life *life = u->waiting;

    if (life == NULL && (u->state == MONITOR_ONLINE_PENDING || u->state == MONITOR_ONLINE))
        life = u->life;
    if (life == NULL || (next->is_unjoined && is_stale_state(u, life, next->index)))
        return;
    life->is_instructed = next->len > 0;
    life->instructed_index = next->index;
    life_instruct(life, next->data, next->len);
}

void unit_withdraw(struct unit *u, uint64_t operation)
{
    if (operation != u->operation || u->state != MONITOR_OFFLINE_PENDING ||
        u->life->context.destination == NULL || u->life->context.withdrawn)
        return;
    u->life->context.withdrawn = true;
    if (u->life->ops->withdraw != NULL && !unit_is_suspended(u))
        u->life->ops->withdraw(u->handler);
}

void unit_fail(struct unit *u, uint64_t operation, uint32_t code, const char *text)
{
    if (operation == u->operation && unit_is_live(u) && u->state != MONITOR_TERMINATING)
        unit_end(u, MONITOR_FAILED, code, text);
}

void unit_watch(struct unit *u, uint64_t operation, bool watched)
{
    if (operation != u->operation || u->state != MONITOR_ONLINE || u->unwatched == !watched)
        return;
    if (unit_is_suspended(u)) /* The daemon repeats the order when the resource has resumed. */
        return;
    log_info("resource", "%s: %s", u->name,
             watched ? "health checks resumed" : "health checks suspended");
    if (watched)
        unit_resume_checks(u);
    else
        unit_pause_checks(u);
    if (u->life->ops->watch_changed != NULL)
        u->life->ops->watch_changed(u->handler);
    u->env->changed(u, u->env->data);
}

void unit_terminate(struct unit *u)
{
    life_free(u->waiting);
    u->waiting = NULL;
    u->forget = true;
    if (unit_is_live(u)) {
        unit_end(u, MONITOR_OFFLINE, u->must_end ? ERROR_PROCESS_ABORTED : 0, "terminated");
        return;
    }
    if (u->state != MONITOR_NEW)
        unit_enter(u, MONITOR_OFFLINE, u->must_end ? u->code : 0, "terminated");
    u->env->forgotten(u, u->env->data);
}

/* ---------------------------------------------------------- reading, making */

uint64_t unit_id(const struct unit *u)
{
    return u->id;
}

uint64_t unit_operation(const struct unit *u)
{
    return u->operation;
}

long unit_guardian_pid(const struct unit *u)
{
    const struct guardian *g = u->handler != NULL && u->life->ops->guardian != NULL
                                   ? u->life->ops->guardian(u->handler)
                                   : NULL;

    return g != NULL ? guardian_pid(g) : 0;
}

void unit_describe(const struct unit *u, struct monitor_resource *ret)
{
    *ret = (struct monitor_resource){
        .id = u->id,
        .operation = u->operation,
        .state = u->state,
        .locked = u->lock != NULL,
        .lock_reason = u->lock,
        .code = u->code,
        .text = u->text == NULL ? "" : u->text,
        .pid = u->pid,
        .guardian = unit_guardian_pid(u),
        .refusal = u->refusal,
        .embedded_failure = u->embedded_failure,
        .guest_memory_mib = u->guest_memory_mib,
        .guest_links = u->guest_links,
        .guest_files = u->guest_files_operation == u->operation ? u->guest_files : 0,
        .unwatched = u->unwatched,
        .client_locked = u->life != NULL && u->life->context.client_locked,
        .probing = u->probing,
        .ailing = u->topics[HANDLER_TOPIC_AILMENT].text != NULL ||
                  u->topics[HANDLER_TOPIC_SEEN_DOWN].text != NULL,
        .state_lost = u->state_lost,
        .ended = u->ended && u->state == MONITOR_OFFLINE,
        .obstacle = u->obstacle,
        .notice = u->notice.text,
        .notice_warns = u->notice.warns,
        .disk = {u->guard, u->guard_flags, u->guard_why},
        .suspended = unit_is_suspended(u),
        .continues = unit_runs_without_lease(u),
        .suspended_ms = u->suspension.lasted_ms,
        .unsuspendable = unit_why_not_suspendable(u),
        .promoted = u->copy.promoted,
        .listens = unit_takes_notifications(u),
        .notified = u->copy.notified,
    };
}

struct unit *unit_new(const struct unit_env *env, uint64_t id, const char *name)
{
    struct unit *u = xcalloc(1, sizeof *u);

    u->env = env;
    u->id = id;
    u->name = xstrdup(name);
    unit_init_clock(u);
    u->looks_alive = (struct check_timer){.all = env->check_timers, .data = u};
    u->is_alive = (struct check_timer){.all = env->check_timers, .data = u};
    loop_timer_init(&u->overdue, env->loop, u);
    u->open_handles = 2;
    return u;
}

static void unit_on_closed(uv_handle_t *handle)
{
    struct unit *u = handle->data;

    if (--u->open_handles > 0)
        return;
    free(u->guard_why);
    free(u->end_text);
    free(u->text);
    free(u->name);
    free(u->group);
    free(u);
}

void unit_free(struct unit *u)
{
    assert(!unit_is_live(u));
    life_free(u->waiting);
    u->waiting = NULL;
    uv_close((uv_handle_t *)&u->clock.handle, unit_on_closed);
    check_timer_stop(&u->looks_alive);
    check_timer_stop(&u->is_alive);
    uv_close((uv_handle_t *)&u->overdue.handle, unit_on_closed);
}
