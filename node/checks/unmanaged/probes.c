/* Schedules the probes. The cost does not grow with the cluster: each tick visits a bounded number
 * of resources, and starts a bounded number of probes. */
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>
#include <utlist.h>

#include "base/clock.h"
#include "base/log/log.h"
#include "base/memory.h"
#include "base/os/process.h"
#include "groupmgr/state/management.h"
#include "groupmgr/state/resources/alternatives.h"
#include "groupmgr/state/resources/sets.h"
#include "groupmgr/state/resources/unmanaged.h"
#include "net/housekeeping.h"
#include "node/checks/standby_check.h"
#include "node/checks/unmanaged/probes_private.h"
#include "node/checks/unmanaged/unmanaged.h"
#include "node/replica/replica.h"
#include "node/services/executor/executor.h"

enum {
    TICK_MS = 1000,
    VISITS_PER_TICK = 2000,
    FIRST_PROBES_PER_TICK = 4, /* Beside one probe that is a repetition. */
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

const struct cluster *probes_cluster(const struct probes *p)
{
    return replica_cluster(p->config.replica);
}

const struct node *probes_own_node(const struct probes *p)
{
    const struct node *self = cluster_node(probes_cluster(p), p->config.self);

    if (p->closing || self == NULL || self->state == NODE_DOWN || self->leaving ||
        self->incarnation != executor_incarnation(p->executor) ||
        !replica_is_live(p->config.replica) ||
        cluster_management(probes_cluster(p)) != MANAGEMENT_MANAGED)
        return NULL;
    return self;
}

bool probes_may_touch(const struct probes *p, const struct resource *r)
{
    const struct node *self = probes_own_node(p);

    return self != NULL && unmanaged_is_sought_on(r, self) &&
           !executor_may_run(p->executor, r->id) &&
           unmanaged_node_may_probe(probes_cluster(p), self);
}

bool probes_boot_is_recent(const struct probes *p)
{
    return p->follows_boot && uv_now(p->config.loop) < p->joined_ms + BOOT_MS;
}

/* ------------------------------------------------------------------- findings */

struct watched *watched_find(const struct probes *p, uint64_t id)
{
    struct watched *w;

    HASH_FIND(hh, p->watched, &id, sizeof id, w);
    return w;
}

struct watched *watched_find_or_add(struct probes *p, uint64_t id)
{
    struct watched *w = watched_find(p, id);

