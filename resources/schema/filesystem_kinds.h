/* Facts about the kinds of file systems, by their names for mount(8). */
#ifndef HOLDFAST_RESOURCES_FILESYSTEM_KINDS_H
#define HOLDFAST_RESOURCES_FILESYSTEM_KINDS_H

#include <stdbool.h>
#include <string.h>

/* Return whether `word` is one of the words of `list`, which commas separate. */
static inline bool list_has(const char *list, const char *word)
{
    for (size_t len; *list != '\0'; list += len + (list[len] == ',')) {
        len = strcspn(list, ",");
        if (len == strlen(word) && strncmp(list, word, len) == 0)
            return true;
    }
    return false;
}

/* Return whether the kernel can stop such a file system at once, as a power cut would. */
static inline bool kind_shuts_down(const char *type)
{
    return list_has("ext4,xfs,f2fs", type);
}

/* Return whether such a file system wants `fsck -p` before it is mounted. The others recover when
 * they are mounted, and their fsck is for an administrator. */
static inline bool kind_wants_fsck(const char *type)
{
    return list_has("ext2,ext3,ext4,vfat,exfat,jfs", type);
}

/* Return whether a server keeps the file system whole, however many machines mount it. Without a
 * type, mount(8) takes HOST:/PATH for NFS and //HOST/SHARE for SMB. */
static inline bool kind_is_network(const char *type, const char *device)
{
    if (type[0] != '\0')
        return list_has("nfs,nfs4,cifs,smb3,ceph,glusterfs,lustre,9p,virtiofs,fuse.sshfs", type);
    return strncmp(device, "//", 2) == 0 || (device[0] != '/' && strstr(device, ":/") != NULL);
}

static inline bool kind_is_nfs(const char *type, const char *device)
{
    return type[0] != '\0' ? list_has("nfs,nfs4", type)
                           : device[0] != '/' && kind_is_network(type, device);
}

static inline bool options_bind(const char *options)
{
    return list_has(options, "bind") || list_has(options, "rbind");
}

/* Of `ro` and `rw`, mount(8) obeys the last. */
static inline bool options_read_only(const char *list)
{
    bool read_only = false;

    for (size_t len; *list != '\0'; list += len + (list[len] == ',')) {
        len = strcspn(list, ",");
        if (len == 2 && (strncmp(list, "ro", len) == 0 || strncmp(list, "rw", len) == 0))
            read_only = list[1] == 'o';
    }
    return read_only;
}

/* Return whether such a mount can write to storage that other nodes reach. */
static inline bool mount_needs_guard(const char *type, const char *options)
{
    return !options_read_only(options) && !options_bind(options) &&
           !list_has("tmpfs,ramfs,iso9660,squashfs,erofs", type);
}

/* Return whether `device` names a block device by LABEL=, UUID=, PARTLABEL= or PARTUUID=. */
static inline bool device_is_tag(const char *device)
{
    size_t len = strspn(device, "ABCDEFGHIJKLMNOPQRSTUVWXYZ");

    return len > 0 && device[len] == '=';
}

#endif
