#include "node/checks/root_risks/units.h"

#include <dirent.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <utlist.h>

#include "base/array.h"
#include "base/text.h"
#include "node/checks/root_risks/commands.h"

#define COMMAND_PREFIXES "@-:+!|"

/* In systemd's order of precedence. */
static const char *const directories[] = {
    "/etc/systemd/system.control",   "/run/systemd/system.control",  "/run/systemd/transient",
    "/run/systemd/generator.early",  "/etc/systemd/system",          "/etc/systemd/system.attached",
    "/run/systemd/system",           "/run/systemd/system.attached", "/run/systemd/generator",
    "/usr/local/lib/systemd/system", "/usr/lib/systemd/system",      "/lib/systemd/system",
    "/run/systemd/generator.late"};

/* A drop-in's name and path, or a setting's name and value. */
struct entry {
    const char *name, *value;
    struct entry *next;
};

struct unit {
    struct entry *drop_ins;
    struct entry *settings;       /* The last assignment comes first. */
    const struct exposure *found; /* Once this is set, no further file is read. */
    struct arena *a;
};

static void prepend_entry(struct entry **list, const char *name, const char *value, struct arena *a)
{
    struct entry *e = arena_alloc(a, sizeof *e);

    *e = (struct entry){name, value, *list};
    *list = e;
}

static const char *get_value(const struct entry *list, const char *name)
{
    while (list != NULL && strcmp(list->name, name) != 0)
        list = list->next;
    return list != NULL ? list->value : "";
}

static int compare_names(const struct entry *first, const struct entry *second)
{
    return strcmp(first->name, second->name);
}

static bool has_suffix(const char *name, const char *suffix)
{
    return strrchr(name, '.') != NULL && strcmp(strrchr(name, '.'), suffix) == 0;
}

static bool is_safe(struct unit *u, const char *path)
{
    if (u->found == NULL)
        u->found = find_exposed_path(path, DEMAND_CONTENT, u->a);
    return u->found == NULL;
}

static char *trim(char *text)
{
    text += strspn(text, " \t");
    for (size_t len = strlen(text); len > 0 && strchr(" \t\r", text[len - 1]) != NULL;)
        text[--len] = '\0';
    return text;
}

/* An empty assignment removes the earlier ones. */
static void assign(struct unit *u, const char *name, const char *value)
{
    for (struct entry *e = u->settings; value[0] == '\0' && e != NULL; e = e->next)
        if (strcmp(e->name, name) == 0)
            e->value = "";
    prepend_entry(&u->settings, name, value, u->a);
}

/* Take the line at *rest with its continuation lines. systemd drops comments before it joins
 * lines. The result is written over the text that has been taken. */
static char *take_joined_line(char **rest)
{
    char *joined = *rest, *end = joined;

    for (const char *line; (line = *rest != NULL ? trim(strsep(rest, "\n")) : NULL) != NULL;) {
        size_t len = strlen(line);

        if (line[0] == '#' || line[0] == ';')
            continue;
        end = (char *)memmove(end, line, len) + len;
        if (len == 0 || end[-1] != '\\')
            break;
        end[-1] = ' ';
    }
    *end = '\0';
    return joined;
}

static void read_settings(struct unit *u, const char *path)
{
    for (char *text = is_safe(u, path) ? read_configuration_file(path, u->a) : NULL;
         text != NULL;) {
        char *line = take_joined_line(&text);
        const char *name = trim(strsep(&line, "="));

        if (line != NULL)
            assign(u, name, trim(line));
    }
}

static void list_drop_ins(struct unit *u, const char *name)
{
    for (size_t i = 0; i < COUNT(directories); i++) {
        const char *path = arena_printf(u->a, "%s/%s.d", directories[i], name);
        DIR *directory = is_safe(u, path) ? opendir(path) : NULL;

        if (directory == NULL)
            continue;
        for (const struct dirent *e; (e = readdir(directory)) != NULL;)
            if (has_suffix(e->d_name, ".conf") && get_value(u->drop_ins, e->d_name)[0] == '\0')
                prepend_entry(&u->drop_ins, arena_strdup(u->a, e->d_name),
                              arena_printf(u->a, "%s/%s", path, e->d_name), u->a);
        closedir(directory);
    }
}

