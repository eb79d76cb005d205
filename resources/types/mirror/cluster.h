/* Reads and writes the state that the copies of a mirror share. It consists of attributes, whose
 * names end with the name of the set's resource:
 *
 *   mirror-NAME           of the cluster: struct mirror_record
 *   holdfast-secret-NAME  of the cluster: the secret of DRBD's handshake
 *   copy-NAME             of a node: its copy's report (report.h)
 *   master-NAME           of a node: its promotion score
 *   outdated-NAME         of a node: its mark (resources/drbd/marks.h)
 *   accept-loss-NAME      of a node, from the operator: promotes a copy that may be behind
 *   discard-NAME          of a node, from the operator: gives up a diverged copy's writes
 *
 * A view always includes this driver's earlier writes, and each write reloads it. Blocks. */
#ifndef HOLDFAST_RESOURCES_MIRROR_CLUSTER_H
#define HOLDFAST_RESOURCES_MIRROR_CLUSTER_H

#include "resources/schema/given_mirror.h"
#include "resources/types/mirror/instance.h"

/* Fill in the part of `m` that comes from the cluster, and `facts.view`. */
void cluster_read_view(struct mirror *m);

const char *cluster_write_record(struct mirror *m, struct mirror_record record);
/* Give a new mirror its id. This removes the marks that a deleted one of that name has left. */
const char *cluster_create_record(struct mirror *m);
/* Record that the marks are valid in the cluster's present epoch. */
const char *cluster_renew_record(struct mirror *m);
/* Record that the marks are valid in no epoch. */
const char *cluster_void_marks(struct mirror *m);
const char *cluster_create_secret(struct mirror *m);

/* Commit a new value for a mark, or remove it with MARK_NONE. */
const char *cluster_write_own_mark(struct mirror *m, enum drbd_mark mark);
const char *cluster_write_peer_mark(struct mirror *m, enum drbd_mark mark);
const char *cluster_delete_consent(struct mirror *m, const char *prefix);
/* Publish this copy's report, which may be "", and its score. Unchanged values cost nothing. */
const char *cluster_publish(struct mirror *m, const char *report, bool has_score);

#endif
