/* The part of whatif.run that runs in a worker thread: it simulates the steps, and writes the
 * answer. */
#include <stdlib.h>

#include "base/error.h"
#include "base/format/reason.h"
#include "base/memory.h"
#include "groupmgr/state/placement/guest_memory.h"
#include "groupmgr/state/resources/locks.h"
#include "groupmgr/state/resources/promotion.h"
#include "groupmgr/state/resources/sets.h"
#include "node/calls/commands/build.h"
#include "node/calls/whatif_private.h"
#include "node/checks/holders.h"
#include "node/services/groups_together.h"
#include "node/services/redact.h"
#include "node/status/views/disk_verdict.h"
#include "node/status/views/locks.h"
#include "node/status/views/move_blockers.h"
#include "node/status/warnings/settings_warnings.h"
#include "node/status/warnings/startable.h"

enum {
    CHANGES_MAX = 4000, /* Most events listed in the 4 MiB answer; the rest are counted. */
    CHANGES_BYTES_MAX = 2 << 20,
    DISK_GUARDS_MAX = 100,
};

/* ------------------------------------------------------------- the simulation */

static void on_simulated_event(const struct event *e, uint64_t after_ms, void *data)
{
    struct whatif *w = data;

    /* Without quorum, report only node failures. An empty result would look harmless. */
    if (!w->quorum && e->object != OBJECT_NODE)
        return;
    group_changes_add_event(&w->traces, w->view.cluster, e);
    if (w->change_count >= CHANGES_MAX || w->changes.len > CHANGES_BYTES_MAX) {
        w->dropped++;
        return;
    }
    w->change_count++;
    view_whatif_event(&w->view, e, after_ms, &w->to.sink);
}

static void on_baseline_event(const struct event *e, uint64_t, void *data)
{
    struct whatif *w = data;

    group_changes_add_event(&w->traces, w->view.cluster, e);
}

/* Record which groups of node `n` need fencing, before the simulated fencing clears that need. */
static void record_groups_needing_fencing(struct whatif *w, const struct node *n)
{
    const struct cluster *c = w->view.cluster;
    bool is_required = n->fencing_required != 0 || cluster_settings(c)->fencing_required != 0;

    for (const struct group *g = NULL; (g = cluster_next_group(c, g)) != NULL;) {
        struct group_change *t = g->owner == n->id ? group_changes_find(&w->traces, g->id) : NULL;

        if (t != NULL)
            t->needs_fencing = is_required || g->fencing_resource != 0;
    }
}

static uint32_t check_as_called_node(const struct cluster *c, const struct command *cmd,
                                     struct reply *ret)
{
    uint32_t code = check_resource_can_start(c, cmd, ret);

    return code != 0 ? code : holders_check_command(c, cmd, ret);
}

/* After a simulated command, add the warnings that the real API call would give. */
static void on_simulated_command_applied(const struct command *cmd, const struct reply *reply,
                                         void *data)
{
    struct whatif *w = data;
    char **warning = &w->built[cmd - w->first_command].warning;
    struct building b = {.warning = *warning};
    const char *settings_warning = NULL;
    bool succeeds = reply_code_means_accepted(reply->code);

    if (succeeds && cmd->kind == COMMAND_NODE_DOWN)
        record_groups_needing_fencing(w, cluster_node(w->view.cluster, cmd->node_down.node));
    if (succeeds && (cmd->kind == COMMAND_RESOURCE_CREATE || cmd->kind == COMMAND_RESOURCE_SET))
        settings_warning = get_warning_for_resource_settings(w->view.cluster, cmd, &b.arena);
    if (succeeds && cmd->kind == COMMAND_RESOURCE_RESTART && cmd->name != NULL)
        settings_warning = get_warning_for_resource_restart(w->view.cluster, cmd->name, &b.arena);
    if (settings_warning != NULL)
        build_warn(&b, settings_warning);
    if (w->built[cmd - w->first_command].root_warning != NULL)
        build_warn(&b, w->built[cmd - w->first_command].root_warning);
    char *whole = succeeds && b.warning != NULL ? xstrdup(b.warning) : NULL;
    free(*warning);
    *warning = whole;
    arena_release(&b.arena);
}

/* ------------------------------------------------------------------ the answer */

