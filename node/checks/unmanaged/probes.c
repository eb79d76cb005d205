#include "node/checks/unmanaged/probes.h"

#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>
#include <utlist.h>

#include "base/clock.h"
#include "base/format/scan.h"
#include "base/log/log.h"
#include "base/os/process.h"
#include "groupmgr/state/management.h"
#include "groupmgr/state/resources/sets.h"
#include "groupmgr/state/resources/unmanaged.h"
#include "node/checks/standby_state.h"
#include "node/checks/unmanaged/unmanaged.h"
#include "node/replica/replica.h"
#include "node/services/executor/executor.h"
#include "resources/driver/unmanaged_task.h"

enum {
    FIRST_PROBES_MAX = 4, /* This many begin each second, beside the one that the queue starts. */
    /* The routine interval is this long for each probed resource, so that their cost is constant.
     */
    ROUTINE_MS_EACH = 90000,
    ROUTINE_MS_MAX = 1800000,
    /* Intervals with UnmanagedAction=stop, and while an instance is found. */
    STRICT_MS = 60000,
    FOUND_MS = 10000,
    /* After a boot, the pause is the time since the join, but at least SETTLING_MS. */
    SETTLING_MS = 10000,
    BOOT_MS = 300000,        /* For this long after the join, the boot may still start services. */
    BOOT_AGE_MS = 900000,    /* A daemon that starts on a younger machine is part of its boot. */
    FIRST_SEARCH_MS = 13000, /* The first search after the join has ended by then. */
};

/* Get this node if it may run tasks: it is a member, and has read the log. Otherwise NULL. */
static const struct node *find_own_node(const struct standby *s)
{
    const struct cluster *c = replica_cluster(s->config.replica);
    const struct node *self = cluster_node(c, s->config.self);

    if (s->closing || self == NULL || self->state == NODE_DOWN || self->leaving ||
        self->incarnation != executor_incarnation(s->config.executor) ||
        !replica_is_live(s->config.replica) || cluster_management(c) != MANAGEMENT_MANAGED)
        return NULL;
    return self;
}

bool probes_may_touch(const struct standby *s, const struct resource *r)
{
    const struct node *self = find_own_node(s);

    return self != NULL && unmanaged_is_sought_on(r, self) &&
           !executor_may_run(s->config.executor, r->id) &&
           unmanaged_node_may_probe(replica_cluster(s->config.replica), self);
}

/* Ask PID 1, since a container shares the kernel's uptime with its host. */
bool machine_has_just_booted(void)
{
    struct process_stat init;

    return process_stat(1, &init) &&
           clock_boot_ms() < init.start_ticks * 1000 / (uint64_t)sysconf(_SC_CLK_TCK) + BOOT_AGE_MS;
}

void probes_note_join(struct standby *s)
{
    if (s->unmanaged.joined_ms != 0 || executor_incarnation(s->config.executor) == 0)
        return;
    s->unmanaged.joined_ms = uv_now(s->config.loop);
    s->unmanaged.joined_in = executor_incarnation(s->config.executor);
}

bool probes_boot_is_recent(const struct standby *s)
{
    return s->unmanaged.follows_boot && uv_now(s->config.loop) < s->unmanaged.joined_ms + BOOT_MS;
}

static bool predates_join(const struct standby *s, const struct resource *r)
{
    return resource_definition(r)->id < s->unmanaged.joined_in;
}

/* ------------------------------------------------------------------- findings */

struct watched *watched_of(struct check_job *job)
{
    if (job == NULL)
        return NULL;
    struct watched *w = (void *)job->state;

    w->job = job;
    return w;
}

void watched_set_found(struct watched *w, bool is_found)
{
    if (is_found && !w->is_found)
        DL_APPEND(w->job->standby->unmanaged.found, w);
    if (!is_found && w->is_found)
        DL_DELETE(w->job->standby->unmanaged.found, w);
    w->found_in = w->began_in;
    w->is_found = is_found;
    if (is_found)
        return;
    w->came_with_node = false;
    w->stops = 0;
    free(w->stop_note);
    w->stop_note = NULL;
}

