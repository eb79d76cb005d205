#include "node/checks/root_risks/paths.h"

#include <endian.h>
#include <fcntl.h>
#include <grp.h>
#include <limits.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

enum { LINKS_MAX = 40, ACL_ENTRIES_MAX = 128, FILE_BYTES_MAX = 1 << 20 };

bool user_is_root(const char *user)
{
    return user[0] == '\0' || strcmp(user, "root") == 0 || strcmp(user, "0") == 0;
}

/* A Debian that was upgraded from an old release gives /usr/local to the empty group `staff`. */
static bool group_has_other_users(gid_t id)
{
    struct group entry, *found = NULL;
    char buffer[1024];

    if (id == 0)
        return false;
    getgrgid_r(id, &entry, buffer, sizeof buffer, &found);
    return found == NULL || strcmp(found->gr_name, "staff") != 0 || found->gr_mem[0] != NULL;
}

/* With an ACL, the group's write bit is only the mask of the ACL's entries. */
static bool group_bit_admits_other_users(const char *path, gid_t group)
{
    struct {
        struct posix_acl_xattr_header header;
        struct posix_acl_xattr_entry entries[ACL_ENTRIES_MAX];
    } acl;
    ssize_t len = lgetxattr(path, "system.posix_acl_access", &acl, sizeof acl);

    if (len < (ssize_t)sizeof acl.header)
        return group_has_other_users(group);
    for (size_t i = 0; i < ((size_t)len - sizeof acl.header) / sizeof acl.entries[0]; i++) {
        unsigned tag = le16toh(acl.entries[i].e_tag), id = le32toh(acl.entries[i].e_id);

        if ((le16toh(acl.entries[i].e_perm) & ACL_WRITE) != 0 &&
            ((tag == ACL_USER && id != 0) || (tag == ACL_GROUP && group_has_other_users(id)) ||
             (tag == ACL_GROUP_OBJ && group_has_other_users(group))))
            return true;
    }
    return false;
}

static bool others_can_write(const char *path, const struct stat *file)
{
    return file->st_uid != 0 || (file->st_mode & S_IWOTH) != 0 ||
           ((file->st_mode & S_IWGRP) != 0 && group_bit_admits_other_users(path, file->st_gid));
}

struct walk {
    const char *reached; /* The part that has been followed, without links; "" is the root. */
    char *rest;          /* The part that is still to be followed; NULL: none. */
    const char *writable;
    unsigned links;
    bool must_not_appear; /* Whether it counts that another user can create a missing entry. */
    struct arena *a;
};

static bool follow_link(struct walk *w, const char *link)
{
    char target[PATH_MAX];
    ssize_t len = readlink(link, target, sizeof target);

    if (len <= 0 || ++w->links > LINKS_MAX)
        return false;
    w->rest = arena_printf(w->a, "%.*s/%s", (int)len, target, w->rest != NULL ? w->rest : "");
    w->reached = target[0] == '/' ? "" : w->reached;
    return true;
}

/* Go on to the entry `name`; returns false if it is missing. In a sticky directory such as /tmp,
 * only the owners of an entry and of the directory can replace the entry. */
static bool enter(struct walk *w, const char *name)
{
    const char *directory = w->reached[0] != '\0' ? w->reached : "/";
    const char *path = arena_printf(w->a, "%s/%s", w->reached, name);
    struct stat parent, entry;

    if (lstat(directory, &parent) != 0 || !S_ISDIR(parent.st_mode))
        return false;
    bool exists = lstat(path, &entry) == 0;

    if (others_can_write(directory, &parent)) {
        if (parent.st_uid != 0 || (parent.st_mode & S_ISVTX) == 0 ||
            (!exists && w->must_not_appear))
            w->writable = directory;
        else if (exists && entry.st_uid != 0)
            w->writable = path;
    }
    if (exists && S_ISLNK(entry.st_mode))
        return follow_link(w, path);
    w->reached = path;
    return exists;
}

/* Returns whether the path leads to a file. */
static bool walk_to_end(struct walk *w)
{
    for (const char *name; (name = strsep(&w->rest, "/")) != NULL;) {
        const char *slash = strrchr(w->reached, '/');

        if (strcmp(name, "..") == 0 && slash != NULL)
            w->reached = arena_strndup(w->a, w->reached, (size_t)(slash - w->reached));
        else if (name[0] != '\0' && strcmp(name, ".") != 0 && strcmp(name, "..") != 0 &&
                 !enter(w, name))
            return false;
    }
    return true;
}

static const struct exposure *examine(const char *path, enum path_demand demand,
                                      bool must_not_appear, struct arena *a)
{
    struct walk w = {"", arena_strdup(a, path), .must_not_appear = must_not_appear, .a = a};
    struct stat file;

    if (path[0] != '/')
        return NULL;
    /* Everybody may write to /dev/null, but nobody can read that back. */
    if (walk_to_end(&w) && demand != DEMAND_PATH && lstat(w.reached, &file) == 0 &&
        !S_ISCHR(file.st_mode) && others_can_write(w.reached, &file))
        w.writable = w.reached;
    if (w.writable == NULL)
        return NULL;
    struct exposure *found = arena_alloc(a, sizeof *found);

    *found = (struct exposure){arena_strdup(a, path), w.writable, demand == DEMAND_PROGRAM};
    return found;
}

const struct exposure *find_exposed_path(const char *path, enum path_demand demand, struct arena *a)
{
    return examine(path, demand, demand != DEMAND_PATH, a);
}

const struct exposure *find_exposed_environment_file(const char *item, enum path_demand demand,
                                                     struct arena *a)
{
    return examine(item + (item[0] == '-'), demand, demand != DEMAND_PATH || item[0] == '-', a);
}

char *read_configuration_file(const char *path, struct arena *a)
{
    struct stat file;
    bool fits = stat(path, &file) == 0 && S_ISREG(file.st_mode) && file.st_size <= FILE_BYTES_MAX;
    char *text = arena_alloc(a, fits ? (size_t)file.st_size + 1 : 1);
    int fd = fits ? open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC) : -1;

    if (fd < 0)
        return text;
    if (read(fd, text, (size_t)file.st_size) < 0)
        text[0] = '\0';
    close(fd);
    return text;
}
