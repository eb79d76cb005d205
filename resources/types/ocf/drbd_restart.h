/* Lets a DRBD copy be promoted after a restart without its peer, as after a lease expiry.
 *
 * DRBD then knows its disk only as Consistent, and by default the agent gives such a disk no score.
 * The group would wait for a peer that may be dead. But a disk that was UpToDate at its stop has
 * all acknowledged writes, unless its node is marked as outdated. So the driver records that fact,
 * and then has the agent give a Consistent disk its lowest score.
 *
 * The record is void after a boot, since the disk may have failed unmarked just before a crash. It
 * is also void after a forced recovery of the cluster, which may have lost the mark.
 *
 * Both functions do nothing unless the resource is a copy of the agent drbd. They block, and set
 * `was_up_to_date` of the instance. */
#ifndef HOLDFAST_RESOURCES_OCF_DRBD_RESTART_H
#define HOLDFAST_RESOURCES_OCF_DRBD_RESTART_H

#include "resources/types/ocf/actions.h"

/* The agent's default, except for the first number: the score of a Consistent disk. */
#define DRBD_RESTART_SCORES "OCF_RESKEY_adjust_master_score=5 10 1000 10000"

/* Before each demote and stop: record whether the disk is UpToDate. */
void drbd_restart_record_disk(struct instance *in);
/* Before a start and each check: read the record, and delete it once DRBD knows better. */
void drbd_restart_read_record(struct instance *in);

#endif
