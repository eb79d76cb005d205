#include "resources/inspect/inspection.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/param.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

#include "base/digest.h"
#include "base/file.h"
#include "base/text.h"
#include "resources/inspect/places.h"

enum {
    SPACE_LOW_BYTES = 64 << 20,
    SPACE_NONE_BYTES = 256 << 10,
    INODES_LOW = 100,
    INODES_NONE = 4
};
enum { LOADER_CACHE_BYTES_MAX = 4 << 20, HOSTS_BYTES_MAX = 256 << 10 };

enum { COPY_MS = 1000 }; /* A table and its source may be copied in either order. */

static bool exists(const struct found_path *f)
{
    return f->kind == PATH_FILE || f->kind == PATH_DIRECTORY || f->kind == PATH_SPECIAL;
}

/* A small file system is not short of space just because it is small. */
static enum supply rate_supply(uint64_t left, uint64_t total, uint64_t low, uint64_t none)
{
    if (total == 0)
        return SUPPLY_ENOUGH;
    if (left <= MIN(none, total / 64))
        return SUPPLY_NONE;
    return left <= MIN(low, total / 32) ? SUPPLY_LOW : SUPPLY_ENOUGH;
}

static void inspect_supplies(const struct found_path *f, const struct identity *who,
                             struct path_facts *facts)
{
    struct statvfs v;

    if (statvfs(f->path, &v) != 0)
        return;
    facts->space = rate_supply((who->uid == 0 ? v.f_bfree : v.f_bavail) * v.f_frsize,
                               v.f_blocks * v.f_frsize, SPACE_LOW_BYTES, SPACE_NONE_BYTES);
    facts->inodes = rate_supply(v.f_favail, v.f_files, INODES_LOW, INODES_NONE);
}

/* Returns what the account's access is tried on; NULL: nothing. */
static const struct found_path *inspect_metadata(struct inspector *in, struct described_path *p)
{
    struct link_trail trail;
    struct path_facts *facts = &p->facts;
    uint32_t wanted = facts->allowed;

    trail.count = 0;
    const struct found_path *f = path_lookup_trail(in->lookup, facts->real, &trail);
    bool ends_in_link = false;

    for (unsigned i = 0; i < trail.count; i++)
        ends_in_link |= strcmp(trail.links[i]->path, facts->real) == 0;
    *facts = path_facts_unknown();
    facts->kind = f->kind;
    facts->real = f->path;
    facts->allowed = wanted;
    if (f->kind == PATH_UNKNOWN)
        return NULL;
    facts->mount_point = f->mount->entry->point;
    facts->export = f->mount->is_shared ? f->mount->entry->source : "";
    facts->traits =
        (f->mount->is_shared ? TRAIT_SHARED : 0U) | (f->mount->is_noexec ? TRAIT_NOEXEC : 0U) |
        (f->mount->entry->read_only ? TRAIT_READ_ONLY : 0U) |
        (f->kind == PATH_FILE && f->size == 0 && p->role == ROLE_INPUT ? TRAIT_EMPTY : 0U) |
        (f->kind == PATH_MISSING && ends_in_link ? TRAIT_DANGLING : 0U);
    if (f->kind == PATH_MISSING && p->role == ROLE_OUTPUT_DIRECTORY) {
        facts->allowed = W_OK | X_OK;
        return f->parent;
    }
    if (!exists(f))
        return NULL;
    if ((p->use & USE_COMPILED) != 0 &&
        path_lookup(in->lookup, path_without_suffix(f->path, in->a))->modified_ms >
            f->modified_ms + COPY_MS)
        facts->traits |= TRAIT_OUTDATED;
    facts->mode = f->mode;
    facts->user = identity_user_name(f->uid);
    facts->group = identity_group_name(f->gid);
    facts->closed_directory = f->closed_directory;
    return f;
}

/* The kernel decides, so ACLs, mount options and a file server's opinion count. */
static void try_access(const struct found_path *f, const struct identity *who,
                       struct path_facts *facts)
{
    if (facts->allowed == 0 ||
        (who->is_privileged && facts->allowed == R_OK && !f->mount->is_shared) ||
        faccessat(AT_FDCWD, f->path, (int)facts->allowed, AT_EACCESS) == 0)
        return;
    for (uint32_t bit = X_OK; bit <= R_OK; bit <<= 1) {
        if ((facts->allowed & bit) == 0 || faccessat(AT_FDCWD, f->path, (int)bit, AT_EACCESS) == 0)
            continue;
        if (errno == EROFS)
            facts->traits |= TRAIT_READ_ONLY;
        if (errno == EROFS || errno == EACCES || errno == EPERM)
            facts->allowed &= ~bit;
    }
}

