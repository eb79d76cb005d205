/* What the record of checks (check_record.h) says about the next failover. These functions count
 * only the nodes that are up, and `rec` may be null. */
#ifndef HOLDFAST_NODE_CHECKS_EVIDENCE_H
#define HOLDFAST_NODE_CHECKS_EVIDENCE_H

#include "groupmgr/groupmgr.h"
#include "node/checks/check_record.h"

/* Get the fault that node `by` has found with node `about`; null if there is none. */
const struct check_result *evidence_find_fault(const struct check_record *rec, enum check_id check,
                                               uint32_t by, uint32_t about);
/* Get a fault of the connections that the other nodes would need after the loss of `lost`. */
const struct check_result *evidence_against_election(const struct check_record *rec,
                                                     const struct cluster *c, uint32_t lost);

enum fencing_outlook {
    FENCING_OUTLOOK_WORKS,      /* Or nothing is known. */
    FENCING_OUTLOOK_SOME_NODES, /* All devices answer some nodes, but not all nodes. */
    FENCING_OUTLOOK_FALLBACK,   /* A device answers no node, but another level works. */
    FENCING_OUTLOOK_FAILS,
};
/* Get whether the node `target` could be fenced, and the fault that says most about it. */
enum fencing_outlook evidence_on_fencing(const struct check_record *rec, const struct cluster *c,
                                         uint32_t target, const struct check_result **ret_fault);

/* Get a node that has yet to make one of the checks up to CHECK_RESOURCES; null if none has. */
const struct node *evidence_find_gap(const struct check_record *rec, const struct cluster *c,
                                     enum check_id *ret_check);
/* Write a map with the age of each of those checks on `node`, or nil. */
void evidence_write_ages(const struct check_record *rec, uint32_t node, struct sink *s);

/* In place of a resource's id: why the node could not be fenced, and why the others might elect no
 * leader without it. */
#define LOSS_UNFENCED UINT64_MAX
#define LOSS_CUT_OFF (UINT64_MAX - 1)

/* Get what a prediction needs to know: the defects with which a start would fail, and the losses of
 * nodes that would go wrong. Release the list, which is sorted. */
struct check_results evidence_predict_faults(const struct check_record *rec,
                                             const struct cluster *c);
/* Get a digest of such a list that ignores its texts. Pure. */
uint64_t evidence_digest_faults(const struct check_results *faults);
/* Get a sorted copy of `defects`, which may be null, with the starts that were refused. Pure. */
struct check_results evidence_add_refused_starts(const struct check_results *defects,
                                                 const struct cluster *c);

#endif
