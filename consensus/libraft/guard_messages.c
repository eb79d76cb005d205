/* The guard's part for messages: received and sent. */
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/invariant.h"
#include "base/memory.h"
#include "consensus/libraft/guard_private.h"
#include "consensus/libraft/split_entries.h"
#include "consensus/storage/heap.h"
#include "consensus/transport/wire.h"

/* ---------------------------------------------------------------- received */

/* Copy `n` entries in the form that libraft takes: an array, and one buffer that holds the data of
 * all. NULL: out of memory. */
static struct raft_entry *entries_copy(const struct raft_entry *from, unsigned n)
{
    struct raft_entry *entries = raft_malloc(n * sizeof *entries);
    size_t bytes = 0, at = 0;

    for (unsigned i = 0; i < n; i++)
        bytes += from[i].buf.len;
    uint8_t *batch = raft_malloc(bytes + 1);
    if (entries == NULL || batch == NULL) {
        raft_free(entries);
        raft_free(batch);
        return NULL;
    }
    for (unsigned i = 0; i < n; i++) {
        entries[i] = from[i];
        entries[i].batch = batch;
        entries[i].buf.base = batch + at;
        memcpy(batch + at, from[i].buf.base, from[i].buf.len);
        at += from[i].buf.len;
    }
    return entries;
}

static unsigned change_behind_first(const struct raft_append_entries *a)
{
    unsigned i = 1;

    while (i < a->n_entries && a->entries[i].type != RAFT_CHANGE)
        i++;
    return i < a->n_entries ? i : 0;
}

/* Keep the configuration that a change in `a` would replace, for guard_append(). */
static void keep_former(struct guard *g, const struct raft *r, const struct raft_append_entries *a)
{
    raft_index index = r->configuration_uncommitted_index;

    if (a->n_entries == 0 || a->entries[0].type != RAFT_CHANGE || index == 0 ||
        index > a->prev_log_index)
        return;
    g->former = guard_copy_configuration(&r->configuration);
    g->former_index = index;
}

static void drop_former(struct guard *g)
{
    if (g->former_index != 0)
        raft_configuration_close(&g->former);
    g->former_index = 0;
}

/* Hazard commit-index-regression: if a follower is sent old entries that it already has, with a
 * newer commit index, the follower sets its own commit index back (replication.c,
 * replicationAppend: it takes the leader's commit index or the last entry of the message, whichever
 * is smaller, without regard to what was committed already). A snapshot taken then has an index
 * below what its state holds, and a node that starts from it applies entries twice. In such a
 * message, the guard lowers the commit index to the follower's own.
 *
 * Hazard log-list-mismatch: libraft keeps its log twice: as a list of terms, and as a list of
 * entries. If it cannot add to the entries, it goes on with lists that differ (legacy.c,
 * legacyHandleUpdateEntries). That happens if memory runs out, or if an entry that was cut off
 * comes back while a write or a message still holds it (log.c, refsTryInsert). In both cases the
 * guard ends the process. */
static void recv_one(struct guard *g, struct raft_io *io, struct raft_message *message)
{
    struct raft_append_entries *a = &message->append_entries;
    raft_index commit = raft_commit_index(io->data);
    struct log_end before = get_raft_log_end(io->data), after;
    size_t written = g->turn_written;

    if (a->prev_log_index + a->n_entries < commit && a->leader_commit > commit)
        a->leader_commit = commit; /* Keep our commit index: hazard commit-index-regression. */
    guard_limit_commit_index(g, message);
    keep_former(g, io->data, a);
    g->recv(io, message);
    drop_former(g);
    after = get_raft_log_end(io->data);
    if (g->turn_written == written && (after.index != before.index || after.term != before.term))
        guard_die(g, "adding entries to the Raft log",
                  RAFT_BUSY); /* See hazard log-list-mismatch. */
}

