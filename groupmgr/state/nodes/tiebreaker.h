/* The setting of the tiebreaker: a share, a bucket or the fence devices decide which of two nodes
 * goes on alone. Users know it as a kind of witness. node/quorum/witness/pair/tiebreaker.h has the
 * mechanism; the state machine only stores the setting. Pure. */
#ifndef HOLDFAST_GROUPMGR_STATE_NODES_TIEBREAKER_H
#define HOLDFAST_GROUPMGR_STATE_NODES_TIEBREAKER_H

#include <stdint.h>

struct cluster;

/* These numbers are stored. */
enum tiebreaker_kind : uint32_t {
    TIEBREAKER_NONE = 0,
    TIEBREAKER_SHARE = 1,
    TIEBREAKER_BUCKET = 2,
    TIEBREAKER_FENCING = 3,
};

enum {
    TIEBREAKER_TOKEN_DIGITS = 32,
    TIEBREAKER_TEXT_BYTES_MAX = 511,
    TIEBREAKER_REGION_BYTES_MAX = 63,
};

/* All texts end with a zero byte, and are "" where they do not apply. */
struct tiebreaker_setting {
    enum tiebreaker_kind kind;
    /* Random hex digits, new with each set-up. They name the cluster's directory in the store. */
    char token[TIEBREAKER_TOKEN_DIGITS + 1];
    char location[TIEBREAKER_TEXT_BYTES_MAX + 1]; /* An absolute directory, or a URL. */
    char key[TIEBREAKER_TEXT_BYTES_MAX + 1];      /* A secret: "ID:SECRET", or "file:/PATH". */
    char region[TIEBREAKER_REGION_BYTES_MAX + 1]; /* "": taken from the URL. */
};

/* A setting that has not been validated. A text that does not apply is NULL or "". */
struct tiebreaker_texts {
    enum tiebreaker_kind kind;
    const char *token, *location, *key, *region;
};

/* Validate `texts`, and copy them to *ret. Returns NULL, or a static text that says what is wrong.
 * TIEBREAKER_NONE is not valid here. */
const char *tiebreaker_setting_parse(const struct tiebreaker_texts *texts,
                                     struct tiebreaker_setting *ret);
/* Get the setting, borrowed until the next command; NULL: the cluster has none. */
const struct tiebreaker_setting *cluster_tiebreaker(const struct cluster *c);
bool cluster_has_fencing_tiebreaker(const struct cluster *c);
/* Get "share", "bucket", "fencing" or "none". */
const char *tiebreaker_kind_name(enum tiebreaker_kind kind);

#endif
