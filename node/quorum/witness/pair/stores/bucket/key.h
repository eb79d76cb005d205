/* Reads the access key of a bucket. */
#ifndef HOLDFAST_NODE_QUORUM_WITNESS_PAIR_STORES_BUCKET_KEY_H
#define HOLDFAST_NODE_QUORUM_WITNESS_PAIR_STORES_BUCKET_KEY_H

#include "base/format/access_key.h"

/* Parse `setting`, or the file that it names as "file:/PATH". Calls fail() if that fails. */
void key_load(const char *setting, struct access_key *ret);

#endif
