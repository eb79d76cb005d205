#include "consensus/libraft/nudge.h"

#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "consensus/libraft/guard.h"

enum { PEERS_MAX = 256 }; /* Servers that were members since the process started. */

/* The last AppendEntries that libraft sent to a peer. */
struct told {
    raft_id id;
    char *address; /* Owned. */
    struct raft_append_entries message;
    raft_index last_index; /* Index of the last entry sent, */
    raft_term last_term;   /* and its term. */
};

struct nudge {
    struct raft *raft;
    struct guard *guard;
    struct told peers[PEERS_MAX];
    unsigned peer_count;
};

static struct told *told_of(struct nudge *n, raft_id id, const char *address)
{
    struct told *t = n->peers;

    while (t < n->peers + n->peer_count && t->id != id)
        t++;
    if (t == n->peers + PEERS_MAX)
        return NULL;
    if (t == n->peers + n->peer_count) {
        n->peer_count++;
        *t = (struct told){.id = id};
    }
    if (t->address == NULL || strcmp(t->address, address) != 0) {
        free(t->address);
        t->address = xstrdup(address);
    }
    return t;
}

static void on_sent(const struct raft_message *message, void *data)
{
    struct nudge *n = data;
    const struct raft_append_entries *a = &message->append_entries;

    if (message->type != RAFT_APPEND_ENTRIES)
        return;
    struct told *t = told_of(n, message->server_id, message->server_address);
    if (t == NULL)
        return;
    t->message = *a;
    t->message.entries = NULL;
    t->message.n_entries = 0;
    t->last_index = a->prev_log_index + a->n_entries;
    t->last_term = a->n_entries > 0 ? a->entries[a->n_entries - 1].term : a->prev_log_term;
}

static void send_done(struct raft_io_send *req, int)
{
    free(req);
}

/* Tell a peer the commit index, unless it knows it, or has yet to acknowledge its last entries. */
static void tell(struct nudge *n, struct told *t, raft_index commit)
{
    raft_index match = 0;

    if (t->message.leader_commit >= commit || t->message.term != raft_current_term(n->raft) ||
        raft_match_index(n->raft, t->id, &match) != 0 || match < t->last_index)
        return;
    struct raft_message message = {.type = RAFT_APPEND_ENTRIES,
                                   .server_id = t->id,
                                   .server_address = t->address,
                                   .append_entries = t->message};
    message.append_entries.prev_log_index = t->last_index;
    message.append_entries.prev_log_term = t->last_term;
    message.append_entries.leader_commit = commit;
    t->message.leader_commit = commit;
    struct raft_io_send *req = xcalloc(1, sizeof *req);
    if (guard_send(n->guard, req, &message, send_done) != 0)
        free(req);
}

void nudge_on_turn(struct nudge *n)
{
    if (raft_state(n->raft) != RAFT_LEADER)
        return;
    raft_index commit = raft_commit_index(n->raft);

    for (unsigned i = 0; i < n->peer_count; i++)
        tell(n, &n->peers[i], commit);
}

struct nudge *nudge_new(struct raft *raft, struct guard *guard)
{
    struct nudge *n = xcalloc(1, sizeof *n);

    n->raft = raft;
    n->guard = guard;
    guard_on_send(guard, on_sent, n);
    return n;
}

void nudge_free(struct nudge *n)
{
    guard_on_send(n->guard, NULL, NULL);
    for (unsigned i = 0; i < n->peer_count; i++)
        free(n->peers[i].address);
    free(n);
}
