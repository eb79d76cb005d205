/* Reads and writes what the copies share. All of it is attributes, whose names end with the name
 * of the set's resource:
 *
 *   postgresql-NAME       of the cluster: the record
 *   holdfast-secret-NAME  of the cluster: the password of REPLICATION_USER
 *   wal-reached-NAME      of the cluster: how far the primary's WAL went a few seconds ago
 *   copy-NAME             of a node: its report
 *   master-NAME           of a node: its score
 *   accept-loss-NAME      of a node, from the operator: forces a promotion
 *
 * Each write is conditional on the value in the last view, so one that arrives late does no harm. A
 * view always includes this driver's earlier writes. Blocks, for two seconds at most. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_CLUSTER_H
#define HOLDFAST_RESOURCES_POSTGRESQL_CLUSTER_H

#include "resources/types/postgresql/instance.h"

#define RECORD_PREFIX "postgresql-"
#define CONSENT_PREFIX "accept-loss-"

/* Get a new view and the newest properties from this node's replica, and empty `in->arena`. Returns
 * false if there is none now; `in->view` is then empty. */
bool cluster_read(struct instance *in);
/* Return whether the last cluster_read() has found something that it does not understand. */
bool cluster_record_is_damaged(void);
/* Return whether the view differs from the one before it in more than its index. */
bool cluster_has_changed(void);

/* Each write returns true once the value is committed, and updates the view. Otherwise the value
 * may still be committed later. Only the record is written again if it has not changed. */
bool cluster_write_record(struct instance *in, struct record r);
bool cluster_write_password(struct instance *in, const char *password);
bool cluster_write_report(struct instance *in);
bool cluster_write_score(struct instance *in, unsigned score); /* 0: none. */
/* Commit the primary's WAL position (0: none), and keep the view. A node whose disk hangs would
 * never apply the write, and a driver without a view cannot detect that its server hangs, too. */
bool cluster_write_primary_position(struct instance *in, uint64_t position);
/* Delete this copy's score and report, if the cluster answers. */
void cluster_delete_score_and_report(struct instance *in);
void cluster_delete_consent(struct instance *in);

/* Get the `fenced` of this copy's published report, which may be from a former driver. */
uint64_t cluster_published_promise(struct instance *in);
/* Get a position that a primary has flushed on this copy's timeline; 0 if none is known. */
uint64_t cluster_primary_position(struct instance *in);

#endif