static const char *list_files(struct inspector *in, const struct found_path *f)
{
    [[gnu::cleanup(bytes_release)]] struct bytes names = BYTES_INIT;

    for (const struct directory_entry *e = found_path_list(f, LISTED_ENTRIES_MAX, in->a);
         e != NULL && e->name != NULL; e++)
        if (e->type != DT_DIR && !name_is_leftover(e->name) && !name_is_certificate_hash(e->name) &&
            !place_is_runtime_interface(found_path_child(f, e->name, in->a)))
            bytes_printf(&names, "%s/", e->name);
    return names.len > 0 ? arena_strndup(in->a, (char *)names.data, names.len) : "";
}

static void inspect_contents(struct inspector *in, const struct found_path *f,
                             struct described_path *p)
{
    struct path_facts *facts = &p->facts;

    if (p->role == ROLE_OUTPUT_FILE || p->role == ROLE_OUTPUT_DIRECTORY ||
        (facts->allowed & R_OK) == 0 || (p->use & USE_PRESENCE_ONLY) != 0)
        return;
    if (f->kind == PATH_FILE && p->role != ROLE_ABSENT) {
        struct file_summary s = summary_cache_get(in->cache, f);

        facts->contents = s.contents;
        facts->capabilities = s.capabilities;
        if (s.expiry > 0 && s.expiry < time(NULL)) {
            facts->traits |= TRAIT_EXPIRED;
            facts->expiry = (uint64_t)s.expiry;
        }
    }
    if (f->kind == PATH_DIRECTORY && (p->use & USE_INCLUDES) != 0)
        facts->entries = list_files(in, f);
    if (f->kind == PATH_DIRECTORY && (p->use & USE_NAMED) != 0) {
        const struct directory_entry *first = found_path_list(f, 1, in->a);

        facts->traits |= first != NULL && first->name == NULL ? TRAIT_EMPTY : 0U;
    }
}

void inspect_paths(struct inspector *in, struct description *d, const struct identity *identities)
{
    const struct found_path **found = arena_alloc(in->a, (d->path_count + 1U) * sizeof(void *));

    for (uint32_t i = 0; i < d->path_count; i++)
        found[i] = inspect_metadata(in, &d->paths[i]);
    for (uint32_t account = 0; account < d->account_count; account++) {
        identity_enter(&identities[account]);
        for (uint32_t i = 0; i < d->path_count; i++)
            if (d->paths[i].account == account && found[i] != NULL)
                try_access(found[i], &identities[account], &d->paths[i].facts);
        identity_leave(&identities[account]);
    }
    for (uint32_t i = 0; i < d->path_count; i++) {
        struct described_path *p = &d->paths[i];

        if (found[i] == NULL || !identities[p->account].exists)
            continue;
        if (found[i]->kind == PATH_DIRECTORY &&
            (p->role == ROLE_OUTPUT_DIRECTORY || (p->facts.allowed & W_OK) != 0))
            inspect_supplies(found[i], &identities[p->account], &p->facts);
        inspect_contents(in, found[i], p);
    }
}

bool inspect_loader_cache(struct inspector *in, const char *path)
{
    const char *name = strrchr(path, '/');

    if (in->loader_cache.len == 0)
        (void)file_load("/etc/ld.so.cache", O_NONBLOCK, LOADER_CACHE_BYTES_MAX, &in->loader_cache);
    return in->loader_cache.len > 0 &&
           memmem(in->loader_cache.data, in->loader_cache.len, name, strlen(name) + 1) != NULL;
}

const char *inspect_hosts_file(struct inspector *in)
{
    char *text = file_contents_text(path_lookup(in->lookup, "/etc/hosts"), HOSTS_BYTES_MAX, in->a);

    for (char *comment = text; comment != NULL && (comment = strchr(comment, '#')) != NULL;)
        memset(comment, ' ', strcspn(comment, "\n"));
    return text != NULL ? text : "";
}

static bool has_first_label(const char *name, const char *other)
{
    size_t len = strcspn(name, ".");

    return len == strcspn(other, ".") && strncasecmp(name, other, len) == 0;
}

bool host_is_this_machine(const char *name)
{
    char own_name[256] = "";

    gethostname(own_name, sizeof own_name - 1);
    return has_first_label(name, own_name) || has_first_label(name, "localhost") ||
           name_is_in_list(name, "localhost4 localhost6 ip6-localhost ip6-loopback");
}

uint64_t hosts_file_find(const char *hosts, const char *name)
{
    uint64_t sum = 0; /* The order of the lines does not count. */

    while (*(hosts += strspn(hosts, " \t\r\n")) != '\0') {
        const char *address = hosts;
        size_t address_len = strcspn(address, " \t\r\n"), len;

        for (hosts += address_len; (len = strcspn(hosts += strspn(hosts, " \t\r"), " \t\r\n")) > 0;
             hosts += len)
            if (len == strlen(name) && strncasecmp(hosts, name, len) == 0)
                sum |= digest_bytes(address, address_len);
    }
    return sum;
}

