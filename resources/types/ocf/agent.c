#include "resources/types/ocf/agent.h"

#include <dirent.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/format/reason.h"
#include "base/text.h"
#include "resources/schema/types.h"
#include "resources/types/ocf/files.h"

#define FAMILY "ocf:"

enum { PART_BYTES_MAX = 120 }; /* Limit for each of PROVIDER and AGENT, so a type name fits. */

const char *agent_root(void)
{
    return type_find(FAMILY)->members_dir();
}

/* Return whether `part` may name a provider or an agent. It has no slash, and is not "..". */
static bool is_valid_name_part(const char *part)
{
    size_t len = strspn(part, PLAIN_CHARACTERS);

    return len > 0 && len <= PART_BYTES_MAX && part[len] == '\0' && part[0] != '.';
}

static int entry_has_valid_name(const struct dirent *entry)
{
    return is_valid_name_part(entry->d_name);
}

/* Get the sorted names in `dir` that may be providers or agents, NULL after the last. */
static const char **list_valid_names(const char *dir, struct arena *a)
{
    struct dirent **entries = NULL;
    int count = scandir(dir, &entries, entry_has_valid_name, alphasort);
    const char **names = arena_alloc(a, (count > 0 ? (size_t)count + 1 : 1) * sizeof *names);

    for (int i = 0; i < count; i++) {
        names[i] = arena_printf(a, "%s", entries[i]->d_name);
        free(entries[i]);
    }
    free(entries);
    return names;
}

/* Get `part` in the upper and lower case that its file in `dir` has; unchanged if missing. */
static const char *find_spelling_on_disk(const char *dir, const char *part, struct arena *a)
{
    if (access(arena_printf(a, "%s/%s", dir, part), F_OK) == 0)
        return part;
    for (const char **name = list_valid_names(dir, a); *name != NULL; name++)
        if (name_equal(*name, part))
            return *name;
    return part;
}

static bool is_executable_file(const char *path)
{
    struct stat s;

    return stat(path, &s) == 0 && S_ISREG(s.st_mode) && access(path, X_OK) == 0;
}

static bool split_type_name(const char *type_name, struct arena *a, struct agent *ret)
{
    const char *provider, *colon;

    if (strncasecmp(type_name, FAMILY, strlen(FAMILY)) != 0)
        return false;
    provider = type_name + strlen(FAMILY);
    colon = strchr(provider, ':');
    if (colon == NULL)
        return false;
    ret->provider = arena_strndup(a, provider, (size_t)(colon - provider));
    ret->name = arena_printf(a, "%s", colon + 1);
    return is_valid_name_part(ret->provider) && is_valid_name_part(ret->name);
}

enum agent_search agent_find(const char *type_name, struct arena *a, struct agent *ret,
                             const char **ret_why)
{
    const char *dir = arena_printf(a, "%s/resource.d", agent_root());
    struct agent found;

    if (!split_type_name(type_name, a, &found)) {
        *ret_why = arena_printf(a,
                                FORMAT_BAD_AGENT_NAME ": write ocf:PROVIDER:AGENT, such as "
                                                      "ocf:heartbeat:IPaddr2",
                                type_name);
        return AGENT_MISNAMED;
    }
    found.provider = find_spelling_on_disk(dir, found.provider, a);
    dir = arena_printf(a, "%s/%s", dir, found.provider);
    found.name = find_spelling_on_disk(dir, found.name, a);
    found.path = arena_printf(a, "%s/%s", dir, found.name);
    if (!is_executable_file(found.path)) {
        *ret_why = arena_printf(a, "this node has no program %s: install the agent", found.path);
        return AGENT_MISSING;
    }
    *ret = found;
    return AGENT_FOUND;
}

void agents_list(FILE *out)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const char *top = arena_printf(&a, "%s/resource.d", agent_root());

    for (const char **provider = list_valid_names(top, &a); *provider != NULL; provider++) {
        const char *dir = arena_printf(&a, "%s/%s", top, *provider);

        for (const char **name = list_valid_names(dir, &a); *name != NULL; name++)
            if (is_executable_file(arena_printf(&a, "%s/%s", dir, *name)))
                fprintf(out, FAMILY "%s:%s\n", *provider, *name);
    }
}
