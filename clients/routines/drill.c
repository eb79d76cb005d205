#include "clients/routines/drill.h"

#include "base/clock.h"
#include "base/error.h"
#include "base/format/duration.h"
#include "base/format/shell_quote.h"
#include "base/text.h"
#include "clients/common/copy_scores.h"
#include "clients/common/drain_entries.h"
#include "clients/common/outcome.h"

/* How long to wait for a restarted clone instance's promotion score, set by a health check. */
enum { CATCH_UP_MS = 2 * 60 * 1000, SCORE_POLL_MS = 500 };
enum { FAILURE_POLL_MS = 200 };

/* -------------------------------------------------------------- preparing */

static bool refuse_drill(struct drill *d, uint32_t code, const char *why, const char *advice)
{
    struct routine *r = &d->routine;

    r->program->refuse(r, d->about, code,
                       arena_printf(r->arena, "the drill has not begun: %s", why), advice);
    return false;
}

static bool read_for_plan(struct drill *d, const char *method, const char *name,
                          const struct value **ret)
{
    struct call call;

    call_init(&call, method, false);
    call_str(&call, "name", name);
    return d->routine.program->read(&d->routine, &call, ret);
}

static bool simulate_step(struct drill *d, const struct value *step, const struct value **ret)
{
    struct call call;

    call_init(&call, "whatif.run", false);
    struct sink *steps = call_value(&call, "steps");
    sink_array(steps, 1);
    sink_value(steps, step);
    return d->routine.program->read(&d->routine, &call, ret);
}

static const struct value *find_group_in_list(const struct value *map, const char *list,
                                              const struct value *group)
{
    struct value items = tree_array_at(map, list);

    return tree_find_named(&items, value_text(group, "name"));
}

static bool is_on_drill_node(const struct drill *d, const struct value *group)
{
    return name_equal(value_text(group, "owner"), d->name);
}

static const char *format_resume_command(const struct drill *d)
{
    return arena_printf(d->routine.arena, "holdfast node resume %s",
                        shell_operand_with(d->name, "--failback", "now").text);
}

/* Refuse a node that is not simply Up: the final resume would undo a pause or a quarantine. */
static bool check_node_can_be_drilled(struct drill *d, const struct value *status)
{
    const char *why =
        arena_printf(d->routine.arena, "holdfast why %s", shell_operand(d->name).text);

    if (field_equals(d->node, "state", "Paused"))
        return refuse_drill(d, ERROR_CLUSTER_NODE_PAUSED, "the node is already paused",
                            format_resume_command(d));
    if (!field_equals(d->node, "state", "Up") || value_is_true(d->node, "leaving"))
        return refuse_drill(d, ERROR_CLUSTER_NODE_DOWN, "the node is down or shutting down", why);
    if (value_number(d->node, "quarantined_until_ms") != 0)
        return refuse_drill(d, ERROR_INVALID_STATE, "the node is in quarantine", why);
    if (cluster_management_mode(status) != NULL)
        return refuse_drill(d, ERROR_INVALID_STATE, "the cluster does not manage its services",
                            "holdfast cluster adopt");
    if (find_cluster_mode(status, "cluster-stopped") != NULL)
        return refuse_drill(d, ERROR_INVALID_STATE, "the cluster is stopped",
                            "holdfast cluster start");
    if (find_cluster_mode(status, "roll-running") != NULL)
        return refuse_drill(d, ERROR_INVALID_STATE, "a roll is running", "holdfast cluster roll");
    if (value_get_map(status, "cluster_maintenance") != NULL)
        return refuse_drill(d, ERROR_INVALID_STATE, "recovery is suspended in the cluster",
                            "when the work is done, holdfast cluster maintenance off");
    return true;
}

