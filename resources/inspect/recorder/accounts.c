#include "resources/inspect/recorder/accounts.h"

#include <grp.h>
#include <linux/capability.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <uthash.h>

#include "base/bytes.h"
#include "base/file.h"

enum { GROUPS_MAX = 128, KNOWN_MAX = 4096 };

struct known_account {
    struct record_account account;
    UT_hash_handle hh;
};

const struct record_account account_of_root = {"root", (const char *const[]){"root"}, 1, true};

/* The numbers that identify an account. Unused bytes are zero, since this is a hash key. */
struct identity {
    uint32_t overrides_permissions, user, group_count, groups[GROUPS_MAX];
};

/* Read the numbers of a line of /proc/PID/status. Returns their count. */
static unsigned read_numbers(const char *status, const char *label, uint32_t *ret, unsigned max)
{
    const char *at = strstr(status, label);
    unsigned count = 0;
    char *end;

    if (at == NULL)
        return 0;
    for (at += strlen(label); count < max; at = end) {
        at += strspn(at, " \t");
        if (*at < '0' || *at > '9')
            break;
        ret[count++] = (uint32_t)strtoul(at, &end, 10);
    }
    return count;
}

static bool read_identity(pid_t pid, struct identity *ret)
{
    enum { FOR_FILES = 3, IDS };
    const uint64_t overriding = 1u << CAP_DAC_OVERRIDE | 1u << CAP_DAC_READ_SEARCH;
    uint32_t users[IDS], groups[IDS], more[GROUPS_MAX - 1];
    char path[32], status[8192];

    snprintf(path, sizeof path, "/proc/%d/status", (int)pid);
    if (file_read_prefix(path, status, sizeof status) < 0 ||
        read_numbers(status, "\nUid:", users, IDS) != IDS ||
        read_numbers(status, "\nGid:", groups, IDS) != IDS || strstr(status, "\nCapEff:") == NULL)
        return false;
    uint64_t capabilities = strtoull(strstr(status, "\nCapEff:") + strlen("\nCapEff:"), NULL, 16);
    unsigned count = read_numbers(status, "\nGroups:", more, GROUPS_MAX - 1);

    *ret = (struct identity){
        (capabilities & overriding) != 0, users[FOR_FILES], 1, {groups[FOR_FILES]}};
    for (unsigned i = 0; i < count; i++)
        if (more[i] != groups[FOR_FILES])
            ret->groups[ret->group_count++] = more[i];
    return true;
}

static const struct record_account *find_known(const struct accounts *all, const void *key,
                                               size_t len)
{
    struct known_account *k;

    HASH_FIND(hh, all->known, key, len, k);
    if (k == NULL && HASH_COUNT(all->known) >= KNOWN_MAX)
        return &account_of_root;
    return k != NULL ? &k->account : NULL;
}

static const struct record_account *add_known(struct accounts *all, const void *key, size_t len,
                                              struct record_account account)
{
    struct known_account *k = arena_alloc(&all->arena, sizeof *k);
    const void *kept = memcpy(arena_alloc(&all->arena, len), key, len);

    k->account = account;
    HASH_ADD_KEYPTR(hh, all->known, kept, len, k);
    return &k->account;
}

static const char *name_or_number(const char *name, uint32_t number, struct arena *a)
{
    return name != NULL ? arena_strdup(a, name) : arena_printf(a, "%u", (unsigned)number);
}

const struct record_account *accounts_find_for_process(struct accounts *all, pid_t pid)
{
    struct arena *a = &all->arena;
    struct identity id;

    if (!read_identity(pid, &id))
        return NULL;
    if (id.user == 0 && id.overrides_permissions)
        return &account_of_root;
    const struct record_account *known = find_known(all, &id, sizeof id);

    if (known != NULL)
        return known;
    const char **groups = arena_alloc(a, id.group_count * sizeof *groups);

    for (unsigned i = 0; i < id.group_count; i++) {
        const struct group *group = getgrgid(id.groups[i]);

        groups[i] = name_or_number(group != NULL ? group->gr_name : NULL, id.groups[i], a);
    }
    const struct passwd *user = getpwuid(id.user);

    return add_known(
        all, &id, sizeof id,
        (struct record_account){name_or_number(user != NULL ? user->pw_name : NULL, id.user, a),
                                groups, id.group_count, id.overrides_permissions != 0});
}

const struct record_account *accounts_keep(struct accounts *all, const struct record_account *read)
{
    struct arena *a = &all->arena;
    [[gnu::cleanup(bytes_release)]] struct bytes key = BYTES_INIT;

    bytes_printf(&key, "%d:%s", read->overrides_permissions, read->user);
    for (unsigned i = 0; i < read->group_count; i++)
        bytes_printf(&key, ":%s", read->groups[i]);
    const struct record_account *kept = find_known(all, key.data, key.len);

    if (kept == NULL) {
        const char **groups = arena_alloc(a, (read->group_count + 1) * sizeof *groups);

        for (unsigned i = 0; i < read->group_count; i++)
            groups[i] = arena_strdup(a, read->groups[i]);
        kept = add_known(all, key.data, key.len,
                         (struct record_account){arena_strdup(a, read->user), groups,
                                                 read->group_count, read->overrides_permissions});
    }
    return kept;
}

void accounts_release(struct accounts *all)
{
    HASH_CLEAR(hh, all->known);
    arena_release(&all->arena);
}
