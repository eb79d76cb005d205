/* Small authenticated messages between nodes, which wait for no retransmission by TCP.
 *
 * A message goes by UDP to each address of the other node; each address is one path. While no path
 * is known to work, the message also goes over the connection (peers.h); in the first second after
 * an answer by UDP, only if no earlier message is still unanswered there. The receiver answers or
 * acknowledges each copy on the way by which it came, so the traffic itself probes the paths.
 *
 * Messages and answers may be lost, late, out of order or repeated: a handler runs once for each
 * copy. Nothing is queued or sent again; the sender repeats what matters. A message may reach a
 * later process of the same node. An answer reaches only the process that sent the message.
 * Payloads are not encrypted.
 *
 * Invariant: a handler gets only what a daemon of node `from` has sent to this node in this epoch,
 * and only while that node is a member or a voter, and its key is accepted. Loop thread. */
#ifndef HOLDFAST_NODE_PEERS_DATAGRAMS_H
#define HOLDFAST_NODE_PEERS_DATAGRAMS_H

#include <stddef.h>
#include <stdint.h>

struct datagrams;
struct peers;

enum { DATAGRAM_PAYLOAD_BYTES_MAX = 400, DATAGRAM_PATHS_MAX = 8 };

/* These numbers are on the wire. A datagram kind without a handler is acknowledged and dropped. */
enum datagram_kind {
    DATAGRAM_PROBE = 0, /* Has no payload and no handler. */
    DATAGRAM_RENEWAL = 1,
    DATAGRAM_RENEWED = 2,
    DATAGRAM_INQUIRY = 3,
    DATAGRAM_REPORT = 4,
    DATAGRAM_ROUND = 5,
    DATAGRAM_KINDS = 8
};

/* A message or an answer that has arrived. Borrowed until the handler returns. */
struct datagram {
    uint32_t from;
    const uint8_t *payload;
    size_t len;
    struct datagram_answer *answer; /* For datagram_answer(). NULL: this is itself an answer. */
};
typedef void (*datagram_handler)(const struct datagram *message, void *data);

/* Get this node's UDP messaging state, which is opened, closed and freed with `p`. */
struct datagrams *peers_get_datagrams(const struct peers *p);

/* Set the handler for datagrams of `kind`, both messages and answers; NULL removes it. */
void datagrams_set_handler(struct datagrams *d, enum datagram_kind kind, datagram_handler handler,
                           void *data);
/* Send a message to another node. Never blocks, and calls no handler before it returns. */
void datagrams_send(struct datagrams *d, uint32_t to, enum datagram_kind kind, const void *payload,
                    size_t len);
/* Answer `message` from within its handler, at most once. The answer takes the place of the
 * acknowledgement, so it costs no further packet. Does nothing if `message` is an answer. */
void datagram_answer(const struct datagram *message, enum datagram_kind kind, const void *payload,
                     size_t len);

/* ---------------------------------------------------------------------- paths */

enum datagram_path_state {
    DATAGRAM_PATH_UNKNOWN, /* The path was not tried lately, or not for long enough. */
    DATAGRAM_PATH_WORKS,   /* Datagrams are answered, although some may be lost. */
    DATAGRAM_PATH_SILENT,  /* For seconds, no datagram was answered. */
};

struct datagram_path {
    char address[46]; /* The other node's IP address, without a port. */
    uint16_t port;
    enum datagram_path_state state;
    bool has_worked;      /* The path has worked since this daemon started. */
    uint64_t answered_ms; /* uv_now() of the last answer; 0: none. */
};

void datagrams_on_addresses_changed(struct datagrams *d);
/* Get the paths to node `id`, and return their number. A node knows only the paths to the nodes to
 * which it sends; to learn of others, send DATAGRAM_PROBE about once a second. */
unsigned datagrams_list_path_states(const struct datagrams *d, uint32_t id,
                                    struct datagram_path ret[DATAGRAM_PATHS_MAX]);

#endif
