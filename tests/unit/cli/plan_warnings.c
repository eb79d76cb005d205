/* The warnings that a plan gets from what the node reports. */
#include <criterion/criterion.h>

#include "clients/common/tree.h"
#include "clients/definition/calls.h"

static bool list_one_agent(struct remote *r, struct remote_call *call, struct arena *a,
                           const struct value **ret)
{
    struct value agents = TREE_ARRAY;

    (void)r;
    cr_assert_str_eq(call->method, "fence.agents");
    tree_append(a, &agents, tree_map_of(a, "name", tree_text("fence_ipmilan")));
    *ret = value_copy(a, &agents);
    return true;
}

static uint32_t count_warnings(const char *agent)
{
    struct arena a = {0};
    struct remote r = {.call = list_one_agent, .arena = &a};
    struct step step = {
        .method = "fence.create",
        .params = tree_map_of(&a, "properties", tree_map_of(&a, "agent", tree_text(agent))),
        .noun = "fence device",
        .name = "bmc"};
    struct planned p = {.plan = {.steps = &step, .step_count = 1}, .warnings = TREE_ARRAY};

    cr_assert(warn_of_missing_agents(&r, &p));
    arena_release(&a);
    return p.warnings.len;
}

Test(plan_warnings, only_a_fence_agent_that_is_not_installed_gets_one)
{
    cr_expect_eq(count_warnings("fence_ipmilan"), 0);
    cr_expect_eq(count_warnings("fence_ipmilam"), 1);
}
