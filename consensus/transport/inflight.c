#include "consensus/transport/inflight.h"

#include "base/invariant.h"

bool inflight_remove_sent_entries(struct inflight *u, struct raft_append_entries *a, bool is_busy)
{
    raft_index prev = a->prev_log_index, last = prev + a->n_entries;

    if (a->n_entries == 0)
        return true;
    if (a->term != u->term || prev < u->prev || prev > u->last || (prev < u->last && !is_busy)) {
        *u = (struct inflight){a->term, prev, last};
        return true;
    }
    if (last <= u->last)
        return false;
    unsigned known = (unsigned)(u->last - prev);
    INVARIANT(known < a->n_entries);
    if (known > 0)
        a->prev_log_term = a->entries[known - 1].term;
    a->prev_log_index += known;
    a->entries += known;
    a->n_entries -= known;
    u->last = last;
    return true;
}