/* Record the resource locks before the dry run: they may have expired by its end. */
static void record_resource_locks(struct whatif *w, struct arena *a)
{
    struct recorded_lock **end = &w->locks;

    for (const struct group *g = NULL; (g = cluster_next_group(w->view.cluster, g)) != NULL;) {
        for (unsigned i = 0; i < g->resource_count; i++) {
            const char *text = describe_resource_lock(g->resources[i], a);

            if (text == NULL)
                continue;
            *end = arena_alloc(a, sizeof **end);
            **end = (struct recorded_lock){.resource = arena_printf(a, "%s", g->resources[i]->name),
                                           .text = text};
            end = &(*end)->next;
        }
    }
}

static const char *explain_lock_refusal(const struct whatif *w, const struct reply *reply,
                                        struct arena *a)
{
    if (reply->code != ERROR_CLUSTER_RESOURCE_LOCKED_STATUS)
        return NULL;
    for (const struct recorded_lock *l = w->locks; l != NULL; l = l->next)
        if (strcmp(l->resource, reply->detail) == 0)
            return arena_printf(a, "resource %s", l->text);
    return describe_lock_behind_refusal(w->view.cluster, reply, a);
}

static void write_step_replies(const struct whatif *w, const struct reply *replies, unsigned count,
                               struct sink *s)
{
    const struct cluster *c = w->view.cluster;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    sink_kv_array(s, "replies", count);
    for (unsigned i = 0; i < count; i++) {
        const struct reason reason = reason_of_error(replies[i].code, replies[i].detail);
        const char *blockers = explain_move_refusal(c, &replies[i], &a);
        const char *explanation = explain_lock_refusal(w, &replies[i], &a);

        sink_map_begin(s);
        if (explanation != NULL)
            sink_kv_str(s, "explanation", explanation);
        if (w->built[i].warning != NULL)
            sink_kv_str(s, "warning", w->built[i].warning);
        sink_kv_uint(s, "code", replies[i].code);
        sink_kv_str(s, "name", error_name(replies[i].code));
        sink_kv_str(s, "message", blockers != NULL ? blockers : error_text(replies[i].code));
        sink_kv_str(s, "detail", reply_detail_masked(replies[i].detail, &a));
        reason_write(&reason, s);
        sink_end(s);
    }
}

/* Explain why a drain has left the group `g` on its node; NULL: the group was not left. A lock that
 * kept the group there may have expired later in the dry run. */
static const char *explain_why_drain_left_group(const struct whatif *w, const struct group *g,
                                                struct arena *a)
{
    const struct cluster *c = w->view.cluster;
    const char *blocker = explain_why_group_not_drained(c, g, a);

    if (blocker == NULL || g->drain_failed || !drain_respects_locks(cluster_node(c, g->owner)))
        return blocker;
    for (const struct recorded_lock *l = w->locks; l != NULL; l = l->next) {
        const struct resource *r = cluster_resource_by_name(c, l->resource);

        if (r != NULL && r->group == g)
            return l->text;
    }
    return blocker;
}

/* Get the resource whose copies have yet to publish the scores that place `g`; NULL if the dry run
 * knows them. It gives each copy without a score the lowest one, so that its choice is a guess. */
static const char *find_unknown_scores(const struct group *g)
{
    const struct groups_together together = find_groups_together(g);

    for (unsigned i = 0; i < together.count; i++) {
        for (unsigned k = 0; k < together.items[i]->resource_count; k++) {
            const struct resource *r = together.items[i]->resources[k];
            const struct resource *of = resource_is_promotion(r) ? resource_promoted_by(r) : NULL;
            int64_t score = 0;

            if (of != NULL && r->state == RESOURCE_ONLINE &&
                promotion_score(of, g->owner, &score) && score == 0)
                return of->name;
        }
    }
    return NULL;
}

