/* Makes a TLS handshake with this node's server, as a new client would, and does not log in. Blocks
 * for a second at most. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_HANDSHAKE_H
#define HOLDFAST_RESOURCES_POSTGRESQL_HANDSHAKE_H

#include "resources/types/postgresql/instance.h"
#include "resources/types/postgresql/served/certificates.h"

struct handshake {
    bool offers_tls; /* Without TLS, the other members are zero. */
    bool asks_for_certificate;
    gnutls_protocol_t version;
    struct served_certificate certificate;
};

/* Returns false if the server has not answered, or if the handshake has failed. */
bool handshake_make(struct instance *in, struct handshake *ret);

#endif
