/* A model of the daemon around the product's executor: it joins, renews its lease, and stops. It is
 * level-triggered: advance() compares the daemon with its node in the state. */
#include <string.h>

#include "base/clock.h"
#include "base/log/log.h"
#include "node/checks/move_checker.h"
#include "node/checks/unmanaged/start_check.h"
#include "node/host/machine_id.h"
#include "node/network/host_report.h"
#include "tests/sim/choice.h"
#include "tests/sim/local_data.h"
#include "tests/sim/oracle.h"
#include "tests/sim/state/state.h"

enum { RENEWALS_A_LEASE = 3, STOP_STEP_MS_MAX = 15000, LONG_PAST_MS = 1 };

enum stop_step { STOP_NONE, STOP_HANDING_OVER, STOP_WINDING_DOWN, STOP_ENDING_MONITOR };

/* What the model needs beside struct daemon, by machine. */
static struct model_daemon {
    uint64_t resumable; /* The incarnation that the monitor had when the daemon found it. */
    uv_timer_t renewal;
    bool is_proposing;
    bool was_refused; /* Since the last renewal. */
    bool has_missed_commands;
    enum stop_step stop;
    uint64_t stop_deadline_ns;
    bool is_winding_down;
} models[MACHINES_MAX + 1];

/* What a data directory keeps for the next daemon. */
static struct {
    unsigned folder; /* The machine's `folders` when this was written. */
    uint32_t id;
    uint64_t lost; /* executor_lost() */
} kept[MACHINES_MAX + 1];

static struct machine *here(void)
{
    return sim.current->machine;
}

static struct model_daemon *model(void)
{
    return &models[here()->id];
}

static const struct node *own_node(const struct daemon *d)
{
    return cluster_node(log_state(), d->self);
}

static const char *own_disk(void)
{
    return folder_text(here(), "identity");
}

static bool is_up_as(const struct node *n, uint64_t incarnation)
{
    return n != NULL && n->state != NODE_DOWN && n->incarnation == incarnation;
}

static bool has_monitor(const struct daemon *d)
{
    return d->monitor != NULL && monitor_is_ready(d->monitor);
}

static void advance(void *arg);

/* A refused or lost command is repeated with the next renewal. */
static void on_answered(uint32_t code, const struct reply *reply, void *data)
{
    model()->is_proposing = false;
    model()->was_refused = code != 0 || reply->code != 0;
    if (!model()->was_refused)
        advance(data);
}

static void propose(struct daemon *d, const struct command *cmd, change_done done)
{
    if (model()->is_proposing || model()->was_refused)
        return;
    model()->is_proposing = true;
    relay_change(d->relay, cmd, 0, done, d);
}

/* ------------------------------------------------------------------- the lease */

/* Returns whether the lease was renewed. A renewal in the millisecond of a thaw would count as one
 * from before the pause. */
static bool renew(struct daemon *d)
{
    uint64_t now_ms = clock_boot_ms();

    if (d->incarnation == 0 || d->stranded || d->released || now_ms <= here()->thawed_ms ||
        !is_up_as(own_node(d), d->incarnation) || !leader_renews(here(), own_node(d)))
        return false;
    monitor_set_lease(d->monitor, d->incarnation, now_ms, now_ms + sim.profile.lease_ms);
    return true;
}

/* A monitor must hear of a lease before it gets any order, or it would enforce none. */
static void tell_lease(struct daemon *d)
{
    if (d->incarnation != 0 && !d->released && !renew(d))
        monitor_set_lease(d->monitor, d->incarnation, 0, LONG_PAST_MS);
}

static void on_renewal_timer(uv_timer_t *timer)
{
    model()->was_refused = false;
    renew(timer->data);
    advance(timer->data);
}

static void joined(struct daemon *d, uint64_t incarnation)
{
    d->state = DAEMON_JOINED;
    d->incarnation = incarnation;
    tell_lease(d);
    executor_set_incarnation(d->executor, incarnation);
}

static void lose_incarnation(struct daemon *d)
{
    d->state = DAEMON_DOWN;
    d->incarnation = 0;
    executor_set_incarnation(d->executor, 0);
    executor_terminate_leased(d->executor);
}

