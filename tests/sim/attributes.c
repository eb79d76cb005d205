#include "tests/sim/attributes.h"

#include <inttypes.h>
#include <string.h>

#include "groupmgr/state/placement/attributes.h"

static unsigned one_to(struct rng *r, unsigned most)
{
    return 1 + (unsigned)rng_below(r, most);
}

/* Every history has the groups g1 and g2, and most have more. */
static void plan_setting(struct schedule *to, struct rng *r, uint64_t at_ms)
{
    static const char *const settings[] = {
        "Requires:@ping>=1 ConditionDelay:500",
        "Requires:@ping!=0 ConditionDelay:0",
        "Requires:@ping ConditionDelay:3000 AutoFailbackType:1",
        "Prefers:@ping=2",
        "GivesWay:1 AntiAffinityClassNames:@red Priority:1000",
        "AntiAffinityClassNames:@red Priority:3000",
        "TrackCommand:check TrackInterval:300 TrackRequired:0 AutoFailbackType:1",
        "TrackCommand:check TrackInterval:500 TrackRequired:1",
    };
    unsigned group = one_to(r, 4);

    schedule_add(to, at_ms, "call c1 group-set name=g%u %s", group,
                 settings[rng_below(r, sizeof settings / sizeof settings[0])]);
}

void attributes_plan(struct schedule *to, uint64_t at_ms)
{
    struct rng r;

    rng_seed(&r, to->seed, 173);
    for (unsigned i = 0; i < 5; i++)
        plan_setting(to, &r, at_ms);
    if (rng_chance(&r, 400))
        schedule_add(to, at_ms, "call c1 cluster-set ClusterEnforcedAntiAffinity:1");
    for (; at_ms < DURATION_MS; at_ms += rng_range(&r, 10, 1500)) {
        unsigned client = one_to(&r, 5), node = one_to(&r, to->profile.machines);
        unsigned writer = one_to(&r, to->profile.machines), value = one_to(&r, 4) - 1;
        bool lasts = rng_chance(&r, 300);

        schedule_add(to, at_ms,
                     "call c%u attribute-%s name=ping other=n%u node=%u flags=%d expression=%u",
                     client, rng_chance(&r, 800) ? "set" : "delete", node, writer,
                     lasts ? ATTRIBUTE_FOREVER : ATTRIBUTE_REBOOT, value);
        if (rng_chance(&r, 100))
            plan_setting(to, &r, at_ms);
    }
}

static bool is_write(const struct command *cmd)
{
    return cmd->kind == COMMAND_ATTRIBUTE_SET || cmd->kind == COMMAND_ATTRIBUTE_DELETE;
}

void attributes_sign(const struct cluster *c, struct command *cmd)
{
    const struct node *writer = is_write(cmd) ? cluster_node(c, cmd->attribute.writer) : NULL;

    if (writer != NULL)
        cmd->attribute.incarnation = writer->incarnation;
}

/* oracle_on_reply() checks that the reply which a client gets is that of a committed command. */
void oracle_judge_attributes(const struct cluster *c, const struct command *cmd,
                             const struct reply *reply)
{
    if (!is_write(cmd) || reply->code != 0 || reply->index != cluster_index(c))
        return;
    const struct node *writer = cluster_node(c, cmd->attribute.writer);
    uint32_t node =
        cmd->attribute.node != NULL ? cluster_node_by_name(c, cmd->attribute.node)->id : 0;
    const char *value =
        cluster_attribute_with_lifetime(c, node, cmd->name, cmd->attribute.lifetime);

    if (cmd->attribute.writer != 0 && (writer == NULL || writer->state == NODE_DOWN ||
                                       writer->incarnation != cmd->attribute.incarnation))
        fail("[%" PRIu64 "] a deposed node has written %s", cluster_index(c), cmd->name);
    if (cmd->kind == COMMAND_ATTRIBUTE_SET &&
        (value == NULL || strcmp(value, cmd->attribute.value) != 0))
        fail("[%" PRIu64 "] a write of %s has succeeded, but is not in the state", cluster_index(c),
             cmd->name);
}