/* ------------------------------------------------------------------ on a standby */

struct detour {
    const char *from, *to; /* Where a link leads on the owner, and here. */
    bool is_sure;
};

struct detours {
    struct detour *all;
    unsigned count;
};

/* Get the path that the service would reach here in place of the owner's `path`. */
static const char *follow_detours(struct inspector *in, const struct detours *d, const char *path)
{
    const struct detour *best = NULL;

    for (const struct detour *one = d->all; one < d->all + d->count; one++)
        if (path_is_within(path, one->from) &&
            (best == NULL || strlen(one->from) > strlen(best->from)) &&
            (one->is_sure || path_lookup(in->lookup, path)->kind == PATH_MISSING))
            best = one;
    return best != NULL ? arena_printf(in->a, "%s%s", best->to, path + strlen(best->from)) : path;
}

/* A link may itself lie behind another one, so the second round follows the first one's detours. */
static struct detours find_detours(struct inspector *in, const struct description *owners)
{
    struct detours earlier = {0}, found = {0};

    for (unsigned round = 0; round < 2 && (round == 0 || found.count > 0); round++) {
        [[gnu::cleanup(bytes_release)]] struct bytes list = BYTES_INIT;

        earlier = found;
        for (const struct described_path *p = owners->paths; p < owners->paths + owners->path_count;
             p++) {
            if (p->role != ROLE_LINK)
                continue;
            const struct found_path *f =
                path_lookup(in->lookup, follow_detours(in, &earlier, p->path));
            const struct detour one = {p->facts.real, f->path, (p->use & USE_UNSURE) == 0};

            if (f->kind == p->facts.kind && strcmp(one.from, one.to) != 0)
                bytes_append(&list, &one, sizeof one);
        }
        found = (struct detours){arena_alloc(in->a, list.len + 1),
                                 (unsigned)(list.len / sizeof *found.all)};
        if (list.len > 0)
            memcpy(found.all, list.data, list.len);
    }
    return found;
}

/* A file system that is only mounted on demand may be mounted by the start. */
static void allow_for_fstab(struct inspector *in, const struct path_facts *owners,
                            struct path_facts *own)
{
    if (own->kind == PATH_UNKNOWN || own->kind == PATH_BROKEN ||
        strcmp(owners->mount_point, own->mount_point) == 0 ||
        !path_is_within(owners->mount_point, own->mount_point))
        return;
    enum fstab_entry entry = path_lookup_fstab(in->lookup, owners->mount_point);

    if (entry == FSTAB_ON_DEMAND)
        *own = path_facts_unknown();
    else if (entry == FSTAB_AT_BOOT)
        own->traits |= TRAIT_UNMOUNTED;
}

static void *copy_array(const void *items, size_t count, size_t size, struct arena *a)
{
    return memcpy(arena_alloc(a, count * size + 1), items, count * size);
}

struct description inspect_standby(struct inspector *in, const struct description *owners)
{
    struct description d = *owners;
    struct identity *identities = arena_alloc(in->a, (d.account_count + 1U) * sizeof *identities);
    const struct detours detours = find_detours(in, owners);
    const char *hosts = d.host_count > 0 ? inspect_hosts_file(in) : "";

    d.accounts = copy_array(d.accounts, d.account_count, sizeof *d.accounts, in->a);
    d.paths = copy_array(d.paths, d.path_count, sizeof *d.paths, in->a);
    d.ports = copy_array(d.ports, d.port_count, sizeof *d.ports, in->a);
    d.hosts = copy_array(d.hosts, d.host_count, sizeof *d.hosts, in->a);
    d.file_owners = copy_array(d.file_owners, d.file_owner_count, sizeof *d.file_owners, in->a);
    for (uint32_t i = 0; i < d.file_owner_count; i++)
        identity_find_file_owner(&d.file_owners[i]);
    for (uint32_t i = 0; i < d.account_count; i++)
        identities[i] = identity_find(&owners->accounts[i], in->a, &d.accounts[i]);
    for (uint32_t i = 0; i < d.path_count; i++)
        d.paths[i].facts.real = follow_detours(in, &detours, d.paths[i].path);
    inspect_paths(in, &d, identities);
    for (uint32_t i = 0; i < d.path_count; i++) {
        allow_for_fstab(in, &owners->paths[i].facts, &d.paths[i].facts);
        if ((owners->paths[i].facts.traits & TRAIT_IN_LOADER_CACHE) != 0 &&
            inspect_loader_cache(in, d.paths[i].path))
            d.paths[i].facts.traits |= TRAIT_IN_LOADER_CACHE;
    }
    for (uint32_t i = 0; i < d.host_count; i++)
        if (!host_is_this_machine(d.hosts[i].name))
            d.hosts[i].addresses = hosts_file_find(hosts, d.hosts[i].name);
    local_ports_inspect(in->ports, d.ports, d.port_count);
    return d;
}