static bool find_affected_groups(struct drill *d, const struct value *status)
{
    struct value groups = tree_array_at(status, "groups");
    struct value replies = tree_array_at(d->plan, "replies");
    uint32_t code = replies.len > 0 ? (uint32_t)value_number(&replies.items[0], "code") : 0;
    struct arena *a = d->routine.arena;

    d->asked_node = value_text(status, "node");
    d->groups = groups;
    d->before = TREE_ARRAY;
    VALUE_EACH (g, &groups) {
        const struct value *planned = find_group_in_list(d->plan, "groups", g);
        const char *name = value_text(g, "name"), *state = value_text(g, "state");
        bool is_affected = planned != NULL ||
                           (d->group == NULL && (is_on_drill_node(d, g) ||
                                                 find_group_in_list(d->loss, "groups", g) != NULL));
        bool is_unsettled = !state_is_running(state) && strcmp(state, "Offline") != 0;

        if (value_is_true(planned, "ends_maintenance") ||
            value_is_true(planned, "interrupts_maintenance") ||
            (is_affected && is_on_drill_node(d, g) && is_unsettled))
            return refuse_drill(
                d, ERROR_INVALID_STATE,
                arena_printf(a, "group %s is %s", name,
                             is_unsettled
                                 ? state
                                 : "in maintenance, and a move would interrupt the work on it"),
                arena_printf(a, "holdfast why %s", shell_operand(name).text));
        if (!is_affected || !state_is_running(state) || value_get(g, "members") != NULL)
            continue;
        if (d->group != NULL && !name_equal(name, d->group) &&
            !state_is_running(value_text(planned, "state")))
            return refuse_drill(d, ERROR_INVALID_STATE,
                                arena_printf(a, "the move would stop group %s", name),
                                "choose another node with --to");
        tree_append(a, &d->before, *g);
    }
    if (code != 0 && code != ERROR_IO_PENDING)
        return refuse_drill(d, code, text_field(a, &replies.items[0], "detail"),
                            d->group == NULL
                                ? "holdfast node list"
                                : arena_printf(a, "holdfast why %s", shell_operand(d->group).text));
    return true;
}

static void choose_node_actions(struct drill *d)
{
    struct routine *r = &d->routine;

    r->about = d->about = arena_printf(r->arena, "node %s", d->name);
    d->undo_command = format_resume_command(d);
    d->drain = (struct action){.method = "node.pause",
                               .name = d->name,
                               .flags = FLAG_PAUSE_REMAIN |
                                        (r->waits_for_locks ? FLAG_PAUSE_WAIT_FOR_LOCKS : 0)};
    d->resume =
        (struct action){.method = "node.resume", .name = d->name, .flags = FLAG_FAILBACK_NOW};
}

static bool choose_group_actions(struct drill *d)
{
    struct routine *r = &d->routine;
    const struct value *group;

    r->about = d->about = arena_printf(r->arena, "group %s", d->group);
    if (!read_for_plan(d, "group.get", d->group, &group))
        return false;
    d->name = value_text(group, "owner");
    if (value_get(group, "members") != NULL || value_get(group, "set") != NULL)
        return refuse_drill(d, ERROR_INVALID_STATE, "the copies of a set do not move",
                            "holdfast cluster drill NODE");
    if (!state_is_running(value_text(group, "state")))
        return refuse_drill(
            d, ERROR_INVALID_STATE, "the group does not run",
            arena_printf(r->arena, "holdfast why %s", shell_operand(d->group).text));
    if (d->target != NULL && name_equal(d->target, d->name))
        return refuse_drill(d, ERROR_INVALID_PARAMETER, "the group runs on that node already",
                            "choose another node with --to");
    d->undo_command = arena_printf(r->arena, "holdfast group move %s",
                                   shell_operand_with(d->group, "--to", d->name).text);
    d->drain = d->resume = (struct action){.method = "group.move",
                                           .name = d->group,
                                           .group = d->group,

                                           .flags = FLAG_MOVE_RETURN};
    d->resume.node = d->name;
    return true;
}

/* Get the node that would run the drilled group after a real loss; NULL: none. */
static const char *find_failover_target(const struct drill *d)
{
    const struct value groups = tree_array_at(d->loss, "groups");
    const struct value *effect = tree_find_named(&groups, d->group);

    return state_is_running(value_text(effect, "state")) && !is_on_drill_node(d, effect)
               ? value_text(effect, "owner")
               : NULL;
}

/* A drain's dry run ignores resource locks if the drill will wait for them. */
static bool simulate_first_move(struct drill *d, const struct value *cluster)
{
    struct arena *a = d->routine.arena;
    struct value step = tree_map_of(a, "method", tree_text(d->drain.method));
    bool ignores_locks = d->group == NULL && d->routine.waits_for_locks;

    tree_put(a, &step, "name", tree_text(d->drain.name));
    tree_put(a, &step, "flags",
             tree_uint(ignores_locks ? drain_flags_to_ignore_locks(cluster) : d->drain.flags));
    if (d->group == NULL) {
        tree_put(a, &step, "drain", tree_bool(true));
    } else {
        d->drain.node = d->target != NULL ? d->target : find_failover_target(d);
        tree_put(a, &step, "node", tree_text(d->drain.node));
    }
    return simulate_step(d, &step, &d->plan);
}

