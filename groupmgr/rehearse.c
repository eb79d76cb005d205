#include "groupmgr/rehearse.h"

#include <stdlib.h>

#include "base/error.h"
#include "base/memory.h"
#include "groupmgr/state/nodes/network.h"
#include "groupmgr/state/placement/attributes.h"
#include "groupmgr/state/placement/move_check.h"
#include "groupmgr/state/placement/refused_nodes.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/resources/locks.h"
#include "groupmgr/state/resources/role.h"
#include "groupmgr/state/view_keeper.h"

/* A rehearsal under way. */
struct play {
    struct cluster *cluster;
    const struct rehearsal *how;
    uint64_t began_ms, now_ms;
    uint64_t skipped_ms; /* Stamp of the first early retry that was left out; 0: none. */
    unsigned commands;
    /* Ids of resources whose handlers may have something to report; first in, first out. */
    uint64_t *queue;
    size_t first, end, size;
};

const char *rehearsal_end_name(enum rehearsal_end end)
{
    switch (end) {
    case REHEARSAL_SETTLED:
        return "settled";
    case REHEARSAL_HORIZON:
        return "horizon";
    case REHEARSAL_LIMIT:
        return "limit";
    }
    return "?";
}

static void queue_push(struct play *p, uint64_t id)
{
    if (p->end == p->size) {
        p->size = p->size == 0 ? 64 : 2 * p->size;
        p->queue = xrealloc(p->queue, p->size * sizeof *p->queue);
    }
    p->queue[p->end++] = id;
}

/* Apply a command. All pointers to objects may become invalid, as in any load of a view. */
static void play_apply(struct play *p, const struct command *cmd, struct reply *ret)
{
    constexpr unsigned OBJECTS_LOADED_PER_COMMAND = 16; /* These take as long as a command does. */
    struct cluster *c = p->cluster;

    if (c->keeper == nullptr)
        cluster_apply(c, p->now_ms, cmd, ret);
    else if (c->keeper->apply(c, p->now_ms, cmd, ret))
        p->commands += (c->group_count + c->resource_count) / OBJECTS_LOADED_PER_COMMAND;
    p->commands++;
    for (unsigned i = 0; i < cluster_change_count(p->cluster); i++) {
        const struct event *e = cluster_change(p->cluster, i);
        if (e->object == OBJECT_RESOURCE)
            queue_push(p, e->id);
        if (p->how->changed != NULL)
            p->how->changed(e, p->now_ms - p->began_ms, p->how->data);
    }
    unsigned count;
    const uint64_t *ids = resources_changed_by_clone_steps(p->cluster, &count);
    for (unsigned i = 0; i < count; i++)
        queue_push(p, ids[i]);
}

/* ----------------------------------------------------------- ideal handlers */

/* Get the next report of an ideal handler of `r`; false if it has nothing to report. */
static bool handler_report(const struct resource *r, struct report *ret)
{
    *ret = (struct report){.resource = r->id, .operation = r->operation};
    if (r->state != RESOURCE_ONLINE && r->state != RESOURCE_ONLINE_PENDING &&
        r->state != RESOURCE_OFFLINE_PENDING)
        return false;
    if (r->fail_requested) {
        ret->event = REPORT_FAILED;
        ret->code = ERROR_RESOURCE_FAILED;
        ret->text = "failed on request";
        return true;
    }
    if (resource_is_being_probed(r)) {
        ret->event = REPORT_FAILED;
        ret->code = ERROR_SERVICE_NOT_ACTIVE;
        return true;
    }
    if (instance_needs_notification(r)) {
        ret->event = REPORT_NOTIFIED;
        ret->code = current_clone_action(r).number;
        return true;
    }
    ret->event = r->state == RESOURCE_ONLINE_PENDING ? REPORT_ONLINE : REPORT_OFFLINE;
    return r->state != RESOURCE_ONLINE && !resource_awaits_clone_step(r);
}

/* Get what the state itself knows against a start of `r` on `n`; NULL: nothing. */
static const char *known_lack(const struct resource *r, const struct node *n)
{
    const struct net_interface *on = resource_interface(r, n);

    if (on != NULL && on->state == INTERFACE_FAILED)
        return "its interface has no link";
    if (interface_is_dead_port(on))
        return "its interface reaches no other node";
    if (resource_fitness_on(r, n) == FITNESS_LACKS_STORAGE)
        return "a mount with its data is missing";
    return node_list_contains(n->id, r->refused, r->refused_count)
               ? "its last start on this node has failed"
               : NULL;
}

