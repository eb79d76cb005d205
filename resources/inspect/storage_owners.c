#include "resources/inspect/storage_owners.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/file.h"
#include "base/os/spawn.h"

enum { ENTRIES_MAX = 10000, DIRECTORY_ENTRIES_MAX = 1000, OWNERS_MAX = 256 };
enum { SEARCH_MS = 1000, HANG_MS = 3000, REST_MS_PER_ENTRY = 30, REST_MS_MIN = 30000 };

struct search_result {
    uint64_t taken_ms;
    uint32_t entries, count;
    uint64_t owners[OWNERS_MAX]; /* Each is a UID in the upper half, and a GID in the lower. */
};

static void note_owner(struct search_result *r, const struct found_path *f)
{
    uint64_t owner = (uint64_t)f->uid << 32 | f->gid;

    r->entries++;
    for (uint32_t i = 0; i < r->count; i++)
        if (r->owners[i] == owner)
            return;
    if (r->count < OWNERS_MAX)
        r->owners[r->count++] = owner;
}

static struct search_result search(struct inspector *in, const char *mount_point)
{
    const struct found_path **queue = arena_alloc(in->a, ENTRIES_MAX * sizeof *queue);
    struct search_result r = {.taken_ms = clock_wall_ms()};
    uint64_t end_ms = clock_boot_ms() + SEARCH_MS;

    path_lookup_set_storage(in->lookup, nullptr);
    note_owner(&r, queue[0] = path_lookup(in->lookup, mount_point));
    for (uint32_t i = 0; i < r.entries && r.entries < ENTRIES_MAX; i++) {
        auto e = found_path_list(queue[i], DIRECTORY_ENTRIES_MAX, in->a);

        for (; e != nullptr && e->name != nullptr && r.entries < ENTRIES_MAX; e++) {
            if (clock_boot_ms() > end_ms)
                return r;
            auto f = path_lookup(in->lookup, found_path_child(queue[i], e->name, in->a));

            if (f->parent == queue[i] && f->mount == queue[0]->mount)
                note_owner(&r, queue[r.entries] = f);
        }
    }
    return r;
}

/* A child that hangs keeps `lock`, so no second one follows it. It leaves `r` as it was. */
static void search_in_child(struct inspector *in, const char *mount_point, int lock,
                            struct search_result *r)
{
    const struct spawn_plan plan = {.input = SPAWN_NULL,
                                    .output = SPAWN_PIPE,
                                    .errors = SPAWN_NULL,
                                    .passed = lock,
                                    .closes_others = true,
                                    .output_bytes_max = sizeof *r,
                                    .limit_ms = HANG_MS,
                                    .give_up_ms = SPAWN_DYING_MS};
    [[gnu::cleanup(spawn_release)]] struct spawn child;

    if (spawn_fork(&child, &plan)) {
        *r = search(in, mount_point);
        _exit(!file_write_all(STDOUT_FILENO, r, sizeof *r));
    }
    if (spawn_wait(&child, SPAWN_FOREVER) && child.output.len == sizeof *r)
        memcpy(r, child.output.data, sizeof *r);
}

static struct search_result recall_or_search(const struct service_view *v, const char *dir,
                                             const char *mount_point)
{
    const char *path = arena_printf(v->in->a, "%s/owners-%" PRIx64, dir,
                                    digest_bytes(mount_point, strlen(mount_point)));
    int file = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW | O_NOATIME, 0600);
    struct search_result r;

    if (pread(file, &r, sizeof r, 0) != sizeof r || r.count > OWNERS_MAX)
        r = (struct search_result){};
    bool is_stored = r.entries > 0;
    bool is_recent = r.taken_ms >= v->started_ms &&
                     clock_wall_ms() - r.taken_ms < (uint64_t)r.entries * REST_MS_PER_ENTRY;

    if (!is_recent && flock(file, LOCK_EX | LOCK_NB) == 0) {
        search_in_child(v->in, mount_point, file, &r);
        if (is_stored || r.entries * REST_MS_PER_ENTRY >= REST_MS_MIN)
            (void)file_write_all(file, &r, sizeof r);
    }
    if (file >= 0)
        close(file);
    return r;
}

static bool service_has_id(const struct service_view *v, bool is_group, uint32_t id)
{
    for (const struct identity *who = v->identities; who < v->identities + v->account_count; who++)
        for (size_t i = 0; !who->is_privileged && i < (is_group ? who->group_count : 1); i++)
            if (id == (is_group ? who->groups[i] : who->uid))
                return true;
    return false;
}

static void add_owner(struct description *d, struct described_owner owner)
{
    struct described_owner *same = d->file_owners, *end = same + d->file_owner_count;

    while (same < end && (same->id != owner.id || same->is_group != owner.is_group))
        same++;
    if (same < end)
        same->is_needed |= owner.is_needed;
    if (same < end || d->file_owner_count >= 2 * OWNERS_MAX)
        return;
    owner.name = identity_lasting_name(owner.is_group, owner.id);
    if (owner.name != nullptr)
        d->file_owners[d->file_owner_count++] = owner;
}

void storage_owners_describe(const struct service_view *v, const char *dir, struct description *d)
{
    d->file_owners = arena_alloc(v->in->a, sizeof(struct described_owner[2 * OWNERS_MAX]));
    VALUE_EACH (mount, value_get(v->request, "mounts")) {
        /* systemd gives a StateDirectory to the unit's user at each start. */
        if (mount->type != VALUE_STR || mount->str[0] != '/' ||
            service_view_is_managed(v, mount->str))
            continue;
        struct search_result r = recall_or_search(v, dir, mount->str);

        qsort(r.owners, r.count, sizeof *r.owners, compare_u64);
        for (uint32_t i = 0; i < r.count; i++) {
            struct described_owner user = {.id = (uint32_t)(r.owners[i] >> 32),
                                           .storage = mount->str};
            struct described_owner group = {
                .is_group = true, .id = (uint32_t)r.owners[i], .storage = mount->str};

            user.is_needed = service_has_id(v, false, user.id);
            group.is_needed = !user.is_needed && service_has_id(v, true, group.id);
            add_owner(d, user);
            add_owner(d, group);
        }
    }
}