/* Write the dry run's result for `g`. `b` is its earlier state; NULL: the dry run created it. */
static void write_group(const struct whatif *w, const struct group *g, const struct group_change *b,
                        struct sink *s)
{
    const struct cluster *c = w->view.cluster;
    const struct node *was = b != NULL ? cluster_node(c, b->owner) : NULL;
    const struct node *is = w->quorum ? cluster_node(c, g->owner) : NULL;
    const struct node_loss *loss =
        b != NULL ? prediction_find_node_loss(&w->prediction, b->owner) : NULL;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    sink_map(s, 18);
    sink_kv_str(s, "name", g->name);
    sink_kv_str(s, "owner_before", was != NULL ? was->name : NULL);
    sink_kv_str(s, "state_before", b != NULL ? group_state_name(b->state) : NULL);
    sink_kv_str(s, "owner", is != NULL ? is->name : NULL);
    sink_kv_str(s, "state", group_state_name(w->quorum ? g->state : GROUP_OFFLINE));
    sink_kv_bool(s, "may_still_run", view_group_may_still_run(&w->view, g));
    sink_kv_bool(s, "after_fencing",
                 loss != NULL && loss->step == FENCING_STEP_DEVICE && is != was);
    sink_kv_bool(s, "needs_fencing", loss != NULL && b->needs_fencing);
    sink_kv_str(s, "persistent", g->persistent_online ? "Online" : "Offline");
    sink_kv_str(s, "cause", w->quorum ? cause_name(g->why.cause) : "no-quorum");
    sink_kv_str(s, "wait", w->quorum && g->operation.queued ? cause_name(g->operation.wait) : NULL);
    sink_kv_str(s, "stays", w->quorum ? explain_why_drain_left_group(w, g, &a) : NULL);
    sink_kv_str(s, "scores_of",
                is != NULL && !group_is_set(group_definition(g)) ? find_unknown_scores(g) : NULL);
    sink_kv_bool(s, "anyway", w->quorum && b != NULL && b->changes == b->changes_alone);
    sink_kv_uint(s, "memory_shortage_mib",
                 w->quorum && is != NULL && g->state != GROUP_OFFLINE && g->state != GROUP_FAILED
                     ? guest_memory_shortage_mib(g, is)
                     : 0);
    sink_kv_bool(s, "spare", g->spare != CAUSE_NONE);
    sink_kv_bool(s, "ends_maintenance", b != NULL && b->ends_maintenance);
    sink_kv_bool(s, "interrupts_maintenance",
                 b != NULL && b->interrupts_maintenance && !b->ends_maintenance);
}

/* Return whether the dry run affects `g`. A loss of quorum affects all groups that would run. */
static bool group_is_affected(const struct whatif *w, const struct group *g)
{
    const struct group_change *b = group_changes_find(&w->traces, g->id);

    return b == NULL || b->changes != 0 ||
           (!w->quorum && (b->state != GROUP_OFFLINE || g->state != GROUP_OFFLINE));
}

static void write_groups(const struct whatif *w, struct sink *s)
{
    sink_kv_array_begin(s, "groups");
    for (const struct group *g = NULL; (g = cluster_next_group(w->view.cluster, g)) != NULL;)
        if (group_is_affected(w, g))
            write_group(w, g, group_changes_find(&w->traces, g->id), s);
    sink_end(s);
}

static void record_disk_protection_on_node(struct whatif *w, const struct node *n)
{
    const struct cluster *c = w->view.cluster;
    struct msgpack_sink m;

    msgpack_sink_init(&m, &w->disk_guards);
    for (const struct group *g = NULL; (g = cluster_next_group(c, g)) != NULL;) {
        for (unsigned i = 0; g->owner == n->id && i < g->resource_count; i++) {
            const struct resource *r = g->resources[i];

            if (r->state == RESOURCE_OFFLINE || w->disk_guard_count == DISK_GUARDS_MAX ||
                !resource_needs_disk_protection(r))
                continue;
            view_disk_protection(c, NULL, r, n, &m.sink);
            w->disk_guard_count++;
        }
    }
}

static void record_disk_protection_of_failed_nodes(struct whatif *w)
{
    unsigned position = 0;

    for (const struct node *n = NULL; (n = cluster_next_node(w->view.cluster, n)) != NULL;)
        if (w->quorum && (w->down >> position++ & 1) != 0)
            record_disk_protection_on_node(w, n);
}

static void write_predicted_fencing(const struct whatif *w, struct sink *s)
{
    const struct prediction *p = &w->prediction;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    sink_kv_array_begin(s, "fencing");
    for (unsigned i = 0; i < p->loss_count; i++) {
        const char *text = prediction_fencing_text(w->view.cluster, &p->losses[i], &a);

        if (text == NULL)
            continue;
        sink_map(s, 3);
        sink_kv_str(s, "node", cluster_node_name(w->view.cluster, p->losses[i].node));
        sink_kv_str(s, "by", fencing_step_name(p->losses[i].step));
        sink_kv_str(s, "text", text);
    }
    sink_end(s);
}

/* Return whether the dry run starts `g` on another node, so that `one` bears on the result. */
static bool reservation_concerns_group(const struct whatif *w, const struct reservation *one,
                                       const struct group *g)
{
    const struct group_change *before = group_changes_find(&w->traces, g->id);

    return before != NULL && before->owner != g->owner &&
           (g->state == GROUP_ONLINE || g->state == GROUP_PARTIAL_ONLINE) && one->node == g->owner;
}

