#include "node/status/forecast/forecast.h"

#include <stdlib.h>

#include "base/memory.h"
#include "groupmgr/state/indexes.h"
#include "groupmgr/state/placement/group_dependencies.h"
#include "groupmgr/state/placement/guest_memory.h"
#include "node/status/views/parts.h"

/* A group that ran, was starting or had failed before the simulated loss of a node. */
struct watched_group {
    uint64_t id;
    bool on_node; /* The group was on the lost node. */
    bool failed;
    bool given_up; /* The group has failed, and no restart or failover is under way. */
    bool preempted;
    bool interrupted; /* The group has stopped because a group it depends on did. */
    enum cause wait;
    uint64_t wait_ms;
};

struct watched_groups {
    struct watched_group *all; /* Sorted by group id. */
    size_t count;
};

static bool group_is_at_least_partly_online(const struct group *g)
{
    return g->state == GROUP_ONLINE || g->state == GROUP_PARTIAL_ONLINE;
}

static bool node_loss_could_affect_group(const struct group *g)
{
    return group_is_at_least_partly_online(g) ||
           (g->persistent_online && g->state != GROUP_OFFLINE);
}

bool forecast_is_needed(const struct node *n)
{
    const struct group *g;

    for (unsigned i = 0; n->state != NODE_DOWN && (g = node_group_at(n, i)) != NULL; i++)
        if (node_loss_could_affect_group(g))
            return true;
    return false;
}

static struct watched_groups list_groups_to_forecast(struct cluster *c, uint32_t node)
{
    struct watched_groups s = {0};
    const struct group *g;
    size_t count = 0;

    for (g = cluster_next_group(c, NULL); g != NULL; g = cluster_next_group(c, g))
        count++;
    s.all = xcalloc(count + 1, sizeof *s.all);
    for (g = cluster_next_group(c, NULL); g != NULL; g = cluster_next_group(c, g))
        if (node_loss_could_affect_group(g))
            s.all[s.count++] = (struct watched_group){
                .id = g->id,
                .on_node = g->owner == node,
                .failed = g->state == GROUP_FAILED,
                .given_up = g->state == GROUP_FAILED &&
                            !view_group_recovers(&(struct view){.cluster = c}, g)};
    return s;
}

static int compare_id(const void *key, const void *item)
{
    uint64_t id = *(const uint64_t *)key, other = ((const struct watched_group *)item)->id;

    return (id > other) - (id < other);
}

/* Record preemptions as they happen: the group may restart elsewhere, which hides the stop. */
static void record_simulated_group_stop(const struct event *e, uint64_t, void *data)
{
    const struct watched_groups *s = data;

    if (e->object != OBJECT_GROUP ||
        (e->cause != CAUSE_PREEMPTED && e->cause != CAUSE_PROVIDER_LOST &&
         e->cause != CAUSE_PROVIDER_STOPS))
        return;
    struct watched_group *victim = bsearch(&e->id, s->all, s->count, sizeof *s->all, compare_id);
    if (victim != NULL)
        *(e->cause == CAUSE_PREEMPTED ? &victim->preempted : &victim->interrupted) = true;
}

static void record_failover_delays(const struct cluster *c, const struct watched_groups *all)
{
    for (struct watched_group *s = all->all; s < all->all + all->count; s++) {
        const struct group *g = s->on_node ? cluster_group(c, s->id) : NULL;

        if (g == NULL || group_awaits_fencing(g))
            continue;
        if (group_awaits_owner(c, g)) {
            s->wait = CAUSE_ISOLATED;
            s->wait_ms = g->rescue_at_ms - g->turn_ms - cluster_now_ms(c);
        }
        if (g->ending_ms > s->wait_ms) {
            s->wait = CAUSE_ENDING;
            s->wait_ms = g->ending_ms;
        }
    }
}

static void add_group_to_outcome_list(struct fated *f, struct arena *a, struct fated_group g)
{
    if (f->count < FORECAST_NAMES_MAX) {
        g.name = arena_printf(a, "%s", g.name);
        g.to = g.to != NULL ? arena_printf(a, "%s", g.to) : NULL;
        f->first[f->count] = g;
    }
    f->count++;
}

