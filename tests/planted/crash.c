/* A fault in the state machine, for tests/cluster/test_salvage.py. The linker puts it into
 * tests/holdfastd-planted only: the product has no switch for it.
 *
 * Creating the group "poison" crashes. Creating the group "fuse" works, but the next command
 * crashes, whatever it is. */
#include <stdlib.h>
#include <string.h>

#include "groupmgr/groupmgr.h"

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names. */
__typeof__(cluster_apply) __real_cluster_apply, __wrap_cluster_apply;

void __wrap_cluster_apply(struct cluster *c, uint64_t stamp_ms, const struct command *cmd,
                          struct reply *reply)
{
    if (cmd->kind == COMMAND_GROUP_CREATE && strcmp(cmd->name, "poison") == 0)
        abort();
    for (const struct group *g = cluster_next_group(c, NULL); g != NULL;
         g = cluster_next_group(c, g))
        if (strcmp(g->name, "fuse") == 0)
            abort();
    __real_cluster_apply(c, stamp_ms, cmd, reply);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