bool drill_plan(struct drill *d)
{
    const struct value *cluster = NULL;

    d->away = d->stayed = TREE_ARRAY;
    if (d->group == NULL)
        choose_node_actions(d);
    else if (!choose_group_actions(d))
        return false;
    return read_for_plan(d, "node.get", d->name, &d->node) &&
           read_for_plan(d, "cluster.status", NULL, &cluster) &&
           check_node_can_be_drilled(d, cluster) &&
           simulate_step(d,
                         TREE_OF(TREE_PAIR("method", tree_text("node.down")),
                                 TREE_PAIR("name", tree_text(d->name))),
                         &d->loss) &&
           simulate_first_move(d, cluster) && find_affected_groups(d, cluster);
}

void drill_test_fence_devices(struct drill *d)
{
    if (d->before.len > 0 && value_is_true(d->node, "fenceable"))
        d->fence_fault = drill_find_fencing_problem(&d->routine, d->name);
}

/* Get {state, owner, may_still_run, after_fencing} of `group`; nil if that is not known. */
static struct value get_placement(struct arena *a, const struct value *group)
{
    if (value_get(group, "state") == NULL)
        return TREE_NIL;
    struct value place = tree_map_of(a, "state", tree_find(group, "state"));
    tree_put(a, &place, "owner", tree_find(group, "owner"));
    tree_put(a, &place, "may_still_run", tree_bool(value_is_true(group, "may_still_run")));
    tree_put(a, &place, "after_fencing", tree_bool(value_is_true(group, "after_fencing")));
    return place;
}

static bool fencing_fault_blocks_failover(const struct drill *d, const struct value *group)
{
    return d->fence_fault != NULL &&
           value_is_true(find_group_in_list(d->loss, "groups", group), "needs_fencing");
}

struct value drill_predict_placement(const struct drill *d, const struct value *group)
{
    const struct value *effect = find_group_in_list(d->loss, "groups", group);
    struct arena *a = d->routine.arena;

    if (fencing_fault_blocks_failover(d, group))
        return get_placement(a, TREE_OF(TREE_PAIR("state", tree_text("Offline")),
                                        TREE_PAIR("owner", tree_find(group, "owner")),
                                        TREE_PAIR("may_still_run", tree_bool(true))));
    return get_placement(a, effect != NULL ? effect : group);
}

const char *drill_describe_move(const struct drill *d, const struct value *group)
{
    const struct value *effect = find_group_in_list(d->plan, "groups", group);
    struct arena *a = d->routine.arena;

    if (effect == NULL)
        return "keeps running";
    if (text_starts_with(value_text(effect, "stays"), "it came back"))
        return "is expected to fail on its new node, and to come back";
    if (value_text(effect, "stays")[0] != '\0')
        return arena_printf(a, "stays: %s", text_field(a, effect, "stays"));
    if (!state_is_running(value_text(effect, "state")))
        return "stops until the node is resumed";
    if (name_equal(value_text(effect, "owner"), value_text(group, "owner")))
        return "restarts in place";
    return arena_printf(a, "moves to %s and back", text_field(a, effect, "owner"));
}

bool drill_warn_of_fencing(struct drill *d)
{
    if (d->fence_fault != NULL)
        routine_print(&d->routine, "! %s could not be fenced, because %s", d->name, d->fence_fault);
    return d->fence_fault != NULL;
}

void drill_warn_of_quorum(struct drill *d)
{
    const char *cause = value_text(d->loss, "tiebreaker");

    if (value_is_true(d->loss, "needs_confirmation"))
        routine_print(
            &d->routine,
            "! without %s, quorum would be lost until you confirm that it is off, because %s",
            d->name, cause);
    else if (status_quorum_is_lost(d->loss))
        routine_print(&d->routine,
                      "! without %s, quorum would be lost and all services would stop%s%s", d->name,
                      cause[0] != '\0' ? ", because " : "", cause);
}

/* ----------------------------------------------------------------- moving */

/* List the groups that the drain has left on the node. The list is empty if no node answers. */
static struct value read_unmoved_groups(struct drill *d)
{
    struct routine *r = &d->routine;
    struct value stayed = TREE_ARRAY;
    struct call call;

    call_init(&call, "events.list", false);
    call_uint(&call, "since", 0);
    call_uint(&call, "limit", EVENTS_LIMIT_MAX);
    const struct value *events = r->program->call(r, &call, r->arena);
    if (events != NULL && events->type != VALUE_ARRAY)
        events = NULL;
    call_init(&call, "why.get", false);
    call_str(&call, "name", d->name);
    call_str(&call, "kind", "node");
    const struct value *why = r->program->call(r, &call, r->arena);
    VALUE_EACH (group, value_get_array(why, "groups"))
        if (is_on_drill_node(d, group))
            tree_append(r->arena, &stayed, build_unmoved_group_entry(r->arena, group, events));
    return stayed;
}

