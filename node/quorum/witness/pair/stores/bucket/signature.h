/* Signs a request with AWS Signature Version 4.
 *
 * libcurl can sign, too. But what it signs differs between the versions that distributions have,
 * and it always uses this machine's clock. */
#ifndef HOLDFAST_NODE_QUORUM_WITNESS_PAIR_STORES_BUCKET_SIGNATURE_H
#define HOLDFAST_NODE_QUORUM_WITNESS_PAIR_STORES_BUCKET_SIGNATURE_H

#include <curl/curl.h>
#include <time.h>

#include "node/quorum/witness/pair/stores/bucket/key.h"

struct signed_request {
    const char *method, *authority, *region;
    const char *path; /* Escaped. There is no query. */
    const char *body;
    time_t time;
};

/* Get the headers that authenticate the request. The caller frees them. */
struct curl_slist *signature_headers(const struct signed_request *r, const struct access_key *key);

#endif
