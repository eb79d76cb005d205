/* Shared by the writer and the reader of snapshots. Private to groupmgr. */
#ifndef HOLDFAST_GROUPMGR_SNAPSHOT_H
#define HOLDFAST_GROUPMGR_SNAPSHOT_H

#include "groupmgr/state/fields.h"
#include "groupmgr/state/record.h"

enum { SNAPSHOT_VERSION = 2 };

void node_write(const struct node_record *n, struct sink *s);
void group_write(const struct group_record *g, struct sink *s);
void resource_write(const struct resource_record *r, struct sink *s);
void session_write(const struct session *session, struct sink *s);
void event_write(const struct event *e, struct sink *s);
void fence_device_write(const struct fence_device *d, struct sink *s);
/* Write the fields of a struct settings. */
void settings_fields(const void *object, struct field_writer *w);

#endif
