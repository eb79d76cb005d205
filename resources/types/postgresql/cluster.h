/* Reads and writes the state that the PostgreSQL instances share. It consists of attributes, whose
 * names end with the name of the set's resource:
 *
 *   postgresql-NAME       of the cluster: the replication record (state.h)
 *   holdfast-secret-NAME  of the cluster: the password of REPLICATION_USER
 *   wal-reached-NAME      of the cluster: how far the primary's WAL went a few seconds ago
 *   wal-needed-NAME       of the cluster: the WAL that the copies still need (retention.h)
 *   wal-archive-NAME      of the cluster: the WAL that the archive lacks (archive_ledger.h)
 *   accept-archive-gap-NAME  of the cluster, from the operator: gives that WAL up
 *   served-NAME           of the cluster: what clients meet at the primary (served/profile.h)
 *   timeline-taken-NAME   of the cluster: the number that promotions skip (timelines.h)
 *   copy-NAME             of a node: its instance's status
 *   master-NAME           of a node: its promotion score
 *   accept-loss-NAME      of a node, from the operator: forces a promotion
 *
 * Each write is conditional on the value in the last view, so one that arrives late does no harm. A
 * view always includes this driver's earlier writes. Blocks, for two seconds at most. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_CLUSTER_H
#define HOLDFAST_RESOURCES_POSTGRESQL_CLUSTER_H

#include "base/copy_report.h"
#include "resources/types/postgresql/instance.h"

#define RECORD_PREFIX "postgresql-"
#define GAP_CONSENT_PREFIX "accept-archive-gap-"
#define SERVED_PREFIX "served-"
#define NEEDED_PREFIX "wal-needed-"
#define ARCHIVE_PREFIX "wal-archive-"
#define TAKEN_PREFIX "timeline-taken-"

/* Reload cluster state and properties from the local holdfastd, and empty `in->arena`. Returns
 * false if they are unavailable now; `in->view` is then empty. */
bool cluster_read_state(struct instance *in);
/* Return whether the last cluster_read_state() found a replication record that it cannot parse. */
bool cluster_record_is_damaged(void);
/* Return whether the cluster state differs from the previous read in more than its log index. */
bool cluster_state_has_changed(void);

/* Each write returns true once the value is committed, and updates `in->view`. After false the
 * value may still be committed. Unchanged values are skipped, except the replication record. */
bool cluster_write_replication_record(struct instance *in, struct record r);
bool cluster_write_password(struct instance *in, const char *password);
bool cluster_publish_own_status(struct instance *in);
bool cluster_write_score(struct instance *in, unsigned score); /* 0 deletes the promotion score. */
/* Delete the score of the record's primary, which must run. Does not reload the cluster state. */
bool cluster_delete_score_of_primary(struct instance *in);
/* Commit the primary's WAL position (0: none) without reloading the cluster state. A node whose
 * disk hangs never applies the write, and without that state the driver cannot detect a hang. */
bool cluster_write_primary_position(struct instance *in, uint64_t position);
/* Read and write another attribute of the cluster; "": none. The write does not reload, either. */
const char *cluster_get_note(struct instance *in, const char *prefix);
bool cluster_write_note(struct instance *in, const char *prefix, const char *value);
/* Delete this instance's promotion score and status attributes, if the cluster answers. */
void cluster_delete_score_and_status(struct instance *in);
void cluster_delete_data_loss_consent(struct instance *in);

/* Get this copy's published status, which a former driver may have written. */
struct copy_report cluster_get_own_status(struct instance *in);
/* Get a WAL position that a primary has flushed on this instance's timeline; 0: none is known. */
uint64_t cluster_primary_position(struct instance *in);
/* Like cluster_primary_position(), for any timeline of this instance's lineage. */
uint64_t cluster_newest_position(struct instance *in);
/* Format the command that deletes an attribute of the cluster, for a message. */
const char *cluster_delete_command(struct instance *in, const char *prefix);

#endif
