/* UDP sockets for requests and their answers, on a libuv loop. No call blocks or looks a name up,
 * and a packet that cannot be sent at once is dropped.
 *
 * Two things keep a flood from the loop. The kernel drops packets that do not begin with a
 * listener's cookie, before they take space in its buffer; only a sender that sees the traffic
 * knows the cookie. And a socket reads a limited number of packets in one loop iteration, and
 * pauses after many useless ones. Its buffer then overflows, and good packets are lost as well, so
 * the caller needs another way for them. Loop thread. */
#ifndef HOLDFAST_NET_DATAGRAM_UDP_H
#define HOLDFAST_NET_DATAGRAM_UDP_H

#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include "net/address.h"

struct udp;

enum { UDP_BYTES_MAX = 512, UDP_READS_PER_ITERATION = 128 };

/* A packet that has arrived. Borrowed until the receiver returns. */
struct udp_arrival {
    const uint8_t *bytes;
    size_t len; /* A longer packet is cut to UDP_BYTES_MAX. */
    struct udp_origin *origin;
};
/* Handles a received UDP packet; returns false if it was invalid. May close any UDP socket. */
typedef bool (*udp_receiver)(const struct udp_arrival *arrival, void *data);

struct udp_config {
    uv_loop_t *loop;
    const struct address *address; /* An IP address and a port. */
    udp_receiver receiver;
    void *data;
};

/* Listen for UDP packets that begin with the big-endian `cookie`. Returns 0 or an error code. */
[[nodiscard]] uint32_t udp_listen(const struct udp_config *config, uint64_t cookie,
                                  struct udp **ret);
/* Answer a packet that a listener has received, from the address to which it was sent. */
void udp_answer(const struct udp_arrival *arrival, const void *bytes, size_t len);

/* Open a socket that sends to the address, and receives only from there. The kernel chooses its
 * source, as for a TCP connection. Returns NULL if that fails, as it does without a route. */
struct udp *udp_connect(const struct udp_config *config);
/* Send a UDP packet. Returns false if the socket has lost its route or IPv4 source address; a new
 * socket may work. The source can be a floating IP, if the host's was down at udp_connect(). */
bool udp_send(struct udp *u, const void *bytes, size_t len);

/* Close a UDP socket (NULL is fine); its callback stops. `u` is freed in a later loop iteration. */
void udp_close(struct udp *u);

#endif