/* Remove from a message the entries that a snapshot has replaced in the log.
 *
 * Hazard compacted-entries-resent: a follower may be sent the first entries of the log again after
 * it has replaced them by a snapshot. The follower treats them as new entries (replication.c,
 * checkConflictingEntries: no term at an index means no entry), appends them after all others, and
 * reads beyond their end. The entries in a snapshot are committed, so the leader has them, too: the
 * guard makes such a message begin after the snapshot. */
static void skip_compacted(struct guard *g, const struct raft *r, struct raft_message *message)
{
    struct raft_append_entries *a = &message->append_entries;
    raft_index last = r->trail.snapshot.index;
    struct raft_message rest = *message;

    /* raft knows the term of entry `offset` only if the snapshot ends there. */
    if (a->n_entries == 0 || r->trail.offset == 0 || a->prev_log_index > r->trail.offset ||
        a->prev_log_index == last)
        return;
    rest.append_entries.prev_log_index = last;
    rest.append_entries.prev_log_term = r->trail.snapshot.term;
    rest.append_entries.entries = NULL;
    rest.append_entries.n_entries = 0;
    if (a->prev_log_index + a->n_entries > last) {
        unsigned known = (unsigned)(last - a->prev_log_index);
        rest.append_entries.n_entries = a->n_entries - known;
        rest.append_entries.entries = entries_copy(&a->entries[known], a->n_entries - known);
        if (rest.append_entries.entries == NULL)
            guard_die(g, "splitting a Raft message", RAFT_NOMEM);
    }
    wire_release_message(message);
    *message = rest;
}

static bool contradicts(const struct guard *g, raft_index index, raft_term term)
{
    raft_term own = index <= guard_committed_index(g) ? log_term_at(g->io->data, index) : 0;

    return own != 0 && own != term;
}

void guard_on_contradiction(struct guard *g, guard_fatal contradicted)
{
    g->contradicted = contradicted;
}

/* End the process if the leader has another entry than a committed one.
 *
 * Hazard committed-conflict: a leader's entry can contradict a committed one if voters have
 * forgotten. libraft then frees the message's entries twice (legacy.c, recvCb), or goes on as if
 * nothing had happened. If the voters have used a term twice, libraft takes two different entries
 * for the same (replication.c, checkConflictingEntries). The guard ends the process, and says why.
 * Nodes whose logs have forked normally refuse each other's connections before it comes to that
 * (consensus/fork.h). */
static void check_committed(struct guard *g, const struct raft *r,
                            const struct raft_append_entries *a)
{
    bool differs = contradicts(g, a->prev_log_index, a->prev_log_term);

    for (unsigned i = 0; !differs && i < a->n_entries; i++)
        differs = contradicts(g, a->prev_log_index + 1 + i, a->entries[i].term) ||
                  guard_term_was_reused(g, a->prev_log_index + 1 + i, &a->entries[i]);
    if (differs && a->term >= r->current_term)
        g->contradicted(
            "the leader's Raft log lacks committed changes of this node, probably because "
            "machines were restored. Check your latest changes, and rejoin this node with "
            "`holdfast node join --replace`. That needs quorum: if most voters are rejected, first "
            "run `holdfast cluster recover` on a node that is not",
            g->data);
}

/* Split a message before each change of the configuration, and give raft the parts in order.
 *
 * Hazard misindexed-config: if a message has a change of the configuration after other entries, the
 * follower notes the change with the index of the first entry (replication.c, replicationAppend:
 * membershipUncommittedChange(r, index, ...) instead of index + i). The follower never learns that
 * the change was committed: its snapshots carry the old configuration, and as leader it refuses
 * every further change. Therefore such messages are split: a change always comes first. */