/* Only an agent knows the score that it will give to a copy that starts. Assume the lowest. */
static void play_score(struct play *p, const struct resource *r, const struct node *owner)
{
    struct reply reply;

    if (resource_promotion(r) == NULL ||
        (!resource_is_ocf_agent(r) && !resource_fences_old_primary(r)) ||
        promotion_score(r->original, owner->id, &(int64_t){0}))
        return;
    char *name = xasprintf(SCORE_PREFIX "%s", r->original->name);

    play_apply(p,
               &(struct command){.kind = COMMAND_ATTRIBUTE_SET,
                                 .name = name,
                                 .attribute = {.node = owner->name,
                                               .value = "0",
                                               .lifetime = ATTRIBUTE_REBOOT,
                                               .writer = owner->id,
                                               .incarnation = owner->incarnation}},
               &reply);
    free(name);
}

static void play_resource(struct play *p, uint64_t id)
{
    const struct resource *r = cluster_resource(p->cluster, id);
    const struct node *owner = r == NULL ? NULL : cluster_node(p->cluster, r->group->owner);
    struct report report;
    struct reply reply;

    if (owner == NULL || owner->state == NODE_DOWN || !handler_report(r, &report))
        return;
    if (report.event == REPORT_ONLINE && p->how->fault != NULL &&
        (report.text = p->how->fault(r, p->how->data)) != NULL) {
        report.event = REPORT_CANNOT_ONLINE_ANYWHERE;
        report.code = ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR;
    }
    if (report.event == REPORT_ONLINE && p->how->lack != NULL &&
        (report.text = p->how->lack(r, owner->id, p->how->data)) != NULL)
        report.event = REPORT_CANNOT_ONLINE_HERE;
    if (report.event == REPORT_ONLINE && !p->how->hopeful) {
        report.text = known_lack(r, owner);
        if (report.text != NULL)
            report.event = REPORT_CANNOT_ONLINE_HERE;
    }
    const struct command cmd = {
        .kind = COMMAND_REPORT,
        .report = {.node = owner->id, .incarnation = owner->incarnation, .reports = {&report, 1}}};

    if (report.event == REPORT_ONLINE)
        play_score(p, r, owner);
    play_apply(p, &cmd, &reply);
}

/* Answer the first check that a move waits for. Returns false if there is none. */
static bool play_move_check(struct play *p)
{
    const struct group *g = cluster_group_awaiting_move_check(p->cluster, 0);

    if (g == NULL)
        return false;
    const struct node *owner = cluster_node(p->cluster, g->owner);
    struct report report = {.resource = g->resources[0]->id,
                            .operation = group_awaited_move_check(g),
                            .event = REPORT_TARGET_FITS,
                            .code = g->operation.target};
    unsigned count;
    const struct resource **moving = move_list_resources(g, &count);
    char *reason = NULL;

    for (unsigned i = 0; p->how->lack != NULL && reason == NULL && i < count; i++) {
        const char *lack = p->how->lack(moving[i], report.code, p->how->data);

        if (lack != NULL)
            reason = xasprintf(FORMAT_TARGET_UNFIT, moving[i]->name,
                               cluster_node_name(p->cluster, report.code), lack);
    }
    report.event = reason != NULL ? REPORT_TARGET_UNFIT : REPORT_TARGET_FITS;
    report.text = reason;
    play_apply(p,
               &(struct command){.kind = COMMAND_REPORT,
                                 .report = {.node = owner->id,
                                            .incarnation = owner->incarnation,
                                            .reports = {&report, 1}}},
               &(struct reply){0});
    free(reason);
    free(moving);
    return true;
}

/* Queue the resources that were already starting, stopping or failing when the rehearsal began. */
static void queue_present(struct play *p)
{
    const struct group *g;
    struct report report;

    for (g = cluster_next_group(p->cluster, NULL); g != NULL; g = cluster_next_group(p->cluster, g))
        for (unsigned i = 0; i < g->resource_count; i++)
            if (handler_report(g->resources[i], &report))
                queue_push(p, g->resources[i]->id);
}

/* ------------------------------------------------------------------- the play */

/* Handle all queued resources without letting time pass, up to `commands_max`. */
static void play_now(struct play *p)
{
    while (p->first < p->end && p->commands < p->how->commands_max)
        play_resource(p, p->queue[p->first++]);
    if (p->first == p->end)
        p->first = p->end = 0;
}

/* Store in *ret the NODE_ENDED command that is due first. Returns its time, or UINT64_MAX if there
 * is none. A rehearsal has no clock: it counts the time since a node went down by the stamps of
 * commands. */
static uint64_t next_ending(const struct play *p, struct command *ret)
{
    uint64_t due_ms = UINT64_MAX;

    for (const struct node *n = cluster_next_node(p->cluster, NULL); n != NULL;
         n = cluster_next_node(p->cluster, n)) {
        uint32_t ms = node_next_ending_ms(p->cluster, n);

        if (ms == 0 || n->since_ms + ms >= due_ms)
            continue;
        due_ms = n->since_ms + ms;
        *ret = (struct command){
            .kind = COMMAND_NODE_ENDED,
            .node_ended = {.node = n->id, .incarnation = n->incarnation, .passed_ms = ms}};
    }
    return due_ms;
}

