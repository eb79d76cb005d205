/* `resource restart --rolling`: restarts a clone's instances ("copies") one at a time.
 *
 * Invariant: a copy stops only when the one before has restarted and passed its checks, and as many
 * copies are promoted or can take over as before that. The groups that need it on their node have
 * moved to another copy by then, if they can. So a bad configuration costs one copy that nothing
 * needs. No desired state changes, so a kill does no harm. */
#include "base/clock.h"
#include "base/error.h"
#include "base/format/shell_quote.h"
#include "clients/routines/routines.h"

enum { SCORE_WAIT_MS = 3 * 60 * 1000, REPORT_WAIT_MS = 5000 };

static bool instance_has_role(const struct value *roles, const char *copy, const char *role)
{
    return field_equals(tree_find_named(roles, copy), "role", role);
}

static struct value read_clone_roles(struct routine *r, const struct value *resource,
                                     struct arena *a)
{
    return tree_array_at(routine_read(r, "resource.get", value_text(resource, "name"), a), "roles");
}

/* Score how many clone instances are promoted or promotable. Which ones does not matter, because
 * some agents pass a single promotion score from standby to standby. One promoted instance
 * outweighs all that could be promoted. */
static unsigned redundancy_score(const struct value *roles)
{
    unsigned sum = 0;

    VALUE_EACH (role, roles)
        sum += value_is_true(role, "can_take_over") +
               (roles->len + 1) * field_equals(role, "role", "promoted");
    return sum;
}

/* Get the running uncloned groups that are colocated with the clone of `resource`. Leave out the
 * promoted role, which is not moved: a switchover is itself a risk. */
static struct value read_colocated_groups(struct routine *r, const struct value *resource)
{
    const char *set = value_text(resource, "group");
    struct value followers = TREE_ARRAY;

    VALUE_EACH (name, value_get(routine_read_group(r, set, r->arena), "dependents")) {
        const struct value *g = routine_read_group(r, name->str, r->arena);
        const struct value providers = tree_array_at(g, "providers");
        const struct value *d = tree_find_named(&providers, set);

        if (field_equals(d, "kind", "same-node") && !value_is_true(d, "implied") &&
            value_get(g, "members") == NULL && state_is_running(value_text(g, "state")))
            tree_append(r->arena, &followers, *g);
    }
    return followers;
}

static bool is_on_node_of_instance(const struct value *group, const char *copy)
{
    return field_equals(group, "owner", strchr(copy, '@') + 1);
}

/* Move colocated groups away from clone instance `copies[at]`, preferably to an instance that has
 * already restarted. A group whose move is refused stops and starts with its instance. */
static struct setback move_colocated_groups(struct routine *r, const struct value *resource,
                                            const struct value *copies, uint32_t at)
{
    const struct value followers = read_colocated_groups(r, resource);

    VALUE_EACH (follower, &followers) {
        const char *name = value_text(follower, "name");
        struct action move = {"group.move", name, name,
                              .flags =
                                  FLAG_MOVE_RETURN | (r->ignores_locks ? FLAG_IGNORE_LOCKED : 0)};

        if (!is_on_node_of_instance(follower, copies->items[at].str))
            continue;
        for (uint32_t k = 0; k <= at && move.index == 0; k++) {
            move.node = k < at ? strchr(copies->items[at - 1 - k].str, '@') + 1 : NULL;
            action_begin(r, &move);
        }
        routine_print(r,
                      move.index != 0
                          ? "moving %s"
                          : "! %s cannot move, and is down while its clone instance restarts",
                      name);
        if (move.index != 0 && !action_await(r, &move))
            return move.setback;
    }
    return (struct setback){0};
}

static bool has_failed_since(const struct value *copy, const struct value *before)
{
    return value_number(copy, "restarts") != 0 &&
           (value_number(copy, "restarts") != value_number(before, "restarts") ||
            value_number(copy, "restarts_since_ms") != value_number(before, "restarts_since_ms"));
}

/* Wait for a restarted clone instance's first health check: the instance is Online before that. A
 * start that has succeeded only at a later try may have fallen back to the old configuration. */
static struct setback await_health_check(struct routine *r, struct action *restart,
                                         const struct value *before)
{
    const struct value *started = routine_read(r, "resource.get", restart->name, r->arena);
    bool lasts = !has_failed_since(started, before);

    for (bool waits = true; waits && lasts && routine_sleep(r, ROUTINE_POLL_MS);) {
        [[gnu::cleanup(arena_release)]] struct arena a = {0};
        const struct value *now = routine_read(r, "resource.get", restart->name, &a);

        lasts = now == NULL || (field_equals(now, "state", "Online") &&
                                value_number(now, "since_ms") == value_number(started, "since_ms"));
        waits = value_is_true(now, "awaits_check");
        print_wait_reason(r, restart, now);
    }
    return (struct setback){
        lasts ? NULL : "not-recovered",
        arena_printf(r->arena, "%s has failed after its restart", restart->name),
        ERROR_RESOURCE_FAILED};
}

