/* Maintains a VM's former StatePath values (state_paths.h). The caller calls digest_touch(). */
#ifndef HOLDFAST_GROUPMGR_STATE_STATE_PATH_LIST_H
#define HOLDFAST_GROUPMGR_STATE_STATE_PATH_LIST_H

#include "groupmgr/state/fields.h"
#include "groupmgr/state/record.h"
#include "groupmgr/state/snapshot/state_paths.h"

/* Give the VM `r` its resource_guest_directory(). */
void state_paths_name_directory(const struct cluster *c, struct resource_record *r);
void state_paths_add(struct resource_record *r);
/* Update the remembered StatePath values after `r` has left the state `from`. */
void state_paths_on_state_change(struct resource_record *r, enum resource_state from);
void state_paths_forget(struct resource_record *r);

void state_paths_write(const struct resource_record *r, struct field_writer *w);
void state_paths_read(struct field_reader *reader, struct resource_record *r);

#endif
