/* Tests and releases shared disks. The called node directs the work, and finishes it even if the
 * caller goes away. Loop thread. */
#ifndef HOLDFAST_NODE_CALLS_DISKS_DISKS_H
#define HOLDFAST_NODE_CALLS_DISKS_DISKS_H

#include "groupmgr/groupmgr.h"
#include "node/calls/server/request.h"

/* These serve disk.test, disk.release and peer.disk_step. */
void disk_test_serve(const struct request *r);
void disk_release_serve(const struct request *r);
void run_disk_action_for_peer(const struct request *r);

struct disk_job;

/* Make a job to release the disk reservation of the resource that `cmd` deletes; NULL: no disk. */
struct disk_job *disk_release_job_for_deletion(const struct request *r, const struct command *cmd);
/* Release the deleted resource's disk, unless another resource needs it. Takes `j`. `done` may be
 * called before the function returns; its `warning` is NULL unless the release has failed. */
typedef void (*disk_deletion_done)(const char *warning, void *data);
void disk_release_after_deletion(struct disk_job *j, disk_deletion_done done, void *data);
void disk_job_free(struct disk_job *j); /* NULL is fine. */

#endif