/* Note the drilled group as one that has stayed, if its move has failed. */
static void note_failed_move(struct drill *d)
{
    struct arena *a = d->routine.arena;
    struct value entry = tree_map_of(a, "name", tree_text(d->group));

    tree_put(a, &entry, "text", tree_text(d->drain.setback.text));
    if (d->drain.setback.reason != NULL &&
        is_on_drill_node(d, routine_read_group(&d->routine, d->group, a)))
        tree_append(a, &d->stayed, entry);
}

static bool group_has_moved(const struct drill *d, uint32_t i)
{
    return tree_find_named(&d->stayed, value_text(&d->before.items[i], "name")) == NULL;
}

static bool group_has_failed(const struct drill *d, uint32_t i)
{
    return d->failures.of[i].number != 0 || d->clients[i].fault.reason != NULL;
}

/* Returns NULL, or why the user's command has failed for the group. */
static const char *run_check_command(struct drill *d, const struct drill_client *c,
                                     const char *owner, enum drill_stage stage)
{
    static const char *const stages[] = {"before", "away", "back"};
    struct arena *a = d->routine.arena;
    const char *variables[] = {
        arena_printf(a, "HOLDFAST_DRILL_GROUP=%s", c->group),
        arena_printf(a, "HOLDFAST_DRILL_OWNER=%s", owner),
        arena_printf(a, "HOLDFAST_DRILL_ADDRESS=%s", value_text(c->visits[stage], "address")),
        arena_printf(a, "HOLDFAST_DRILL_STAGE=%s", stages[stage])};
    const char *failure = d->check_command != NULL ? d->run_check(d, variables) : NULL;

    return failure != NULL
               ? arena_printf(a, "with %s on %s, the check %s", c->group, owner, failure)
               : NULL;
}

/* Test each running group as a client. A group with a failure is not kept waiting for that. Returns
 * the first failure of the user's command, which runs only `with_command`; or NULL. */
static const char *visit_groups(struct drill *d, enum drill_stage stage, bool with_command)
{
    struct routine *r = &d->routine;
    uint64_t since_ms = clock_boot_ms();
    const char *first_failure = NULL;

    for (uint32_t i = 0; i < d->before.len && routine_sleep(r, 0); i++) {
        struct drill_client *c = &d->clients[i];
        const struct value *group = routine_read_group(r, c->group, r->arena);

        if (!state_is_running(value_text(group, "state")) ||
            (stage != DRILL_BEFORE && (!group_has_moved(d, i) || group_has_failed(d, i))))
            continue;
        drill_client_visit(c, r, stage, since_ms);
        const char *failure =
            with_command ? run_check_command(d, c, value_text(group, "owner"), stage) : NULL;

        if (failure != NULL)
            drill_client_fail(c, "check-failed", failure);
        first_failure = first_failure != NULL ? first_failure : failure;
    }
    return first_failure;
}

/* Test the groups where they are. Returns whether the drill may move them. */
static bool visit_groups_before(struct drill *d)
{
    struct arena *a = d->routine.arena;

    d->clients = arena_alloc(a, d->before.len * sizeof *d->clients);
    for (uint32_t i = 0; i < d->before.len; i++)
        d->clients[i].group = value_text(&d->before.items[i], "name");
    const char *failure = visit_groups(d, DRILL_BEFORE, true);

    for (const struct drill_client *c = d->clients; c < d->clients + d->before.len; c++) {
        const struct value tested = drill_client_ports(c, a, true),
                           untested = drill_client_ports(c, a, false);

        if (tested.len > 0)
            routine_print(&d->routine, "%s answers %s on TCP port%s %s", c->group,
                          value_text(c->visits[DRILL_BEFORE], "client"), plural_s(tested.len),
                          text_value(a, &tested));
        if (untested.len > 0)
            routine_print(&d->routine,
                          "%s is not tested on ports that are UDP or do not answer: %s", c->group,
                          text_value(a, &untested));
    }
    if (failure != NULL)
        d->drain.setback = (struct setback){"check-failed", failure, ERROR_OPERATION_ABORTED};
    else if (d->group != NULL) /* The drill has failed already, so spare the group its moves. */
        d->drain.setback = d->clients[0].fault;
    return d->drain.setback.reason == NULL;
}

/* Watch the moved groups for the --settle time. Stop at the first failure: that group is down
 * because of the drill, and should move back at once. */
