#include "node/quorum/lease/direct_rules.h"

#include <endian.h>
#include <string.h>
#include <sys/param.h>

#include "base/invariant.h"

/* After a switch recovers, paths return up to a second apart, because ARP retries each second. */
enum { HEALING_MS_MAX = 1500 };

static void copy_little_endian(uint8_t *to, const uint8_t *from, size_t size)
{
    uint64_t word;

    assert(size % sizeof word == 0);
    for (size_t at = 0; at < size; at += sizeof word) {
        memcpy(&word, from + at, sizeof word);
        word = htole64(word);
        memcpy(to + at, &word, sizeof word);
    }
}

void lease_datagram_encode(const void *message, size_t size, uint8_t *ret)
{
    copy_little_endian(ret, message, size);
}

bool lease_datagram_decode(const uint8_t *payload, size_t len, void *ret, size_t size)
{
    if (len < size)
        return false;
    copy_little_endian(ret, payload, size);
    return true;
}

void tally_set_voter_timestamp(struct tally *t, uint32_t voter, uint64_t key, uint64_t value)
{
    unsigned at = 0, lowest = 0;

    for (; at < t->count && t->entries[at].voter != voter; at++)
        if (t->entries[at].value < t->entries[lowest].value)
            lowest = at;
    if (at == NODES_MAX)
        at = lowest;
    if (at == t->count)
        t->count++;
    else if (value < t->entries[at].value)
        return;
    t->entries[at] = (struct tally_entry){voter, key, value};
}

static struct tally_entry find_voter_entry(const struct tally *t, uint32_t voter)
{
    for (unsigned i = 0; i < t->count; i++)
        if (t->entries[i].voter == voter)
            return t->entries[i];
    return (struct tally_entry){0};
}

uint64_t tally_get_voter_timestamp(const struct tally *t, uint32_t voter)
{
    return find_voter_entry(t, voter).value;
}

uint64_t tally_get_majority_timestamp(const struct tally *t, uint64_t key, uint64_t voters)
{
    uint64_t best = 0;

    for (unsigned i = 0; i < t->count; i++) {
        uint64_t value = t->entries[i].value;
        unsigned reached = 0;

        for (unsigned j = 0; value > best && j < t->count; j++)
            reached += t->entries[j].key == key && t->entries[j].value >= value;
        if (reached > voters / 2)
            best = value;
    }
    return best;
}

static uint64_t get_joint_majority_grant_time(const struct grants *g)
{
    const struct direct_change *c = &g->change;
    struct tally smaller = {0};

    for (unsigned i = 0; i < g->voters.count; i++) {
        const struct tally_entry *e = &g->voters.entries[i];

        if (e->voter != c->node && (e->key == c->from || e->key == c->to))
            tally_set_voter_timestamp(&smaller, e->voter, 0, e->value);
    }
    struct tally larger = smaller;
    const struct tally_entry of_node[] = {find_voter_entry(&g->voters, (uint32_t)c->node),
                                          find_voter_entry(&g->non_voters, (uint32_t)c->node)};

    for (unsigned i = 0; i < 2; i++)
        if (of_node[i].key == c->from || of_node[i].key == c->to)
            tally_set_voter_timestamp(&larger, of_node[i].voter, 0, of_node[i].value);
    uint64_t smaller_ms =
        tally_get_majority_timestamp(&smaller, 0, MIN(c->from_voters, c->to_voters));
    uint64_t larger_ms =
        tally_get_majority_timestamp(&larger, 0, MAX(c->from_voters, c->to_voters));

    return MIN(smaller_ms, larger_ms);
}

uint64_t lease_grants_add_answer(struct grants *g, uint32_t from, const struct direct_answer *a)
{
    INVARIANT(a->lease_ms != 0 || a->joint_ms != 0);
    if (a->lease_ms != 0)
        tally_set_voter_timestamp(&g->plain, from, a->configuration, a->sent_ms);
    tally_set_voter_timestamp(a->is_non_voter ? &g->non_voters : &g->voters, from, a->configuration,
                              a->sent_ms);
    if (a->change.from != 0)
        g->change = a->change;
    uint64_t plain_ms = tally_get_majority_timestamp(&g->plain, a->configuration, a->voters);
    uint64_t joint_ms = g->change.from != 0 ? get_joint_majority_grant_time(g) : 0;

    return MAX(plain_ms, joint_ms);
}

void adapt_retry_rate_to_answer(struct pacing *p, uint32_t voter, uint64_t sent_ms,
                                uint64_t retries)
{
    struct tally_entry last = find_voter_entry(&p->answers, voter);
    uint64_t most = MIN(last.key + 1, RETRIES_PER_PULSE / 2);

    if (sent_ms > last.value) /* Ignore a duplicate answer from a slower network path. */
        tally_set_voter_timestamp(&p->answers, voter, MIN(retries, most), sent_ms);
}

bool voter_is_due_for_retry(const struct pacing *p, uint32_t voter, unsigned number)
{
    return number % (find_voter_entry(&p->answers, voter).key + 1) == 0;
}

void voter_history_update(struct voter_history *h, const struct voter_set *set, uint64_t now_ms)
{
    const struct voter_set *was = &h->applied;
    /* Is `set` at most one membership change after `was`? Only a node that has stayed leader since
     * the last call can be sure that it has missed no change. */
    bool is_next = set->led_term != 0 && set->led_term == was->led_term &&
                   set->own_changes - was->own_changes <= 1;
    uint64_t own_changes = set->id == was->id ? was->own_changes : set->own_changes;

    if (set->id != was->id && (!is_next || set->digest != was->digest)) {
        h->floor_ms = is_next ? h->since_ms : now_ms;
        h->since_ms = now_ms;
    }
    INVARIANT(h->floor_ms <= h->since_ms && h->since_ms <= now_ms);
    h->applied = *set;
    /* Keep the old change count until the configuration changes: a promotion to voter is counted
     * before its Raft entry exists. */
    h->applied.own_changes = own_changes;
}

void record_quorum_contact(struct contact *c, uint64_t sent_ms, uint64_t now_ms, uint64_t gap_ms)
{
    INVARIANT(sent_ms <= now_ms);
    if (sent_ms <= c->last_ms)
        return;
    uint64_t away_ms = now_ms - c->last_ms;
    uint64_t healed_ms = now_ms + (away_ms < HEALING_MS_MAX ? away_ms : HEALING_MS_MAX);

    if (c->last_ms == 0 || away_ms > gap_ms)
        c->since_ms = now_ms;
    if (c->last_ms != 0 && away_ms > gap_ms && healed_ms > c->healed_ms)
        c->healed_ms = healed_ms;
    c->last_ms = sent_ms;
}