/* Read the file of the unit `name`, and list its drop-ins. Returns whether it has a file. */
static bool read_unit_file(struct unit *u, const char *name)
{
    char real[PATH_MAX];

    list_drop_ins(u, name);
    for (size_t i = 0; i < COUNT(directories); i++) {
        const char *path = arena_printf(u->a, "%s/%s", directories[i], name);

        if (!is_safe(u, path) || realpath(path, real) == NULL)
            continue;
        read_settings(u, path);
        list_drop_ins(u, strrchr(real, '/') + 1); /* `name` may be an alias. */
        return true;
    }
    return false;
}

static void read_unit(struct unit *u, const char *name)
{
    const char *at = strchr(name, '@'), *suffix = strrchr(name, '.');

    if (suffix == NULL || strchr(name, '/') != NULL)
        return;
    bool has_file = read_unit_file(u, name);

    if (at != NULL) {
        const char *template = arena_printf(u->a, "%.*s@%s", (int)(at - name), name, suffix);

        if (has_file)
            list_drop_ins(u, template);
        else
            read_unit_file(u, template);
    }
    /* The drop-ins of a-b-.service and a-.service also apply to a-b-c.service. */
    for (int len = (int)((at != NULL ? at : suffix) - name); len > 1; len--)
        if (name[len - 1] == '-')
            list_drop_ins(u, arena_printf(u->a, "%.*s%s", len, name, suffix));
    list_drop_ins(u, suffix + 1);
    LL_SORT(u->drop_ins, compare_names);
    for (const struct entry *e = u->drop_ins; e != NULL; e = e->next)
        read_settings(u, e->value);
}

static bool is_set(const struct unit *u, const char *name)
{
    return name_is_in_list(get_value(u->settings, name), "1 yes true on");
}

static bool service_runs_as_root(const struct unit *u)
{
    return user_is_root(get_value(u->settings, "User")) && !is_set(u, "DynamicUser");
}

/* The prefixes "+" and "!" keep root. "!!" does so only on a kernel without ambient capabilities.
 */
static bool has_privileged_prefix(const char *command)
{
    size_t len = strspn(command, COMMAND_PREFIXES);

    return strcspn(command, "+!") < len && memmem(command, len, "!!", 2) == NULL;
}

static bool is_command_of_root(const struct unit *u, const struct entry *e)
{
    if (e->value[0] == '\0' ||
        !name_is_in_list(e->name, "ExecCondition ExecStartPre ExecStart ExecStartPost ExecReload "
                                  "ExecStop ExecStopPost"))
        return false;
    return service_runs_as_root(u) || has_privileged_prefix(e->value) ||
           (is_set(u, "PermissionsStartOnly") && strcmp(e->name, "ExecStart") != 0);
}

static const struct exposure *examine_settings(const struct unit *u)
{
    const char *directory = get_value(u->settings, "WorkingDirectory");
    bool has_own_root = get_value(u->settings, "RootDirectory")[0] != '\0' ||
                        get_value(u->settings, "RootImage")[0] != '\0';
    enum path_demand of_environment = DEMAND_PATH;
    const struct exposure *found = u->found;

    for (const struct entry *e = u->settings; found == NULL && e != NULL; e = e->next) {
        if (!is_command_of_root(u, e))
            continue;
        of_environment = DEMAND_CONTENT;
        if (!has_own_root)
            found = find_exposed_program(e->value + strspn(e->value, COMMAND_PREFIXES),
                                         directory + (directory[0] == '-'), u->a);
    }
    for (const struct entry *e = u->settings; found == NULL && e != NULL; e = e->next)
        if (strcmp(e->name, "EnvironmentFile") == 0)
            found = find_exposed_environment_file(e->value, of_environment, u->a);
    return found;
}

const struct exposure *find_exposed_file_of_unit(const char *name, struct arena *a)
{
    struct unit timer = {.a = a}, service = {.a = a};

    if (has_suffix(name, ".timer")) {
        read_unit(&timer, name);
        name = get_value(timer.settings, "Unit")[0] != '\0'
                   ? get_value(timer.settings, "Unit")
                   : arena_strndup(a, name, (size_t)(strrchr(name, '.') - name));
    }
    if (timer.found != NULL)
        return timer.found;
    read_unit(&service, has_suffix(name, ".service") ? name : arena_printf(a, "%s.service", name));
    return examine_settings(&service);
}