static enum fate classify_stopped_group(const struct group *g, const struct node *owner)
{
    if (g->state == GROUP_FAILED && owner->state != NODE_DOWN)
        return FATE_FAILS;
    if (!g->persistent_online)
        return FATE_UNWANTED;
    return g->priority == 0 ? FATE_UNSTARTED : FATE_STRANDED;
}

static void classify_group_outcome(const struct cluster *c, const struct watched_group *s,
                                   struct arena *a, struct forecast *f)
{
    const struct group *g = cluster_group(c, s->id);

    /* The loss of a clone instance matters only if it is the last one. */
    if (g == NULL || (g->set != NULL && group_is_at_least_partly_online(g->set) && !s->preempted))
        return;
    const struct node *owner = cluster_node(c, g->owner);
    struct fated_group fated = {.name = g->name, .wait = s->wait, .wait_ms = s->wait_ms};
    bool moves = owner->state != NODE_DOWN && group_is_at_least_partly_online(g);

    if (!s->on_node) {
        if (s->preempted)
            add_group_to_outcome_list(&f->fates[FATE_PREEMPTED], a, fated);
        else if (s->interrupted)
            add_group_to_outcome_list(
                &f->fates[moves || group_providers_will_be_online(g) ? FATE_INTERRUPTED
                                                                     : FATE_FAILS],
                a, fated);
        return;
    }
    if (s->failed && !moves)
        return;
    if (s->given_up) {
        add_group_to_outcome_list(&f->fates[FATE_RETRIED], a, fated);
        return;
    }
    if (s->wait_ms > 0)
        add_group_to_outcome_list(&f->fates[FATE_WAITS], a, fated);
    if (moves) {
        fated.to = owner->name;
        add_group_to_outcome_list(&f->fates[FATE_MOVES], a, fated);
        if (guest_memory_shortage_mib(g, owner) > 0)
            add_group_to_outcome_list(&f->fates[FATE_OVERCOMMITS], a, fated);
    } else if (g->rescue_at_ms != 0 || g->ending_ms != 0) {
        f->is_late |= s->wait_ms > 0;
    } else {
        add_group_to_outcome_list(&f->fates[classify_stopped_group(g, owner)], a, fated);
    }
}

static void record_groups_awaiting_fencing(const struct cluster *c, const struct node *n,
                                           struct arena *a, struct fated *held)
{
    if (n->fencing_required != 0 || cluster_settings(c)->fencing_required != 0)
        return;
    for (const struct group *g = NULL; (g = cluster_next_group(c, g)) != NULL;)
        if (g->owner == n->id && group_awaits_fencing(g))
            add_group_to_outcome_list(held, a, (struct fated_group){.name = g->name});
}

void forecast_make(struct cluster *copy, const struct check_results *lacks, uint32_t id,
                   struct arena *a, struct forecast *ret)
{
    struct watched_groups watched_groups = list_groups_to_forecast(copy, id);
    struct prediction p = {.how = {.commands_max = REHEARSAL_COMMANDS_MAX,
                                   .changed = record_simulated_group_stop,
                                   .data = &watched_groups},
                           .lacks = evidence_add_refused_starts(lacks, copy)};
    struct command cmd = make_simulated_node_down_command(cluster_node(copy, id));
    struct reply reply;

    *ret = (struct forecast){.node = id, .in_maintenance = cluster_in_maintenance(copy)};
    prediction_simulate(&p, copy, &cmd, 1, &reply);
    ret->fencing = p.losses[0].step;
    ret->devices_fail = p.losses[0].devices_fail;
    ret->test_fails = p.losses[0].device_fault != NULL;
    if (ret->fencing == FENCING_STEP_BY_HAND) {
        const struct node *n = cluster_node(copy, id);

        record_groups_awaiting_fencing(copy, n, a, &ret->held);
        if (ret->held.count > 0) /* The other groups fail over without manual fencing. */
            record_failover_delays(copy, &watched_groups);
        cmd = (struct command){.kind = COMMAND_FENCE_CONFIRM, .name = n->name};
        prediction_simulate(&p, copy, &cmd, 1, &reply);
    }
    record_failover_delays(copy, &watched_groups);
    p.how.horizon_ms = REHEARSAL_HORIZON_MS;
    prediction_simulate(&p, copy, NULL, 0, NULL);
    for (size_t i = 0; i < watched_groups.count; i++)
        classify_group_outcome(copy, &watched_groups.all[i], a, ret);
    prediction_release(&p);
    free(watched_groups.all);
}
