/* Describes a guest that the cluster does not manage yet, for resources/inspect/discovery/. */
#ifndef HOLDFAST_RESOURCES_VM_DESCRIBE_H
#define HOLDFAST_RESOURCES_VM_DESCRIBE_H

#include "resources/types/vm/guest.h"

/* Print the JSON {name, running, autostart, agent_answers, disks: [{name, path, writable}]} of the
 * guest that Domain names, or {} if libvirt has none. `path` is "" for a disk on a server. Prints
 * nothing if libvirt does not answer. */
void describe_foreign_guest(struct guest *g);

#endif