/* --------------------------------------------------------------------- joining */

static void on_up(uint32_t code, const struct reply *reply, void *data)
{
    struct daemon *d = data;

    model()->is_proposing = false;
    model()->was_refused = code != 0 || reply->code != 0;
    if (model()->was_refused || model()->stop == STOP_ENDING_MONITOR)
        return;
    kept[here()->id].lost = 0;
    executor_set_lost(d->executor, 0);
    joined(d, reply->index);
    advance(d);
}

static void come_up(struct daemon *d)
{
    const struct node *n = own_node(d);
    struct command cmd = {.kind = COMMAND_NODE_UP,
                          .name = here()->name,
                          .node_up = {.node = d->self,
                                      .levels = {LEVEL_MIN, d->config->functional_level},
                                      .address = config_self(d->config)->address,
                                      .disk = own_disk()}};

    if (model()->is_proposing || !has_monitor(d) || !executor_runs_nothing_leased(d->executor) ||
        (n != NULL && n->fencing.state == FENCING_UNDER_WAY))
        return;
    machine_id_read(d->config->data_dir, &cmd.node_up.life);
    cmd.node_up.life.lease_ms = sim.profile.lease_ms;
    cmd.node_up.life.direct = !CHOOSE(INDIRECT_LEASES, here()->name, sim.seed % 2);
    executor_end_wind_down(d->executor);
    model()->is_winding_down = false;
    propose(d, &cmd, on_up);
}

/* A restarted daemon goes on with the incarnation that its monitor has, if that is still up. */
static void resume(struct daemon *d)
{
    if (!is_up_as(own_node(d), model()->resumable)) {
        lose_incarnation(d);
        return;
    }
    joined(d, model()->resumable);
    propose(d,
            &(struct command){.kind = COMMAND_NODE_LIFE,
                              .node_life = {.node = d->self, .incarnation = d->incarnation}},
            on_answered);
}

static void open_as(struct daemon *d, uint32_t id);

static void ask_for_id(struct daemon *d)
{
    const struct node *n = cluster_node_by_name(log_state(), here()->name);

    if (n != NULL && strcmp(n->disk, own_disk()) == 0) {
        folder_put(here(), "member", "yes");
        open_as(d, n->id);
    } else if (n == NULL || cluster_node_awaits_replacement(log_state(), n->id)) {
        propose(d,
                &(struct command){.kind = COMMAND_NODE_JOIN,
                                  .name = here()->name,
                                  .join = {.highest_id = sim.profile.machines,
                                           .levels = {LEVEL_MIN, d->config->functional_level},
                                           .address = config_self(d->config)->address,
                                           .disk = own_disk()}},
                on_answered);
    } else if (sim.calm) { /* The name is taken: the operator must replace this node once more. */
        here()->condemned = true;
        log_exit(EXIT_ORDERLY);
    }
}

/* -------------------------------------------------------------------- stopping */

static void stop_enter(struct daemon *d, enum stop_step step)
{
    d->stop = (struct stop *)(void *)model(); /* Shared code asks only whether it is NULL. */
    model()->stop = step;
    model()->stop_deadline_ns = sim.now_ns + STOP_STEP_MS_MAX * MS;
}

static void on_sigterm(uv_signal_t *handle, int signum)
{
    (void)signum;
    if (model()->stop == STOP_NONE)
        stop_enter(handle->data, STOP_HANDING_OVER);
    advance(handle->data);
}

static void on_monitor_ended(void *data)
{
    log_exit(((const struct daemon *)data)->exit_status);
}

static void end_monitor(struct daemon *d)
{
    stop_enter(d, STOP_ENDING_MONITOR);
    d->released = true;
    if (!has_monitor(d))
        log_exit(d->exit_status);
    monitor_shutdown(d->monitor, on_monitor_ended, d);
}

static void on_goodbye(uint32_t code, const struct reply *reply, void *data)
{
    (void)code;
    (void)reply;
    if (model()->stop != STOP_ENDING_MONITOR)
        end_monitor(data);
}

static void wind_down(struct daemon *d)
{
    if (model()->is_winding_down)
        return;
    model()->is_winding_down = true;
    executor_give_up_starts(d->executor);
    kept[here()->id].lost = executor_lost(d->executor);
    executor_wind_down(d->executor);
}

