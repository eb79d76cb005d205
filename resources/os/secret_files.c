#include "resources/os/secret_files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/magic.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/digest.h"
#include "base/file.h"

#define DIRECTORY "credentials"
#define VALUES "values"

/* For each secret, the file VALUES has this header, the name with a NUL, and the bytes. */
struct head {
    uint32_t name_size, len, is_credential;
};

/* --------------------------------------------------------------------- names */

static bool is_memory_file_system(const char *path)
{
    struct statfs system;

    return statfs(path, &system) == 0 &&
           (system.f_type == TMPFS_MAGIC || system.f_type == RAMFS_MAGIC);
}

/* Check the result with file_is_private_directory() before use: anybody can write /dev/shm. */
static const char *secrets_root_directory(struct arena *a)
{
    if (geteuid() == 0 && (is_memory_file_system("/run") || !is_memory_file_system("/dev/shm")))
        return "/run/holdfast-secrets";
    return arena_printf(a, "/dev/shm/holdfast-secrets-%u", (unsigned)geteuid());
}

static const char *secrets_dir_prefix(const char *dir, struct arena *a)
{
    return arena_printf(a, "%016" PRIx64 "-", digest_bytes(dir, strlen(dir)));
}

const char *secret_files_dir(const char *dir, uint64_t id, struct arena *a)
{
    return arena_printf(a, "%s/%s%" PRIu64, secrets_root_directory(a), secrets_dir_prefix(dir, a),
                        id);
}

const char *credentials_directory(const char *dir, struct arena *a)
{
    return arena_printf(a, "%s/" DIRECTORY, dir);
}

/* ------------------------------------------------------------------- writing */

struct owner {
    uid_t uid; /* -1: leave the file's owner unchanged, as in chown(). */
    gid_t gid;
    mode_t mode;
};

static const struct owner monitor_alone = {(uid_t)-1, (gid_t)-1, 0400};

/* An unknown user gets no access; the start then fails when it switches to that user. */
static struct owner file_owner_for(const struct credentials_reader *r)
{
    const struct passwd *account = r->user != NULL && geteuid() == 0 ? getpwnam(r->user) : NULL;
    struct owner o = monitor_alone;

    if (account != NULL) {
        o.uid = account->pw_uid;
        o.gid = r->gid != NULL ? *r->gid : account->pw_gid;
    }
    o.mode = r->through_mount ? 0444 : 0400;
    return o;
}

static bool write_file(const char *path, const void *bytes, size_t len, const struct owner *o)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0400), error;
    bool written;

    if (fd < 0)
        return false;
    errno = ENOSPC; /* A short write sets no errno. */
    written = write(fd, bytes, len) == (ssize_t)len && fchmod(fd, o->mode) == 0 &&
              fchown(fd, o->uid, o->gid) == 0;
    error = errno;
    close(fd);
    errno = error;
    return written;
}

static bool make_dir(const char *path, mode_t mode, gid_t gid)
{
    return (mkdir(path, 0700) == 0 || errno == EEXIST) && chown(path, (uid_t)-1, gid) == 0 &&
           chmod(path, mode) == 0;
}

/* Write the file VALUES by a rename: its presence says that the secrets directory is complete. */
static bool write_values(const char *dir, const struct secrets *s, struct arena *a)
{
    const char *draft = arena_printf(a, "%s/" VALUES ".new", dir);
    [[gnu::cleanup(bytes_release)]] struct bytes all = BYTES_INIT;
    bool written;

    bytes_reserve(&all, 1);
    for (const struct secret *one = s->first; one != NULL; one = one->next) {
        const struct head head = {(uint32_t)strlen(one->name) + 1, (uint32_t)one->len,
                                  one->is_credential};

        bytes_append(&all, &head, sizeof head);
        bytes_append(&all, one->name, head.name_size);
        bytes_append(&all, one->bytes, one->len);
    }
    written = write_file(draft, all.data, all.len, &monitor_alone) &&
              rename(draft, arena_printf(a, "%s/" VALUES, dir)) == 0;
    explicit_bzero(all.data, all.len);
    return written;
}

