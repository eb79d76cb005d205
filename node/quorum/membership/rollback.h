/* Keeps out voters whose data was rolled back: nodes whose data directory was restored from a
 * backup, emptied, copied, or started on another machine while its node runs.
 *
 * Raft is safe only while each voter remembers its term, its vote and what it acknowledged. A
 * directory that was rolled back looks sound to the node that starts on it, so the other nodes must
 * detect it. Each start of a directory has a *generation* (generation_file.h), called "mark" on the
 * wire. The nodes keep each other's newest generation, and how far each other's log reached. Until
 * enough nodes keep a starting node's new generation, its raft is held (consensus_config.held): it
 * takes no part in elections and acknowledges nothing.
 *
 *   peer.mark {stage: "ask", disk, count, token, term, index, conf, process}
 *   peer.mark {stage: "keep", disk, count, token, conf, address, your_disk, your_count, your_token}
 *                 -> {refused} or {log_term, log_index, committed_term, committed_index, conf,
 *                                  servers: [{id, address, voter}]}
 *                    and, of "keep", {your_term, your_index}
 *   peer.mark {stage: "who"}                                 -> {process}, at once
 *   peer.mark {stage: "rejected", why}                       -> nil: the caller exits
 *   peer.reached {term, index}                               notification, after the first two
 *
 * `log_...` is where the answering node's log ends; `your_...` is what the sender knows of the
 * other node. "ask", "keep" and their replies also have `log`, the summary of consensus/fork.h,
 * and a reply has `forked` if its sender has found a fork.
 *
 * 1. The starting node asks all servers of the newest configuration, and sends them its old
 *    generation and where its log ends. The newest configuration is that of the newest log that it
 *    learns of, at first its own. A node refuses if it knows a newer generation, another generation
 *    of the same count, or a longer log in that term. If a node already has a connection to a node
 *    with this id, it asks at the other end which process is there, and refuses if it is another
 *    one.
 * 2. When enough voters have agreed, and every node that was reached has answered, the starting
 *    node writes the new generation to its own directory, and has the others keep it on their
 *    disks.
 * 3. When enough of them do, its raft is released. For ten seconds the starting node lets the
 *    connected voter with the longest log lead (consensus/libraft/longest_log_first.h).
 *
 * *Invariant:* if two directories have the same origin and both were released, the older one is not
 * released again. "Enough" is a majority of the voters, the starting node included, so a whole
 * cluster comes up with as few nodes as can elect a leader. But two such majorities may have only
 * the starting node in common, and that is the node that has forgotten.
 *
 * So a node does not count itself if its directory shows that its files were copied
 * (generation_file_was_copied()). It needs all other voters, one of which kept the last generation.
 * If there are only two voters it also needs the standbys, since one of them may have become a
 * voter meanwhile. One of these nodes also has what this node acknowledged. So the directory counts
 * as a copy until its log is as long as the longest of theirs; until then the node elects no leader
 * with a shorter log.
 *
 * A directory may be a copy and not show it, for example in an image of a whole file system. Then
 * its node is refused if one of the nodes that answer knows a newer generation. So a node sends its
 * generation to every node that it reaches, even after its release. It sends its log position at
 * once to the leader, and four times a second to all nodes. But a non-voter notifies only one other
 * non-voter each time, in turn: the voters that must agree to its start know, and 64 nodes would
 * send 4,032 reports for one entry. What a leader acknowledged last shows in the others' logs,
 * which are then longer than its own.
 *
 * A running node exits if it meets a node that keeps a newer generation of its directory: it was
 * cut off, and its disk was started elsewhere meanwhile. It also exits if its log is shorter than
 * it reported to another node: its machine was rolled back, including its memory. Connections of
 * raft carry the generation, too.
 *
 * A node needs no other node's agreement if its directory is from a time when it was the only
 * voter, even if voters were added since. So each node that sends its own generation also says
 * which generation of the other node it knows, and a node on a copy of such a directory waits a
 * while for that (ALONE_MS). One gap is left: a node on an image of such a directory runs until the
 * other nodes connect to it. The same holds for a node on a copy, if the other nodes cannot be
 * reached.
 *
 * If a majority was rolled back, it may have committed new entries before a node that knows better
 * returns. The logs have then *forked*, and both sides have acknowledged changes. Such nodes do not
 * confirm each other's starts, and Raft does not connect them. A node exits if more than half of
 * the voters have forked from it, or work with a leader although they lack an entry that it knows
 * to be committed. The records of a node without a leader do not stop a node of the other side.
 *
 * *Invariant:* a fork stops no node of a majority that shares one log, since the other voters are
 * too few. And where no voter has forgotten, it stops no node at all: no fork is found there, and
 * every majority has a node with each committed entry. Without a majority on either side, all
 * nodes wait for the administrator.
 *
 * Neither does a node that has won the round of a pair (node/quorum/witness/pair/round.h), unless
 * its directory shows that it was copied. An image of it is part of the same gap.
 *
 * A node with a version from before there were generations does not know peer.mark: it counts as
 * agreeing, and keeps nothing. A directory from that time has no generation, and no other node
 * knows a generation for it. Loop thread. */
