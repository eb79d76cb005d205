#include "resources/driver/service_use.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/openat2.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include "base/disk_guard.h"
#include "base/file.h"
#include "base/text.h"
#include "resources/driver/claim.h"

#define USES_MOUNT "it uses the shared file system "
#define NAMED_BY ", which "

constexpr unsigned FILES_MAX = 8;
constexpr unsigned FILE_BYTES_MAX = 32 << 10;
constexpr unsigned DESCRIPTORS_MAX = 256;
/* System files that list the directories of all users or mounts, not those of one service. */
static const char system_tables[] = "/etc/passwd /etc/fstab /etc/mtab /etc/exports";
static const char word_ends[] = " \t\r\n\"'`;,:=()<>|&[]{}";

/* A root file system on a server belongs to its node alone. */
static bool is_shared(const struct mount_entry *m)
{
    return m != nullptr && mount_is_shared_storage(m) && strcmp(m->point, "/") != 0;
}

void service_use_init(struct service_use *u, struct arena *a)
{
    *u = (struct service_use){.arena = a, .source = ""};
    mount_table_read(AT_FDCWD, "/proc/self/mountinfo", a, &u->mounts);
    for (size_t i = 0; i < u->mounts.count; i++)
        u->is_exposed |= is_shared(&u->mounts.entries[i]);
}

void service_use_mark_new_disks(struct service_use *u, const struct mount_table *before)
{
    for (struct mount_entry *m = u->mounts.entries; m < u->mounts.entries + u->mounts.count; m++) {
        bool is_new = !m->read_only && text_starts_with(m->source, "/dev/");

        for (size_t i = 0; is_new && i < before->count; i++)
            is_new = before->entries[i].device != m->device;
        if (is_new && !claim_is_locked(arena_printf(u->arena, CLAIM_MOUNT, m->point)))
            m->role = MOUNT_HELD; /* add_path() counts the use of such a mount. */
    }
}

void service_use_add_reason(struct service_use *u, const char *why)
{
    if (u->why == nullptr)
        u->why = why;
}

void service_use_add_server(struct service_use *u, const char *why)
{
    if (u->flags == 0)
        u->why = why;
    u->flags = DISK_FLAG_FILE_SERVER;
}

static void add_engine_client(struct service_use *u, const char *client)
{
    u->client = arena_strdup(u->arena, client);
    service_use_add_reason(u, "only a command can stop the container that it runs");
}

/* ---------------------------------------------------------------------- paths */

/* Add the use of an absolute path, and get the mount that it lies on; null: none is known. */
static const struct mount_entry *add_path(struct service_use *u, const char *path)
{
    const struct mount_entry *m = mount_table_containing(&u->mounts, path);

    if (m != nullptr && m->role == MOUNT_HELD)
        service_use_add_reason(u, arena_printf(u->arena, SERVICE_HAS_MOUNTED "%s", m->source));
    if (m == nullptr || !is_shared(m) || u->flags != 0)
        return m;
    const char *why = arena_printf(u->arena, USES_MOUNT "%s%s", m->point, u->source);

    if (claim_is_locked(arena_printf(u->arena, CLAIM_MOUNT, m->point)))
        service_use_add_reason(u, why);
    else
        service_use_add_server(u, why);
    return m;
}

const char *service_use_mount_of_reason(const char *why, struct arena *a)
{
    if (why == nullptr || !text_starts_with(why, USES_MOUNT))
        return nullptr;
    const char *point = why + strlen(USES_MOUNT), *end = strstr(point, NAMED_BY);

    return end != nullptr ? arena_strndup(a, point, (size_t)(end - point)) : point;
}

static bool read_link(int at, const char *name, char ret[PATH_MAX])
{
    ssize_t len = readlinkat(at, name, ret, PATH_MAX - 1);

    ret[len > 0 ? len : 0] = '\0';
    return ret[0] == '/';
}

