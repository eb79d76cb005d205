#include "node/services/executor/stop_timeouts.h"

#include <criterion/criterion.h>
#include <string.h>

static struct cluster *c;

static void apply(struct command cmd)
{
    struct reply reply;

    cluster_apply(c, 1000, &cmd, &reply);
    cr_assert(reply.code == 0 || reply.code == 997, "%u %s", reply.code, reply.detail);
}

static void node_up(uint32_t id, const char *name)
{
    apply((struct command){.kind = COMMAND_NODE_UP,
                           .name = name,
                           .node_up = {.node = id, .disk = name, .levels.max = LEVEL_MAX}});
}

static void setup(void)
{
    c = cluster_new();
    apply(
        (struct command){.kind = COMMAND_CLUSTER_INIT, .name = "test", .cluster.level = LEVEL_MAX});
    node_up(1, "n1");
    node_up(2, "n2");
    apply((struct command){.kind = COMMAND_GROUP_CREATE, .name = "g"});
}

static void teardown(void)
{
    cluster_free(c);
}

TestSuite(stop_timeouts, .init = setup, .fini = teardown);

static void add(const char *name, const char *type, char *property, uint32_t ms)
{
    struct property p = {.name = property, .type = PROPERTY_DWORD, .dword = ms};

    apply((struct command){
        .kind = COMMAND_RESOURCE_CREATE,
        .name = name,
        .settings = {.group = "g", .type = type, .properties = {&p, property != NULL ? 1 : 0}}});
}

Test(stop_timeouts, is_what_the_settings_of_running_services_say)
{
    char stop_timeout[] = "StopTimeout", pending_timeout[] = "PendingTimeout";
    uint32_t owner = cluster_group_by_name(c, "g")->owner;

    add("plain", "Process", NULL, 0);
    add("slow", "Process", stop_timeout, 60000);
    add("other", "Dummy", pending_timeout, 25000);
    cr_assert_eq(sum_stop_timeouts(c, owner, false).resources, 0, "nothing runs");
    apply((struct command){.kind = COMMAND_GROUP_ONLINE, .name = "g"});

    struct stop_times p = sum_stop_timeouts(c, owner, false);
    cr_assert_eq(p.resources, 3);
    cr_assert_eq(p.longest_ms, 60000);
    cr_assert_eq(p.sum_ms, 95000);
    cr_assert_eq(sum_stop_timeouts(c, owner, true).resources, 0);
    cr_assert_eq(sum_stop_timeouts(c, 3 - owner, true).sum_ms, 95000);
}

/* Which undoes, for as long again, what a service has left that had to be killed. */
Test(stop_timeouts, counts_a_stop_command_twice)
{
    char stop_command[] = "StopCommand", command[] = "true", stop_timeout[] = "StopTimeout";
    struct property p[] = {
        {.name = stop_command, .type = PROPERTY_SZ, .text = command, .text_len = strlen(command)},
        {.name = stop_timeout, .type = PROPERTY_DWORD, .dword = 60000}};

    apply((struct command){.kind = COMMAND_RESOURCE_CREATE,
                           .name = "undone",
                           .settings = {.group = "g", .type = "Process", .properties = {p, 2}}});
    apply((struct command){.kind = COMMAND_GROUP_ONLINE, .name = "g"});
    cr_assert_eq(sum_stop_timeouts(c, cluster_group_by_name(c, "g")->owner, false).longest_ms,
                 120000);
}

Test(stop_timeouts, may_be_set_as_text)
{
    char stop_timeout[] = "stoptimeout", text[] = "600000";
    struct property p = {
        .name = stop_timeout, .type = PROPERTY_SZ, .text = text, .text_len = strlen(text)};

    apply((struct command){.kind = COMMAND_RESOURCE_CREATE,
                           .name = "slow",
                           .settings = {.group = "g", .type = "Process", .properties = {&p, 1}}});
    apply((struct command){.kind = COMMAND_GROUP_ONLINE, .name = "g"});
    cr_assert_eq(sum_stop_timeouts(c, cluster_group_by_name(c, "g")->owner, false).sum_ms, 600000);
}

Test(stop_timeouts, may_be_for_ever)
{
    char pending_timeout[] = "PendingTimeout";

    add("patient", "Dummy", pending_timeout, UINT32_MAX);
    add("other", "Dummy", pending_timeout, 10);
    apply((struct command){.kind = COMMAND_GROUP_ONLINE, .name = "g"});
    cr_assert_eq(sum_stop_timeouts(c, cluster_group_by_name(c, "g")->owner, false).sum_ms,
                 UINT64_MAX);
}