#ifndef HOLDFAST_NODE_QUORUM_MEMBERSHIP_ROLLBACK_H
#define HOLDFAST_NODE_QUORUM_MEMBERSHIP_ROLLBACK_H

#include <stdint.h>
#include <uv.h>

#include "node/quorum/membership/generation_file.h"

struct consensus;
struct rollback;
struct peers;
struct rpc_request;
struct value;

struct rollback_config {
    uv_loop_t *loop;
    struct generation_store *store; /* Borrowed, like all pointers in this struct. */
    struct peers *peers;
    uint32_t self;
    const char *disk;
    const char *address;
    unsigned election_ms;
    /* `salvaged`: `holdfastd --salvage` has truncated the Raft log, so the node stays out of Raft
     * unless `recovers` is set, which means that this start is a forced recovery of the cluster. */
    bool salvaged, recovers;
    /* The data directory is on a shared disk, and moves between machines with the SCSI reservation.
     * A former process may still answer, but cannot write. So the peers skip their check for a
     * duplicate process. They accept a new address only together with a current start count, which
     * a former process lacks. */
    bool moves;
    /* Gets the name of node `id` for log lines; borrowed until the next call. */
    const char *(*label_of)(uint32_t id, void *data);
    /* Called once, when enough nodes have recorded this start, so that Raft may run. */
    void (*released)(void *data);
    /* Called when this node must stay out of Raft; `message` gives the reason and the fix. */
    void (*forgotten)(const char *message, void *data);
    void *data;
};

struct rollback *rollback_open(const struct rollback_config *config);
/* Begin the startup rollback check. `consensus` stays paused until released() is called. */
void rollback_start(struct rollback *m, struct consensus *consensus);
void rollback_close(struct rollback *m);
void rollback_free(struct rollback *m); /* Call after the event loop has exited. Accepts NULL. */

/* data_dir_check_on_connected(): a connection to node `id` became usable.
 * data_dir_check_on_peer_hello(): node `id` said hello. */
void data_dir_check_on_connected(struct rollback *m, uint32_t id);
void data_dir_check_on_peer_hello(struct rollback *m, uint32_t id);
/* Record how far the Raft log of node `id` reaches. That is this node or one of its followers. */
void record_node_log_position(struct rollback *m, uint32_t id, const struct log_position *position);

/* Serve the rollback check (peer.mark) and the log position report (peer.reached) of node `id`. */
void serve_data_dir_check(struct rollback *m, struct rpc_request *r, uint32_t id,
                          const struct value *params);
void handle_peer_log_position_report(struct rollback *m, uint32_t id, const struct value *params);

/* Get the hash of the cluster's first command, as this data directory has recorded it
 * (consensus/storage/bootstrap_id.h); 0: not known. */
uint64_t get_recorded_bootstrap_id(const struct rollback *m);
void record_cluster_bootstrap_id(struct rollback *m, uint64_t origin);

/* For Raft's handshake: get this data directory's start count and the summary of its log, borrowed
 * until the next call, and check those of a peer: see refuse_mark() in consensus/consensus.h. */
const char *describe_data_dir_for_raft(struct rollback *m);
[[nodiscard]] uint32_t rollback_check_raft_peer(struct rollback *m, uint32_t id,
                                                const char *description, const char **ret_why);
/* Get the reason for refusing node `id` if a data directory other than `disk` is known under this
 * id. Otherwise return NULL. */
const char *explain_replaced_peer_data_dir(struct rollback *m, uint32_t id, const char *disk);
bool rollback_data_dir_id_matches(const struct rollback *m, uint32_t id, const char *disk);

/* Return whether this starting node waits for the others to accept its data directory, or for a
 * longer Raft log, and has logged that. While it waits, it elects no leader. */
bool data_dir_check_is_pending(const struct rollback *m);

/* Get why this node last refused the data directory of node `id` (borrowed); NULL if it did not, or
 * if the refusal has expired. A refusal lasts ten minutes, or `down_ms` if that is longer.
 * `down_ms` is how long node `id` has been down; 0 if it is up. */
const char *rollback_get_last_refusal(const struct rollback *m, uint32_t id, uint64_t down_ms);
/* Get why this node has refused a clone of the running node `id` in the last ten minutes
 * (borrowed), or NULL. */
const char *rollback_get_clone_refusal(const struct rollback *m, uint32_t id);
/* Return whether the Raft log of node `id` had forked from this node's when it last answered. */
bool rollback_peer_has_forked(const struct rollback *m, uint32_t id);

/* ---------------------------------------------------------------- the decision */

/* What a node reports about its data directory, for the rollback check. */
struct generation_claim {
    uint64_t disk;
    struct generation generation; /* The directory's latest start count. */
    struct log_position position; /* Its Raft term and last log index. */
};

/* Return why the data directory of `claim` is an outdated copy (to free), or NULL. `known` is the
 * record of that node's newest data directory. */
char *detect_data_dir_rollback(const struct generation_record *known,
                               const struct generation_claim *claim);

struct rollback_votes {
    unsigned voters; /* Number of voters in the configuration. */
    bool self;       /* This node is a voter. */
    bool is_copy;    /* This node's data directory was copied, so its own vote does not count. */
};
unsigned count_required_confirmations(const struct rollback_votes *v);

#endif
