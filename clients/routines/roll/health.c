/* Checks whether the cluster is healthy enough for a rolling restart to take a node down. */
#include "base/format/shell_quote.h"
#include "clients/common/copy_scores.h"
#include "clients/routines/roll/private.h"
#include "clients/routines/routine.h"

bool comma_list_has(const char *list, const char *name)
{
    while (list != NULL && *list != '\0') {
        size_t len = strcspn(list, ",");

        if (len == strlen(name) && strncasecmp(list, name, len) == 0)
            return true;
        list += len + (list[len] == ',');
    }
    return false;
}

/* Block the rolling restart with problem `f`, unless --ignore names it: then return true. */
static bool block_unless_ignored(struct roll *r, struct roll_blocker f)
{
    if (comma_list_has(r->options.ignore, f.reason))
        return true;
    f.advice = arena_printf(&r->poll, "%s%sto accept this, add --ignore %s", f.advice,
                            f.advice[0] != '\0' ? "; " : "", f.reason);
    return roll_set_blocker(r, f);
}

/* Describe a problem that blocks the rolling restart, such as "node n1 is not up". */
static struct roll_blocker make_blocker(struct roll *r, const char *reason, const char *kind,
                                        const struct value *object, const char *rest)
{
    const char *name = value_text(object, "name");

    return (struct roll_blocker){
        BLOCKER_TRANSIENT, reason, name, arena_printf(&r->poll, "%s %s %s", kind, name, rest),
        arena_printf(&r->poll, "`holdfast why %s`", shell_operand(name).text)};
}

/* ----------------------------------------------------------------- health */

static bool node_is_healthy(struct roll *r, const struct value *node)
{
    const char *name = value_text(node, "name");

    if (roll_node_is_up(node))
        return !field_equals(node, "drain", "in-progress") ||
               roll_set_blocker(r,
                                make_blocker(r, "node-draining", "node", node, "is being drained"));
    struct roll_blocker f = make_blocker(r, "node-down", "node", node, "is not up");
    /* Just wait for the restarting node, or for a disk witness, which is down while it moves. */
    if (node == roll_current_node(r) || field_equals(value_get(r->status, "witness"), "node", name))
        return roll_set_blocker(r, f);
    f.severity = BLOCKER_LASTING;
    if (!value_has_str(&r->record.pending, name))
        return block_unless_ignored(r, f);
    f.advice = "start holdfastd there, or leave the node out with --nodes";
    return roll_set_blocker(r, f);
}

static bool cluster_warning_allows_roll(struct roll *r, const struct value *item)
{
    const char *kind = value_text(item, "kind");
    struct value names = tree_array_at(item, "names");
    /* Missing clone instances are expected while a node is drained. */
    bool is_expected = field_equals(item, "kind", "copies-missing") &&
                       !field_equals(item, "severity", "critical") &&
                       r->record.step != ROLL_RESUME &&
                       value_is_true(roll_current_node(r), "paused");

    if (is_expected || !value_is_true(item, "stops_roll"))
        return true;
    const char *subject = names.len > 0 ? text_value(&r->poll, &names.items[0]) : NULL;
    return block_unless_ignored(r, (struct roll_blocker){BLOCKER_LASTING, kind, subject,
                                                         value_text(item, "text"),
                                                         value_text(item, "advice")});
}

static bool group_is_not_pending(struct roll *r, const struct value *group)
{
    return !field_equals(group, "state", "Pending") ||
           block_unless_ignored(
               r, make_blocker(r, "group-pending", "group", group, "is starting or stopping"));
}

static bool check_instance_is_promotable(struct roll *r, const struct value *copy)
{
    const char *score = value_text(copy, "score");

    if (!clone_lacks_promotion_score(copy) ||
        (other_instance_scores_higher(&r->resources, copy) && value_is_true(copy, "replicates")))
        return true;
    const char *rest =
        value_get(value_get(copy, "replication"), "state") != nullptr
            ? arena_printf(&r->poll, "could not take over (%s)",
                           value_text(copy, "replication_text"))
            : arena_printf(&r->poll, "could not be promoted: its score is %s", score);
    return block_unless_ignored(r, make_blocker(r, "copy-behind", "copy", copy, rest));
}

static bool all_items_pass_check(struct roll *r, const struct value *list,
                                 bool (*check)(struct roll *, const struct value *))
{
    VALUE_EACH (item, list)
        if (!check(r, item))
            return false;
    return true;
}

bool roll_check_cluster_health(struct roll *r)
{
    return all_items_pass_check(r, &r->nodes, node_is_healthy) &&
           all_items_pass_check(r, &r->groups, group_is_not_pending) &&
           all_items_pass_check(r, &r->attention, cluster_warning_allows_roll) &&
           all_items_pass_check(r, &r->resources, check_instance_is_promotable);
}

