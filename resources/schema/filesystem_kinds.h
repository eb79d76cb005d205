/* Facts about the kinds of file systems, by their names for mount(8). */
#ifndef HOLDFAST_RESOURCES_FILESYSTEM_KINDS_H
#define HOLDFAST_RESOURCES_FILESYSTEM_KINDS_H

#include <string.h>

#include "base/mount_options.h"

/* Return whether the kernel can stop such a file system at once, as a power cut would. */
static inline bool filesystem_can_shut_down(const char *type)
{
    return list_has("ext4,xfs,f2fs", type);
}

/* Return whether a file system of this type needs `fsck -p` before it is mounted. The others
 * recover when they are mounted, and their fsck is for an administrator. */
static inline bool filesystem_needs_fsck(const char *type)
{
    return list_has("ext2,ext3,ext4,vfat,exfat,jfs", type);
}

/* Return whether a server keeps the file system consistent, however many machines mount it. Without
 * a type, mount(8) takes HOST:/PATH for NFS and //HOST/SHARE for SMB. */
static inline bool filesystem_is_network(const char *type, const char *device)
{
    if (type[0] != '\0')
        return list_has("nfs,nfs4,cifs,smb3,ceph,glusterfs,lustre,9p,virtiofs,fuse.sshfs", type);
    return strncmp(device, "//", 2) == 0 || (device[0] != '/' && strstr(device, ":/") != NULL);
}

static inline bool filesystem_is_nfs(const char *type, const char *device)
{
    return type[0] != '\0' ? list_has("nfs,nfs4", type)
                           : device[0] != '/' && filesystem_is_network(type, device);
}

/* Return whether `device` names a block device by LABEL=, UUID=, PARTLABEL= or PARTUUID=. */
static inline bool device_is_tag(const char *device)
{
    size_t len = strspn(device, "ABCDEFGHIJKLMNOPQRSTUVWXYZ");

    return len > 0 && device[len] == '=';
}

#endif