    if (w == NULL) {
        w = xmalloc(sizeof *w);
        *w = (struct watched){.id = id, .probes = p};
        HASH_ADD(hh, p->watched, id, sizeof w->id, w);
    }
    w->pass = p->pass;
    return w;
}

void watched_set_activity(struct watched *w, unsigned activity)
{
    struct probes *p = w->probes;

    if (w->activity != WATCHED_IDLE) {
        LL_DELETE2(p->active, w, next_active);
        (*(w->activity == WATCHED_PROBING ? &p->probing : &p->stopping))--;
    }
    w->activity = activity;
    w->task = NULL;
    if (activity != WATCHED_IDLE) {
        LL_PREPEND2(p->active, w, next_active);
        (*(activity == WATCHED_PROBING ? &p->probing : &p->stopping))++;
    }
}

void watched_set_found(struct watched *w, bool is_found)
{
    w->probes->changed |= is_found != w->is_found || (is_found && w->found_in != w->began_in);
    w->found_in = w->began_in;
    w->is_found = is_found;
    if (is_found)
        return;
    w->came_with_node = false;
    w->stops = 0;
    free(w->stop_note);
    w->stop_note = NULL;
}

static bool predates_join(const struct probes *p, const struct resource *r)
{
    return resource_definition(r)->id < p->joined_in;
}

/* Store a new instance. `is_first`: this node has not looked for one since it joined. */
static void record_instance(struct watched *w, const struct resource *r, bool is_first)
{
    const struct probes *p = w->probes;

    if (!w->is_found)
        w->came_with_node =
            predates_join(p, r) && !w->was_stopped && (is_first || probes_boot_is_recent(p));
    watched_set_found(w, true);
}

void watched_add_finding(const struct watched *w, struct check_results *list)
{
    if (!w->is_found)
        return;
    char *text = unmanaged_format_finding(w->found_in, w->probes->config.self, w->stop_note);

    check_results_add(list, w->probes->config.self, w->id, text);
    free(text);
}

/* The search publishes its own findings, unless there is a note to add. */
void probes_publish(struct probes *p)
{
    struct check_results own = {0};

    if (!p->changed || p->closing)
        return;
    for (const struct watched *w = p->watched; w != NULL; w = w->hh.next)
        if (w->has_answered || w->stop_note != NULL)
            watched_add_finding(w, &own);
    check_results_sort(&own);
    standby_set_probed_services(p->standby, &own);
    check_results_release(&own);
    p->changed = false;
}

static void note_outcome(const struct probes *p, uint64_t id, enum result_kind kind,
                         const char *text)
{
    check_record_note(p->config.record, CHECK_PROBE, id, kind, text);
}

/* --------------------------------------------------------------------- probes */

static void record_answer(struct watched *w, const struct resource *r, enum probe_result result,
                          const char *clause)
{
    bool is_found = result == PROBE_FOUND;

    if (is_found != w->is_found)
        log_info("probes", "%s %s on this node outside the cluster's control", r->name,
                 is_found ? "runs" : "no longer runs");
    if (is_found)
        record_instance(w, r, !w->has_answered);
    else
        watched_set_found(w, false);
    w->has_answered = true;
    if (is_found || result == PROBE_ABSENT)
        note_outcome(w->probes, w->id, is_found ? RESULT_FAULT : RESULT_PASSED,
                     is_found ? UNMANAGED_TEXT_FOUND : UNMANAGED_TEXT_ABSENT);
    else
        note_outcome(w->probes, w->id, RESULT_NOT_POSSIBLE, clause);
}

static void on_probed(enum probe_result result, const char *clause, void *data)
{
    struct watched *w = data;
    struct probes *p = w->probes;
    const struct resource *r = p->closing ? NULL : cluster_resource(probes_cluster(p), w->id);

    watched_set_activity(w, WATCHED_IDLE);
    if (result == PROBE_KILLED || r == NULL)
        w->began_ms = w->serial = 0;
    else
        record_answer(w, r, result, clause);
    probes_publish(p);
    requests_advance(p);
}

void watched_start_probe(struct watched *w, const struct resource *r)
{
    struct probes *p = w->probes;

    w->began_ms = uv_now(p->config.loop);
    w->began_in = r->operation;
    w->settings = resource_definition(r)->changed_index;
    w->serial = ++p->started;
    watched_set_activity(w, WATCHED_PROBING);
    w->task = probe_task_start(&p->config, r, TASK_PROBE, on_probed, w);
}

static uint64_t next_probe_ms(const struct watched *w, const struct resource *r)
{
    const struct probes *p = w->probes;
    uint64_t routine_ms = MIN((uint64_t)MAX(p->probed, 1) * ROUTINE_MS_EACH, ROUTINE_MS_MAX);
    uint64_t pause_ms = r->unmanaged_action == UNMANAGED_STOP ? STRICT_MS : routine_ms;
    uint64_t age_ms = w->began_ms - p->joined_ms;

    if (w->began_ms == 0 || w->settings != resource_definition(r)->changed_index ||
        (w->is_found && w->found_in != r->operation))
        return 0;
    if (w->is_found)
        return w->began_ms + FOUND_MS;
    /* The last of these probes comes just before the boot's time is over. */
    if (p->follows_boot && predates_join(p, r) && age_ms < BOOT_MS - 2 * SETTLING_MS)
        pause_ms = MIN(MIN(pause_ms, MAX(age_ms, SETTLING_MS)), BOOT_MS - SETTLING_MS - age_ms);
    return w->began_ms + pause_ms;
}

/* The probes that one tick has chosen. */
struct choice {
    unsigned first_probes;
    struct watched *repetition; /* The one that has been due for the longest time. */
    uint64_t due_ms;
};

static void visit_probed_resource(struct probes *p, const struct resource *r, struct choice *choice)
{
    struct watched *w = watched_find_or_add(p, r->id);
    uint64_t due_ms = next_probe_ms(w, r);

    p->probed_in_pass++;
    if (w->activity != WATCHED_IDLE || due_ms > uv_now(p->config.loop))
        return;
    if (due_ms == 0 && choice->first_probes < FIRST_PROBES_PER_TICK &&
        p->probing < FIRST_PROBES_PER_TICK) {
        choice->first_probes++;
        watched_start_probe(w, r);
    } else if (choice->repetition == NULL || due_ms < choice->due_ms) {
        choice->repetition = w;
        choice->due_ms = due_ms;
    }
}

static void visit_searched_resource(struct probes *p, const struct resource *r)
{
    const struct check_result *finding = check_results_find(
        check_record_own(p->config.record, CHECK_SEARCH, 0), p->config.self, r->id);
    struct watched *w = finding != NULL ? watched_find_or_add(p, r->id) : watched_find(p, r->id);

    if (w == NULL || w->activity != WATCHED_IDLE)
        return;
    w->pass = w->was_stopped ? p->pass : w->pass;
    if (finding != NULL && !unmanaged_finding_is_outdated(finding, r))
        w->began_in = r->operation;
    if (finding != NULL)
        record_instance(w, r, uv_now(p->config.loop) < p->joined_ms + FIRST_SEARCH_MS);
    else
        watched_set_found(w, false);
}

/* Say why this node does not look for the service of `r`, of which it is a possible owner. */
static void note_missing_probe(const struct probes *p, const struct resource *r,
                               const struct node *self)
{
    if (!group_is_allowed_on(r->group, self) || r->group->owner == self->id ||
        r->group->set != NULL || check_record_own(p->config.record, CHECK_PROBE, r->id)->count > 0)
        return;
    if (!unmanaged_is_sought_on(r, self))
        note_outcome(p, r->id, RESULT_NOT_NEEDED, "only the cluster can start such a resource");
    else if (unmanaged_is_probed(r) && !unmanaged_node_may_probe(probes_cluster(p), self))
        note_outcome(p, r->id, RESULT_NOT_POSSIBLE, "this node may share its machine with another");
}

/* The cluster's start has taken over whatever ran here. The next probe comes when it has stopped.
 */
static void record_own_instance(struct watched *w)
{
    watched_set_found(w, false);
    w->has_answered = true;
    w->began_ms = 0;
}

static void visit_group(struct probes *p, const struct group *g, const struct node *self,
                        struct choice *choice)
{
    for (unsigned i = 0; i < g->resource_count; i++) {
        const struct resource *r = g->resources[i];

        if (resource_is_active_on_node(r, self->id) && unmanaged_is_probed(r))
            record_own_instance(watched_find_or_add(p, r->id));
        if (!probes_may_touch(p, r))
            note_missing_probe(p, r, self);
        else if (unmanaged_is_probed(r))
            visit_probed_resource(p, r, choice);
        else
            visit_searched_resource(p, r);
    }
    stops_begin_in_group(p, g);
}

static void forget_unvisited_resources(struct probes *p)
{
    struct watched *w, *next;

    HASH_ITER(hh, p->watched, w, next)
    {
        if (w->pass == p->pass || w->activity != WATCHED_IDLE || w->requests > 0)
            continue;
        watched_set_found(w, false);
        /* A probed resource stays, so that its next probe does not count as the first. */
        if (!p->closing && w->has_answered && cluster_resource(probes_cluster(p), w->id) != NULL)
            continue;
        /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): it does not follow uthash's links. */
        HASH_DEL(p->watched, w);
        free(w);
    }
    p->pass++;
}