/* A group that fails on an updated node is soon Online on another, and the cluster looks healthy.
 * So search the events: the same update would otherwise break the group on every node. */
bool no_resource_failed(struct roll *r)
{
    const struct value *events =
        roll_call_api(r, "events.list", false,
                      TREE_OF(TREE_PAIR("since", tree_uint(r->record.index)),
                              TREE_PAIR("limit", tree_uint(EVENTS_LIMIT_MAX))));

    VALUE_EACH (e, events) {
        const char *node = value_text(e, "node");
        bool is_changed =
            value_has_str(&r->record.done, node) ||
            (r->record.step == ROLL_RESUME && field_equals(e, "node", r->record.node.name));

        if (!is_changed || !event_is_failure(e))
            continue;
        struct roll_blocker f =
            make_blocker(r, "resource-failed", "resource", e,
                         arena_printf(&r->poll, "has failed on %s after the command", node));
        f.severity = BLOCKER_FATAL;
        return block_unless_ignored(r, f);
    }
    if (events != NULL)
        r->record.index = value_number(r->status, "index");
    return events != NULL;
}

/* ----------------------------------------------------------------- quorum */

/* Check that the other node of a pair could go on without `node`. */
static bool check_pair_can_spare(struct roll *r, const struct value *tiebreaker,
                                 const struct value *node)
{
    const char *name = value_text(node, "name");
    const struct value *other = NULL;

    VALUE_EACH (side, value_get(tiebreaker, "nodes"))
        other = field_equals(side, "name", name) ? other : side;
    const char *other_name = value_text(other, "name"), *problem = value_text(other, "problem");
    bool is_together = field_equals(tiebreaker, "phase", "together");
    struct roll_blocker f = make_blocker(
        r, "quorum-at-risk", "node", node,
        arena_printf(&r->poll, "is needed until %s has caught up and can use the witness",
                     other_name));

    f.advice = arena_printf(&r->poll, "see `holdfast cluster status` on %s", other_name);
    if (value_is_true(other, "can_go_on") &&
        (is_together || field_equals(tiebreaker, "latest", other_name)))
        return true;
    if (!is_together || problem[0] == '\0')
        return roll_set_blocker(r, f);
    f.severity = BLOCKER_LASTING;
    f.reason = "witness-unusable";
    f.text =
        arena_printf(&r->poll,
                     "%s cannot use the witness (%s): its services may stop unless the command "
                     "stops holdfastd on %s gracefully, as `systemctl reboot` does",
                     other_name, problem, name);
    return block_unless_ignored(r, f);
}

bool roll_check_quorum(struct roll *r, const struct value *node)
{
    const struct value *tiebreaker = value_get_map(r->status, "tiebreaker");
    unsigned voters = (unsigned)value_number(r->status, "voters"), left = 0, standbys = 0;

    VALUE_EACH (n, &r->nodes) {
        if (n == node || !roll_node_is_up(n) || !field_equals(n, "log", "current") ||
            value_is_true(n, "disk_low") || value_is_true(n, "deviant"))
            continue;
        left += field_equals(n, "role", "voter");
        standbys += field_equals(n, "role", "standby");
    }
    if (left > voters / 2)
        return true;
    if (left == 1 && value_is_true(tiebreaker, "votes") && field_equals(node, "role", "voter"))
        return check_pair_can_spare(r, tiebreaker, node);
    struct roll_blocker f =
        make_blocker(r, "quorum-at-risk", "node", node,
                     arena_printf(&r->poll, "is needed for quorum: %u of %u voters would be left",
                                  left, voters));
    f.severity = BLOCKER_LASTING;
    f.advice = "bring the other voters back, or add a node or a witness";
    if (voters > 1 || standbys == 0 ||
        !field_equals(roll_call_api(r, "cluster.get", false, NULL), "voters", "automatic"))
        return roll_set_blocker(r, f);
    f.reason = "sole-voter";
    f.text = arena_printf(&r->poll,
                          "node %s is the only voter: all services stop unless the command begins "
                          "with `systemctl stop holdfastd`, which hands the vote over",
                          f.subject);
    f.advice = "add a witness";
    return block_unless_ignored(r, f);
}

/* ------------------------------------------------------------------ drain */

static bool group_runs_on(const struct value *group, const struct value *node)
{
    return field_equals(group, "owner", value_text(node, "name")) &&
           !field_equals(group, "state", "Offline");
}

