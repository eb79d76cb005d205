/* PUT of a group or resource: creates the object, or updates it to match the body. The body becomes
 * a definition of one group, which clients/definition/remote.h plans and applies. */
#include <inttypes.h>

#include "base/error.h"
#include "base/text.h"
#include "clients/web/rest/request.h"

/* The group or resource that a PUT addresses. */
struct target {
    const char *noun, *name;
    const struct value *have; /* The object's current state; NULL if it does not exist. */
};

/* Read the group or resource, and check If-Match and If-None-Match against it. */
static bool read_put_target(struct rest *r, const char *noun, uint32_t absent, struct target *ret)
{
    struct target t = {.noun = noun, .name = value_text(&r->params, "name")};

    if (!name_is_valid(t.name)) {
        http_answer_error(r->x, ERROR_INVALID_NAME, NULL);
        return false;
    }
    uint32_t code =
        rest_try_call(r, arena_printf(r->arena, "%s.get", noun), &r->params, r->arena, &t.have);
    uint64_t changed_index = code == 0 ? value_number(t.have, "changed_index") : 0;
    if (code != 0 && code != absent)
        rest_answer_error(r, code);
    else if (code == 0 && r->must_be_new)
        http_problem(r->x, 412, ERROR_OBJECT_ALREADY_EXISTS, "%s %s exists", noun, t.name);
    else if (code != 0 && r->must_exist)
        http_problem(r->x, 412, absent, "there is no %s %s", noun, t.name);
    else if (r->expect != 0 && r->expect != changed_index)
        http_problem(r->x, 412, ERROR_REVISION_MISMATCH,
                     "%s has changed_index %" PRIu64 ", not %" PRIu64, t.name, changed_index,
                     r->expect);
    if (code == 0)
        t.name = value_text(t.have, "name"); /* The URL may give the object's GUID. */
    else
        t.have = NULL;
    *ret = t;
    return r->x->status == 0;
}

static bool plan_group_changes(struct remote *remote, const char *group, struct value table,
                               bool deletes, struct planned *ret)
{
    struct rest *r = remote->data;

    *ret = (struct planned){.path = "the body",
                            .risk_running_twice = value_is_true(&r->options, "risk_running_twice"),
                            .ignores_locks = value_is_true(&r->options, "ignore_locked"),
                            .discards_states = value_is_true(&r->options, "discard_state")};
    ret->toml.root = tree_map_of(remote->arena, "group", tree_map_of(remote->arena, group, table));
    return rest_reserve_plan_memory(r, &ret->toml.root) &&
           plan_compute_and_simulate(remote, ret, deletes);
}

/* Let the cluster check If-Match, by an API call that sets nothing but counts as a change. Of two
 * clients that have read the same ETag, only one succeeds. */
static bool enforce_if_match(struct rest *r, struct planned *p, const struct target *t)
{
    struct value params = rest_build_name_params(r->arena, t->name);

    tree_put(r->arena, &params, "expect", tree_uint(r->expect));
    const struct value *reply = rest_call(r, arena_printf(r->arena, "%s.set", t->noun), &params);
    const struct step about = {.noun = t->noun, .name = t->name, .group = p->plan.steps->group};

    if (reply != NULL)
        plan_record_own_change(p, &about, value_number(reply, "index"));
    return reply != NULL;
}

/* Refuse a plan that would undo a start or stop that has come after the ETag in If-Match. */
static bool check_no_newer_start_or_stop(struct rest *r, const struct plan *plan,
                                         const struct target *t)
{
    unsigned i = 0;

    while (i < plan->step_count && !step_sets_desired_state(&plan->steps[i]))
        i++;
    if (r->expect == 0 || i == plan->step_count)
        return true;
    /* Read the object again: it may have been stopped while the plan was being made. */
    const struct value *now = rest_call(r, arena_printf(r->arena, "%s.get", t->noun), &r->params);
    if (now != NULL && value_number(now, "wanted_index") > r->expect_wanted)
        http_problem(r->x, 412, ERROR_REVISION_MISMATCH,
                     "%s was started or stopped at index %" PRIu64 ", after the ETag was read",
                     plan->steps[i].group, value_number(now, "wanted_index"));
    return r->x->status == 0;
}

static bool plan_creates_target(const struct plan *plan, const struct target *t)
{
    for (unsigned i = 0; i < plan->difference_count; i++)
        if (strcmp(plan->differences[i].noun, t->noun) == 0)
            return plan->differences[i].kind == DIFFERENCE_NEW;
    return false;
}