/* `path` is the name of the file that `link` opens. */
static void add_file_contents(struct service_use *u, const char *link, const char *path)
{
    int fd = open(link, O_RDONLY | O_NONBLOCK | O_CLOEXEC);

    if (fd < 0)
        return;
    struct iovec into = {arena_alloc(u->arena, FILE_BYTES_MAX + 1), FILE_BYTES_MAX};
    ssize_t len = preadv2(fd, &into, 1, 0, RWF_NOWAIT);

    if (len < 0 && errno == EOPNOTSUPP) /* As on tmpfs. */
        len = readv(fd, &into, 1);
    close(fd);
    u->files_read++;
    if (len <= 0 || memchr(into.iov_base, '\0', (size_t)len) != nullptr)
        return;
    const char *outer = u->source;

    u->source = arena_printf(u->arena, NAMED_BY "%s names", path);
    for (char *rest = into.iov_base, *line; (line = strsep(&rest, "\n")) != nullptr;) {
        char *comment = strstr(line, " # ");

        if (comment != nullptr)
            *comment = '\0';
        if (strchr("#;", line[strspn(line, " \t")]) == nullptr)
            service_use_add_text(u, line);
    }
    u->source = outer;
}

static int open_if_cached(const char *path, int flags)
{
    struct open_how how = {.flags = (unsigned)flags | O_PATH | O_CLOEXEC,
                           .resolve = RESOLVE_CACHED};

    return (int)syscall(SYS_openat2, AT_FDCWD, path, &how, sizeof how);
}

/* A lookup fails if it would have to ask a server, but the link that leads there can be read. */
static void add_links_on_path(struct service_use *u, const char *path)
{
    for (const char *end = path; *end != '\0';) {
        char target[PATH_MAX];

        end = strchrnul(end + 1, '/');
        int fd = open_if_cached(arena_strndup(u->arena, path, (size_t)(end - path)), O_NOFOLLOW);

        if (fd < 0)
            return;
        if (read_link(fd, "", target))
            add_path(u, arena_printf(u->arena, "%s%s", target, end));
        close(fd);
    }
}

/* Follow the links of a path, and read the file. What a service has just used is in the kernel's
 * caches, so neither step waits for a disk or a server. */
static void add_named_path(struct service_use *u, const char *path)
{
    char link[32], resolved[PATH_MAX];
    struct stat s;

    if (is_shared(add_path(u, path)) || u->skips_files || path_is_within(path, "/proc") ||
        path_is_within(path, "/sys") || name_is_in_list(path, system_tables))
        return;
    int fd = open_if_cached(path, 0);

    if (fd < 0) {
        add_links_on_path(u, path);
        return;
    }
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    const struct mount_entry *m =
        read_link(AT_FDCWD, link, resolved) ? add_path(u, resolved) : nullptr;

    if (m != nullptr && u->files_read < FILES_MAX && !text_starts_with(m->type, "fuse") &&
        !mount_is_shared_storage(&(struct mount_entry){.type = m->type, .source = m->source}) &&
        fstat(fd, &s) == 0 && S_ISREG(s.st_mode) && s.st_size <= FILE_BYTES_MAX)
        add_file_contents(u, link, path);
    close(fd);
}

void service_use_add_text(struct service_use *u, const char *text)
{
    for (const char *at = text; u->is_exposed && u->flags == 0 && *at != '\0';) {
        size_t len = strcspn(at, word_ends);

        /* A URL such as sqlite:///srv/db has more than one slash. */
        for (; len > 1 && at[0] == '/' && at[1] == '/'; len--)
            at++;
        if (at[0] == '/' && len > 1)
            add_named_path(u, arena_strndup(u->arena, at, len));
        at += len + strspn(at + len, word_ends);
    }
}

