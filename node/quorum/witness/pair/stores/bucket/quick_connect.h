/* Lets libcurl pass over a silent address of a server or proxy quickly. By default, libcurl waits
 * for such an address for half of a request's time, which is far longer than a lease. */
#ifndef HOLDFAST_NODE_QUORUM_WITNESS_PAIR_STORES_BUCKET_QUICK_CONNECT_H
#define HOLDFAST_NODE_QUORUM_WITNESS_PAIR_STORES_BUCKET_QUICK_CONNECT_H

#include <curl/curl.h>

/* While this is on, an IPv4 address that has not accepted a connection within a quarter of a second
 * counts as unreachable. A distant server can be that slow, so after CURLE_COULDNT_CONNECT, switch
 * it off and try again. */
void quick_connect_set(CURL *curl, bool is_on);

#endif
