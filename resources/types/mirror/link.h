/* The connection between the copies of a mirror. Blocks.
 *
 * DRBD 8.4 authenticates its handshake with a shared secret, but cannot encrypt. So by default it
 * runs through a WireGuard interface of its own, between two link-local addresses. The private key
 * exists only in the kernel, and the peer learns the public one from this copy's report. */
#ifndef HOLDFAST_RESOURCES_MIRROR_LINK_H
#define HOLDFAST_RESOURCES_MIRROR_LINK_H

#include "resources/types/mirror/instance.h"

/* Set `lacks_key`, `knows_link` and `link_has_changed` in the facts. */
void link_gather_facts(struct mirror *m);
/* Make the interface and its key unless they exist, and set `m->key`. */
const char *link_create_key(struct mirror *m);
const char *link_connect(struct mirror *m, bool yields_to_peer);
/* Drop the connection without asking the peer, which may be gone. */
const char *link_disconnect(struct mirror *m);

#endif
