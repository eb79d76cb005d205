/* Parses the URL of a bucket. The bucket's name may be in the host or in the path: either way, the
 * name of an object is appended to the path. */
#ifndef HOLDFAST_NODE_QUORUM_WITNESS_PAIR_STORES_BUCKET_ENDPOINT_H
#define HOLDFAST_NODE_QUORUM_WITNESS_PAIR_STORES_BUCKET_ENDPOINT_H

#include "groupmgr/state/nodes/tiebreaker.h"

struct endpoint {
    bool uses_tls;
    bool is_loopback;
    long port;
    char authority[TIEBREAKER_TEXT_BYTES_MAX + 1]; /* The host, and the port unless it is usual. */
    /* The path has no final slash, and is escaped in the one way that signatures allow. */
    char path[3 * TIEBREAKER_TEXT_BYTES_MAX + 1];
    char region[TIEBREAKER_REGION_BYTES_MAX + 1]; /* The region that the host's name suggests. */
};

void endpoint_parse(const char *url, struct endpoint *ret); /* May call fail(). */

#endif