static struct setback restart_clone_instance(struct routine *r, const struct value *resource,
                                             const char *copy)
{
    const struct value before = read_clone_roles(r, resource, r->arena);
    const char *member =
        arena_printf(r->arena, "%s%s", value_text(resource, "group"), strchr(copy, '@'));
    struct action action = {"resource.restart", copy, member,
                            .flags = r->ignores_locks ? FLAG_IGNORE_LOCKED : 0, .notice = ""};
    const struct value *former = routine_read(r, "resource.get", copy, r->arena);
    const char *fault = NULL;

    routine_print(r, "restarting %s", copy);
    if (!action_begin(r, &action) || !action_await(r, &action))
        return action.setback;
    const struct setback health = await_health_check(r, &action, former);
    if (health.reason != NULL)
        return health;
    uint64_t end_ms = clock_boot_ms() + SCORE_WAIT_MS;
    for (bool waits = true; waits && fault == NULL && routine_sleep(r, ROUTINE_POLL_MS);) {
        [[gnu::cleanup(arena_release)]] struct arena a = {0};
        const struct value now = read_clone_roles(r, resource, &a);

        waits = redundancy_score(&now) < redundancy_score(&before);
        if (waits && (clock_boot_ms() >= end_ms || instance_has_role(&now, copy, "stopped")))
            fault = arena_printf(r->arena, "a promotion score is missing since the restart of %s",
                                 copy);
        if (!waits && instance_has_role(&before, copy, "promoted") &&
            !instance_has_role(&now, copy, "promoted"))
            fault =
                arena_printf(r->arena, "another instance was promoted while %s restarted", copy);
    }
    return (struct setback){fault != NULL ? "not-recovered" : NULL, fault, ERROR_RESOURCE_FAILED};
}

/* List the running clone instances in restart order: those with colocated groups late, promoted
 * ones last. Leave out an instance on a lost node, which cannot be restarted. */
static struct value list_instances_in_restart_order(struct routine *r, const struct value *resource)
{
    enum { FREE, FOLLOWED, PROMOTED };
    struct arena *a = r->arena;
    struct value copies = TREE_ARRAY;
    const struct value roles = tree_array_at(resource, "roles");
    const struct value followers = read_colocated_groups(r, resource);

    for (int pass = FREE; pass <= PROMOTED; pass++)
        VALUE_EACH (item, value_get(resource, "runs_on")) {
            const char *node = text_value(a, item);
            const char *copy = arena_printf(a, "%s@%s", value_text(resource, "name"), node);
            const char *member = arena_printf(a, "%s@%s", value_text(resource, "group"), node);
            int rank = FREE;

            VALUE_EACH (follower, &followers)
                rank = is_on_node_of_instance(follower, copy) ? FOLLOWED : rank;
            if ((instance_has_role(&roles, copy, "promoted") ? PROMOTED : rank) == pass &&
                !value_is_true(routine_read_group(r, member, a), "may_still_run"))
                tree_append(a, &copies, tree_text(copy));
        }
    return copies;
}

/* Append the standbys that need a second restart: a database standby can lower some settings only
 * after its primary has lowered them. Wait first, since standbys may report this late. */
static void add_standbys_to_restart_again(struct routine *r, const struct value *resource,
                                          struct value *copies)
{
    struct value roles = read_clone_roles(r, resource, r->arena);
    const struct value *last = tree_find_named(&roles, copies->items[copies->len - 1].str);

    if (value_get(value_get(last, "replication"), "role") && routine_sleep(r, REPORT_WAIT_MS))
        roles = read_clone_roles(r, resource, r->arena);
    VALUE_EACH (role, &roles)
        if (value_number(value_get(role, "replication"), "restart") != 0 &&
            field_equals(role, "role", "unpromoted") &&
            value_has_str(copies, value_text(role, "name")))
            tree_append(r->arena, copies, tree_find(role, "name"));
}

static bool caller_is_limited_operator(struct routine *r)
{
    struct setback unknown_call; /* A node that lacks the call has no limited operators. */
    struct call call;

    call_init(&call, "identity.get", false);
    const struct value *identity = routine_call(r, &call, r->arena, &unknown_call);

    return value_get_array(value_get_map(identity, "you"), "operates") != NULL;
}

