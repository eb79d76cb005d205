/* Stops the unmanaged instances that this node has found, and records each stop in an event. */
#include <stdlib.h>

#include "base/error.h"
#include "base/format/shell_quote.h"
#include "base/log/log.h"
#include "base/memory.h"
#include "groupmgr/state/resources/unmanaged.h"
#include "node/checks/unmanaged/probes_private.h"
#include "node/checks/unmanaged/unmanaged.h"
#include "node/peers/relay/relay.h"

enum {
    TRIES_MAX = 3,
    RETRY_MS = 60000,
    BARRIER_MS = 5000, /* A stop that has not got the current state by then waits as long again. */
    REPORT_MS = 30000,
};

bool stop_is_allowed(const struct watched *w)
{
    const struct probes *p = w->probes;
    const struct resource *r = cluster_resource(probes_cluster(p), w->id);

    if (!probes_may_touch(p, r))
        return false;
    enum unmanaged_verdict verdict =
        unmanaged_judge_instance(probes_cluster(p), r, probes_own_node(p));

    if (verdict == UNMANAGED_STAYS || r->unmanaged_action == UNMANAGED_STOP)
        return verdict != UNMANAGED_STAYS;
    /* An only instance may be an operator's, unless it comes straight from a boot. */
    return w->came_with_node && (verdict == UNMANAGED_DOUBLES || probes_boot_is_recent(p) ||
                                 w->activity == WATCHED_STOPPING);
}

static char *describe_instance(const struct watched *w, const struct resource *r)
{
    const struct cluster *c = probes_cluster(w->probes);
    bool is_online = r->state == RESOURCE_ONLINE;

    return xasprintf("%s ran on %s outside the cluster's control, while it was %s%s", r->name,
                     cluster_node_name(c, w->probes->config.self),
                     is_online ? "Online on " : resource_state_name(r->state),
                     is_online ? cluster_node_name(c, r->group->owner) : "");
}

static const char *describe_remedy(const struct watched *w, const char *unit, struct arena *a)
{
    const char *node = cluster_node_name(probes_cluster(w->probes), w->probes->config.self);

    if (!w->came_with_node)
        return "Start it only through the cluster";
    if (unit[0] == '\0')
        return arena_printf(a, "Disable whatever starts it when %s boots", node);
    return arena_printf(a, "Run `systemctl disable %s` on %s", shell_word(unit).text, node);
}

static void record_event(const struct watched *w, uint32_t code, const char *text)
{
    const struct probes *p = w->probes;
    const struct node *self = cluster_node(probes_cluster(p), p->config.self);
    const struct report report = {
        .resource = w->id, .event = REPORT_UNMANAGED_STOP, .code = code, .text = text};

    log_warn("probes", "%s", text);
    if (self == NULL)
        return;
    const struct command cmd = {
        .kind = COMMAND_REPORT,
        .report = {.node = self->id, .incarnation = self->incarnation, .reports = {&report, 1}}};

    relay_change(p->config.relay, &cmd, REPORT_MS, NULL, NULL);
}

static void set_note(struct watched *w, char *note)
{
    free(w->stop_note);
    w->stop_note = note;
    w->probes->changed = true;
}

static void record_stop(struct watched *w, enum probe_result result, const char *clause)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const char *instance = w->stopped;

    if (result == PROBE_STOPPED) {
        record_event(w, 0, arena_printf(&a, "%s. %s", instance, describe_remedy(w, clause, &a)));
        w->was_stopped = true;
    } else if (result == PROBE_SPARED) {
        set_note(w, xasprintf("Holdfast does not stop it, because %s", clause));
        w->stops = TRIES_MAX;
    } else if (result == PROBE_KILLED) {
        record_event(
            w, ERROR_OPERATION_ABORTED,
            arena_printf(&a, "%s. Its stop was interrupted by a change in the cluster", instance));
    } else if (result == PROBE_SURVIVES || result == PROBE_DRIVER_FAILED) {
        record_event(w, ERROR_RESOURCE_FAILED,
                     arena_printf(&a, "%s. Its stop has failed: %s", instance, clause));
        set_note(w, xasprintf("Holdfast has failed to stop it: %s", clause));
    }
    if (result == PROBE_STOPPED || result == PROBE_ABSENT)
        watched_set_found(w, false);
}

static void on_stop_done(enum probe_result result, const char *clause, void *data)
{
    struct watched *w = data;
    struct probes *p = w->probes;

    watched_set_activity(w, WATCHED_IDLE);
    w->stop_at_ms = uv_now(p->config.loop) + RETRY_MS;
    w->began_ms = 0;
    if (!p->closing)
        record_stop(w, result, clause);
    free(w->stopped);
    w->stopped = NULL;
    probes_publish(p);
    requests_advance(p);
}

static void on_state_is_current(uint32_t code, void *data)
{
    struct watched *w = data;
    struct probes *p = w->probes;

    watched_set_activity(w, WATCHED_IDLE);
    w->stop_at_ms = uv_now(p->config.loop) + BARRIER_MS;
    if (code != 0 || p->closing || !stop_is_allowed(w))
        return;
    const struct resource *r = cluster_resource(probes_cluster(p), w->id);
    bool is_any = r->unmanaged_action == UNMANAGED_STOP;

    log_info("probes", "trying to stop the unmanaged instance of %s", r->name);
    w->stops++;
    w->stopped = describe_instance(w, r);
    watched_set_activity(w, WATCHED_STOPPING);
    w->task = probe_task_start(&p->config, r, is_any ? TASK_STOP : TASK_STOP_IF_FROM_BOOT,
                               on_stop_done, w);
}

/* A finding from before the resource's last start or stop may be the cluster's own instance. */
static bool stop_is_due(const struct watched *w, const struct resource *r)
{
    return w != NULL && w->is_found && w->found_in == r->operation && w->stops < TRIES_MAX &&
           uv_now(w->probes->config.loop) >= w->stop_at_ms && stop_is_allowed(w);
}

/* The instances of a group are stopped one by one. Newer resources come first, since they usually
 * depend on the older ones. */
void stops_begin_in_group(struct probes *p, const struct group *g)
{
    struct watched *chosen = NULL;

    for (unsigned i = 0; i < g->resource_count && p->stopping < STOPS_RUNNING_MAX; i++) {
        struct watched *w = watched_find(p, g->resources[i]->id);

        if (w != NULL && (w->activity == WATCHED_AWAITING_STATE || w->activity == WATCHED_STOPPING))
            return;
        if (stop_is_due(w, g->resources[i]))
            chosen = w;
    }
    if (chosen == NULL || chosen->activity != WATCHED_IDLE)
        return;
    watched_set_activity(chosen, WATCHED_AWAITING_STATE);
    relay_read(p->config.relay, BARRIER_MS, on_state_is_current, chosen);
}
