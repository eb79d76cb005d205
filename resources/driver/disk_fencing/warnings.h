/* The warnings of "Physical Disk" and "File System". Some end once their cause is fixed. */
#ifndef HOLDFAST_RESOURCES_DRIVER_DISK_FENCING_WARNINGS_H
#define HOLDFAST_RESOURCES_DRIVER_DISK_FENCING_WARNINGS_H

enum warning_topic { TOPIC_NAME, TOPIC_OUTDATED, TOPIC_FLUSHES, TOPIC_FREE_DISK };

/* Log and show a warning. It is dropped when a file matches the glob `until`; NULL: when the
 * resource stops. */
void warnings_log_and_report(enum warning_topic topic, const char *until, const char *text);
/* Drop the warnings whose glob matches now. Does not block. */
void warnings_drop_resolved(void);

#endif
