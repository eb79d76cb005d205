/* Runs the stop for a stale start note (resources/guardian/cleanup/start_note.h) in confinement.h.
 *
 * Invariant: that stop acts only on this machine. The resource usually runs on another node by
 * then, and a stop command may release a cloud address, or remove a file on shared storage. So it
 * gets neither other hosts nor shared storage, and does not run where it cannot be confined. */
#ifndef HOLDFAST_RESOURCES_DRIVER_STOP_AFTER_BOOT_H
#define HOLDFAST_RESOURCES_DRIVER_STOP_AFTER_BOOT_H

#include "resources/guardian/cleanup/start_note.h"

/* Like start_note_stop_main(), but `stop` runs in a confined child process. */
int stop_after_boot_main(const char *stale_path, start_note_stop stop);

#endif