/* Find a copy that a limited operator may not restart, because a group of others needs it. Without
 * this dry run, the refusal would come after the other copies have restarted. */
static struct setback find_denied_restart(struct routine *r, const struct value *resource,
                                          const struct value *copies)
{
    struct arena *a = r->arena;

    /* While one copy restarts, a dry run would refuse the others as the last that run. */
    if (!caller_is_limited_operator(r) ||
        field_equals(routine_read_group(r, value_text(resource, "group"), a), "state", "Pending"))
        return (struct setback){0};
    VALUE_EACH (copy, copies) {
        struct value step = tree_map_of(a, "name", *copy), steps = TREE_ARRAY;
        struct setback no_dry_run; /* The restart itself is still checked. */
        struct call call;

        tree_put(a, &step, "method", tree_text("resource.restart"));
        tree_append(a, &steps, step);
        call_init(&call, "whatif.run", false);
        sink_value(call_value(&call, "steps"), &steps);
        const struct value *answer = routine_call(r, &call, a, &no_dry_run);
        VALUE_EACH (reply, value_get(answer, "replies"))
            if (value_number(reply, "code") == ERROR_ACCESS_DENIED)
                return (struct setback){"access-denied", value_text(reply, "detail"),
                                        ERROR_ACCESS_DENIED};
    }
    return (struct setback){0};
}

/* Find what forbids the rolling restart of `copies`, the running instances of `resource`. */
static struct setback find_obstacle(struct routine *r, const struct value *resource,
                                    const struct value *copies)
{
    if (copies->len == 0)
        return (struct setback){"no-copies",
                                "a rolling restart needs a running resource of a group set",
                                ERROR_RESOURCE_NOT_ONLINE};
    if (value_get(resource, "role_text") && !value_get(resource, "roles"))
        return (struct setback){"old-node", "upgrade the nodes", ERROR_NOT_SUPPORTED};
    if (object_is_locked(resource) && !r->ignores_locks)
        return (struct setback){"locked", describe_object_locks(r->arena, resource),
                                ERROR_CLUSTER_RESOURCE_LOCKED_STATUS};
    return find_denied_restart(r, resource, copies);
}

struct setback rolling_restart_print_plan(struct routine *r, const struct value *resource)
{
    const struct value copies = list_instances_in_restart_order(r, resource);
    const struct value followers = read_colocated_groups(r, resource);
    const struct value roles = tree_array_at(resource, "roles");
    const struct setback obstacle = find_obstacle(r, resource, &copies);

    if (obstacle.reason != NULL)
        return obstacle;
    if (copies.len == 1)
        routine_print(r, "! only one copy runs, so the service is down while it restarts");
    VALUE_EACH (copy, &copies) {
        VALUE_EACH (follower, &followers)
            if (is_on_node_of_instance(follower, copy->str))
                routine_print(r, "%s moves to another copy if it can, and otherwise restarts",
                              value_text(follower, "name"));
        routine_print(r, "%s restarts%s", copy->str,
                      instance_has_role(&roles, copy->str, "promoted")
                          ? ", which interrupts its promoted role"
                          : "");
    }
    return obstacle;
}

struct routine_result rolling_restart_run(struct routine *r, const struct value *resource)
{
    struct arena *a = r->arena;
    const char *name = value_text(resource, "name");
    struct value copies = list_instances_in_restart_order(r, resource), left = TREE_ARRAY;
    struct routine_result result = {.document = tree_map_of(a, "name", tree_text(name)),
                                    .failure = find_obstacle(r, resource, &copies)};

    for (uint32_t i = 0, first_round = copies.len; i < copies.len; i++) {
        if (result.failure.reason == NULL && r->halt.reason == NULL)
            result.failure = move_colocated_groups(r, resource, &copies, i);
        if (result.failure.reason == NULL && r->halt.reason == NULL)
            result.failure = restart_clone_instance(r, resource, copies.items[i].str);
        if (result.failure.reason != NULL || r->halt.reason != NULL)
            tree_append(a, &left, copies.items[i]);
        else if (i + 1 == first_round)
            add_standbys_to_restart_again(r, resource, &copies);
    }
    tree_put(a, &result.document, "outcome", tree_text(routine_outcome_name(r, &result.failure)));
    tree_put(a, &result.document, "left", left);
    result.about = arena_printf(a, "resource %s", name);
    result.success = arena_printf(a, "%s: restarted %s", result.about, text_value(a, &copies));
    result.standing = left.len > 0 ? arena_printf(a, "Not done: %s", text_value(a, &left))
                                   : "Nothing else was changed";
    result.advice = arena_printf(a, "holdfast why %s", shell_operand(name).text);
    return result;
}