static void recv_entries(struct guard *g, struct raft_io *io, struct raft_message *message)
{
    unsigned first;

    skip_compacted(g, io->data, message);
    check_committed(g, io->data, &message->append_entries);
    while ((first = change_behind_first(&message->append_entries)) != 0) {
        struct raft_append_entries *a = &message->append_entries;
        struct raft_message rest = *message;

        rest.append_entries.entries = entries_copy(&a->entries[first], a->n_entries - first);
        if (rest.append_entries.entries == NULL)
            guard_die(g, "splitting a Raft message", RAFT_NOMEM);
        rest.append_entries.n_entries = a->n_entries - first;
        rest.append_entries.prev_log_index = a->prev_log_index + first;
        rest.append_entries.prev_log_term = a->entries[first - 1].term;
        a->n_entries = first;
        recv_one(g, io, message);
        *message = rest;
    }
    recv_one(g, io, message);
    pace_on_entries(&g->pace, io->data, message);
}

/* Let raft answer as a voter, whatever role its own configuration gives this server.
 *
 * Hazard unaware-voter: a server refuses its vote as long as its own log does not say that it is a
 * voter (election.c, electionVote). A server that was promoted, but has not been sent the entry
 * that says so, may be needed for the majority that commits this entry: then no leader is elected.
 * Therefore each server that is asked may vote, and the candidate counts only the votes of servers
 * that are voters in its own log. */
static void recv_vote_request(struct guard *g, struct raft_io *io, struct raft_message *message)
{
    struct raft_configuration *c = &((struct raft *)io->data)->configuration;
    struct raft_server *self = NULL;

    for (unsigned i = 0; i < c->n; i++)
        if (c->servers[i].id == ((struct raft *)io->data)->id)
            self = &c->servers[i];
    if (forget_leader_if_candidate(io->data, message))
        pace_on_step_down(&g->pace, io->data);
    int role = self != NULL ? self->role : RAFT_VOTER;
    if (self != NULL)
        self->role = RAFT_VOTER;
    g->recv(io, message);
    if (self != NULL) /* A request for a vote changes no configuration. */
        self->role = role;
}

/* Return whether a message is from a deposed leader. libraft's answer to it seems to describe this
 * server's log, but does not. */
static bool is_stale(const struct raft_io *io, const struct raft_message *m)
{
    raft_term term = raft_current_term(io->data);

    return (m->type == RAFT_APPEND_ENTRIES && m->append_entries.term < term) ||
           (m->type == RAFT_INSTALL_SNAPSHOT && m->install_snapshot.term < term);
}

static void tell_reach(const struct guard *g, raft_id id,
                       const struct raft_append_entries_result *r)
{
    if (g->reached != NULL && r->rejected == 0 && r->last_log_index != 0)
        g->reached(id, r->term, r->last_log_index, g->reached_data);
}

static void hear_result(struct guard *g, const struct raft_io *io, const struct raft_message *m)
{
    struct raft *r = io->data;

    resend_heard(&g->resend, m->server_id, clock_boot_ms());
    guard_resend_snapshot_soon(g, &m->append_entries_result);
    if (pace_on_answer(&g->pace, r, m, io->time(g->io)))
        g->idle_ms = clock_boot_ms(); /* The next tick may be too late to find the answers fresh. */
    if (g->reached != NULL && raft_state(r) == RAFT_LEADER &&
        m->append_entries_result.term == raft_current_term(r))
        tell_reach(g, m->server_id, &m->append_entries_result);
}

/* Get the term that the sender of `m` has stored on its disk: a server stores a term before it says
 * anything in it. 0: `m` shows none. A pre-vote shows none, since its term may never begin. */
static raft_term term_of(const struct raft_message *m)
{
    switch (m->type) {
    case RAFT_REQUEST_VOTE:
        return m->request_vote.pre_vote ? 0 : m->request_vote.term;
    case RAFT_REQUEST_VOTE_RESULT:
        return m->request_vote_result.pre_vote ? 0 : m->request_vote_result.term;
    case RAFT_APPEND_ENTRIES:
        return m->append_entries.term;
    case RAFT_INSTALL_SNAPSHOT:
        return m->install_snapshot.term;
    default:
        return 0;
    }
}

static void hear_term(const struct guard *g, const struct raft_message *m)
{
    raft_term term = term_of(m);

    if (g->reached != NULL && term != 0)
        g->reached(m->server_id, term, 0, g->reached_data);
}

