/* Keeps the decisions that placed a group. While the group moves to another node, the decision is
 * in `planned`; once the group has arrived, the decision is in `placement`, where it explains why
 * the group has this owner. */
#include "groupmgr/state/placement/decision.h"

#include <stdlib.h>
#include <string.h>

#include "groupmgr/state/digest.h"
#include "groupmgr/state/transition.h"

struct candidate *candidates_copy(const struct candidate *candidates, unsigned count)
{
    struct candidate *copy;

    if (count == 0)
        return NULL;
    copy = xcalloc(count, sizeof *copy);
    memcpy(copy, candidates, count * sizeof *copy);
    return copy;
}

void decision_for_host(const struct cluster *c, struct node_record *host, struct decision *ret)
{
    ret->host = host;
    ret->why = make_change_reason(c, CAUSE_NONE);
    ret->candidate_count = 0;
}

/* Replace what `p` holds by a copy of the decision. */
static void placement_take(struct placement *p, const struct decision *d)
{
    free(p->candidates);
    *p = (struct placement){.why = d->why,
                            .chosen = d->host != NULL ? d->host->node.id : 0,
                            .candidates = candidates_copy(d->candidates, d->candidate_count),
                            .candidate_count = d->candidate_count};
}

/* Return whether `d` differs from the kept decision in a node, or in the rule for a node. Values do
 * not matter. */
static bool placement_differs(const struct placement *kept, const struct decision *d)
{
    bool differs = kept->candidate_count != d->candidate_count;

    for (unsigned i = 0; !differs && i < d->candidate_count; i++)
        differs = kept->candidates[i].node != d->candidates[i].node ||
                  kept->candidates[i].rule != d->candidates[i].rule;
    return differs;
}

void placement_forget(struct cluster *c, struct group_record *g)
{
    if (g->planned.chosen == 0)
        return;
    INVARIANT(g->planned.chosen != g->group.owner || g->group.placement.chosen == g->group.owner);
    free(g->planned.candidates);
    memset(&g->planned, 0, sizeof g->planned);
    digest_touch(c, &g->tracked);
}

void placement_plan(struct cluster *c, struct group_record *g, const struct decision *d)
{
    INVARIANT(d->host != NULL);
    placement_take(&g->planned, d);
    digest_touch(c, &g->tracked);
}

void placement_nowhere(struct cluster *c, struct group_record *g, const struct decision *d)
{
    bool is_new = g->group.nowhere.why.index == 0;

    INVARIANT(d->host == NULL);
    if (!is_new && !placement_differs(&g->group.nowhere, d))
        return;
    placement_take(&g->group.nowhere, d);
    g->group.nowhere.why.cause = CAUSE_NO_OTHER_NODE;
    digest_touch(c, &g->tracked);
    if (is_new)
        record_no_node_event(c, g);
}

void placement_nowhere_forget(struct cluster *c, struct group_record *g)
{
    if (g->group.nowhere.why.index == 0)
        return;
    free(g->group.nowhere.candidates);
    memset(&g->group.nowhere, 0, sizeof g->group.nowhere);
    digest_touch(c, &g->tracked);
}

void placement_settle(struct cluster *c, struct group_record *g, enum cause cause)
{
    struct placement *kept = &g->group.placement;

    free(kept->candidates);
    if (g->planned.chosen == g->group.owner) {
        *kept = g->planned;
        memset(&g->planned, 0, sizeof g->planned);
    } else {
        *kept = (struct placement){.why = make_change_reason(c, cause), .chosen = g->group.owner};
        placement_forget(c, g);
    }
    kept->why.cause = cause;
    /* A group that waits for another node still needs the reasons why no node can take it. */
    if (cause != CAUSE_WAITS_FOR_NODE)
        placement_nowhere_forget(c, g);
    digest_touch(c, &g->tracked);
}