static void watch_moved_groups(struct drill *d)
{
    uint64_t end_ms = clock_boot_ms() + d->settle_ms;

    for (unsigned polls = 0;; polls++) {
        bool is_away = false, has_failed = false;

        failure_watch_update(&d->failures, &d->routine);
        for (uint32_t i = 0; i < d->before.len; i++) {
            is_away |= group_has_moved(d, i);
            has_failed |= group_has_moved(d, i) && group_has_failed(d, i);
        }
        if (!is_away || clock_boot_ms() >= end_ms)
            return;
        d->is_cut_short = has_failed;
        if (polls == 0 && !has_failed)
            routine_print(&d->routine, "watching the groups without %s for %s", d->name,
                          text_duration(d->routine.arena, d->settle_ms));
        if (has_failed || !routine_sleep(&d->routine, FAILURE_POLL_MS))
            return;
    }
}

/* Wait for the groups that the drain does not wait for, such as dependents on other nodes. */
static void observe_groups_after_drain(struct drill *d)
{
    struct value expected = TREE_ARRAY;
    struct arena *a = d->routine.arena;

    VALUE_EACH (group, &d->before)
        if (state_is_running(value_text(find_group_in_list(d->plan, "groups", group), "state")))
            tree_append(a, &expected, *group);
    routine_await_groups(&d->routine, &expected, false);
    if (d->routine.halt.reason != NULL)
        return;
    if (d->group != NULL)
        note_failed_move(d);
    else
        d->stayed = read_unmoved_groups(d);
    failure_watch_await_usable(&d->failures, &d->routine);
    failure_watch_update(&d->failures, &d->routine);
    visit_groups(d, DRILL_AWAY, false); /* A group that serves no client moves back at once. */
    watch_moved_groups(d);
    visit_groups(d, DRILL_AWAY, true);
    for (uint32_t i = 0; i < d->before.len && d->routine.halt.reason == NULL; i++) {
        const char *name = value_text(&d->before.items[i], "name");

        tree_append(a, &d->away, get_placement(a, routine_read_group(&d->routine, name, a)));
    }
}

static void set_avoid_placement(struct drill *d)
{
    struct call call;

    call_init(&call, "node.pause", true);
    call_str(&call, "name", d->name);
    call_uint(&call, "flags", FLAG_PAUSE_AVOID);
    routine_call(&d->routine, &call, d->routine.arena, NULL);
}

static struct value read_resources(struct drill *d, struct arena *a)
{
    struct call call;

    call_init(&call, "resource.list", false);
    call_str(&call, "detail", "state");
    const struct value *list = routine_call(&d->routine, &call, a, NULL);
    return list != NULL && list->type == VALUE_ARRAY ? *list : TREE_ARRAY;
}

static bool drill_affects_group_set(const struct drill *d)
{
    VALUE_EACH (group, &d->before)
        if (value_get(group, "set") != NULL)
            return true;
    return false;
}

static unsigned count_unpromotable_clones(const struct value *resources)
{
    unsigned count = 0;

    VALUE_EACH (resource, resources)
        count += clone_lacks_promotion_score(resource);
    return count;
}

/* Return whether a clone instance of `group` (NULL: any) on the drilled node has lost its score. */
static bool clone_lost_promotion_score(const struct drill *d, const struct value *resources,
                                       const char *group)
{
    /* Ignore a promotion score that has only moved: some agents score just one standby. */
    if (count_unpromotable_clones(resources) <= count_unpromotable_clones(&d->resources_before))
        return false;
    VALUE_EACH (copy, resources)
        if (is_on_drill_node(d, copy) && clone_lacks_promotion_score(copy) &&
            (group == NULL || field_equals(copy, "group", group)) &&
            clone_promotion_score(
                tree_find_named(&d->resources_before, value_text(copy, "name"))) >= 0)
            return true;
    return false;
}

static void await_instances_promotable(struct drill *d)
{
    routine_await_groups(&d->routine, &d->before, false);
    for (uint64_t end_ms = clock_boot_ms() + CATCH_UP_MS, polls = 0; clock_boot_ms() < end_ms;) {
        [[gnu::cleanup(arena_release)]] struct arena a = {0};
        struct value resources = read_resources(d, &a);
        bool is_behind = clone_lost_promotion_score(d, &resources, NULL);

        if (!is_behind || !routine_sleep(&d->routine, SCORE_POLL_MS))
            break;
        if (polls++ == 0)
            routine_print(&d->routine,
                          "waiting until the clone instances on %s could be promoted again",
                          d->name);
    }
    d->resources = read_resources(d, d->routine.arena);
}

