/* CHECK_FILES, which also makes CHECK_WRITES and CHECK_PORTS: compares this node with the
 * specification that a service's owner has made of it (describer.h). A run asks the owner if that
 * is needed, and then compares. Calls and processes serve many resources at once.
 *
 * Invariant: the second look that confirms a defect begins by asking the owner for a fresh
 * description. Why: a change that reaches the nodes a few seconds apart, or a description that is
 * out of date, cannot survive both looks. If the owner cannot answer, its last specification is all
 * that is known, and counts.
 *
 * Invariant: a specification is used only while the resource has the settings that it was made
 * under (survey_settings()), and while no owner has said that it cannot describe a newer run.
 * Otherwise nothing could ever clear a defect that is no longer true. Loop thread. */
#ifndef HOLDFAST_NODE_CHECKS_FILES_COMPARER_H
#define HOLDFAST_NODE_CHECKS_FILES_COMPARER_H

#include "base/bytes.h"
#include "node/checks/files/describer.h"

struct comparison {
    struct survey_job survey; /* First, so that a survey job is a struct comparison. */
    /* The specification. It is in `unstored` until a process has stored it. */
    uint64_t digest; /* 0: there is none. */
    uint64_t settings;
    uint32_t described_by;
    struct bytes unstored;
    bool stays_in_memory; /* The stored specification was lost before. */
    char *why_none;       /* Owned; the owner's reason for having none, or null. */
    bool is_needless;     /* The owner runs on the same machine. */
    /* Asking for it. */
    uint64_t source_run, announced; /* The running resource as of the last visit. */
    uint64_t ask_at_ms;
    bool is_outdated;        /* The owner may have another specification by now. */
    uint64_t waits_until_ms; /* The run asks again then, since the owner is nearly ready. */
    struct comparison *ask_prev, *ask_next;
    /* Comparing. */
    uint64_t compared_digest; /* The digest in the running process; 0: its result is void. */
    bool is_complete;
};

enum { FETCHES_MAX = 4 };

struct comparer {
    struct comparison *to_ask; /* The longest waiting comes first. */
    /* The calls of peer.specification. Their jobs are running, and so are not freed. */
    struct fetch {
        struct standby *standby;
        uint32_t node; /* 0: this entry is free. */
        unsigned count;
        struct {
            struct comparison *comparison;
            uint64_t source;
        } items[SPECIFICATIONS_PER_CALL_MAX];
    } fetches[FETCHES_MAX];
    size_t unstored_bytes;
};

extern const struct survey_plan comparison_plan;

/* Make the calls and start the process for which runs are waiting. */
void comparer_flush(struct standby *s);

bool comparison_covers(const struct node *self, const struct resource *r);
enum check_need comparison_need(struct check_job *job, const struct resource *r);
void comparison_run(struct check_job *job, const struct resource *r);
void comparison_release(struct check_job *job);
/* Return whether the last comparison of a resource has left nothing out. */
bool comparison_is_complete(const struct standby *s, uint64_t resource);

#endif
