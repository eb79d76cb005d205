/* Findings of unmanaged services: a resource's service runs on a node although the cluster has not
 * started it there. CHECK_UNMANAGED has the findings. They are results whose text
 * is "OPERATION INSTANCE": the resource's `operation` when the search began, and the INSTANCE of
 * resources/types/unmanaged.h. A space and a sentence may follow, which says why the instance was
 * not stopped (node/checks/unmanaged/probes.h). Pure; any thread. */
#ifndef HOLDFAST_NODE_CHECKS_UNMANAGED_UNMANAGED_H
#define HOLDFAST_NODE_CHECKS_UNMANAGED_UNMANAGED_H

#include "groupmgr/groupmgr.h"
#include "node/checks/check_results.h"

/* The texts of CHECK_PROBE. */
#define UNMANAGED_TEXT_ABSENT "the service does not run here"
#define UNMANAGED_TEXT_FOUND "the service runs here outside the cluster's control"
#define UNMANAGED_TEXT_FAILED "its driver failed or timed out"

/* Return whether the cluster runs, starts or stops `r` on its owner. */
bool resource_is_active(const struct resource *r);
/* Return whether node `n` is to search for an unmanaged service of `r`. `r` may be NULL. */
bool unmanaged_is_sought_on(const struct resource *r, const struct node *n);
/* Return whether only the check of an agent or a script can find the service of `r`. */
bool unmanaged_is_probed(const struct resource *r);
/* Return whether `n` may run probes and stops: the cluster has another node that can run groups,
 * and none on the same machine. Containers of one host count as one machine, since they may share
 * processes and files. */
bool unmanaged_node_may_probe(const struct cluster *c, const struct node *n);
/* Return whether an online of `r` on `n` would take over the service that runs there. */
bool unmanaged_can_be_taken_over(const struct resource *r, const struct node *n);
/* Return whether `r` has been started or stopped since the search that made `finding` began. */
bool unmanaged_finding_is_outdated(const struct check_result *finding, const struct resource *r);

/* Build the text of a finding that only `node` can see. `note` may be NULL. The caller frees it. */
char *unmanaged_format_finding(uint64_t operation, uint32_t node, const char *note);
/* Get the sentence that says why the instance was not stopped; NULL if `finding` has none. */
const char *unmanaged_finding_note(const struct check_result *finding);

struct unmanaged_places {
    const struct node *nodes[NODES_MAX];
    unsigned count;
};

/* List the live nodes on which `r` runs unmanaged, by id, but `preferred` first. Of the nodes that
 * share a machine and see one instance, only the first is listed. */
void unmanaged_find_places(const struct cluster *c, const struct check_results *findings,
                           const struct resource *r, uint32_t preferred,
                           struct unmanaged_places *ret);

/* The row CHECK_SEARCH, whose results are the findings of this node's search. Loop thread. */
enum check_need search_need(struct check_job *job, const struct resource *);
void search_run(struct check_job *job, const struct resource *);

#endif