static bool promotion_score_bars_failback(const struct drill *d, const struct value *before)
{
    return is_on_drill_node(d, before) &&
           low_score_prevents_failback(&d->groups, &d->resources, before, d->name);
}

/* Cancel the node's pending failback with node.resume. Set AvoidPlacement first, because that call
 * refuses a node that is neither paused nor avoided. */
static void cancel_failback(struct drill *d)
{
    struct arena *a = d->routine.arena;
    const struct value *node = routine_read(&d->routine, "node.get", d->name, a);
    struct call call;

    if (!field_equals(node, "state", "Up") || value_number(node, "quarantined_until_ms") != 0)
        return;
    set_avoid_placement(d);
    call_init(&call, "node.resume", true);
    call_str(&call, "name", d->name);
    call_uint(&call, "flags", 0);
    routine_call(&d->routine, &call, a, NULL);
}

static void await_failback(struct drill *d)
{
    struct value returning = TREE_ARRAY;

    VALUE_EACH (group, &d->before)
        if (!promotion_score_bars_failback(d, group))
            tree_append(d->routine.arena, &returning, *group);
    routine_await_groups(&d->routine, &returning, true);
    if (returning.len == d->before.len || d->routine.halt.reason != NULL)
        return;
    cancel_failback(d);
    routine_await_groups(&d->routine, &d->before, false); /* Wait for a failback that has begun. */
}

static bool resume_node(struct drill *d)
{
    if (!action_begin(&d->routine, &d->resume))
        return false;
    routine_print(&d->routine, "%s is resumed; its groups move back", d->name);
    if (drill_affects_group_set(d))
        await_instances_promotable(d);
    await_failback(d);
    if (value_number(value_get_map(d->node, "properties"), "AvoidPlacement") != 0)
        set_avoid_placement(d); /* The resume has cleared AvoidPlacement. */
    return true;
}

static bool group_has_promotion(struct drill *d)
{
    const struct value *group = routine_read_group(&d->routine, d->group, d->routine.arena);

    VALUE_EACH (resource, value_get(group, "resources"))
        if (field_equals(resource, "type", "Promotion"))
            return true;
    return false;
}

/* The move back of a primary is refused until its former node has caught up. */
static bool move_group_back(struct drill *d)
{
    struct routine *r = &d->routine;
    uint64_t end_ms = clock_boot_ms() + (group_has_promotion(d) ? CATCH_UP_MS : 0);

    if (d->stayed.len > 0) {
        d->resume.index = d->failures.index + 1;
        return true;
    }
    while (!action_begin(r, &d->resume))
        if (clock_boot_ms() >= end_ms || !routine_sleep(r, SCORE_POLL_MS))
            return false;
    routine_print(r, "%s moves back to %s", d->group, d->name);
    action_await(r, &d->resume);
    routine_await_groups(r, &d->before, true);
    return true;
}

static void move_groups_away_and_back(struct drill *d)
{
    struct routine *r = &d->routine;

    if (drill_affects_group_set(d))
        d->resources_before = read_resources(d, d->routine.arena);
    if (!visit_groups_before(d) || !action_begin(r, &d->drain))
        return;
    failure_watch_init(&d->failures, d->routine.arena, &d->before, &d->groups, d->drain.index);
    d->failures.expects_moves = d->group != NULL;
    routine_print(r, "%s %s%s; if the drill is interrupted, run `%s`",
                  d->group != NULL ? "moving" : "draining", d->drain.name,
                  r->waits_for_locks ? " as its locks are released or expire" : "",
                  d->undo_command);
    action_await(r, &d->drain);
    observe_groups_after_drain(d);
    if (!(d->group != NULL ? move_group_back(d) : resume_node(d)))
        return;
    /* A failback reports no result, so give a service without a readiness check time to fail. */
    routine_sleep(r, MOVE_WATCH_MS);
    failure_watch_await_usable(&d->failures, r);
    failure_watch_update(&d->failures, r);
    visit_groups(d, DRILL_BACK, true);
    failure_watch_update(&d->failures, r);
}

/* -------------------------------------------------------------- reporting */

/* Explain why a group that moved in the drill would not survive a real node failure; or NULL. */
static const char *explain_why_failover_would_fail(const struct drill *d,
                                                   const struct value *before)
{
    const struct value after = drill_predict_placement(d, before);
    struct arena *a = d->routine.arena;

    if (state_is_running(value_text(&after, "state")))
        return NULL;
    if (status_quorum_is_lost(d->loss))
        return "it would stop after a real loss, because quorum would be lost";
    if (fencing_fault_blocks_failover(d, before))
        return arena_printf(a, "it would wait for an operator after a real loss, because %s",
                            d->fence_fault);
    if (value_is_true(&after, "may_still_run"))
        return arena_printf(a, "after a real loss, it would wait until %s is known to be off",
                            d->name);
    return arena_printf(a,
                        "it would not run again automatically after a real loss, but be %s: see "
                        "`holdfast what-if node-down %s`",
                        format_predicted_placement(a, &after), shell_operand(d->name).text);
}

