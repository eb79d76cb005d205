/* What each node has last found out about the things that only a failover needs, and when. The
 * status says that a node "can fail safely" only if this evidence is complete, and has no gaps.
 *
 * A node gathers its own evidence (standby.h, node/calls/validate/standing.h), and sends it to the
 * others. It is no part of the replicated state, and no decision of the cluster depends on it.
 * Times are by clock_boot_ms(). Pure. */
#ifndef HOLDFAST_NODE_CHECKS_EVIDENCE_H
#define HOLDFAST_NODE_CHECKS_EVIDENCE_H

#include "base/value.h"
#include "groupmgr/groupmgr.h"
#include "node/checks/gaps.h"

enum evidence_topic {
    EVIDENCE_CONNECTIONS, /* The node can open new connections to the others. */
    EVIDENCE_FENCING,     /* The fence devices of the others answer it. */
    EVIDENCE_MACHINE,     /* Its watchdog is usable, and its daemon could start again. */
    EVIDENCE_RESOURCES,   /* Its faults are listed apart: standby_missing_prerequisites(). */
    EVIDENCE_TOPIC_COUNT
};
const char *evidence_topic_name(enum evidence_topic topic); /* "connections" */

struct evidence_fault {
    enum evidence_topic topic;
    uint32_t about;    /* The node that cannot be reached or fenced, or that has the fault. */
    bool has_fallback; /* Another fence level works. */
    char *text;        /* Owned. */
};

/* A zeroed struct has no evidence. */
struct node_evidence {
    uint32_t node;
    /* When the oldest check of the topic was made; 0: some check has not been made. */
    uint64_t checked_ms[EVIDENCE_TOPIC_COUNT];
    struct evidence_fault *faults;
    unsigned fault_count;
    struct gaps gaps; /* A part of the topic EVIDENCE_RESOURCES. */
};

void evidence_add_fault(struct node_evidence *e, enum evidence_topic topic, uint32_t about,
                        bool has_fallback, const char *text);
/* Get the fault that `e` (may be NULL) has about a node; NULL: it has none. */
const struct evidence_fault *evidence_find_fault(const struct node_evidence *e,
                                                 enum evidence_topic topic, uint32_t about);
/* Replace one topic of `e` by that of `from`. Returns whether more than its age has changed. */
bool evidence_replace_topic(struct node_evidence *e, enum evidence_topic topic,
                            const struct node_evidence *from);
void evidence_release(struct node_evidence *e);

/* Write the field `evidence`, with ages instead of times. */
void evidence_write(const struct node_evidence *e, uint64_t now_ms, struct sink *s);
/* Replace `e` by what node `id` has written into `map`, which may be malformed. */
void evidence_read(struct node_evidence *e, uint32_t id, const struct value *map, uint64_t now_ms);
/* Write a map with the age of each topic of `e` (may be NULL), or nil. */
void evidence_write_ages(const struct node_evidence *e, uint64_t now_ms, struct sink *s);

/* ------------------------------------------------------------------ all nodes
 * These functions count only the nodes that are up. `all` may be NULL. */

struct evidence {
    struct node_evidence nodes[NODES_MAX + 1]; /* In no order; `node` is 0 in a free entry. */
};

const struct node_evidence *evidence_of(const struct evidence *all, uint32_t node);

struct fault_report {
    const struct evidence_fault *fault; /* NULL: there is none. */
    const struct node *by;
    uint64_t checked_ms;
};

/* Get a fault of the connections that the other nodes would need after the loss of `lost`. */
struct fault_report evidence_against_election(const struct evidence *all, const struct cluster *c,
                                              uint32_t lost);

enum fencing_outlook {
    FENCING_OUTLOOK_WORKS,      /* Or nothing is known. */
    FENCING_OUTLOOK_SOME_NODES, /* All devices answer some nodes, but not all nodes. */
    FENCING_OUTLOOK_FALLBACK,   /* A device answers no node, but another level works. */
    FENCING_OUTLOOK_FAILS,
};
/* Get whether the node `target` could be fenced, and the fault that says most about it. */
enum fencing_outlook evidence_on_fencing(const struct evidence *all, const struct cluster *c,
                                         uint32_t target, struct fault_report *ret);

/* Get a node that lacks evidence, and the topic; NULL: the evidence is complete. */
const struct node *evidence_find_gap(const struct evidence *all, const struct cluster *c,
                                     enum evidence_topic *ret_topic);

#endif
