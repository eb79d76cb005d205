#include "resources/inspect/identity.h"

#include <grp.h>
#include <pwd.h>
#include <stdlib.h>
#include <sys/fsuid.h>
#include <unistd.h>

#include "base/digest.h"
#include "resources/inspect/places.h"

enum { GROUPS_MAX = 256 };
/* systemd lends these ids, and a name, to a unit with DynamicUser while it runs. */
enum { DYNAMIC_ID_FIRST = 61184, DYNAMIC_ID_LAST = 65519 };

/* Each look-up reads the whole database, so the names are remembered for the life of the process.
 */
static const char *remembered_name(bool is_group, unsigned id)
{
    static struct arena a;
    static struct name {
        bool is_group;
        unsigned id;
        const char *text;
        struct name *next;
    } *names;
    struct name *n = names;

    while (n != NULL && (n->is_group != is_group || n->id != id))
        n = n->next;
    if (n != NULL)
        return n->text;
    const struct passwd *user = is_group ? NULL : getpwuid(id);
    const struct group *group = is_group ? getgrgid(id) : NULL;
    const char *text = user != NULL ? user->pw_name : group != NULL ? group->gr_name : NULL;

    n = arena_alloc(&a, sizeof *n);
    *n = (struct name){is_group, id,
                       text != NULL ? arena_strdup(&a, text) : arena_printf(&a, "%u", id), names};
    names = n;
    return n->text;
}

const char *identity_user_name(uid_t uid)
{
    return remembered_name(false, uid);
}

const char *identity_group_name(gid_t gid)
{
    return remembered_name(true, gid);
}

static bool is_number(const char *name)
{
    return name[0] != '\0' && name[strspn(name, "0123456789")] == '\0';
}

static bool is_dynamic(unsigned id)
{
    return id >= DYNAMIC_ID_FIRST && id <= DYNAMIC_ID_LAST;
}

const char *identity_lasting_name(bool is_group, unsigned id)
{
    const char *name = remembered_name(is_group, id);

    return id == 0 || is_dynamic(id) || is_number(name) ? nullptr : name;
}

void identity_find_file_owner(struct described_owner *o)
{
    const struct passwd *user = o->is_group ? nullptr : getpwnam(o->name);
    const struct group *group = o->is_group ? getgrnam(o->name) : nullptr;
    uint32_t id = user != nullptr ? user->pw_uid : group != nullptr ? group->gr_gid : 0;

    o->rival = id != o->id ? identity_lasting_name(o->is_group, o->id) : nullptr;
    o->id = id;
}

static bool find_group(const char *name, gid_t *ret)
{
    const struct group *group = is_number(name) ? NULL : getgrnam(name);

    *ret = group != NULL ? group->gr_gid : (gid_t)strtoul(name, NULL, 10);
    return group != NULL || is_number(name);
}

/* Get the groups of the database for `user` into `groups`, and return their names. */
static const char *list_memberships(const struct passwd *user, gid_t *groups, size_t *ret_count,
                                    struct arena *a)
{
    const char *names = "";
    int count = GROUPS_MAX;

    if (getgrouplist(arena_strdup(a, user->pw_name), user->pw_gid, groups, &count) < 0)
        count = GROUPS_MAX;
    for (int i = 0; i < count; i++)
        names = arena_printf(a, "%s%s/", names, identity_group_name(groups[i]));
    *ret_count = (size_t)count;
    return names;
}

static uint64_t hash_login(const struct passwd *user, struct arena *a)
{
    const char *both = arena_printf(a, "%s:%s", user->pw_dir, path_name(user->pw_shell));

    return digest_bytes(both, strlen(both));
}

struct identity identity_describe(const struct record_account *recorded, struct arena *a,
                                  struct described_account *ret)
{
    const struct passwd *user = is_number(recorded->user) ? NULL : getpwnam(recorded->user);
    gid_t *groups = arena_alloc(a, (recorded->group_count + 1) * sizeof *groups), all[GROUPS_MAX];
    struct identity who = {.exists = user != NULL || is_number(recorded->user),
                           .is_privileged = recorded->overrides_permissions,
                           .uid = user != NULL ? user->pw_uid
                                               : (uid_t)strtoul(recorded->user, NULL, 10),
                           .groups = groups};
    bool has_name = user != NULL && !is_dynamic(who.uid);
    uint64_t login = has_name && who.uid != 0 ? hash_login(user, a) : 0;
    size_t count;
    const char *memberships = has_name ? list_memberships(user, all, &count, a) : "";

    *ret = (struct described_account){.user = has_name ? recorded->user : "",
                                      .is_privileged = who.is_privileged,
                                      .exists = who.exists,
                                      .uid = who.uid,
                                      .login = login,
                                      .member_of = "",
                                      .given_groups = "",
                                      .unused = ""};
    for (unsigned i = 0; i < recorded->group_count; i++) {
        const char *name = recorded->groups[i];
        const char **list =
            slash_list_has(memberships, name) ? &ret->member_of : &ret->given_groups;

        if (find_group(name, &groups[who.group_count]) && !is_dynamic(groups[who.group_count++]) &&
            !slash_list_has(*list, name))
            *list = arena_printf(a, "%s%s/", *list, name);
    }
    return who;
}

struct identity identity_find(const struct described_account *owners, struct arena *a,
                              struct described_account *ret)
{
    const struct passwd *user = owners->user[0] != '\0' ? getpwnam(owners->user) : NULL;
    gid_t *groups = arena_alloc(a, (size_t)2 * GROUPS_MAX * sizeof *groups);
    struct identity who = {.exists = user != NULL || (owners->user[0] == '\0' && owners->exists),
                           .is_privileged = owners->is_privileged,
                           .uid = user != NULL ? user->pw_uid : owners->uid,
                           .groups = groups};

    *ret = *owners;
    ret->exists = who.exists;
    ret->uid = who.uid;
    ret->login = user != NULL && owners->login != 0 ? hash_login(user, a) : 0;
    ret->given_groups = "";
    if (user != NULL && !who.is_privileged)
        ret->member_of = list_memberships(user, groups, &who.group_count, a);
    for (const char *list = owners->given_groups, *group;
         who.group_count < (size_t)2 * GROUPS_MAX && slash_list_next(&list, a, &group);) {
        if (!find_group(group, &groups[who.group_count]))
            continue;
        who.group_count++;
        ret->given_groups = arena_printf(a, "%s%s/", ret->given_groups, group);
    }
    return who;
}

static bool needs_change(const struct identity *who)
{
    return who->exists && !who->is_privileged && geteuid() == 0;
}

/* The kernel drops root's capabilities for files while the file system's user id is not 0. */
void identity_enter(const struct identity *who)
{
    if (!needs_change(who) || setgroups(who->group_count, who->groups) != 0)
        return;
    setfsgid(who->group_count > 0 ? who->groups[0] : who->uid);
    setfsuid(who->uid);
}

void identity_leave(const struct identity *who)
{
    if (!needs_change(who))
        return;
    setfsuid(0);
    setfsgid(getegid());
    setgroups(0, NULL);
}
