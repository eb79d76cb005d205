#include "groupmgr/commands/nodes/former_incarnation.h"

#include <stdio.h>
#include <stdlib.h>

#include "groupmgr/commands/handlers.h"
#include "groupmgr/commands/nodes/node_life.h"
#include "groupmgr/state/digest.h"
#include "groupmgr/state/nodes/fence_device.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/refuse.h"
#include "groupmgr/state/transition.h"

uint64_t lease_with_drift_ms(uint32_t lease_ms)
{
    uint64_t ms = lease_ms;

    return ms + ms * CLOCK_DRIFT_PER_MILLE / 1000;
}

bool incarnation_supersedes(const struct life_facts *next, const struct life_facts *former)
{
    if (next->boot == 0) /* The node's build is too old to report its boot. */
        return true;
    /* One kernel runs both incarnations. If they share the data directory, the directory's locks
     * prove that the former incarnation has ended, even if they run in different containers. */
    if (next->boot == former->boot)
        return next->folder == former->folder;
    /* A restart of the same hardware has ended the former incarnation. */
    return next->machine != 0 && next->machine == former->machine;
}

bool node_may_run_elsewhere(const struct cluster *c, const struct node *n,
                            const struct life_facts *next)
{
    const struct node_record *record = find_node(c, n->id);

    if (incarnation_supersedes(next, &n->life) ||
        (n->life.boot == 0 && !node_is_up(record))) /* The old incarnation reported no boot id. */
        return false;
    return node_is_up(record) || node_next_ending_ms(c, n) != 0 || node_awaits_fencing(c, n);
}

uint32_t incarnation_check_successor(const struct cluster *c, const struct node_record *known,
                                     const struct command *cmd, struct reply *reply)
{
    if (!node_may_run_elsewhere(c, &known->node, &cmd->node_up.life))
        return 0;
    return refuse(reply, ERROR_INVALID_STATE,
                  "%s was last up on another machine, or with another copy of its data folder, "
                  "and may still run there: it can come up when %s",
                  known->node.name,
                  node_is_up(known) ? "that lease has run out"
                  : node_awaits_fencing(c, &known->node)
                      ? "its fencing is confirmed"
                      : "what ran there has had its TerminateBudget");
}

uint32_t incarnation_check_lease_expired(const struct node_record *n, const struct command *cmd,
                                         struct reply *reply)
{
    if (n->node.life.lease_ms == 0 ||
        cmd->node_down.silent_ms > lease_with_drift_ms(n->node.life.lease_ms))
        return 0;
    return refuse(reply, ERROR_INVALID_STATE, "leases of %s last %u ms, it was waited for %u ms",
                  n->node.name, n->node.life.lease_ms, cmd->node_down.silent_ms);
}

/* A fence device switches a machine, whatever node runs there. */
static void fence_levels_follow_machine(struct node *n, const struct life_facts *next)
{
    if (n->life.boot != 0 && next->machine != n->life.machine &&
        !incarnation_supersedes(next, &n->life))
        fence_levels_leave_machine(n);
    if (next->machine != 0 && next->machine == n->fenced_machine)
        n->foreign_fence_levels = 0;
}

void store_incarnation_report(struct cluster *c, struct node_record *n,
                              const struct life_facts *life, const char *client_address)
{
    fence_levels_follow_machine(&n->node, life);
    n->node.life = *life;
    if (life->lease_ms == 0)
        n->node.life.direct = false;
    free(n->node.client_address);
    n->node.client_address = xstrdup(client_address != NULL ? client_address : "");
    digest_touch(c, &n->tracked);
}

static bool incarnation_report_is_empty(const struct life_facts *life)
{
    return life->lease_ms == 0 && life->machine == 0 && life->boot == 0 && life->folder == 0;
}

/* Record an event that the daemon was restarted, which explains delays at that time. */
static void record_daemon_restart(struct cluster *c, struct node_record *n, uint32_t silent_ms)
{
    char text[64];

    snprintf(text, sizeof text, "not heard of for %u ms", silent_ms);
    node_note(c, n, CAUSE_DAEMON_RESTARTED, text);
}

uint32_t apply_node_life(struct cluster *c, const struct command *cmd, struct reply *reply)
{
    struct node_record *n = find_node(c, cmd->node_life.node);
    uint32_t code =
        node_incarnation_check(n, cmd->node_life.node, cmd->node_life.incarnation, reply);

    if (code != 0)
        return code;
    if (incarnation_report_is_empty(&cmd->node_life.life)) {
        record_daemon_restart(c, n, cmd->node_life.silent_ms);
        return 0;
    }
    if (cmd->node_life.life.lease_ms == 0)
        return refuse(reply, ERROR_INVALID_PARAMETER, "leases of 0 ms");
    /* Lengthening the lease is safe: the node uses the new length only after this command, and
     * every later NODE_DOWN is checked against the new length. */
    if (cmd->node_life.life.direct && n->node.life.lease_ms != 0 &&
        cmd->node_life.life.lease_ms >= n->node.life.lease_ms) {
        n->node.life.direct = true;
        n->node.life.root = cmd->node_life.life.root;
        n->node.life.lease_ms = cmd->node_life.life.lease_ms;
        digest_touch(c, &n->tracked);
        return 0;
    }
    if (n->node.life.lease_ms != 0) /* Leases of the former length may still be valid. */
        return refuse(reply, ERROR_INVALID_STATE, "%s has said it", n->node.name);
    store_incarnation_report(c, n, &cmd->node_life.life, cmd->node_life.client_address);
    return 0;
}
