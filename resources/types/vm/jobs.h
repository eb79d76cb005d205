/* The jobs that libvirt runs on the guest for somebody else, such as a backup. They lock the guest.
 *
 * libvirt sends no event when a job begins, and its calls about jobs wait for the job that they ask
 * about. But it records each job in the guest's status file, from which it recovers after a
 * restart. So that file is read instead, which also works while libvirtd hangs or is down. */
#ifndef HOLDFAST_RESOURCES_VM_JOBS_H
#define HOLDFAST_RESOURCES_VM_JOBS_H

#include "resources/types/vm/guest.h"

/* Lock or unlock the held guest, and have wake() called when its jobs may have changed. Returns the
 * lock's reason, which lives as long as the call; NULL: it is not locked. Main thread only. */
const char *jobs_report_lock(struct guest *g);
/* Get the path of the guest's status file. It lives as long as the call. Main thread only. */
const char *jobs_file(const struct guest *g);
/* Ask libvirt to abort the jobs in that file. Returns whether there were any. Some jobs ignore the
 * request, and the others take a moment to stop. Blocks while libvirt is busy. Any thread. */
bool jobs_abort(virDomainPtr domain, const char *file);

#endif
