/* The registry's compare-and-set. The call `registry-write flags=N` raises a counter from N to N +
 * 1 if it is N, and writes that to a second key, too, before it looks (command.c). */
#include <inttypes.h>

#include "base/error.h"
#include "tests/sim/oracle.h"

static uint32_t counter_in(const struct cluster *c, const char *key)
{
    const struct registry_value *v = registry_key_value(cluster_registry_key(c, key), "n");

    return v != NULL ? v->data[0] : 0;
}

uint32_t oracle_counter(const struct cluster *c)
{
    return counter_in(c, "Counter");
}

void oracle_judge_registry(const struct cluster *c, const struct command *cmd,
                           const struct reply *reply, uint32_t before)
{
    bool is_new = cmd->kind == COMMAND_REGISTRY_WRITE && reply->index == cluster_index(c);
    bool fits = is_new && cmd->registry.steps.items[0].data[0] == before + 1;
    uint32_t expected = before + (is_new && reply->code == 0);

    if (is_new &&
        (fits ? reply->code == ERROR_CLUSTER_DATABASE_UPDATE_CONDITION_FAILED : reply->code == 0))
        fail("[%" PRIu64 "] a compare-and-set is answered with %u at the count %u",
             cluster_index(c), reply->code, before);
    if (oracle_counter(c) != expected || counter_in(c, "Copy\\Of") != expected ||
        cluster_registry_change_count(c) != expected)
        fail("[%" PRIu64 "] the registry counts %u, its copy %u, its number %" PRIu64 ", not %u",
             cluster_index(c), oracle_counter(c), counter_in(c, "Copy\\Of"),
             cluster_registry_change_count(c), expected);
}
