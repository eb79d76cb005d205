/* Conditions that must hold between the objects after every command. A snapshot is checked by
 * the same list before it is accepted. */
#ifndef HOLDFAST_GROUPMGR_CHECK_H
#define HOLDFAST_GROUPMGR_CHECK_H

struct cluster;

/* Check what must hold between the objects of `c`: returns what is wrong, NULL if nothing is.
 * Works on whatever a snapshot may contain. */
const char *cluster_fault(const struct cluster *c);

#endif
