#include "node/quorum/lease/lag_tracker.h"

#include "base/invariant.h"

void lag_record_node_position(struct lag_tracker *h, uint64_t position, uint64_t own)
{
    if (position < h->awaited)
        return;
    h->has_followed = h->awaited != 0;
    h->awaited = own;
    h->lag_ms = 0;
}

void update_log_lag_on_renewal(struct lag_tracker *h, const struct node *n, const struct renewal *r,
                               struct node_progress e, uint64_t own, uint64_t now_ms)
{
    /* A node that was cut off needs time to catch up: its silence is not lag. */
    uint64_t gap_ms = now_ms - h->at_ms, gap_ms_max = n->life.lease_ms / 4;

    INVARIANT(h->at_ms <= now_ms);
    if (r->incarnation != n->incarnation)
        return;
    if (r->incarnation != h->last.incarnation)
        *h = (struct lag_tracker){0};
    if (r->seq <= h->last.seq)
        return;
    h->last = *r;
    h->at_ms = now_ms;
    h->lag_ms += gap_ms < gap_ms_max ? gap_ms : gap_ms_max;
    if (!e.owes)
        lag_record_node_position(h, e.position, own);
}

void lag_reset(struct lag_tracker *h)
{
    *h = (struct lag_tracker){.last = h->last, .at_ms = h->at_ms};
}

bool node_renewed_lease_recently(const struct lag_tracker *h, const struct node *n, uint64_t now_ms)
{
    return h->last.incarnation == n->incarnation && now_ms < h->at_ms + n->life.lease_ms / 2;
}

uint32_t lag_compute_renewal_flags(const struct lag_tracker *h, const struct node *n,
                                   uint64_t commit_ms)
{
    /* Trust the node's own report of a slow disk. Its log position may not show the problem, since
     * a leader keeps applying entries even if its own disk hangs. */
    bool waits = (h->last.flags & RENEWAL_BEHIND) != 0;
    uint32_t patience_ms = get_max_log_lag_ms(n->life.lease_ms);
    bool behind = n->log != LOG_CURRENT ? waits || !h->has_followed || h->lag_ms >= patience_ms
                                        : (waits && commit_ms < patience_ms / 4) ||
                                              h->lag_ms >= patience_ms + 3 * commit_ms;

    return (h->last.flags & RENEWAL_LOW) | (behind ? RENEWAL_BEHIND : 0);
}

bool node_keeps_up_with_log(const struct lag_tracker *h, const struct node *n, uint64_t now_ms)
{
    return node_renewed_lease_recently(h, n, now_ms) && n->log == LOG_CURRENT &&
           h->lag_ms < n->life.lease_ms / 2 &&
           lag_compute_renewal_flags(h, n, 0) == (n->disk_low ? RENEWAL_LOW : 0);
}