/* A service that exits is no longer desired online either, but then it has a failure. */
static bool client_has_intervened(const struct drill *d, uint32_t i, const struct value *now)
{
    const struct value *before = &d->before.items[i];

    return failure_watch_saw_request(&d->failures, before) ||
           (group_was_taken_offline(now, before) && d->failures.of[i].number == 0);
}

/* Decide whether a group has passed the drill. The result's code is 0 if it has. */
static struct setback check_group_passed_drill(const struct drill *d, uint32_t i,
                                               const struct value *away, const struct value *now)
{
    const struct value *before = &d->before.items[i];
    const char *failure = d->failures.of[i].text;
    const struct value *stayed = tree_find_named(&d->stayed, value_text(before, "name"));
    bool is_copy = value_get(before, "set") != NULL && is_on_drill_node(d, before);

    if (d->resume.index == 0 || d->routine.halt.reason != NULL)
        return (struct setback){"unfinished", d->clients[i].fault.text, ERROR_OPERATION_ABORTED};
    if (client_has_intervened(d, i, now))
        return failure != NULL
                   ? (struct setback){"resource-failed", failure, ERROR_RESOURCE_FAILED}
                   : (struct setback){"not-judged",
                                      "it is not judged, because a client has stopped or moved it, "
                                      "or a group that it needs, during the drill",
                                      0};
    bool is_replaced = is_copy && field_equals(now, "spare", "enough-copies");
    if (failure != NULL && stayed == NULL && (is_replaced || group_runs_as_before(now, before)))
        return (struct setback){"resource-failed", failure, ERROR_RESOURCE_FAILED};
    if (is_replaced)
        return (struct setback){"replaced", "a spare has taken over, and keeps running", 0};
    if (!group_runs_as_before(now, before))
        return (struct setback){
            "not-running",
            failure != NULL ? arena_printf(d->routine.arena, "it does not run again; %s", failure)
                            : "it does not run again",
            ERROR_RESOURCE_FAILED};
    if (d->clients[i].fault.reason != NULL && stayed == NULL)
        return d->clients[i].fault;
    if (clone_lost_promotion_score(d, &d->resources, value_text(before, "name")))
        return (struct setback){"copy-behind", "it runs again, but could not be promoted yet",
                                ERROR_OPERATION_ABORTED};
    bool is_back = name_equal(value_text(now, "owner"), value_text(before, "owner"));
    if (!is_back && !promotion_score_bars_failback(d, before))
        return (struct setback){
            "not-back",
            value_text(now, "drained_from")[0] != '\0'
                ? "it has not moved back yet, and will when the node can take it"
                : "it has not moved back",
            ERROR_OPERATION_ABORTED};
    if (stayed != NULL)
        return (struct setback){"stayed", value_text(stayed, "text"), ERROR_OPERATION_ABORTED};
    if (!is_copy && !group_runs_as_before(away, before))
        return (struct setback){"down-while-away", "it did not run while the node was drained",
                                ERROR_RESOURCE_FAILED};
    const char *obstacle = is_copy ? NULL : explain_why_failover_would_fail(d, before);
    if (obstacle != NULL)
        return (struct setback){"would-not-fail-over", obstacle, ERROR_OPERATION_ABORTED};
    if (!is_back)
        return (struct setback){"outscored",
                                "it stays on its new node, since another standby has a higher "
                                "promotion score than its former node",
                                0};
    return (struct setback){
        "passed", d->is_cut_short ? "watched for less than --settle: another group failed" : NULL,
        0};
}

