/* What the type and options of a mount imply. The replicated state decides by these functions, so
 * another result needs a new functional level. */
#ifndef HOLDFAST_BASE_MOUNT_OPTIONS_H
#define HOLDFAST_BASE_MOUNT_OPTIONS_H

#include <string.h>

/* Return whether the comma-separated `list` contains `word`. */
static inline bool list_has(const char *list, const char *word)
{
    for (size_t len; *list != '\0'; list += len + (list[len] == ',')) {
        len = strcspn(list, ",");
        if (len == strlen(word) && strncmp(list, word, len) == 0)
            return true;
    }
    return false;
}

static inline bool mount_options_are_bind(const char *options)
{
    return list_has(options, "bind") || list_has(options, "rbind");
}

/* If the mount options have both `ro` and `rw`, mount(8) obeys the last one. */
static inline bool mount_options_are_read_only(const char *list)
{
    bool read_only = false;

    for (size_t len; *list != '\0'; list += len + (list[len] == ',')) {
        len = strcspn(list, ",");
        if (len == 2 && (strncmp(list, "ro", len) == 0 || strncmp(list, "rw", len) == 0))
            read_only = list[1] == 'o';
    }
    return read_only;
}

/* Return whether a mount of this type and these options can write to shared storage. */
static inline bool mount_needs_disk_fencing(const char *type, const char *options)
{
    return !mount_options_are_read_only(options) && !mount_options_are_bind(options) &&
           !list_has("tmpfs,ramfs,iso9660,squashfs,erofs", type);
}

#endif