/* Return whether raft may be given a snapshot from the leader.
 *
 * Hazard snapshot-without-space: a snapshot for which the disk has no room ends the process, and
 * the next process is sent that snapshot again. Therefore snapshots from the leader are dropped
 * until there is room; the leader repeats them.
 *
 * Hazard duplicate-snapshot: a snapshot that comes while another one is being installed is ignored,
 * and never freed (replication.c, replicationInstallSnapshot). A leader sends a large snapshot
 * several times, since the follower rejects heartbeats until it has one. Therefore the guard drops
 * a snapshot that comes during an installation. */
static bool can_install(const struct guard *g, const struct raft_install_snapshot *s)
{
    const struct raft *r = g->io->data;

    if (r->snapshot.installing)
        return false;
    return g->has_room == NULL || g->has_room(s->data.len, g->room_data);
}

bool guard_wants_snapshot(const struct guard *g, const struct raft_install_snapshot *head)
{
    const struct raft *r = g->io->data;

    /* If this server has just installed that snapshot, the next heartbeat tells the leader so. */
    return !g->held && !g->taking && head->term >= raft_current_term(r) &&
           head->last_index != r->trail.snapshot.index && can_install(g, head);
}

/* Copy a message for a later turn of the loop. Copy its address, too: the address belongs to a
 * connection, which may be gone by that turn. */
static struct delayed *delayed_new(const struct raft_message *message)
{
    size_t size = strlen(message->server_address) + 1;
    struct delayed *d = xcalloc(1, sizeof *d + size);

    memcpy(d->address, message->server_address, size);
    d->message = *message;
    d->message.server_address = d->address;
    return d;
}

static void delay(struct guard *g, const struct raft_message *message)
{
    struct delayed *d = delayed_new(message);

    *g->delayed_tail = d;
    g->delayed_tail = &d->next;
}

/* Delay a message, to be received before all others that wait. */
static void delay_first(struct guard *g, const struct raft_message *message)
{
    struct delayed *d = delayed_new(message);

    d->next = g->delayed;
    g->delayed = d;
    if (d->next == NULL)
        g->delayed_tail = &d->next;
}

static void drop_early(struct guard *g)
{
    if (g->early != NULL)
        wire_release_message(&g->early->message);
    free(g->early);
    g->early = NULL;
}

/* Hazard install-during-snapshot: if a snapshot is installed while one is being taken,
 * takeSnapshotCb sets snapshot_pending to NULL and then uses it (cowsql src/legacy.c:530-534, still
 * so in main). The guard keeps the leader's newest snapshot until this node has taken its own,
 * since the leader would send it again only after 5 s. */
static void keep_early(struct guard *g, const struct raft_message *snapshot)
{
    drop_early(g);
    g->early = delayed_new(snapshot);
}

/* Correct a rejection that an acknowledgement of the same follower has overtaken.
 *
 * Hazard late-rejection: a follower's rejection may arrive after its later acknowledgement. If the
 * leader is probing at that moment, it goes back to entries that are already acknowledged
 * (progress.c, progressMaybeDecrement only asserts that it does not). Its count of entries in
 * flight wraps around, and it sends that follower nothing but heartbeats for the rest of its term.
 * Therefore the guard corrects a rejection so that it never says that the follower has less than it
 * has acknowledged. */
static void correct_late_rejection(struct raft *r, struct raft_message *message)
{
    struct raft_append_entries_result *result = &message->append_entries_result;
    raft_index has;

    if (result->rejected == 0 || raft_match_index(r, message->server_id, &has) != 0 ||
        result->last_log_index >= has)
        return;
    result->last_log_index = has;
    if (result->rejected <= has)
        result->rejected = 0; /* Now it repeats the acknowledgement, which changes nothing. */
}

/* Give raft a follower's acknowledgement. If it would commit more than one turn of the loop may
 * apply, pass it with a lower index now, and unchanged in the next turn. */
