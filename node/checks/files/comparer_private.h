/* Shared by comparer.c (what is compared when) and comparer_fetch.c (asking the owners). */
#ifndef HOLDFAST_NODE_CHECKS_FILES_COMPARER_PRIVATE_H
#define HOLDFAST_NODE_CHECKS_FILES_COMPARER_PRIVATE_H

#include <uthash.h>

#include "base/bytes.h"
#include "node/checks/files/comparer.h"
#include "node/checks/files/survey_queue.h"

enum { FETCHES_MAX = 4, UNSTORED_BYTES_MAX = 4 << 20 };

/* The steps of a comparison that needs a description that is newer than the request for it. */
enum fresh_step { FRESH_NONE, FRESH_TO_ASK, FRESH_ASKING, FRESH_TO_COMPARE, FRESH_COMPARING };

/* A resource that this node may have to start. */
struct compared {
    struct survey_job job; /* First, so that a job is a struct compared. */
    uint64_t id, pass;
    uint64_t changed_index; /* Of the resource's settings at the last visit. */

    /* The specification. It is in `unstored` until a process has stored it. */
    uint64_t digest; /* 0: there is none. */
    uint64_t settings;
    uint32_t described_by;
    struct bytes unstored;
    bool stays_in_memory; /* The stored specification was lost before. */
    char *why_none;       /* Owned; the owner's reason for having none, or NULL. */
    bool is_needless;     /* The owner runs on the same machine. */

    /* Asking for it. */
    uint64_t source_run, announced; /* The running resource as of the last visit. */
    uint64_t ask_at_ms;
    bool wants_ask, is_asking;
    struct compared *ask_prev, *ask_next;

    /* Comparing. */
    uint64_t due_ms;
    uint64_t job_digest; /* The digest in the running process; 0: its result is void. */
    uint64_t compared_digest;
    bool is_complete;
    struct file_findings findings;
    uint64_t found_ms;   /* When the oldest unconfirmed finding was made; 0: there is none. */
    uint64_t changed_ms; /* When the confirmed findings last changed. */
    enum fresh_step fresh;
    uint64_t
        fresh_until_ms; /* How long to wait for an owner that is about to have a description. */
    uint64_t wanted_until_ms; /* A validation needs the findings, even of an offline resource. */
    bool is_refreshing;       /* A validation waits for the end of `fresh`. */
    UT_hash_handle hh;
};

struct comparer {
    const struct standby_config *config;
    struct comparer_hooks hooks;
    struct survey_queue *queue;
    struct compared *resources; /* Hash table, keyed by resource id. */
    struct compared *to_ask;    /* Entries with `wants_ask`, the longest waiting first. */
    struct fetch *fetches[FETCHES_MAX];
    size_t unstored_bytes;
    unsigned finding_count;
    uint64_t pass;
    bool closing, changed;
};

/* comparer.c */

struct compared *comparer_find(const struct comparer *k, uint64_t id);
/* Get the running resource whose files `r` is compared with: `r` itself on another node, or for a
 * spare copy a running one. NULL: there is none. */
const struct resource *comparer_find_source(const struct comparer *k, const struct resource *r);
/* Replace the specification. `bytes` may be NULL if it is stored already; `digest` 0: none. */
void comparer_set_specification(struct comparer *k, struct compared *e, uint64_t digest,
                                const uint8_t *bytes, size_t len);
/* Go on after the owner has answered, or could not be asked. */
void comparer_on_asked(struct comparer *k, struct compared *e);

/* comparer_fetch.c */

void comparer_want_ask(struct comparer *k, struct compared *e, bool wants);
void comparer_ask_owners(struct comparer *k);

#endif
