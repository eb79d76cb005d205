/* Identifies the entries of the log by their content, and remembers the last committed one.
 *
 * Hazard forgotten-commit: Raft keeps its commit index only in memory. After a restart, a leader
 * that lacks committed entries could replace them as if they had never been acknowledged. So the
 * guard stores the index and the digest of a committed entry. The record counts only if the loaded
 * log has that very entry. It therefore needs no ordering with writes and cuts of the log. */
#include <endian.h>

#include "base/digest.h"
#include "consensus/libraft/guard_private.h"

enum { HEADER_BYTES = 32 }; /* Of a batch, which no other batch shares: storage/batch.h. */

/* Only commands are equal byte for byte on all nodes: each writes the first configuration
 * itself. The result must be the same on every machine and in every version, or else sound logs
 * would seem to have forked. */
static uint32_t digest_entry(const struct raft_entry *e)
{
    size_t len = e->buf.len < HEADER_BYTES ? e->buf.len : HEADER_BYTES;
    uint64_t words[] = {htole64(e->term), htole64(e->type),
                        e->type == RAFT_COMMAND ? htole64(digest_bytes(e->buf.base, len)) : 0};
    uint32_t digest = (uint32_t)digest_bytes(words, sizeof words);

    return digest != 0 ? digest : 1;
}

void guard_note_entry_digests(struct guard *g, raft_index first, const struct raft_entry *entries,
                              size_t n)
{
    for (size_t i = 0; i < n; i++) {
        g->digests[(first + i) % SIZES_KEPT].index = (uint32_t)(first + i);
        g->digests[(first + i) % SIZES_KEPT].digest = digest_entry(&entries[i]);
    }
}

uint32_t guard_entry_digest(const struct guard *g, raft_index index)
{
    const struct raft *r = g->io->data;

    /* The table still has the entries that were cut off, or replaced by a leader's snapshot. */
    if (index <= r->trail.offset || index >= g->next_append ||
        g->digests[index % SIZES_KEPT].index != (uint32_t)index)
        return 0;
    return g->digests[index % SIZES_KEPT].digest;
}

bool guard_term_was_reused(const struct guard *g, raft_index index, const struct raft_entry *e)
{
    uint32_t own = guard_entry_digest(g, index);

    return own != 0 && log_term_at(g->io->data, index) == e->term && own != digest_entry(e);
}

raft_index guard_committed_index(const struct guard *g)
{
    const struct raft *r = g->io->data;
    struct acked_commit stored = acked_commit(g->acked);

    return stored.index > r->commit_index && stored.digest != 0 &&
                   guard_entry_digest(g, stored.index) == stored.digest
               ? stored.index
               : r->commit_index;
}

void guard_store_committed(struct guard *g, raft_index written)
{
    const struct raft *r = g->io->data;

    /* Keep the record of the former process until raft has caught up with it. The record must
     * not be newer than the stored term: the leader of an earlier term may lack the entry. */
    if (r == NULL || guard_committed_index(g) > r->commit_index || guard_term_is_unsaved(g))
        return;
    raft_index index = r->commit_index < written ? r->commit_index : written;
    acked_note_commit(g->acked, (struct acked_commit){index, guard_entry_digest(g, index)});
}
