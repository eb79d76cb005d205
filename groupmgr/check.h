/* Consistency check of the cluster state: conditions that must hold after every command. A snapshot
 * must pass the same check before it is accepted. */
#ifndef HOLDFAST_GROUPMGR_CHECK_H
#define HOLDFAST_GROUPMGR_CHECK_H

struct cluster;

/* Check the consistency of the cluster state: returns the violated condition, or NULL. Works on
 * whatever a snapshot may contain. */
const char *verify_cluster_state(const struct cluster *c);
/* Check the cluster state, and also the caches that are derived from it and are in no snapshot.
 * Returns the violated condition, or NULL. cluster_check() aborts on such a condition. */
const char *verify_cluster_and_caches(const struct cluster *c);

#endif