static void recv_result(struct guard *g, struct raft_io *io, struct raft_message *message)
{
    raft_index commit = raft_commit_index(io->data);
    struct raft_message part;

    correct_late_rejection(io->data, message);
    part = *message;
    if (guard_limit_acked_index(g, &part.append_entries_result)) {
        g->recv(io, &part);
        if (raft_commit_index(io->data) > commit) {
            delay_first(g, message);
            return;
        }
        /* The part committed nothing. Either no majority has the part, and therefore no majority
         * has the rest. Or its entries are of former terms, and raft commits those only together
         * with an entry of the present term. */
    }
    g->recv(io, message);
}

/* Return whether a message answers a pre-vote that is over.
 *
 * Hazard late-pre-vote: a pre-vote is granted or refused with the next term, which has not begun.
 * If the candidate is a follower again when the answer arrives, it may take that term over
 * (recv_request_vote_result.c reads a candidate's field in any state), and so depose a working
 * leader. Therefore such an answer is dropped. */
static bool is_late_pre_vote(struct raft *r, const struct raft_message *m)
{
    return m->type == RAFT_REQUEST_VOTE_RESULT && m->request_vote_result.pre_vote &&
           raft_state(r) != RAFT_CANDIDATE;
}

bool guard_take_contact(struct guard *g)
{
    bool had_contact = g->has_contact;

    g->has_contact = false;
    return had_contact;
}

static void take(struct guard *g, struct raft_message *message)
{
    struct raft_io *io = g->io;

    g->has_contact = true;
    /* A leader that is closing has freed what it knew of its followers. */
    if (g->held || g->closed != NULL || is_late_pre_vote(io->data, message) ||
        !longest_log_allows_message(&g->longest, io->data, message) ||
        (message->type == RAFT_INSTALL_SNAPSHOT && !can_install(g, &message->install_snapshot))) {
        wire_release_message(message);
        return;
    }
    if (message->type == RAFT_INSTALL_SNAPSHOT && g->taking) {
        keep_early(g, message);
        return;
    }
    hear_term(g, message);
    if (!guard_save_term_before_message(g, message)) {
        wire_release_message(message);
        return;
    }
    forget_leader_on_message(&g->forget_leader, message, clock_boot_ms());
    if (message->type == RAFT_APPEND_ENTRIES_RESULT)
        hear_result(g, io, message);
    g->is_stale = is_stale(io, message);
    heap_gather(message->type == RAFT_INSTALL_SNAPSHOT); /* raft empties its log. */
    if (message->type == RAFT_APPEND_ENTRIES)
        recv_entries(g, io, message);
    else if (message->type == RAFT_REQUEST_VOTE)
        recv_vote_request(g, io, message);
    else if (message->type == RAFT_APPEND_ENTRIES_RESULT)
        recv_result(g, io, message);
    else
        g->recv(io, message);
    heap_gather(false);
    g->is_stale = false;
    guard_count_applied_bytes(g);
}

static struct delayed *next_delayed(struct guard *g)
{
    struct delayed *d = g->delayed;

    if (d == NULL)
        return NULL;
    g->delayed = d->next;
    if (g->delayed == NULL)
        g->delayed_tail = &g->delayed;
    return d;
}

/* Return whether messages that come now must wait for the next turn of the loop. */
static bool turn_is_full(const struct guard *g)
{
    return guard_apply_budget_is_spent(g) || g->turn_written >= PART_BYTES;
}

void guard_recv(struct raft_io *io, struct raft_message *message)
{
    struct guard *g = guard_of(io);

    if (g->delayed != NULL || turn_is_full(g))
        delay(g, message);
    else
        take(g, message);
}

void guard_receive(struct guard *g, struct raft_message *message)
{
    guard_recv(g->io, message);
}