static bool has_handed_over(struct daemon *d, const struct node *n)
{
    return n->leaving && n->drain != DRAIN_IN_PROGRESS && !executor_serves_a_stop(d->executor);
}

static void hand_over(struct daemon *d)
{
    if (d->incarnation == 0 || !log_is_reached_by(here()) || has_handed_over(d, own_node(d)) ||
        sim.now_ns > model()->stop_deadline_ns)
        stop_enter(d, STOP_WINDING_DOWN);
    else if (!own_node(d)->leaving)
        propose(d,
                &(struct command){.kind = COMMAND_NODE_LEAVING,
                                  .node_leaving = {d->self, d->incarnation}},
                on_answered);
}

static void say_goodbye(struct daemon *d)
{
    if (d->incarnation == 0 || d->stranded) {
        end_monitor(d);
        return;
    }
    d->released = true;
    monitor_set_lease(d->monitor, 0, 0, 0);
    propose(d,
            &(struct command){.kind = COMMAND_NODE_DOWN,
                              .node_down = {.node = d->self,
                                            .incarnation = d->incarnation,
                                            .renewed_seq = UINT64_MAX,
                                            .cause = CAUSE_NODE_STOPPED}},
            on_goodbye);
}

static void advance_stop(struct daemon *d)
{
    bool is_late = sim.now_ns > model()->stop_deadline_ns;

    if (d->executor == NULL || (model()->stop == STOP_ENDING_MONITOR && is_late))
        log_exit(d->exit_status);
    if (model()->stop == STOP_HANDING_OVER && (has_monitor(d) || d->stranded))
        hand_over(d);
    if (model()->stop != STOP_WINDING_DOWN || model()->is_proposing)
        return;
    wind_down(d);
    if (d->stranded || (has_monitor(d) && executor_is_idle(d->executor)))
        say_goodbye(d);
    else if (is_late)
        executor_terminate_all(d->executor);
}

/* A former daemon was killed during its stop: finish that, and begin a new incarnation. */
static void rejoin_after_leaving(struct daemon *d, const struct node *n)
{
    if (!has_monitor(d) || executor_serves_a_stop(d->executor))
        return;
    if (executor_is_idle(d->executor))
        lose_incarnation(d);
    else if (n->drain != DRAIN_IN_PROGRESS)
        wind_down(d);
}

/* ------------------------------------------------------------------ the state */

static bool is_evicted(const struct daemon *d)
{
    return here()->left_behind ||
           (d->self != 0 && (cluster_departed(log_state(), d->self, NULL) ||
                             cluster_node_awaits_replacement(log_state(), d->self)));
}

static void follow_state(struct daemon *d)
{
    if (model()->has_missed_commands)
        executor_reconcile_all(d->executor);
    model()->has_missed_commands = false;
    if (d->state == DAEMON_JOINING)
        resume(d);
    if (d->state == DAEMON_JOINED && !is_up_as(own_node(d), d->incarnation))
        lose_incarnation(d);
    if (d->state == DAEMON_JOINED && d->stop == NULL && own_node(d)->leaving)
        rejoin_after_leaving(d, own_node(d));
    if (d->state == DAEMON_DOWN && d->stop == NULL)
        come_up(d);
    type_report_on_state_change(d->type_report, d->incarnation);
    interface_report_on_state_change(d->interface_report, d->incarnation);
    host_report_on_state_change(d->host_report, d->incarnation);
    move_checker_on_state_change(d->move_checker);
}

static void advance(void *arg)
{
    struct daemon *d = arg;

    if (cluster_level(log_state()) > d->config->functional_level)
        log_exit(EXIT_CONFIG);
    if (is_evicted(d) && model()->stop != STOP_ENDING_MONITOR) {
        here()->condemned = true;
        d->exit_status = EXIT_ORDERLY;
        end_monitor(d);
    }
    if (log_is_reached_by(here()) && model()->stop != STOP_ENDING_MONITOR) {
        if (d->self == 0)
            ask_for_id(d);
        else
            follow_state(d);
    }
    if (d->stop != NULL)
        advance_stop(d);
}

