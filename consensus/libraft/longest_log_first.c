#include "consensus/libraft/longest_log_first.h"

struct log_end get_raft_log_end(const struct raft *raft)
{
    const struct raft_trail *t = &raft->trail;
    bool empty = t->front == t->back;

    /* libraft has no function that returns the last entry's term, so read its internal trail. */
    return (struct log_end){.term = empty ? t->snapshot.term
                                          : t->records[(t->back + t->size - 1) % t->size].term,
                            .index = raft_last_index((struct raft *)raft)};
}

raft_term log_term_at(const struct raft *raft, raft_index index)
{
    const struct raft_trail *t = &raft->trail;

    /* Each record of libraft's trail holds the last index of one term. */
    for (unsigned i = t->front; index > t->offset && i != t->back; i = (i + 1) % t->size)
        if (index <= t->records[i].index)
            return t->records[i].term;
    return index == t->snapshot.index ? t->snapshot.term : 0;
}

static bool log_is_shorter(const struct log_end *a, const struct log_end *b)
{
    return a->term < b->term || (a->term == b->term && a->index < b->index);
}

bool must_defer_to_longer_log(const struct log_end *longest, const struct raft *raft)
{
    struct log_end own = get_raft_log_end(raft);

    return raft->state != RAFT_LEADER && log_is_shorter(&own, longest);
}

bool longest_log_allows_message(const struct log_end *longest, const struct raft *raft,
                                const struct raft_message *message)
{
    if (message->type == RAFT_REQUEST_VOTE) {
        struct log_end candidate = {message->request_vote.last_log_term,
                                    message->request_vote.last_log_index};
        return !must_defer_to_longer_log(longest, raft) || !log_is_shorter(&candidate, longest);
    }
    /* Drop vote replies, too: this server may have become a candidate before it learned of the
     * longer log. */
    return message->type != RAFT_REQUEST_VOTE_RESULT || !must_defer_to_longer_log(longest, raft);
}
