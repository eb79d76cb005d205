/* Keeps struct disk_state of a resource. The queries are in groupmgr/disk_fencing.h. */
#ifndef HOLDFAST_GROUPMGR_STATE_DISK_STATE_H
#define HOLDFAST_GROUPMGR_STATE_DISK_STATE_H

#include "groupmgr/disk_fencing.h"
#include "groupmgr/state/fields.h"
#include "groupmgr/state/record.h"

/* Give the group of `r` a key tag if it needs one. Call this when `r` enters a group. */
void disk_assign_group_tag(struct cluster *c, const struct resource_record *r);
/* Set DiskFencing=none on a resource from before DISK_FENCING_LEVEL. */
void disk_migrate(struct cluster *c, struct resource_record *r);
/* Refuse another Device for a locked disk, and a DiskFencing that a reserved disk rules out. */
uint32_t disk_settings_check(const struct resource_record *r, const struct property_list *list,
                             struct reply *reply);
/* Forget the test of a disk that `list` replaces. Call this before `list` is set. */
void disk_on_settings_change(struct resource_record *r, const struct property_list *list);
/* Forget the tests of all disks that the new member `n` may own: they did not cover it. */
void disks_reset_tests_for_node(struct cluster *c, const struct node *n);

/* Store the disk settings for the start of `r` that begins now, after its `budget_ms` was set. */
void disk_record_start(struct cluster *c, struct resource_record *r);
/* Store a REPORT_DISK_GUARD about the present instance. `reason` may be NULL. */
void disk_report(struct cluster *c, struct resource_record *r, uint32_t code, const char *reason);
/* Record that the disk that `r` was started with, or else is set to, may have a reservation. */
void disk_set_reserved(struct cluster *c, struct resource_record *r);
/* Record that the owner has removed the reservation. */
void disk_clear_reserved(struct cluster *c, struct resource_record *r);
/* Return whether `device`, which may be NULL, is a spelling of the Device of `r`. */
bool disk_matches_device(const struct resource *r, const char *device);

void disk_state_write(const struct disk_state *d, struct field_writer *w);
void disk_state_read(struct field_reader *r, struct disk_state *ret);
void disk_state_release(struct disk_state *d);

#endif