void service_use_add_properties(struct service_use *u, const struct value *properties)
{
    for (uint32_t i = 0; properties != nullptr && i < properties->len; i++) {
        const struct value *v = &properties->pairs[i].value;

        if (v->type == VALUE_STR)
            service_use_add_text(u, v->str);
        for (uint32_t k = 0; v->type == VALUE_ARRAY && k < v->len; k++)
            if (v->items[k].type == VALUE_STR)
                service_use_add_text(u, v->items[k].str);
    }
}

/* ------------------------------------------------------ commands and processes */

const char *command_container_client(const char *command, struct arena *a)
{
    char *lines = arena_strdup(a, command);

    /* With this option, as in a Quadlet, Podman keeps the container in its caller's cgroup. */
    if (strstr(command, "--cgroups=split") != nullptr)
        return nullptr;
    for (char *words; (words = strsep(&lines, ";&|\n")) != nullptr;) {
        const char *client = nullptr, *former = "";

        for (char *word; (word = strsep(&words, " \t\"'")) != nullptr;) {
            const char *name = strrchr(word, '/') != nullptr ? strrchr(word, '/') + 1 : word;

            if (client != nullptr && word[0] != '\0' && name_is_in_list(word, "run start up"))
                return client;
            if (name[0] != '\0' && name_is_in_list(name, ENGINE_CLIENTS) &&
                !text_starts_with(former, "--")) /* An option's value is no program. */
                client = name;
            former = word;
        }
    }
    return nullptr;
}

void service_use_add_command(struct service_use *u, const char *command)
{
    const char *client = command_container_client(command, u->arena);

    if (client != nullptr)
        add_engine_client(u, client);
    service_use_add_text(u, command);
}

static void add_descriptor(struct service_use *u, int dir, const char *name)
{
    char path[PATH_MAX];
    struct stat s;

    /* The link's own mode says how the file was opened. */
    if (!read_link(dir, name, path) || fstatat(dir, name, &s, AT_SYMLINK_NOFOLLOW) != 0 ||
        (s.st_mode & S_IWUSR) == 0)
        return;
    if (!path_is_within(path, "/dev"))
        add_path(u, path);
    else if (fstatat(dir, name, &s, 0) == 0 && S_ISBLK(s.st_mode))
        service_use_add_reason(u, arena_printf(u->arena, "it writes to the disk %s", path));
}

/* A process may have a file server's directory at another path, as with BindPaths= of systemd. */
static void add_private_mounts(struct service_use *u, pid_t pid)
{
    struct mount_table own;

    if (!mount_table_read(AT_FDCWD, arena_printf(u->arena, "/proc/%d/mountinfo", pid), u->arena,
                          &own))
        return;
    for (const struct mount_entry *m = own.entries; m < own.entries + own.count; m++) {
        if (!is_shared(m) || is_shared(mount_table_at(&u->mounts, m->point)))
            continue;
        for (size_t i = 0; i < u->mounts.count; i++)
            if (u->mounts.entries[i].device == m->device)
                add_path(u, u->mounts.entries[i].point);
    }
}

void service_use_add_process(struct service_use *u, pid_t pid)
{
    char path[PATH_MAX];

    if (file_read_line(arena_printf(u->arena, "/proc/%d/comm", pid), path, sizeof path) &&
        name_is_in_list(path, ENGINE_CLIENTS))
        add_engine_client(u, path);
    if (u->is_exposed)
        add_private_mounts(u, pid);
    if (read_link(AT_FDCWD, arena_printf(u->arena, "/proc/%d/cwd", pid), path))
        add_path(u, path);
    DIR *dir = opendir(arena_printf(u->arena, "/proc/%d/fd", pid));
    const struct dirent *entry;

    if (dir == nullptr)
        return;
    int fd = dirfd(dir);

    for (unsigned i = 0; fd >= 0 && i < DESCRIPTORS_MAX && (entry = readdir(dir)) != nullptr; i++)
        if (isdigit((unsigned char)entry->d_name[0]))
            add_descriptor(u, fd, entry->d_name);
    closedir(dir);
}
