/* A voter has listened for as long as it has reached a majority, whoever led. After a gap, other
 * nodes get up to 1.5 s to be heard again. */
#include "node/lease/hearing.h"

#include "base/invariant.h"

void hearing_note_position(struct hearing *h, uint64_t position, uint64_t own)
{
    if (position < h->awaited)
        return;
    h->has_followed = h->awaited != 0;
    h->awaited = own;
    h->lag_ms = 0;
}

void hearing_note(struct hearing *h, const struct node *n, const struct renewal *r,
                  struct evidence e, uint64_t own, uint64_t now_ms)
{
    /* A node that was cut off needs time to catch up: its silence is not lag. */
    uint64_t gap_ms = now_ms - h->at_ms, gap_ms_max = n->life.lease_ms / 4;

    INVARIANT(h->at_ms <= now_ms);
    if (r->incarnation != n->incarnation)
        return;
    if (r->incarnation != h->last.incarnation)
        *h = (struct hearing){0};
    if (r->seq <= h->last.seq)
        return;
    h->last = *r;
    h->at_ms = now_ms;
    h->lag_ms += gap_ms < gap_ms_max ? gap_ms : gap_ms_max;
    if (!e.owes)
        hearing_note_position(h, e.position, own);
}

void hearing_restart(struct hearing *h)
{
    *h = (struct hearing){.last = h->last, .at_ms = h->at_ms};
}

bool hearing_is_fresh(const struct hearing *h, const struct node *n, uint64_t now_ms)
{
    return h->last.incarnation == n->incarnation && now_ms < h->at_ms + n->life.lease_ms / 2;
}

uint32_t hearing_flags(const struct hearing *h, const struct node *n, uint64_t commit_ms)
{
    /* A leader applies what others have written, so only its own word shows that its disk waits. */
    bool waits = (h->last.flags & RENEWAL_BEHIND) != 0;
    uint32_t patience_ms = hearing_patience_ms(n->life.lease_ms);
    bool behind = n->log != LOG_CURRENT ? waits || !h->has_followed || h->lag_ms >= patience_ms
                                        : (waits && commit_ms < patience_ms / 4) ||
                                              h->lag_ms >= patience_ms + 3 * commit_ms;

    return (h->last.flags & RENEWAL_LOW) | (behind ? RENEWAL_BEHIND : 0);
}

bool hearing_is_calm(const struct hearing *h, const struct node *n, uint64_t now_ms)
{
    return hearing_is_fresh(h, n, now_ms) && n->log == LOG_CURRENT &&
           h->lag_ms < n->life.lease_ms / 2 &&
           hearing_flags(h, n, 0) == (n->disk_low ? RENEWAL_LOW : 0);
}