static void on_command(void *arg)
{
    struct daemon *d = arg;

    if (d->executor != NULL)
        executor_on_command(d->executor);
    advance(d);
}

void node_on_command(struct machine *m)
{
    if (log_is_reached_by(m))
        process_enter(m->daemon, on_command, m->daemon->daemon);
    else
        models[m->id].has_missed_commands = true;
}

/* ----------------------------------------------------------------- the monitor */

static void on_monitor_ready(uint64_t incarnation, const struct monitor_resource *resources,
                             unsigned count, void *data)
{
    struct daemon *d = data;

    tell_lease(d);
    executor_on_ready(d->executor, d->monitor, resources, count);
    if (d->state == DAEMON_AWAITING_MONITOR) {
        d->state = DAEMON_JOINING;
        model()->resumable = incarnation;
    }
    if (d->state == DAEMON_DOWN)
        executor_terminate_leased(d->executor);
    advance(d);
}

static void on_monitor_changed(const struct monitor_resource *resource, void *data)
{
    struct daemon *d = data;

    executor_on_changed(d->executor, resource);
    if (d->state != DAEMON_JOINED || d->stop != NULL)
        advance(d);
}

static void on_monitor_gone(void *data)
{
    const struct daemon *d = data;

    executor_on_gone(d->executor);
    kept[here()->id].lost = executor_lost(d->executor);
}

static void on_monitor_stranded(void *data)
{
    struct daemon *d = data;

    d->stranded = true;
    executor_on_stranded(d->executor);
}

static void on_monitor_failed(uint32_t code, const char *message, void *data)
{
    (void)code;
    (void)data;
    trace(1, "%s has no monitor: %s", here()->name, message);
}

/* -------------------------------------------------------------------- starting */

static void open_as(struct daemon *d, uint32_t id)
{
    static const struct monitor_callbacks callbacks = {.ready = on_monitor_ready,
                                                       .changed = on_monitor_changed,
                                                       .gone = on_monitor_gone,
                                                       .stranded = on_monitor_stranded,
                                                       .failed = on_monitor_failed};
    const struct monitor_config config = {.dir = d->config->data_dir,
                                          .program = d->config->monitor,
                                          .node_name = d->config->node,
                                          .self_fence = "auto"};
    const struct standby_config checks = {.loop = &d->loop, .self = id};

    d->self = kept[here()->id].id = id;
    d->state = DAEMON_AWAITING_MONITOR;
    d->executor = executor_new(&d->loop, NULL, NULL, id);
    local_data_observe(d->executor);
    executor_set_lost(d->executor, kept[here()->id].lost);
    d->type_report = type_report_open(&d->loop, NULL, NULL, id);
    d->move_checker = move_checker_open(&checks);
    d->start_check = start_check_open(&checks, NULL, d->executor);
    d->interface_report =
        interface_report_open(&d->loop, NULL, NULL, id, config_self(d->config)->address);
    d->host_report = host_report_open(&(struct host_report_config){
        &d->loop, NULL, NULL, interface_report_get_adapters(d->interface_report), id});
    if (monitor_open(&d->loop, &config, &callbacks, d, &d->monitor) != 0)
        fail("%s cannot start its monitor", here()->name);
}

void daemon_start(struct daemon *d, struct config *config)
{
    struct machine *m = here();
    uint64_t renewal_ms = sim.profile.lease_ms / RENEWALS_A_LEASE;

    *d = (struct daemon){.config = config,
                         .consensus = (struct consensus *)(void *)m,
                         .recovery.epoch = oracle_epoch(),
                         .sigterm = {.signal_cb = on_sigterm, .data = d}};
    *model() = (struct model_daemon){0};
    uv_loop_init(&d->loop);
    uv_timer_init(&d->loop, &model()->renewal);
    model()->renewal.data = d;
    uv_timer_start(&model()->renewal, on_renewal_timer, 1, renewal_ms);
    if (kept[m->id].folder != m->folders)
        kept[m->id].id = config->join == NULL ? m->id : 0;
    kept[m->id].folder = m->folders;
    if (kept[m->id].id != 0)
        open_as(d, kept[m->id].id);
}
