#include "resources/types/vm/record/kept.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text.h"
#include "resources/types/vm/file.h"

struct newest {
    const char *path, *parent, *name;
    uint64_t token, run;
};

/* Return whether the directory `path`, of a guest called `name`, is this guest's. All resources
 * share the monitor's directory, and below level 8 StatePath. */
static bool is_dir_of_guest(const struct guest *g, const char *path, const char *name,
                            const char *uuid)
{
    struct arena *a = &g->driver->call;
    const struct xml *record = read_device_record(path, a);
    bool is_ours = xml_is(record, "resource", arena_printf(a, "%" PRIu64, g->driver->id)) ||
                   (g->directory != nullptr && strstr(path, g->directory) != nullptr);

    if (strcmp(name, g->name) == 0)
        return is_ours || xml_is(record, "resource", "");
    return is_ours && uuid[0] != '\0' && strcasecmp(xml_get(record, "uuid"), uuid) == 0;
}

/* Look for the guest's directories by its name, and also by `uuid` unless that is "". */
static void find_newest_boot_dir(const struct guest *g, const char *uuid, const char *parent,
                                 struct newest *newest)
{
    static const char infix[] = ".kept-";
    struct arena *a = &g->driver->call;
    DIR *directory = opendir(parent);
    const struct dirent *found;

    if (directory == NULL)
        return;
    while ((found = readdir(directory)) != NULL) {
        const char *suffix = strrchr(found->d_name, '.');
        char *at;

        if (suffix == NULL || strncmp(suffix, infix, strlen(infix)) != 0)
            continue;
        uint64_t token = strtoull(suffix + strlen(infix), &at, 10);
        uint64_t run = *at == '-' ? strtoull(at + 1, &at, 10) : 0;
        const char *path = arena_printf(a, "%s/%s", parent, found->d_name);
        const char *name = arena_strndup(a, found->d_name, (size_t)(suffix - found->d_name));

        if (*at == '\0' && (token != newest->token ? token > newest->token : run >= newest->run) &&
            (uuid[0] != '\0' || strcmp(name, g->name) == 0) && is_dir_of_guest(g, path, name, uuid))
            *newest = (struct newest){path, parent, name, token, run};
    }
    closedir(directory);
}

static struct newest find_in_all_dirs(const struct resumption *r, const char *uuid)
{
    struct newest n = {0};

    find_newest_boot_dir(r->guest, uuid, r->guest->driver->dir, &n);
    for (unsigned i = 0; i < r->place_count; i++)
        find_newest_boot_dir(r->guest, uuid, r->places[i].state.dir, &n);
    return n;
}

static const char *find_stray(const struct resumption *r, const char *uuid)
{
    const struct guest *g = r->guest;
    struct arena *a = &g->driver->call;
    const char *path = driver_text(g->driver, "StatePath");
    const char *prefix = arena_printf(a, GUEST_DIRECTORY_PREFIX "%" PRIu64 "-", g->driver->id);
    DIR *directory = opendir(path);
    struct newest n = {};

    if (directory == nullptr)
        return nullptr;
    for (const struct dirent *e; (e = readdir(directory)) != nullptr;)
        if (text_starts_with(e->d_name, prefix) &&
            (g->directory == nullptr || strcmp(e->d_name, g->directory) != 0))
            find_newest_boot_dir(g, uuid, arena_printf(a, "%s/%s", path, e->d_name), &n);
    closedir(directory);
    return n.path;
}

/* The search by UUID reads the records of all guests that share a directory, so it comes second. */
struct kept boot_state_dir_find(const struct resumption *r, const char *uuid)
{
    const struct driver *d = r->guest->driver;
    struct newest n = find_in_all_dirs(r, "");

    if (n.path == NULL && uuid[0] != '\0')
        n = find_in_all_dirs(r, uuid);
    bool is_renamed = n.path != nullptr && strcmp(n.name, r->guest->name) != 0;

    /* STORED(0.5.0): under a monitor of 0.1.0, the directory's name had 0 as its RUN. */
    return (struct kept){.path = n.path,
                         .former_name = is_renamed ? n.name : nullptr,
                         .has_gap = n.token < r->ran_token ||
                                    (n.run != 0 ? n.run < d->last_run : n.parent == d->dir),
                         .stray = n.path == nullptr ? find_stray(r, uuid) : nullptr};
}

/* Before the first run, the resource's id stands for RUN: a later hand-over gets another name. */
const char *boot_state_dir_path(const struct guest *g, const struct value *properties)
{
    struct driver *d = g->driver;
    const char *parent = guest_state_dir(g, properties).dir;

    return arena_printf(&d->call, "%s/%s.kept-%" PRIu64 "-%" PRIu64,
                        parent[0] == '/' ? parent : d->dir, g->name, d->token,
                        d->token != 0 ? d->run : d->id);
}

bool boot_state_dir_move(const char *from, const char *to, struct arena *a)
{
    static const char *const names[] = {KEPT_RECORD, KEPT_BASES,     KEPT_METADATA, KEPT_TPM,
                                        KEPT_NVRAM,  KEPT_HAND_BACK, NULL};
    const char *draft = arena_printf(a, "%s.new", to);

    if (from == NULL)
        return mkdir(to, 0700) == 0 || errno == EEXIST;
    if (rename(from, to) == 0)
        return true;
    if (access(from, F_OK) != 0 || (mkdir(draft, 0700) != 0 && errno != EEXIST))
        return false;
    for (const char *const *name = names; *name != NULL; name++)
        if (!file_copy(arena_printf(a, "%s/%s", from, *name),
                       arena_printf(a, "%s/%s", draft, *name)) &&
            errno != ENOENT)
            return false;
    if (rename(draft, to) != 0)
        return false;
    for (const char *const *name = names; *name != NULL; name++)
        unlink(arena_printf(a, "%s/%s", from, *name));
    rmdir(from);
    return true;
}

struct xml *read_device_record(const char *path, struct arena *a)
{
    const char *text = path != NULL ? file_read(arena_printf(a, "%s/" KEPT_RECORD, path), a) : NULL;
    struct xml *record;

    if (text == NULL)
        return path == NULL || errno == ENOENT ? xml_new("guest", a) : NULL;
    record = xml_parse(text, a, NULL);
    errno = EBADMSG;
    return record;
}
