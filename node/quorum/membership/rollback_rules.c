/* Decides if a data directory was rolled back, and how many nodes must accept a start. Pure. */
#include <inttypes.h>
#include <stddef.h>

#include "base/memory.h"
#include "node/quorum/membership/rollback.h"

#define REPLACE                                                                                   \
    "Reset and rejoin this node with `holdfast node join --replace`. That needs quorum: if most " \
    "voters are rejected, first run `holdfast cluster recover` on a node that is not"

char *detect_data_dir_rollback(const struct generation_record *known,
                               const struct generation_claim *claim)
{
    const struct log_position *k = &known->position, *c = &claim->position;

    if (known->disk != claim->disk)
        return xasprintf("this node's data directory was emptied or replaced: a node must not "
                         "rejoin under its old name with an emptied disk. " REPLACE);
    if (claim->generation.count < known->generation.count)
        return xasprintf("this node's data directory was restored from a backup, or is an old "
                         "copy: it is from start %" PRIu64 ", but the others know start %" PRIu64
                         ". So the node has forgotten votes and acknowledged changes. " REPLACE,
                         claim->generation.count, known->generation.count);
    if (claim->generation.count == known->generation.count &&
        claim->generation.token != known->generation.token)
        return xasprintf("this node's data directory is a copy, or was copied, and the other copy "
                         "has been started since (start %" PRIu64 "). " REPLACE,
                         known->generation.count);
    if (c->term < k->term && k->index == 0)
        return xasprintf(
            "this node's data directory was restored from a backup: it is from term %" PRIu64
            ", but the node has voted or led in term %" PRIu64 ". " REPLACE,
            c->term, k->term);
    if (c->term < k->term || (c->term == k->term && c->index < k->index))
        return xasprintf("this node's data directory was restored from a backup: its Raft log ends "
                         "at entry %" PRIu64 " in term %" PRIu64
                         ", but the node has acknowledged entry %" PRIu64 " in term %" PRIu64
                         ". " REPLACE,
                         c->index, c->term, k->index, k->term);
    return NULL;
}

/* Get how many other voters must agree before this node may take part in raft. Each earlier start
 * at which it took part, and each entry that it acknowledged, is known to a majority of the voters,
 * this node included. But voters may have been removed since a copy of the directory was made.
 * Example: the voters were N, A, B and C. Then A was removed, and N went on with B, but A and C
 * know nothing of that. So if N starts on a copy of its directory, all other voters must agree. */
unsigned count_required_confirmations(const struct rollback_votes *v)
{
    unsigned majority = v->voters / 2 + 1;

    if (v->voters == 0)
        return 0; /* This node has yet to be added to a cluster. */
    if (!v->self)
        return majority;
    return v->is_copy ? v->voters - 1 : majority - 1;
}
