/* Watches the disk of this node's log. Reports, in the daemon's log and to the other nodes, when
 * the disk is full and when the log waits for it. Hands leadership to a node that can write.
 *
 * A leader goes on leading while its own log waits: the other nodes are a majority, and the leader
 * applies what they have written. But the leader keeps in memory all that it has not written,
 * without a limit, whereas a follower is sent only a limited number of entries. Also, committed
 * entries are stored on one node fewer. So the leader hands over once its log has waited for the
 * length of a lease, if there is a voter whose log does not wait, unless its own disk hangs.
 *
 * If a majority cannot be formed without nodes whose disks have no room for more of the log, the
 * leader refuses changes from clients (ERROR_DISK_FULL). It refuses nothing else. So the last
 * prepared segments are left to pulses, reports and ticks: leases are renewed, reads are answered,
 * and operations end. Once there is room again, changes are accepted again.
 *
 * The leader also refuses calls that would make the state larger than a snapshot may be
 * (ERROR_NOT_ENOUGH_QUOTA): those that set properties or create something. Loop thread. */
#ifndef HOLDFAST_NODE_PEERS_SPACE_H
#define HOLDFAST_NODE_PEERS_SPACE_H

#include <stddef.h>
#include <stdint.h>
#include <uv.h>

struct space;
struct self_report;
struct config;
struct consensus;
struct cluster;
struct replica;
struct reply;

struct space *space_open(uv_loop_t *loop, const struct config *config, struct replica *replica);
/* `exposure` tells the other nodes. Both are borrowed. */
void space_start(struct space *s, struct consensus *consensus, struct self_report *exposure);
void space_close(struct space *s);
void space_free(struct space *s); /* Once the loop has run. */

/* Return whether the last check of the disk, which writes nothing, has failed or hangs. */
bool space_doubts_disk(const struct space *s);
/* Return whether changes are refused for lack of room. If they are, `text` says which nodes have no
 * room, and what to do. */
bool space_is_lacking(const struct cluster *c, const struct consensus *consensus, char *text,
                      size_t size);
/* Return whether this leader refuses the encoded `command` for lack of room, with the answer in
 * *ret_reply. A repeated call whose reply is known is not refused: it gets that reply. */
bool space_refuses(struct space *s, const uint8_t *command, size_t len, struct reply *ret_reply);

#endif
