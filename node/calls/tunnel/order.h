/* The daemon's order to a tunnel process (process.h), on its standard input. */
#ifndef HOLDFAST_NODE_CALLS_TUNNEL_ORDER_H
#define HOLDFAST_NODE_CALLS_TUNNEL_ORDER_H

#include <limits.h>
#include <stdint.h>
#include <sys/types.h>

#include "net/tunnel/tunnel.h"

#define TUNNEL_OPTION "tunnel" /* The option of holdfastd that makes it a tunnel process. */

enum {
    TUNNEL_PASS_BYTES = 16,
    TUNNEL_OPEN_MS = 10000, /* Time for each step of opening a tunnel. */
};

enum tunnel_role {
    /* Dial `address`, and serve the first client of a new socket `name` in the directory `path`. */
    TUNNEL_ENTRANCE,
    /* The two exits get their connection as SUBPROCESS_PASSED_FD. */
    TUNNEL_EXIT_TO_LIBVIRT, /* Connect to the socket `path`. */
    /* Make the directory `path` for `user`, and connect to the socket that QEMU creates there. */
    TUNNEL_EXIT_TO_QEMU,
};

/* The order for a tunnel process. It is sent as it is, since the daemon runs the same program. */
struct tunnel_order {
    enum tunnel_role role;
    uint64_t lifetime_ms; /* The tunnel is closed after this time, even if it is in use. */
    uint8_t pass[TUNNEL_PASS_BYTES]; /* Names the tunnel in peer.tunnel_connect; sent in clear. */
    uint8_t secret[TUNNEL_SECRET_BYTES];
    uid_t user;
    char path[PATH_MAX], name[NAME_MAX + 1], address[80];
};

#endif