static bool write_secrets_dir(const char *dir, const struct secrets *s, const struct owner *o,
                              struct arena *a)
{
    const char *top = secrets_root_directory(a), *directory = credentials_directory(dir, a);

    if ((mkdir(top, 0700) != 0 && errno != EEXIST) || !file_is_private_directory(top) ||
        chmod(top, 0711) != 0)
        return false;
    credentials_remove(dir);
    if (!make_dir(dir, o->gid != (gid_t)-1 ? 0710 : 0700, o->gid) ||
        !make_dir(directory, 0755, (gid_t)-1))
        return false;
    for (const struct secret *one = s->first; one != NULL; one = one->next)
        if (one->is_credential &&
            !write_file(arena_printf(a, "%s/%s", directory, one->name), one->bytes, one->len, o))
            return false;
    return write_values(dir, s, a);
}

bool credentials_write(const char *dir, struct secrets *s, const struct credentials_reader *r)
{
    const struct owner o = file_owner_for(r);
    bool written = write_secrets_dir(dir, s, &o, &s->arena);
    int error = errno;

    if (!written)
        snprintf(s->why, sizeof s->why, "the resource's secrets cannot be written to %s: %s",
                 secrets_root_directory(&s->arena),
                 error == EPERM
                     ? "the path is not a private directory of Holdfast's user; remove it"
                     : strerror(error));
    errno = error;
    return written;
}

/* ------------------------------------------------------------------- reading */

static void parse_values_file(const struct bytes *all, struct secrets *s)
{
    struct head head;

    for (size_t at = 0; all->len - at >= sizeof head; at += (size_t)head.name_size + head.len) {
        const char *name = (const char *)all->data + at + sizeof head;

        memcpy(&head, all->data + at, sizeof head);
        at += sizeof head;
        if (head.name_size == 0 || (uint64_t)head.name_size + head.len > all->len - at ||
            name[head.name_size - 1] != '\0')
            return;
        secrets_add(s, &(struct secret){.name = name,
                                        .bytes = name + head.name_size,
                                        .len = head.len,
                                        .is_credential = head.is_credential != 0});
    }
}

bool credentials_reload(const char *dir, struct secrets *s)
{
    const char *path = arena_printf(&s->arena, "%s/" VALUES, dir);
    [[gnu::cleanup(bytes_release)]] struct bytes all = BYTES_INIT;
    bool loaded = file_is_private_directory(secrets_root_directory(&s->arena)) &&
                  file_load(path, 0, SIZE_MAX, &all);

    if (all.data == NULL)
        return false;
    parse_values_file(&all, s);
    explicit_bzero(all.data, all.len);
    return loaded;
}

/* ------------------------------------------------------------------ removing */

static void remove_directory_with_files(const char *path)
{
    DIR *list = opendir(path);
    const struct dirent *entry;

    if (list == NULL)
        return;
    while ((entry = readdir(list)) != NULL)
        unlinkat(dirfd(list), entry->d_name, 0);
    closedir(list);
    rmdir(path);
}

void credentials_remove(const char *dir)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    if (dir != NULL && file_is_private_directory(secrets_root_directory(&a))) {
        /* Remove this file first: it marks the directory as complete. */
        unlink(arena_printf(&a, "%s/" VALUES, dir));
        remove_directory_with_files(credentials_directory(dir, &a));
        remove_directory_with_files(dir);
    }
}

void credentials_remove_all(const char *dir)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const char *top = secrets_root_directory(&a), *prefix = secrets_dir_prefix(dir, &a);
    DIR *list = file_is_private_directory(top) ? opendir(top) : NULL;
    const struct dirent *entry;

    while (list != NULL && (entry = readdir(list)) != NULL)
        if (strncmp(entry->d_name, prefix, strlen(prefix)) == 0)
            credentials_remove(arena_printf(&a, "%s/%s", top, entry->d_name));
    if (list != NULL)
        closedir(list);
}
