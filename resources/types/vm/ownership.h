/* Manages the ownership of the image files that a guest writes.
 *
 * libvirt gives them to the guest's user at a start, and to root when it finds the guest gone. A
 * former owner may find that long after the failover, and NFS checks the permission of each write.
 * So the driver gives the files to the guest's user, and asks libvirt to leave them alone. Block
 * devices are not concerned: each node has its own device files. Any thread. */
#ifndef HOLDFAST_RESOURCES_VM_OWNERSHIP_H
#define HOLDFAST_RESOURCES_VM_OWNERSHIP_H

#include <sys/types.h>

#include "base/format/xml.h"
#include "resources/types/vm/connection.h"

struct ownership {
    uid_t user; /* The guest's user; 0: no ownership change is needed or possible. */
    gid_t group;
};

/* Get the user to whom libvirt would give the domain's files. */
struct ownership get_domain_uid_and_gid(virConnectPtr connection, const struct xml *domain);
/* Get the file that the guest writes for a <disk>; "" if there is none. */
const char *ownership_image_path(virConnectPtr connection, const struct xml *disk);
bool ownership_relabel_is_off(const struct xml *disk);
/* Make sure that the guest's user can write the file. Returns false if that is not achieved. */
bool ownership_grant_write(const struct ownership *o, const char *path);
/* Give the images to the guest's user, and edit the XML so that libvirt does not relabel them. */
void chown_guest_images(virConnectPtr connection, const struct ownership *o, struct xml *domain);

#endif