static struct value build_group_drill_result(struct drill *d, uint32_t i,
                                             const struct value *events)
{
    struct arena *a = d->routine.arena;
    const struct value *before = &d->before.items[i];
    const struct value *away = i < d->away.len ? &d->away.items[i] : NULL;
    const struct value *now = routine_read_group(&d->routine, value_text(before, "name"), a);
    uint64_t id = value_number(before, "id"), back = d->resume.index;
    struct setback verdict = check_group_passed_drill(d, i, away, now);
    struct value result = tree_map_of(a, "name", tree_find(before, "name"));

    tree_put(a, &result, "ok", tree_bool(verdict.code == 0));
    tree_put(a, &result, "reason", tree_text(verdict.reason));
    tree_put(a, &result, "text", tree_text(verdict.text));
    tree_put(a, &result, "predicted", drill_predict_placement(d, before));
    tree_put(a, &result, "away", tree_or_nil(away));
    tree_put(a, &result, "now", get_placement(a, now));
    tree_put(a, &result, "downtime_away_ms",
             sum_downtime(events, id, d->drain.index, back != 0 ? back : UINT64_MAX));
    tree_put(a, &result, "downtime_back_ms",
             back != 0 ? sum_downtime(events, id, back, UINT64_MAX) : TREE_NIL);
    tree_put(a, &result, "ports", drill_client_ports(&d->clients[i], a, true));
    tree_put(a, &result, "untested_ports", drill_client_ports(&d->clients[i], a, false));
    return result;
}

static const char *get_drill_advice(struct arena *a, const struct value *result,
                                    const struct value *before, const struct first_failure *failure)
{
    const char *name = value_text(result, "name");
    const char *why = arena_printf(a, "holdfast why %s", shell_operand(name).text);

    if (field_equals(result, "reason", "not-running"))
        return arena_printf(a, "%s; holdfast group online %s", why, shell_operand(name).text);
    if (failure->number != 0)
        return arena_printf(a, "%s; holdfast resource logs %s", why,
                            shell_operand_with(failure->resource, "--node", failure->node).text);
    if (field_equals(result, "reason", "not-back"))
        return arena_printf(a, "%s; holdfast group move %s", why,
                            shell_operand_with(name, "--to", value_text(before, "owner")).text);
    return why;
}

static const char *describe_success(struct arena *a, bool is_of_group, unsigned groups,
                                    unsigned unjudged)
{
    if (groups == 0)
        return "no running group depends on the node, so nothing was moved";
    if (unjudged == 0)
        return is_of_group ? "passed the drill" : "all groups passed the drill";
    return arena_printf(a, "%u of %u groups passed the drill, and none failed", groups - unjudged,
                        groups);
}

static const char *describe_standing(const struct drill *d)
{
    bool is_halted = d->routine.halt.reason != NULL;

    if (d->drain.index == 0 && !is_halted)
        return "Nothing was changed";
    if (d->group != NULL)
        return d->resume.index != 0 && !is_halted ? "The drill is over"
                                                  : "The group may not be back on its node";
    if (d->resume.index != 0)
        return is_halted ? "The node is resumed, and its groups move back" : "The node is resumed";
    return d->drain.index != 0
               ? "The drill has paused the node, and has not brought its groups back"
               : "The node may have been paused";
}

static struct routine_result report_drill(struct drill *d)
{
    struct routine *r = &d->routine;
    struct arena *a = d->routine.arena;
    struct value results = TREE_ARRAY;
    struct value events = d->drain.index != 0 ? downtime_read_events(r, d->drain.index) : TREE_NIL;
    struct setback failure =
        d->resume.setback.reason != NULL ? d->resume.setback : d->drain.setback;
    const char *advice = "holdfast cluster status";
    unsigned failed = 0, unjudged = 0;

    for (uint32_t i = 0; d->drain.index != 0 && i < d->before.len; i++) {
        struct value result = build_group_drill_result(d, i, &events);

        tree_append(a, &results, result);
        unjudged += field_equals(&result, "reason", "not-judged");
        if (!value_is_true(&result, "ok") && r->halt.reason == NULL && failed++ == 0)
            advice = get_drill_advice(a, &result, &d->before.items[i], &d->failures.of[i]);
    }
    if (d->resume.index != 0 && failed > 0)
        failure = (struct setback){
            "drill-failed",
            arena_printf(a, "%u of %u groups failed the drill", failed, results.len),
            ERROR_OPERATION_ABORTED};
    if (d->resume.index == 0 && (d->drain.index != 0 || r->halt.reason != NULL))
        advice = d->undo_command;
    struct value document = tree_map_of(a, "node", tree_text(d->name));
    tree_put(a, &document, "outcome", tree_text(routine_outcome_name(r, &failure)));
    tree_put(a, &document, "groups", results);
    return (struct routine_result){
        .document = document,
        .success = arena_printf(a, "%s: %s", d->about,
                                describe_success(a, d->group != NULL, results.len, unjudged)),
        .failure = failure,
        .about = d->about,
        .standing = describe_standing(d),
        .advice = advice};
}

struct routine_result drill_run(struct drill *d)
{
    if (d->before.len > 0)
        move_groups_away_and_back(d);
    return report_drill(d);
}
