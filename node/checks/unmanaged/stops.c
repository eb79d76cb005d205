/* Stops the unmanaged instances that this node has found, and records each stop in an event. */
#include <stdlib.h>

#include "base/error.h"
#include "base/format/shell_quote.h"
#include "base/log/log.h"
#include "base/memory.h"
#include "groupmgr/state/resources/unmanaged.h"
#include "node/checks/standby_state.h"
#include "node/checks/unmanaged/unmanaged.h"
#include "node/peers/relay/relay.h"
#include "resources/driver/unmanaged_task.h"

enum {
    RUNNING_MAX = 8,
    TRIES_MAX = 3,
    RETRY_MS = 60000,
    BARRIER_MS = 5000, /* A stop that has not got the current state by then waits as long again. */
    REPORT_MS = 30000,
};

static const struct node *own_node(const struct watched *w)
{
    return cluster_node(check_job_cluster(w->job), check_job_config(w->job)->self);
}

bool stop_is_allowed(const struct watched *w)
{
    const struct resource *r = check_job_resource(w->job);

    if (!probes_may_touch(w->job->standby, r))
        return false;
    enum unmanaged_verdict verdict =
        unmanaged_judge_instance(check_job_cluster(w->job), r, own_node(w));

    if (verdict == UNMANAGED_STAYS || r->unmanaged_action == UNMANAGED_STOP)
        return verdict != UNMANAGED_STAYS;
    /* An only instance may be an operator's, unless it comes straight from a boot. */
    return w->came_with_node && (verdict == UNMANAGED_DOUBLES ||
                                 probes_boot_is_recent(w->job->standby) || w->stopped != NULL);
}

static char *describe_instance(const struct watched *w, const struct resource *r)
{
    bool is_online = r->state == RESOURCE_ONLINE;

    return xasprintf("%s ran on %s outside the cluster's control, while it was %s%s", r->name,
                     own_node(w)->name, is_online ? "Online on " : resource_state_name(r->state),
                     is_online ? cluster_node_name(check_job_cluster(w->job), r->group->owner)
                               : "");
}

static const char *describe_remedy(const struct watched *w, const char *unit, struct arena *a)
{
    const char *node = cluster_node_name(check_job_cluster(w->job), check_job_config(w->job)->self);

    if (!w->came_with_node)
        return "Start it only through the cluster";
    if (unit[0] == '\0')
        return arena_printf(a, "Disable whatever starts it when %s boots", node);
    return arena_printf(a, "Run `systemctl disable %s` on %s", shell_word(unit).text, node);
}

static void record_event(const struct watched *w, uint32_t code, const char *text)
{
    const struct node *self = own_node(w);
    const struct report report = {
        .resource = w->job->resource, .event = REPORT_UNMANAGED_STOP, .code = code, .text = text};

    log_warn("probes", "%s", text);
    if (self == NULL)
        return;
    const struct command cmd = {
        .kind = COMMAND_REPORT,
        .report = {.node = self->id, .incarnation = self->incarnation, .reports = {&report, 1}}};

    relay_change(check_job_config(w->job)->relay, &cmd, REPORT_MS, NULL, NULL);
}

static void set_note(struct watched *w, char *note)
{
    free(w->stop_note);
    w->stop_note = note;
}

static void record_stop(struct watched *w, const struct standby_answer *answer)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const char *instance = w->stopped;
    const char *unit = probe_answer_after(answer, UNMANAGED_STOPPED);
    const char *why_spared = probe_answer_after(answer, UNMANAGED_SPARED);

    if (unit != NULL) {
        record_event(w, 0, arena_printf(&a, "%s. %s", instance, describe_remedy(w, unit, &a)));
        w->was_stopped = true;
        watched_set_found(w, false);
    } else if (probe_answer_after(answer, UNMANAGED_ABSENT) != NULL) {
        watched_set_found(w, false);
    } else if (why_spared != NULL) {
        set_note(w, xasprintf("Holdfast does not stop it, because %s", why_spared));
        w->stops = TRIES_MAX;
    } else if (answer->is_killed) {
        record_event(
            w, ERROR_OPERATION_ABORTED,
            arena_printf(&a, "%s. Its stop was interrupted by a change in the cluster", instance));
    } else if (probe_answer_after(answer, UNMANAGED_UNKNOWN) == NULL) {
        const char *clause = probe_answer_after(answer, UNMANAGED_SURVIVES);

        clause = clause != NULL ? clause : UNMANAGED_TEXT_FAILED;
        record_event(w, ERROR_RESOURCE_FAILED,
                     arena_printf(&a, "%s. Its stop has failed: %s", instance, clause));
        set_note(w, xasprintf("Holdfast has failed to stop it: %s", clause));
    }
}

static void finish_stop(struct watched *w, unsigned pause_ms)
{
    struct standby *s = w->job->standby;

    free(w->stopped);
    w->stopped = NULL;
    w->is_stopping = false;
    w->stop_at_ms = uv_now(s->config.loop) + pause_ms;
    s->unmanaged.stopping--;
    check_job_finish(w->job);
    probes_publish(s);
    probes_advance_requests(s);
}

static void on_stop_done(const struct standby_answer *answer, void *data)
{
    if (!answer->standby->closing)
        record_stop(watched_of(data), answer);
    finish_stop(watched_of(data), RETRY_MS);
}

static void on_state_is_current(uint32_t code, void *data)
{
    struct watched *w = data;

    if (code != 0 || !stop_is_allowed(w)) {
        finish_stop(w, BARRIER_MS);
        return;
    }
    const struct resource *r = check_job_resource(w->job);

    log_info("probes", "trying to stop the unmanaged instance of %s", r->name);
    w->stops++;
    w->stopped = describe_instance(w, r);
    check_job_start_program(
        w->job, r, r->unmanaged_action == UNMANAGED_STOP ? STANDBY_STOP : STANDBY_STOP_IF_FROM_BOOT,
        on_stop_done);
}

void stop_run(struct watched *w)
{
    w->job->standby->unmanaged.stopping++;
    relay_read(check_job_config(w->job)->relay, BARRIER_MS, on_state_is_current, w);
}

/* A finding from before the resource's last start or stop may be the cluster's own instance. */
static bool stop_is_due(const struct watched *w, const struct resource *r)
{
    return w != NULL && w->is_found && w->found_in == r->operation && w->stops < TRIES_MAX &&
           uv_now(check_job_config(w->job)->loop) >= w->stop_at_ms && stop_is_allowed(w);
}

/* The instances of a group are stopped one by one. Newer resources come first, since they usually
 * depend on the older ones. */
void stops_begin_in_group(struct standby *s, const struct group *g)
{
    struct watched *chosen = NULL;

    for (unsigned i = 0; i < g->resource_count && s->unmanaged.stopping < RUNNING_MAX; i++) {
        struct watched *w = watched_of(queue_find(s, CHECK_PROBE, g->resources[i]->id));

        if (w != NULL && w->is_stopping)
            return;
        if (stop_is_due(w, g->resources[i]))
            chosen = w;
    }
    if (chosen == NULL || chosen->job->is_running)
        return;
    chosen->is_stopping = true;
    check_job_run_now(chosen->job);
}