/* Store in *ret the next command that becomes due as time passes. Returns its time, or UINT64_MAX
 * if there is none. */
static uint64_t next_due(const struct play *p, struct command *ret)
{
    uint64_t due_ms = cluster_next_deadline(p->cluster), ending_ms = next_ending(p, ret);

    if (ending_ms <= due_ms)
        return ending_ms;
    *ret = (struct command){.kind = COMMAND_TICK};
    return due_ms;
}

/* Drop the next timers that only guess that a cause has passed. A rehearsal cannot know that, and
 * its ideal handlers would let every early retry succeed. */
static void guesses_skip(struct play *p)
{
    struct timer *t;

    while ((t = timer_first(p->cluster)) != NULL && *t->at_ms - p->began_ms <= p->how->horizon_ms) {
        bool is_early = t->kind == TIMER_RETRY && ((const struct resource *)t->record)->retry_early;

        if (!is_early && t->kind != TIMER_REFUSALS)
            return;
        if (is_early && p->skipped_ms == 0)
            p->skipped_ms = *t->at_ms;
        if (p->cluster->keeper != nullptr)
            p->cluster->keeper->cancel_first_timer(p->cluster);
        timer_set(p->cluster, t, 0);
    }
}

/* Finish a run of a job that a drain waits for. Returns false if there is none. */
static bool play_job_end(struct play *p)
{
    const struct resource *r = NULL;

    for (const struct group *g = NULL;
         r == NULL && (g = cluster_next_group(p->cluster, g)) != NULL;)
        r = timer_job_delaying_drain(g);
    if (r == NULL)
        return false;
    const struct node *owner = cluster_node(p->cluster, r->group->owner);
    const struct report end = {
        .resource = r->id, .operation = r->operation, .event = REPORT_UNLOCKED};

    play_apply(
        p,
        &(struct command){
            .kind = COMMAND_REPORT,
            .report = {.node = owner->id, .incarnation = owner->incarnation, .reports = {&end, 1}}},
        &(struct reply){0});
    return true;
}

/* Jump to the next deadline and apply its command; false if there is none before the horizon. */
static bool play_on(struct play *p)
{
    struct command cmd;
    uint64_t due_ms = next_due(p, &cmd);
    struct reply reply;

    if (play_move_check(p) || play_job_end(p))
        return true;
    if (due_ms == UINT64_MAX || (due_ms > p->began_ms && due_ms - p->began_ms > p->how->horizon_ms))
        return false;
    p->now_ms = due_ms > p->now_ms ? due_ms : p->now_ms;
    play_apply(p, &cmd, &reply);
    return true;
}

static struct rehearsal_result play_end(const struct play *p)
{
    struct command cmd;
    uint64_t due_ms = next_due(p, &cmd);
    struct rehearsal_result result = {
        .end = REHEARSAL_SETTLED,
        .after_ms = p->now_ms - p->began_ms,
        .next_ms = UINT64_MAX,
        .commands = p->commands,
    };

    if (due_ms != UINT64_MAX) {
        result.next_ms = due_ms > p->began_ms ? due_ms - p->began_ms : 0;
        result.end = REHEARSAL_HORIZON;
    }
    if (p->first < p->end || p->cluster->checking.count > 0 || result.next_ms <= p->how->horizon_ms)
        result.end = REHEARSAL_LIMIT;
    if (result.end != REHEARSAL_LIMIT && p->skipped_ms != 0) {
        result.next_ms = p->skipped_ms - p->began_ms;
        result.end = REHEARSAL_HORIZON;
    }
    return result;
}

struct rehearsal_result rehearse(struct cluster *copy, const struct rehearsal *how,
                                 const struct command *commands, unsigned count,
                                 struct reply *ret_replies)
{
    struct play p = {.cluster = copy, .how = how};
    struct rehearsal_result result;

    p.began_ms = p.now_ms = cluster_now_ms(copy);
    queue_present(&p);
    for (unsigned i = 0; i < count; i++) {
        if (how->check == NULL || how->check(copy, &commands[i], &ret_replies[i]) == 0)
            play_apply(&p, &commands[i], &ret_replies[i]);
        if (how->applied != NULL)
            how->applied(&commands[i], &ret_replies[i], how->data);
    }
    do {
        play_now(&p);
        if (!how->hopeful)
            guesses_skip(&p);
    } while (p.commands < how->commands_max && play_on(&p));
    result = play_end(&p);
    free(p.queue);
    return result;
}