/* Store a look for an instance. `is_first`: this node has made no other since it joined. */
static void record_look(struct watched *w, const struct resource *r, bool is_found, bool is_first)
{
    const struct standby *s = w->job->standby;

    if (!w->is_found)
        w->came_with_node =
            predates_join(s, r) && !w->was_stopped && (is_first || probes_boot_is_recent(s));
    watched_set_found(w, is_found);
}

void watched_add_finding(const struct watched *w, struct check_results *list)
{
    if (w == NULL || !w->is_found)
        return;
    uint32_t self = check_job_config(w->job)->self;
    char *text = unmanaged_format_finding(w->found_in, self, w->stop_note);

    check_results_add(list, self, w->job->resource, text);
    free(text);
}

/* A finding of the search is published as it is, unless there is a note to add. */
void probes_publish(struct standby *s)
{
    [[gnu::cleanup(check_results_release)]] struct check_results all = {};

    for (const struct watched *w = s->unmanaged.found; w != NULL; w = w->next)
        if (w->has_answered || w->stop_note != NULL)
            watched_add_finding(w, &all);
    RESULTS_EACH (found, check_record_own(s->config.record, CHECK_SEARCH, 0)) {
        const struct watched *w = watched_of(queue_find(s, CHECK_PROBE, found->resource));

        if (w == NULL || w->stop_note == NULL)
            check_results_append(&all, found);
    }
    check_record_put(s->config.record, CHECK_UNMANAGED, 0, &all, false);
}

void probes_tick(struct standby *s)
{
    for (const struct watched *w = s->unmanaged.found; w != NULL; w = w->next)
        if (check_job_resource(w->job) != NULL)
            stops_begin_in_group(s, check_job_resource(w->job)->group);
    probes_publish(s);
    probes_advance_requests(s);
}

/* --------------------------------------------------------------------- probes */

unsigned probes_count_running(const struct standby *s)
{
    return s->queue.running[COST_PROBE] - s->unmanaged.stopping;
}

const char *probe_answer_after(const struct standby_answer *answer, const char *word)
{
    const char *at = answer->is_killed ? NULL : answer->lack;

    return at != NULL && scan_text(&at, word) && scan_text(&at, " ") ? at : NULL;
}

static void note_outcome(const struct check_job *job, enum result_kind kind, const char *text)
{
    check_record_note(check_job_config(job)->record, CHECK_PROBE, job->resource, kind, text);
}

static void record_answer(struct watched *w, const struct resource *r,
                          const struct standby_answer *answer)
{
    bool is_found = probe_answer_after(answer, UNMANAGED_FOUND) != NULL;
    const char *doubt = probe_answer_after(answer, UNMANAGED_UNKNOWN);

    if (is_found != w->is_found)
        log_info("probes", "%s %s on this node outside the cluster's control", r->name,
                 is_found ? "runs" : "no longer runs");
    record_look(w, r, is_found, !w->has_answered);
    w->has_answered = true;
    if (is_found)
        note_outcome(w->job, RESULT_FAULT, UNMANAGED_TEXT_FOUND);
    else if (probe_answer_after(answer, UNMANAGED_ABSENT) != NULL)
        note_outcome(w->job, RESULT_PASSED, UNMANAGED_TEXT_ABSENT);
    else
        note_outcome(w->job, RESULT_NOT_POSSIBLE, doubt != NULL ? doubt : UNMANAGED_TEXT_FAILED);
}

static void on_probed(const struct standby_answer *answer, void *data)
{
    struct watched *w = watched_of(data);
    const struct resource *r = check_job_resource(w->job);

    if (answer->is_killed || r == NULL) {
        w->is_current = false;
        w->serial = 0;
    } else {
        record_answer(w, r, answer);
    }
    check_job_finish(w->job);
    probes_publish(answer->standby);
    probes_advance_requests(answer->standby);
}

void probes_run(struct check_job *job, const struct resource *r)
{
    struct watched *w = watched_of(job);

    w->is_current = !w->is_stopping;
    if (w->is_stopping) {
        stop_run(w);
        return;
    }
    w->began_in = r->operation;
    w->settings = resource_definition(r)->changed_index;
    w->serial = ++job->standby->unmanaged.started;
    check_job_start_program(job, r, STANDBY_FIND, on_probed);
}

