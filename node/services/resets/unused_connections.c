/* A graceful stop often closes the listener, and then waits for the open connections, while no
 * client is served. Browsers and pools open connections in advance, and may never use them.
 *
 * Invariant: no request, answer or session is cut short here. So a connection is reset only if it
 * has never carried a byte, and nothing listens on its port any more. Idleness would not do: TCP
 * cannot distinguish an idle client from an open transaction, or from an answer that is being
 * computed. */
#include "base/clock.h"
#include "node/services/resets/sample.h"
#include "resources/os/tcp_sockets.h"

enum { FIRST_BYTE_MS = 250, RESET_MS = 100 };

struct search {
    const struct in6_addr *address;
    bool listens[UINT16_MAX + 1]; /* By port, in network order. */
    struct bytes found;           /* The unused connections, as an array of struct tcp_socket. */
};

static void record_listener_or_unused_socket(const struct tcp_socket *s, void *data)
{
    struct search *search = data;
    const struct in6_addr any_v4 = ipv6_mapped_address(&(uint32_t){0}, 4);
    bool is_of_address = IN6_ARE_ADDR_EQUAL(&s->local, search->address);

    if (s->is_listener && (is_of_address || IN6_IS_ADDR_UNSPECIFIED(&s->local) ||
                           IN6_ARE_ADDR_EQUAL(&s->local, &any_v4)))
        search->listens[s->kernel.id.idiag_sport] = true;
    else if (is_of_address && s->is_unused && s->quiet_ms >= FIRST_BYTE_MS + s->rtt_ms)
        bytes_append(&search->found, s, sizeof *s);
}

void reset_unused_connections(const struct in6_addr *address)
{
    struct search search = {.address = address};
    int error = tcp_sockets_walk(true, record_listener_or_unused_socket, &search);
    struct tcp_socket *all = (void *)search.found.data;
    size_t count = 0;

    for (size_t i = 0; error == 0 && i < search.found.len / sizeof *all; i++)
        if (!search.listens[all[i].kernel.id.idiag_sport])
            all[count++] = all[i];
    if (count > 0) /* Ignore a failed reset: the service's stop then only takes longer. */
        tcp_sockets_reset(all, count, clock_boot_ms() + RESET_MS);
    bytes_release(&search.found);
}