static bool block_roll_on_unmoved_group(struct roll *r, const struct value *group,
                                        const struct value *node)
{
    const char *why = value_text(group, "stays");
    struct roll_blocker f =
        make_blocker(r, "group-stays", "group", group,
                     arena_printf(&r->poll, "cannot leave %s%s%s", value_text(node, "name"),
                                  why[0] != '\0' ? ": " : "", why));

    f.severity = BLOCKER_LASTING;
    f.advice = arena_printf(
        &r->poll, "%s; %stake the group offline, or leave the node out with --nodes", f.advice,
        object_is_locked(tree_find_named(&r->groups, f.subject)) ? "add --wait-for-locks, " : "");
    return roll_set_blocker(r, f);
}

static bool group_serves(const struct value *group)
{
    return field_equals(group, "state", "Online") || field_equals(group, "state", "PartialOnline");
}

/* Return whether a member of `set` serves after the drain whose dry run has `effects`. */
static bool set_serves_after(const struct roll *r, const char *set, const struct value *effects)
{
    VALUE_EACH (member, &r->groups) {
        const struct value *after = tree_find_named(effects, value_text(member, "name"));

        if (field_equals(member, "set", set) && group_serves(after != nullptr ? after : member))
            return true;
    }
    return false;
}

/* Block the roll if the drain's dry run, `effects`, shows that a running group would stop. */
static bool group_survives_drain(struct roll *r, const struct value *group,
                                 const struct value *effects, const struct value *node)
{
    const struct value *after = tree_find_named(effects, value_text(group, "name"));

    if (!field_equals(after, "state", "Offline") || !group_serves(group) ||
        (value_get(group, "set") != NULL && set_serves_after(r, value_text(group, "set"), effects)))
        return true;
    const char *name = value_text(node, "name");
    struct roll_blocker f =
        make_blocker(r, "group-offline", "group", group,
                     arena_printf(&r->poll, "would stop if %s were drained", name));

    f.severity = BLOCKER_LASTING;
    f.advice = "take the group offline, or leave the node out with --nodes";
    return block_unless_ignored(r, f);
}

bool roll_can_drain(struct roll *r, const struct value *node)
{
    /* With --wait-for-locks, simulate the drain as if no resource were locked. */
    unsigned flags =
        r->options.waits_for_locks ? drain_flags_to_ignore_locks(r->status) : PAUSE_REMAIN;
    const struct value *step =
        TREE_OF(TREE_PAIR("method", tree_text("node.pause")),
                TREE_PAIR("name", tree_text(value_text(node, "name"))),
                TREE_PAIR("drain", tree_bool(true)), TREE_PAIR("flags", tree_uint(flags)));
    const struct value steps = {.type = VALUE_ARRAY, .len = 1, .items = step};

    if (value_number(node, "groups") == 0 || field_equals(node, "drain", "in-progress"))
        return true;
    const struct value *answer =
        roll_call_api(r, "whatif.run", false, TREE_OF(TREE_PAIR("steps", steps)));
    struct value effects = tree_array_at(answer, "groups");
    /* Ignore a dry run that was cut off at its size limit. The real drain is checked anyway. */
    for (uint32_t i = 0;
         answer != NULL && !field_equals(answer, "end", "limit") && i < r->groups.len; i++) {
        const struct value *group = &r->groups.items[i];
        const struct value *after = tree_find_named(&effects, value_text(group, "name"));

        if (group_runs_on(group, node) && (after == NULL || group_runs_on(after, node)))
            return block_roll_on_unmoved_group(r, after != NULL ? after : group, node);
        if (!group_survives_drain(r, group, &effects, node))
            return false;
    }
    return answer != NULL;
}

bool roll_check_no_lock_blocks_drain(struct roll *r, const struct value *node)
{
    const char *lock = value_text(node, "drain_lock");

    if (!r->options.waits_for_locks || !value_is_true(node, "paused"))
        return true;
    return lock[0] == '\0' ||
           roll_set_blocker(r, (struct roll_blocker){BLOCKER_TRANSIENT, "group-locked",
                                                     r->record.node.name, lock,
                                                     "raise --timeout, or ask the lock's holder"});
}

/* Check that `node` is paused and runs nothing. Offline groups may stay: a reboot cannot harm them,
 * although they make the drain report a failure. */
bool roll_check_node_is_drained(struct roll *r, const struct value *node)
{
    const struct value *witness = value_get_map(r->status, "witness");

    if (!value_is_true(node, "paused") && !value_is_true(node, "witness")) {
        struct roll_blocker f =
            make_blocker(r, "node-resumed", "node", node, "was resumed meanwhile");

        f.severity = BLOCKER_FATAL;
        return roll_set_blocker(r, f);
    }
    VALUE_EACH (group, &r->groups)
        if (group_runs_on(group, node))
            return block_roll_on_unmoved_group(r, group, node);
    if (value_is_true(witness, "member") && field_equals(witness, "host", value_text(node, "name")))
        return roll_set_blocker(
            r, make_blocker(r, "witness-moving", "node", node, "still runs the witness"));
    return true;
}