bool probe_is_obsolete(struct check_job *job)
{
    return !probes_may_touch(job->standby, check_job_resource(job)) ||
           (watched_of(job)->is_stopping && !stop_is_allowed(watched_of(job)));
}

/* ------------------------------------------------------------------ schedule */

static uint64_t next_probe_ms(const struct watched *w, const struct resource *r)
{
    const struct standby *s = w->job->standby;
    uint64_t routine_ms = MIN((uint64_t)s->unmanaged.probed * ROUTINE_MS_EACH, ROUTINE_MS_MAX);
    uint64_t pause_ms = r->unmanaged_action == UNMANAGED_STOP ? STRICT_MS : routine_ms;
    uint64_t age_ms = w->job->began_ms - s->unmanaged.joined_ms;

    if (!w->is_current || w->settings != resource_definition(r)->changed_index ||
        (w->is_found && w->found_in != r->operation))
        return 0;
    if (w->is_found)
        return w->job->began_ms + FOUND_MS;
    /* The last of these probes comes just before the boot's time is over. */
    if (s->unmanaged.follows_boot && predates_join(s, r) && age_ms < BOOT_MS - 2 * SETTLING_MS)
        pause_ms = MIN(MIN(pause_ms, MAX(age_ms, SETTLING_MS)), BOOT_MS - SETTLING_MS - age_ms);
    return w->job->began_ms + pause_ms;
}

static void follow_search(struct watched *w, const struct resource *r)
{
    const struct standby *s = w->job->standby;
    const struct check_result *finding = check_results_find(
        check_record_own(s->config.record, CHECK_SEARCH, 0), s->config.self, r->id);

    if (finding != NULL && !unmanaged_finding_is_outdated(finding, r))
        w->began_in = r->operation;
    record_look(w, r, finding != NULL,
                uv_now(s->config.loop) < s->unmanaged.joined_ms + FIRST_SEARCH_MS);
}

static void follow_untouchable_resource(struct watched *w, const struct resource *r,
                                        const struct node *self)
{
    const struct check_job *job = w->job;

    watched_set_found(w, false);
    /* The cluster's start has taken over whatever ran here. The next probe follows its stop. */
    if (resource_is_active_on_node(r, self->id) && unmanaged_is_probed(r)) {
        w->has_answered = true;
        w->is_current = false;
    }
    if (r->group->owner == self->id || r->group->set != NULL ||
        check_record_own(check_job_config(job)->record, CHECK_PROBE, r->id)->count > 0 ||
        !group_is_allowed_on(r->group, self))
        return;
    if (!unmanaged_is_sought_on(r, self))
        note_outcome(job, RESULT_NOT_NEEDED, "only the cluster can start such a resource");
    else if (unmanaged_is_probed(r) && !unmanaged_node_may_probe(check_job_cluster(job), self))
        note_outcome(job, RESULT_NOT_POSSIBLE, "this node may share its machine with another");
}

static void set_counted(struct watched *w, bool is_counted)
{
    w->job->standby->unmanaged.probed += (unsigned)(is_counted - w->is_counted);
    w->is_counted = is_counted;
}

/* A job stays while its resource may not run here, so that its next probe is not its first. */
bool probes_cover(const struct node *self, const struct resource *r)
{
    return !self->witness &&
           (r->group->set == NULL || r->group->owner == self->id || unmanaged_is_probed(r));
}

enum check_need probes_need(struct check_job *job, const struct resource *r)
{
    struct watched *w = watched_of(job);
    const struct node *self = find_own_node(job->standby);

    if (self == NULL || job->is_running)
        return NEED_WAIT;
    bool may_touch = probes_may_touch(job->standby, r);

    set_counted(w, may_touch && unmanaged_is_probed(r));
    if (!may_touch)
        follow_untouchable_resource(w, r, self);
    else if (!unmanaged_is_probed(r))
        follow_search(w, r);
    if (!w->is_counted)
        return NEED_WAIT;
    job->due_ms = next_probe_ms(w, r);
    if (job->due_ms == 0 && probes_count_running(job->standby) < FIRST_PROBES_MAX)
        check_job_run_now(job);
    return NEED_RUN;
}

void probes_release(struct check_job *job)
{
    set_counted(watched_of(job), false);
    watched_set_found(watched_of(job), false);
}
