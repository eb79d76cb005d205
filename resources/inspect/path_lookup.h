/* Looks up paths for a process that must survive whatever they lead to, and remembers the results.
 *
 * A path is resolved one name at a time, against the mount table. So a lookup never triggers an
 * automount, and never enters the group's storage. Before it enters a file system that depends on a
 * server, a child process tries that, so a hanging one is reported. A local disk that hangs does
 * block. One thread. */
#ifndef HOLDFAST_RESOURCES_INSPECT_PATH_LOOKUP_H
#define HOLDFAST_RESOURCES_INSPECT_PATH_LOOKUP_H

#include <sys/types.h>

#include "resources/guardian/cleanup/mount_table.h"
#include "resources/inspect/description.h"

struct found_mount {
    const struct mount_entry *entry;
    bool is_shared, is_in_memory, is_noexec;
    bool is_from_outside; /* A bind mount, as into a container, whose origin cannot be seen. */
};

/* Owned by the lookup. */
struct found_path {
    const char *path; /* Without links. If it is missing or broken: the topmost path that is. */
    enum path_kind kind;
    const char *target; /* Of a symbolic link; otherwise NULL. */
    const struct found_path *parent;
    const struct found_mount *mount;
    const char *closed_directory; /* As in struct path_facts. */
    mode_t mode;
    uid_t uid;
    gid_t gid;
    uint64_t inode, size;
    uint64_t modified_ms, changed_ms;
    uint64_t born_ms; /* 0 if the file system does not know. */
    uint64_t stamp;   /* Changes whenever the file does. */
};

enum { TRAIL_LINKS_MAX = 40 };
/* The symbolic links that a lookup has followed. */
struct link_trail {
    const struct found_path *links[TRAIL_LINKS_MAX];
    unsigned count;
};

enum fstab_entry { FSTAB_NONE, FSTAB_AT_BOOT, FSTAB_ON_DEMAND };

struct path_lookup;

/* `dir` takes the lock files of the children that try file systems. */
struct path_lookup *path_lookup_new(const char *dir);
void path_lookup_free(struct path_lookup *l);
/* Treat the strings of the array `directories` as the group's storage from now on; NULL: none. */
void path_lookup_set_storage(struct path_lookup *l, const struct value *directories);

/* Follow the absolute `path` to its end. Never returns NULL. */
const struct found_path *path_lookup(struct path_lookup *l, const char *path);
/* Like path_lookup(), and append the links on the way to `trail`. */
const struct found_path *path_lookup_trail(struct path_lookup *l, const char *path,
                                           struct link_trail *trail);
enum fstab_entry path_lookup_fstab(struct path_lookup *l, const char *mount_point);

/* Get an O_PATH descriptor of `path`, or -1 and errno. No link is followed: one on the way gives
 * ELOOP. Opening a device can have an effect, and a user may replace a file at any moment. So pin
 * a file first, then check its type, and then open it through /proc/self/fd. */
int path_pin(const char *path);
/* Open a regular file or directory for reading, without changing its access time where that is
 * permitted. Returns -1 if something else has taken its place since the lookup. */
int found_path_open(const struct found_path *f);

struct directory_entry {
    const char *name;
    unsigned char type; /* DT_REG and so on, or DT_UNKNOWN. */
};
/* Get at most `max` entries of a directory, sorted by name and ended by a NULL name. Returns NULL
 * if the directory cannot be read. */
const struct directory_entry *found_path_list(const struct found_path *f, unsigned max,
                                              struct arena *a);
const char *found_path_child(const struct found_path *directory, const char *name, struct arena *a);

#endif
