#include "clients/cli/output/accounts.h"

#include <grp.h>
#include <limits.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "clients/cli/output/output.h"

/* Get what follows "uid:" or "gid:"; NULL if `name` has another form. */
static const char *skip_uid_or_gid_prefix(const char *name)
{
    return strncmp(name, "uid:", 4) == 0 || strncmp(name, "gid:", 4) == 0 ? name + 4 : NULL;
}

static bool is_digits(const char *text)
{
    return text[strspn(text, "0123456789")] == '\0';
}

int account_resolve_id(struct cli *cli, const char *name, const char **ret)
{
    const char *rest = skip_uid_or_gid_prefix(name);
    const struct passwd *user;
    const struct group *group;

    if (rest == NULL || is_digits(rest))
        *ret = name;
    else if (!cli->addresses.items[0].is_unix)
        return cli_usage(
            cli, "%s: account names can be resolved only on a cluster node; give the numeric id",
            name);
    else if (name[0] == 'u' && (user = getpwnam(rest)) != NULL)
        *ret = arena_printf(&cli->arena, "uid:%u", (unsigned)user->pw_uid);
    else if (name[0] == 'g' && (group = getgrnam(rest)) != NULL)
        *ret = arena_printf(&cli->arena, "gid:%u", (unsigned)group->gr_gid);
    else
        return cli_usage(cli, "this machine has no %s %s", name[0] == 'u' ? "account" : "group",
                         rest);
    return CLI_DONE;
}

const char *account_name(const struct cli *cli, struct arena *a, const char *name)
{
    const char *rest = skip_uid_or_gid_prefix(name), *found = NULL;
    const struct passwd *user;
    const struct group *group;

    if (rest == NULL || rest[0] == '\0' || !is_digits(rest) || !cli->addresses.items[0].is_unix)
        return NULL;
    id_t id = (id_t)strtoul(rest, NULL, 10);
    if (name[0] == 'u' && (user = getpwuid(id)) != NULL)
        found = user->pw_name;
    if (name[0] == 'g' && (group = getgrgid(id)) != NULL)
        found = group->gr_name;
    return found != NULL ? sanitize_for_terminal(a, found, strlen(found)) : NULL;
}

const char *account_text(const struct cli *cli, struct arena *a, const char *name)
{
    const char *found = account_name(cli, a, name);

    return found != NULL ? arena_printf(a, "%s (%s)", name, found) : name;
}

static bool user_is_in_group(const struct passwd *user, gid_t gid)
{
    int count = NGROUPS_MAX;
    gid_t *gids = xcalloc((size_t)count, sizeof *gids);
    bool is_listed = getgrouplist(user->pw_name, user->pw_gid, gids, &count) >= 0, is_in = false;

    for (int i = 0; is_listed && i < count; i++)
        is_in |= gids[i] == gid;
    free(gids);
    return is_in;
}

bool account_is_in_group(const struct cli *cli, const char *name, const char *group_name)
{
    const char *rest = skip_uid_or_gid_prefix(name);

    if (rest == NULL || !cli->addresses.items[0].is_unix)
        return false;
    const struct group *group = getgrnam(group_name);
    if (group == NULL)
        return false;
    gid_t gid = group->gr_gid;
    id_t id = (id_t)strtoul(rest, NULL, 10);
    if (name[0] == 'g')
        return id == gid;
    const struct passwd *user = getpwuid(id);

    return user != NULL && user_is_in_group(user, gid);
}