static bool reservation_concerns_result(const struct whatif *w, const struct reservation *one)
{
    const struct resource *r = cluster_resource(w->view.cluster, one->resource);

    if (one->resource != 0)
        return r != NULL && reservation_concerns_group(w, one, r->group);
    for (const struct group *g = NULL; (g = cluster_next_group(w->view.cluster, g)) != NULL;)
        if (reservation_concerns_group(w, one, g))
            return true;
    return false;
}

/* Write the most telling reservation about the groups that would move, if there is one. */
static void write_reservation(const struct whatif *w, struct sink *s)
{
    const struct reservation *first = NULL;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    unsigned count = 0;

    for (unsigned i = 0; w->quorum && i < w->reservations.count; i++)
        if (reservation_concerns_result(w, &w->reservations.items[i]) && count++ == 0)
            first = &w->reservations.items[i];
    if (first != NULL)
        sink_kv_str(s, "reservation", reservation_describe(first, count, &a));
}

static void write_doubts(const struct whatif *w, struct sink *s)
{
    const struct prediction *p = &w->prediction;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    sink_kv_array_begin(s, "doubts");
    if (p->loss_count == 1 && p->losses[0].cut_off != NULL) {
        sink_map(s, 2);
        sink_kv_str(s, "kind", "connections-blocked");
        sink_kv_str(s, "text",
                    arena_printf(
                        &a,
                        "The remaining nodes may elect no leader, and then nothing fails over: %s.",
                        p->losses[0].cut_off));
    }
    sink_end(s);
}

static void write_encoded_array(struct msgpack_sink *m, const char *key, const struct bytes *items,
                                uint32_t count)
{
    [[gnu::cleanup(bytes_release)]] struct bytes array = BYTES_INIT;
    struct msgpack_sink header;

    msgpack_sink_init(&header, &array);
    sink_array(&header.sink, count);
    bytes_append(&array, items->data, items->len);
    sink_str(&m->sink, key);
    msgpack_sink_encoded(m, array.data, array.len);
}

static void write_dry_run_result(struct whatif *w, const struct rehearsal_result *result,
                                 const struct reply *replies, unsigned count, uint64_t index,
                                 uint64_t began_ms)
{
    struct msgpack_sink m;

    msgpack_sink_init(&m, &w->answer);
    sink_map_begin(&m.sink);
    if (w->witness_moves)
        sink_kv_bool(&m.sink, "witness_moves", true);
    if (w->needs_confirmation)
        sink_kv_bool(&m.sink, "needs_confirmation", true);
    if (w->tiebreaker[0] != '\0')
        sink_kv_str(&m.sink, "tiebreaker", w->tiebreaker);
    sink_kv_uint(&m.sink, "index", index);
    sink_kv_uint(&m.sink, "began_ms", began_ms);
    sink_kv_uint(&m.sink, "horizon_ms", w->horizon_ms);
    sink_kv_str(&m.sink, "end", w->quorum ? rehearsal_end_name(result->end) : "no-quorum");
    sink_kv_uint(&m.sink, "after_ms", w->quorum ? result->after_ms : 0);
    sink_str(&m.sink, "next_ms");
    if (result->next_ms == UINT64_MAX || !w->quorum)
        sink_nil(&m.sink);
    else
        sink_uint(&m.sink, result->next_ms);
    sink_kv_bool(&m.sink, "quorum", w->quorum);
    sink_kv_bool(&m.sink, "outdated", w->outdated);
    write_step_replies(w, replies, count, &m.sink);
    write_groups(w, &m.sink);
    write_predicted_fencing(w, &m.sink);
    write_doubts(w, &m.sink);
    write_reservation(w, &m.sink);
    write_encoded_array(&m, "disk_guards", &w->disk_guards, w->disk_guard_count);
    sink_kv_uint(&m.sink, "dropped", w->dropped);
    write_encoded_array(&m, "changes", &w->changes, w->change_count);
    sink_end(&m.sink);
}

/* -------------------------------------------------------------------- the steps */

struct script {
    const struct value *list;
    struct command *commands; /* The command of each step; unset for a step that only waits. */
    struct reply *replies;
};

static bool step_is_wait(const struct script *s, unsigned i)
{
    return s->list->items[i].type == VALUE_NIL;
}

