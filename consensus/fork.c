#include "consensus/fork.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/format/scan.h"
#include "consensus/consensus_private.h"
#include "consensus/libraft/guard.h"
#include "consensus/libraft/longest_log_first.h"

struct log_summary consensus_summarize_log(const struct consensus *c)
{
    raft_index index = guard_committed_index(c->guard);

    return (struct log_summary){.index = index,
                                .term = log_term_at(&c->raft, index),
                                .digest = guard_entry_digest(c->guard, index),
                                .last = get_raft_log_end(&c->raft).index,
                                .leader = consensus_leader(c)};
}

void log_summary_format(const struct log_summary *s, char ret[LOG_SUMMARY_BYTES])
{
    snprintf(ret, LOG_SUMMARY_BYTES, "%" PRIu64 "-%" PRIu64 "-%" PRIx64 "-%" PRIu64 "-%" PRIu32,
             s->index, s->term, s->digest, s->last, s->leader);
}

bool log_summary_parse(const char *text, struct log_summary *ret)
{
    struct log_summary s;

    if (!scan_u64(&text, &s.index) || !scan_text(&text, "-") || !scan_u64(&text, &s.term) ||
        !scan_text(&text, "-") || !scan_hex(&text, &s.digest) || !scan_text(&text, "-") ||
        !scan_u64(&text, &s.last) || !scan_text(&text, "-") || !scan_u32(&text, &s.leader))
        return false;
    *ret = s;
    return true;
}

enum fork_verdict consensus_find_fork(const struct consensus *c, const struct log_summary *other)
{
    const struct log_summary own = consensus_summarize_log(c);
    uint64_t term = log_term_at(&c->raft, other->index);
    uint64_t digest = guard_entry_digest(c->guard, other->index);

    if (other->term == 0 || own.term == 0)
        return FORK_NONE;
    /* A term was used twice. That shows even in an entry that is not known to be committed here. */
    if (term == other->term && digest != 0 && other->digest != 0 && digest != other->digest)
        return FORK_FOUND;
    if (other->index > own.index)
        return other->term < own.term ? FORK_FOUND : FORK_NONE;
    if (term == 0)
        return other->term > own.term ? FORK_FOUND : FORK_TOO_OLD;
    return term != other->term ? FORK_FOUND : FORK_NONE;
}