static void apply_plan(struct rest *r, struct remote *remote, struct planned *p,
                       const struct target *t)
{
    bool applies = !value_is_true(&r->options, "dry_run"), changes = p->plan.step_count > 0;

    if (r->must_be_new && !plan_creates_target(&p->plan, t)) {
        http_problem(r->x, 412, ERROR_OBJECT_ALREADY_EXISTS, "%s %s exists", t->noun, t->name);
        return;
    }
    if (!check_no_newer_start_or_stop(r, &p->plan, t))
        return;
    if (applies && changes &&
        ((r->expect != 0 && !enforce_if_match(r, p, t)) || !plan_apply_steps(remote, p)))
        return;
    rest_answer_with_plan(r, p, applies, applies && plan_creates_target(&p->plan, t) ? 201 : 200);
}

void rest_put_group(struct rest *r)
{
    struct remote remote = rest_make_planner_client(r);
    bool deletes = value_is_true(&r->options, "delete");
    struct planned p;
    struct target t;
    struct value table;

    if (deletes && !param_is_given(r->body, "resources")) {
        (void)REST_REFUSE(r, "`delete` needs `resources` in the body: the resources to keep");
        return;
    }
    if (read_put_target(r, "group", ERROR_GROUP_NOT_FOUND, &t) &&
        group_table_from_request(r, t.name, t.have, &table) &&
        plan_group_changes(&remote, t.name, table, deletes, &p))
        apply_plan(r, &remote, &p, &t);
}

/* ------------------------------------------------------------------- resources */

static struct value copy_map_without_key(struct arena *a, const struct value *map, const char *key)
{
    struct value rest = TREE_MAP;

    for (uint32_t i = 0; i < map->len; i++)
        if (!name_equal(map->pairs[i].key.str, key))
            tree_put(a, &rest, map->pairs[i].key.str, map->pairs[i].value);
    return rest;
}

/* Export the definition of `group` without desired states, and with `table` for the resource
 * `name`. The planner must know the other resources, since dependencies name them. */
static bool build_group_table_with_resource(struct remote *remote, const char *group,
                                            const char *name, struct value table, struct value *ret)
{
    struct arena *a = remote->arena;
    struct value tree, tables = TREE_MAP;

    if (!remote_export_definition(remote, &group, 1, &tree, NULL))
        return false;
    struct value present = tree_find(value_get(&tree, "group"), group);
    struct value others = tree_find(&present, "resource");
    others = copy_map_without_key(a, &others, name);
    for (uint32_t i = 0; i < others.len; i++)
        tree_put(a, &tables, others.pairs[i].key.str,
                 copy_map_without_key(a, &others.pairs[i].value, "state"));
    tree_put(a, &tables, name, table);
    present = copy_map_without_key(a, &present, "state");
    *ret = copy_map_without_key(a, &present, "resource");
    tree_put(a, ret, "resource", tables);
    return true;
}

/* Drop the plan's steps for other objects: they would undo concurrent changes since the export. */
static void restrict_plan_to_target(struct plan *plan, const struct target *t)
{
    unsigned steps = 0, differences = 0, goals = 0;

    for (unsigned i = 0; i < plan->step_count; i++)
        if (strcmp(plan->steps[i].noun, t->noun) == 0 && name_equal(plan->steps[i].name, t->name))
            plan->steps[steps++] = plan->steps[i];
    for (unsigned i = 0; i < plan->difference_count; i++)
        if (strcmp(plan->differences[i].noun, t->noun) == 0 &&
            name_equal(plan->differences[i].name, t->name))
            plan->differences[differences++] = plan->differences[i];
    for (unsigned i = 0; i < plan->goal_count; i++)
        if (name_equal(plan->goals[i].name, t->name))
            plan->goals[goals++] = plan->goals[i];
    plan->goal_count = goals;
    plan->step_count = steps;
    plan->difference_count = differences;
}

void rest_put_resource(struct rest *r)
{
    struct remote remote = rest_make_planner_client(r);
    struct value table, around;
    struct planned p;
    struct target t;

    if (!read_put_target(r, "resource", ERROR_RESOURCE_NOT_FOUND, &t))
        return;
    const char *name = value_text(t.have != NULL ? t.have : r->body, "group");
    if (name[0] == '\0') {
        (void)REST_REFUSE(r, "a new resource needs `group`");
        return;
    }
    struct value named = rest_build_name_params(r->arena, name);
    const struct value *group = rest_call(r, "group.get", &named);
    name = value_text(group, "name");
    if (group == NULL || !resource_table_from_request(r, t.name, group, t.have, &table) ||
        !build_group_table_with_resource(&remote, name, t.name, table, &around) ||
        !plan_group_changes(&remote, name, around, false, &p))
        return;
    restrict_plan_to_target(&p.plan, &t);
    apply_plan(r, &remote, &p, &t);
}
