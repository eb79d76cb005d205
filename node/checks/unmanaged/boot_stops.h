/* Stops the services that this node's boot may have revived after a crash. For each stale start
 * note (resources/guardian/cleanup/start_note.h), a process runs the service's stop command, until
 * that works or the note is gone. Meanwhile the status shows the note as `stop-after-boot`.
 *
 * The stop needs no quorum, since the other nodes may run the service by now. In maintenance it
 * waits, and so after `cluster release`. A daemon without quorum cannot read its log, so the file
 * DATA/maintenance keeps whether the cluster was in maintenance. Loop thread. */
#ifndef HOLDFAST_NODE_CHECKS_UNMANAGED_BOOT_STOPS_H
#define HOLDFAST_NODE_CHECKS_UNMANAGED_BOOT_STOPS_H

#include "node/checks/standby.h"

struct boot_stops;

/* Reads the data directory. The notes are the results of CHECK_BOOT_STOPS. A text has three lines:
 * the resource's name, why it may still run, and the path of its note. */
struct boot_stops *boot_stops_open(const struct standby_config *config);
void boot_stops_on_state_change(struct boot_stops *b);
void boot_stops_close(struct boot_stops *b);
void boot_stops_free(struct boot_stops *b); /* Call after the event loop has exited. */

#endif
