/* Checks that this node has what a guest's XML refers to, and what libvirt's dry run (dry_run.h)
 * does not look at: files, volumes, networks and host devices. Opens no image, because the guest
 * may run elsewhere. What another resource may provide is not required. Only in a standby check.
 *
 * The functions return whether something is missing, and then have set the driver's answer. */
#ifndef HOLDFAST_RESOURCES_VM_CHECKS_PREREQUISITES_H
#define HOLDFAST_RESOURCES_VM_CHECKS_PREREQUISITES_H

#include "base/format/xml.h"
#include "resources/types/vm/guest.h"

/* `mode` is that of access(). An empty or relative path passes. */
bool report_if_file_missing(const struct driver *d, const char *what, const char *path, int mode);
bool report_if_prerequisite_missing(const struct guest *g, const struct xml *domain);

#endif
