/* Notes on the checks of this standby: for each resource and topic, the latest outcome and its
 * time. The notes only describe the checks, for cluster.readiness and for the status's claims. They
 * are not replicated, and no decision of the cluster depends on them. Loop thread. */
#ifndef HOLDFAST_NODE_CHECKS_COVERAGE_H
#define HOLDFAST_NODE_CHECKS_COVERAGE_H

#include <stdint.h>

struct cluster;
struct coverage;

enum coverage_topic {
    COVERAGE_PREREQUISITES, /* The programs, users and devices that the type needs. */
    COVERAGE_FILES,         /* The files that the owner's start has read. */
    COVERAGE_WRITES,        /* The directories in which the service writes. */
    COVERAGE_PORTS,         /* The ports on which the service listens. */
    COVERAGE_CONFIGURATION, /* The service's own test of its configuration. */
    COVERAGE_FIREWALL,      /* Whether the owner can reach the service's ports on this node. */
    COVERAGE_PROBE,         /* Whether the service runs on this node outside the cluster. */
    COVERAGE_TOPIC_COUNT
};
const char *coverage_topic_name(enum coverage_topic topic); /* "files"; stable, for programs. */

enum coverage_outcome {
    COVERAGE_PASSED,
    COVERAGE_FAULT,
    COVERAGE_NOT_POSSIBLE, /* The check applies, but could not be made. This narrows the claims. */
    COVERAGE_NOT_NEEDED,   /* There is nothing to check. */
    COVERAGE_OUTCOME_COUNT
};
const char *coverage_outcome_name(enum coverage_outcome outcome); /* "not-possible"; stable. */

enum { COVERAGE_TEXT_BYTES_MAX = 500 };

struct coverage_entry {
    enum coverage_outcome outcome;
    uint64_t noted_ms; /* By clock_boot_ms(). */
    char *text;        /* Owned by the coverage; never NULL. */
};

struct coverage *coverage_new(void);
void coverage_free(struct coverage *c);

/* In all functions below, `c` may be NULL, and then has no notes. */

/* Note the outcome of a check that has just ended, in place of the last one. `text` says what was
 * checked ("193 files"), what is wrong, or why the check was not possible. It is a clause that any
 * user with read access may see. It is copied and cut to its limit, and may be NULL. */
void coverage_note(struct coverage *c, uint64_t resource, enum coverage_topic topic,
                   enum coverage_outcome outcome, const char *text);
/* Get the latest note; NULL: there is none. Borrowed until the next change of `c`. */
const struct coverage_entry *coverage_find(const struct coverage *c, uint64_t resource,
                                           enum coverage_topic topic);
/* Drop a note that no longer holds, so that its check counts as not yet made. */
void coverage_forget(struct coverage *c, uint64_t resource, enum coverage_topic topic);
/* Drop the notes of the resources that `cluster` does not have. */
void coverage_forget_deleted(struct coverage *c, const struct cluster *cluster);

#endif