static void visit_groups(struct probes *p, const struct node *self)
{
    const struct cluster *c = probes_cluster(p);
    const struct group *g = cluster_group(c, p->next_group);
    struct choice choice = {0};

    g = g != NULL ? g : cluster_next_group(c, NULL);
    for (unsigned visits = 0; g != NULL && visits < VISITS_PER_TICK; g = cluster_next_group(c, g)) {
        visit_group(p, g, self, &choice);
        visits += 1 + g->resource_count;
    }
    p->next_group = g != NULL ? g->id : 0;
    if (choice.repetition != NULL && choice.repetition->activity == WATCHED_IDLE &&
        p->probing < PROBES_RUNNING_MAX)
        watched_start_probe(choice.repetition, cluster_resource(c, choice.repetition->id));
    if (g != NULL)
        return;
    forget_unvisited_resources(p);
    p->probed = p->probed_in_pass;
    p->probed_in_pass = 0;
}

static void on_tick(uv_timer_t *timer)
{
    struct probes *p = timer->data;
    const struct node *self = probes_own_node(p);

    housekeeping_schedule(timer, on_tick, TICK_MS);
    probes_on_state_change(p); /* The node may have lost its lease. */
    if (self != NULL)
        visit_groups(p, self);
    probes_publish(p);
    requests_advance(p);
}

void probes_on_state_change(struct probes *p)
{
    if (p == NULL || p->closing)
        return;
    if (p->joined_ms == 0 && executor_incarnation(p->executor) != 0) {
        p->joined_ms = uv_now(p->config.loop);
        p->joined_in = executor_incarnation(p->executor);
    }
    for (const struct watched *w = p->active; w != NULL; w = w->next_active)
        if (w->task != NULL && (!probes_may_touch(p, cluster_resource(probes_cluster(p), w->id)) ||
                                (w->activity == WATCHED_STOPPING && !stop_is_allowed(w))))
            probe_task_kill(w->task);
}

/* -------------------------------------------------------- opening and closing */

/* Ask PID 1, since a container shares the kernel's uptime with its host. */
static bool machine_has_just_booted(void)
{
    struct process_stat init;

    return process_stat(1, &init) &&
           clock_boot_ms() < init.start_ticks * 1000 / (uint64_t)sysconf(_SC_CLK_TCK) + BOOT_AGE_MS;
}

struct probes *probes_open(const struct standby_config *config, struct standby *standby,
                           const struct executor *executor)
{
    struct probes *p = xmalloc(sizeof *p);

    *p = (struct probes){.config = *config,
                         .standby = standby,
                         .executor = executor,
                         .follows_boot = machine_has_just_booted()};
    uv_timer_init(config->loop, &p->timer);
    p->timer.data = p;
    housekeeping_schedule(&p->timer, on_tick, TICK_MS);
    return p;
}

void probes_close(struct probes *p)
{
    p->closing = true;
    uv_close((uv_handle_t *)&p->timer, NULL);
    for (const struct watched *w = p->active; w != NULL; w = w->next_active)
        if (w->task != NULL)
            probe_task_kill(w->task);
    requests_advance(p);
}

void probes_free(struct probes *p)
{
    p->pass++;
    forget_unvisited_resources(p);
    free(p);
}