void guard_go_on_receiving(struct guard *g)
{
    struct delayed *d;

    g->turn_bytes = 0;
    g->turn_written = 0;
    guard_commit_next_batch(g);
    if (!g->taking && (d = g->early) != NULL) {
        g->early = NULL;
        take(g, &d->message);
        free(d);
    }
    while (!turn_is_full(g) && (d = next_delayed(g)) != NULL) {
        take(g, &d->message);
        free(d);
    }
}

void guard_drop_delayed(struct guard *g)
{
    struct delayed *d;

    drop_early(g);
    while ((d = next_delayed(g)) != NULL) {
        wire_release_message(&d->message);
        free(d);
    }
}

bool guard_is_behind(const struct guard *g)
{
    return g->commit.target != 0 || g->delayed != NULL;
}

/* -------------------------------------------------------------------- sent */

/* Get the term that belongs to the snapshot in the message.
 *
 * Hazard wrong-snapshot-term: if a newer snapshot is taken before an older one has been read for a
 * follower, libraft sends the newer one, with the term of the older one (legacy.c,
 * legacyLoadSnapshotCb). If the terms differ, the follower can never go on: no entry will match,
 * and each attempt frees memory twice. The guard corrects the term. */
static raft_term snapshot_term(const struct guard *g, const struct raft_install_snapshot *s)
{
    for (unsigned i = 0; i < SNAPSHOTS_KEPT; i++)
        if (g->snapshots[i].index == s->last_index && s->last_index != 0)
            return g->snapshots[i].term;
    return s->last_term;
}

/* Get the present address of server `id`; NULL: it is not in raft's configuration any more.
 *
 * Hazard freed-address: libraft takes the address for a follower's snapshot from its configuration
 * when reading the snapshot begins (legacy.c, legacyLoadSnapshot). A change of the configuration
 * may have freed that address before the snapshot is sent. The guard looks the address up again; a
 * server that was removed is sent nothing. */
static const char *server_address(const struct raft *r, raft_id id)
{
    for (unsigned i = 0; i < r->configuration.n; i++)
        if (r->configuration.servers[i].id == id)
            return r->configuration.servers[i].address;
    return NULL;
}

/* Get how many of the entries of `a` may be sent to server `id` now.
 *
 * Hazard early-demotion: a voter that is demoted is immediately sent the entry that demotes it, and
 * no longer stands for election. If the leader dies before the other voters have the entry, they
 * need the vote of the demoted one, whose log is longer: no leader is elected. Therefore a server
 * that does not vote is sent a change of the configuration only after the change is committed: by
 * then the voters can elect one of themselves. */
static unsigned entries_due(const struct raft *r, raft_id id, const struct raft_append_entries *a)
{
    raft_index change = r->configuration_uncommitted_index;

    if (change <= a->prev_log_index || change > a->prev_log_index + a->n_entries ||
        configuration_has_voter(&r->configuration, id))
        return a->n_entries;
    return (unsigned)(change - a->prev_log_index - 1);
}

static void limit_entries(struct guard *g, const struct raft *r, raft_id id,
                          struct raft_append_entries *a)
{
    uint64_t now_ms = clock_boot_ms();

    a->n_entries = entries_due(r, id, a);
    a->n_entries = resend_limit_probe(&g->resend, id, a, r->election_timeout, now_ms);
    a->n_entries = resend_entries(&g->resend, id, a, now_ms);
}

/* Get the term for the answer to a candidate.
 *
 * Hazard pre-vote-hides-term: a pre-vote is answered with the term that was asked for
 * (recv_request_vote.c), also by a server whose own term is later. The candidate never learns of
 * the later term, and is refused forever: if no other server has an equally long log, no leader is
 * elected. Therefore a refusal carries the later term, which the candidate takes over
 * (recv_request_vote_result.c). */
static raft_term answered_term(const struct raft_io *io, const struct raft_request_vote_result *a)
{
    raft_term own = raft_current_term(io->data);

    return a->pre_vote && !a->vote_granted && own > a->term ? own : a->term;
}