static uint32_t decode_dry_run_steps(const struct whatif *w, struct arena *a, struct script *s)
{
    uint32_t code = msgpack_read(w->commands.data, w->commands.len, a, &s->list);

    if (code != 0)
        return code;
    s->commands = arena_alloc(a, (s->list->len + 1) * sizeof *s->commands);
    s->replies = arena_alloc(a, (s->list->len + 1) * sizeof *s->replies);
    for (unsigned i = 0; code == 0 && i < s->list->len; i++)
        code = step_is_wait(s, i) ? 0 : command_read(&s->list->items[i], a, &s->commands[i]);
    return code;
}

static struct prediction make_dry_run_prediction(const struct whatif *w, const struct cluster *copy,
                                                 struct rehearsal how)
{
    struct prediction p = {.how = how, .has_no_quorum = !w->quorum};

    p.how.commands_max = REHEARSAL_COMMANDS_MAX;
    if (w->down != 0) {
        p.lacks = evidence_add_refused_starts(&w->lacks, copy);
    } else {
        check_results_add_all(&p.lacks, &w->lacks);
        check_results_sort(&p.lacks);
    }
    return p;
}

/* Simulate the dry run's steps in order. A `wait` step completes all pending starts and stops. The
 * simulated clock advances only after the last step. */
static struct rehearsal_result simulate_dry_run_steps(struct whatif *w, struct cluster *copy,
                                                      const struct script *s)
{
    struct prediction *p = &w->prediction;
    unsigned first = 0;

    *p = make_dry_run_prediction(w, copy,
                                 (struct rehearsal){.changed = on_simulated_event,
                                                    .check = check_as_called_node,
                                                    .applied = on_simulated_command_applied,
                                                    .data = w});
    w->first_command = s->commands;
    for (unsigned i = 0; i < s->list->len; i++) {
        if (!step_is_wait(s, i))
            continue;
        prediction_simulate(p, copy, s->commands + first, i - first, s->replies + first);
        first = i + 1;
    }
    p->how.horizon_ms = w->horizon_ms;
    return prediction_simulate(p, copy, s->commands + first, s->list->len - first,
                               s->replies + first);
}

static bool cluster_may_change_by_itself(const struct cluster *c, uint64_t horizon_ms)
{
    const struct group *g = NULL;

    while ((g = cluster_next_group(c, g)) != NULL)
        if (g->state == GROUP_PENDING || g->state == GROUP_FAILED || g->ending_ms != 0)
            return true;
    return cluster_next_deadline(c) <= cluster_now_ms(c) + horizon_ms;
}

/* Simulate without the caller's steps, to find changes that happen anyway, such as a restart. */
static void simulate_without_steps(struct whatif *w, struct cluster *copy)
{
    struct prediction p = make_dry_run_prediction(
        w, copy,
        (struct rehearsal){.horizon_ms = w->horizon_ms, .changed = on_baseline_event, .data = w});

    w->view.cluster = copy;
    prediction_simulate(&p, copy, NULL, 0, NULL);
    prediction_release(&p);
    for (struct group_change *t = w->traces.all; t < w->traces.all + w->traces.count; t++) {
        t->changes_alone = t->changes;
        t->changes = 0;
        t->ends_maintenance = t->interrupts_maintenance = false;
    }
}

static struct cluster *load_state_for_dry_run(struct whatif *w)
{
    struct cluster *copy = state_copy_load(&w->state);

    if (copy != NULL)
        group_changes_init(&w->traces, copy);
    if (copy != NULL && cluster_may_change_by_itself(copy, w->horizon_ms)) {
        simulate_without_steps(w, copy);
        cluster_free(copy);
        copy = state_copy_load(&w->state);
    }
    state_copy_release(&w->state);
    return copy;
}

void whatif_simulate(uv_work_t *work)
{
    struct whatif *w = work->data;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    struct script script;
    struct cluster *copy = load_state_for_dry_run(w);

    if (copy == NULL || decode_dry_run_steps(w, &a, &script) != 0) {
        w->code = ERROR_INVALID_DATA;
    } else {
        uint64_t index = cluster_index(copy), began_ms = cluster_now_ms(copy);

        w->view.cluster = copy;
        record_disk_protection_of_failed_nodes(w);
        record_resource_locks(w, &a);
        msgpack_sink_init(&w->to, &w->changes);
        struct rehearsal_result result = simulate_dry_run_steps(w, copy, &script);
        write_dry_run_result(w, &result, script.replies, script.list->len, index, began_ms);
    }
    cluster_free(copy);
}
