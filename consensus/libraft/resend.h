/* Limits how often a leader repeats entries that a follower does not acknowledge.
 *
 * Hazard resend-flood: once a follower has missed one message, libraft sends it all missing entries
 * with every heartbeat, up to as many as may be in flight. libraft goes on with this until the
 * follower has written more than before (progress.c: PROBE ends only when match_index rises). A
 * follower whose disk is full writes nothing for hours: it is sent 25 MB twelve times a second, and
 * this load makes leader and follower lose their elections and leases. (Measured: 344 MB/s on
 * loopback.)
 *
 * Therefore, once the leader has sent entries twice starting at the same index, it repeats only a
 * part of them, and only after a pause that doubles each time. In between, it sends heartbeats
 * without entries. A leader repeats from the same entry only while it probes, and while it probes
 * it does not count entries as sent. If it did count them, the follower would find a gap and report
 * it.
 *
 * Invariant: a follower that is back gets entries with the heartbeat after its first answer,
 * however often they were repeated before. The pauses are for followers that answer but write
 * nothing. If a follower answers after a silence of at least RESEND_SILENT_MS, the count of
 * repetitions starts again. Otherwise a node that returns would wait for as long as it was away,
 * and meanwhile the loss of another one would leave no majority that could commit. Pure; loop
 * thread only. */
#ifndef HOLDFAST_CONSENSUS_LIBRAFT_RESEND_H
#define HOLDFAST_CONSENSUS_LIBRAFT_RESEND_H

#include <raft.h>
#include <stdint.h>

enum {
    RESEND_FREE = 2,       /* Times to send the same entries without a pause. */
    RESEND_PAUSE_MS = 200, /* First pause, */
    RESEND_PAUSE_MS_MAX = 5000,
    RESEND_SILENT_MS = 300,     /* A few heartbeats. */
    RESEND_BYTES_MAX = 1 << 20, /* Most bytes of entries to repeat; at least one entry. */
    RESEND_SERVERS_MAX = 256,
};

struct resend {
    struct {
        raft_id id; /* 0: free. */
        raft_term term;
        raft_index prev; /* prev_log_index of the last message with entries. */
        unsigned times;
        uint64_t pause_ms, at_ms;
        uint64_t heard_ms; /* Time of its last answer. */
    } servers[RESEND_SERVERS_MAX];
};

/* Get how many of the entries of `a` to send to server `id` now. */
unsigned resend_entries(struct resend *r, raft_id id, const struct raft_append_entries *a,
                        uint64_t now_ms);
/* Get how many of the entries of `a` to send to server `id`: all, or few or none if it has been
 * silent for `election_ms`. By then libraft normally probes it; otherwise it reports the gap.
 *
 * Hazard probe-flood: a probe carries megabytes, which a follower that needs a snapshot rejects. On
 * a slow link they fill the queue while the follower still sets up the connection for its answers.
 * That then takes more than a second, and a leader that needs this follower steps down. */
unsigned resend_limit_probe(const struct resend *r, raft_id id, const struct raft_append_entries *a,
                            unsigned election_ms, uint64_t now_ms);
/* Note that server `id` has answered. */
void resend_heard(struct resend *r, raft_id id, uint64_t now_ms);
/* Get when server `id` last answered; 0: not known. */
uint64_t resend_heard_ms(const struct resend *r, raft_id id);

#endif
