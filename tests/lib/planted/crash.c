/* A fault in the state machine, for tests/system/cluster/test_salvage.py. The linker puts it into
 * tests/holdfastd-planted only: the product has no switch for it.
 *
 * Creating the group "poison" crashes. Creating the group "fuse" works, but the next command
 * crashes, whatever it is. With the group "unwritable", taking a snapshot crashes.
 *
 * A resource "misjudged" is a mistake of policy: it always waits for a probe that nobody will run.
 */
#include <stdlib.h>
#include <string.h>

#include "groupmgr/groupmgr.h"
#include "groupmgr/state/digest.h"
#include "groupmgr/state/record.h"

static void crash_with(const struct cluster *c, const char *group)
{
    for (const struct group *g = NULL; (g = cluster_next_group(c, g)) != NULL;)
        if (strcmp(g->name, group) == 0)
            abort();
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names. */
__typeof__(cluster_apply) __real_cluster_apply, __wrap_cluster_apply;
__typeof__(cluster_write) __real_cluster_write, __wrap_cluster_write;

void __wrap_cluster_write(const struct cluster *c, struct sink *s)
{
    crash_with(c, "unwritable");
    __real_cluster_write(c, s);
}

void __wrap_cluster_apply(struct cluster *c, uint64_t stamp_ms, const struct command *cmd,
                          struct reply *reply)
{
    if (cmd->kind == COMMAND_GROUP_CREATE && strcmp(cmd->name, "poison") == 0)
        abort();
    crash_with(c, "fuse");
    __real_cluster_apply(c, stamp_ms, cmd, reply);
    struct resource_record *misjudged = find_resource_by_name(c, "misjudged");

    if (misjudged != NULL && !misjudged->resource.owes_probe) {
        misjudged->resource.owes_probe = true;
        digest_touch(c, &misjudged->tracked);
    }
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