/* Keep a leader from telling server `id` to take over before that server has the whole log, and let
 * raft try again when the server acknowledges more.
 *
 * Hazard early-transfer: a leader that hands over tells its successor to take over (TimeoutNow) as
 * soon as the successor acknowledges any entry, and only once (replication.c, replicationUpdate:
 * match_index == last_index, where last_index is that of the acknowledgement). If the successor
 * lacks later entries, it ignores the message, and nothing is committed until the attempt is given
 * up. Therefore the message is sent only when the successor has all entries. */
static bool put_off_hand_over(struct raft *r, raft_id id)
{
    raft_index has;

    if (raft_match_index(r, id, &has) != 0 || has >= raft_last_index(r))
        return false;
    r->leader_state.transferring = false;
    return true;
}

/* Hazard send-after-close: a snapshot that was being read for a follower is sent even if closing
 * the log has begun meanwhile (legacy.c, legacyLoadSnapshotCb): raft_uv then connects to that
 * follower forever, and the loop never ends. Therefore nothing is sent once closing has begun. */
int guard_io_send(struct raft_io *io, struct raft_io_send *req, const struct raft_message *message,
                  raft_io_send_cb cb)
{
    struct guard *g = guard_of(io);
    struct raft_message corrected;

    if (g->closed != NULL)
        return RAFT_CANCELED; /* libraft then frees the message. */
    if (guard_defer_send_if_term_unsaved(g, req, message, cb))
        return 0;
    if (g->held || g->withholding) { /* Only a lone voter sends anything while held. */
        cb(req, RAFT_CANCELED);
        return 0;
    }
    if (message->type == RAFT_TIMEOUT_NOW && put_off_hand_over(io->data, message->server_id)) {
        cb(req, RAFT_CANCELED);
        return 0;
    }
    if (message->type == RAFT_INSTALL_SNAPSHOT) {
        corrected = *message;
        corrected.install_snapshot.last_term = snapshot_term(g, &message->install_snapshot);
        corrected.server_address = server_address(io->data, message->server_id);
        if (corrected.server_address == NULL)
            return RAFT_NOCONNECTION; /* libraft then frees the snapshot. */
        message = &corrected;         /* Encoded before send() returns; its pointers stay valid. */
    } else if (message->type == RAFT_APPEND_ENTRIES) {
        corrected = *message;
        limit_entries(g, io->data, message->server_id, &corrected.append_entries);
        message = &corrected;
    } else if (message->type == RAFT_REQUEST_VOTE_RESULT) {
        corrected = *message;
        corrected.request_vote_result.term = answered_term(io, &message->request_vote_result);
        message = &corrected;
    } else if (message->type == RAFT_APPEND_ENTRIES_RESULT && g->is_stale) {
        /* libraft leaves the fields about its log uninitialized here. If the receiver has become
         * leader in the answer's term, it would read these fields as an acknowledgement. */
        corrected = *message;
        corrected.append_entries_result.rejected = 0;
        corrected.append_entries_result.last_log_index = 0;
        message = &corrected;
    } else if (message->type == RAFT_APPEND_ENTRIES_RESULT) {
        corrected = *message;
        pace_mark_answer(io->data, &corrected.append_entries_result);
        message = &corrected;
        tell_reach(g, ((struct raft *)io->data)->id, &message->append_entries_result);
    }

    if (g->sent != NULL)
        g->sent(message, g->sent_data);
    if (message->type != RAFT_APPEND_ENTRIES)
        return g->original.send(io, req, message, cb);
    guard_note_heartbeat(g, message->server_id);
    if (g->ticking != NULL)
        pace_mark_heartbeat(&g->pace, &corrected.append_entries);
    return split_entries_send(g->original.send, io, req, message, cb);
}

int guard_send(struct guard *g, struct raft_io_send *req, const struct raft_message *message,
               raft_io_send_cb cb)
{
    if (g->held || g->closed != NULL)
        return RAFT_NOCONNECTION;
    INVARIANT(!guard_term_is_unsaved(g));
    req->cb = cb;
    return g->original.send(g->io, req, message, cb);
}
