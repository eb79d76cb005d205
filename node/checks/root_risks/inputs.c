#include "node/checks/root_risks/inputs.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <utlist.h>

#include "base/memory.h"
#include "base/secret.h"
#include "base/text.h"
#include "groupmgr/state/resources/alternatives.h"
#include "node/services/executor/stop_timeouts.h"
#include "resources/schema/types.h"

/* The object whose inputs are added. The members after `name` are set only for a resource. */
struct subject {
    struct root_inputs *list;
    const char *object, *name;
    const struct type *type;
    struct value properties;
    bool root_serves, root_checks;
    bool root_gets_environment; /* A command of root runs with the service's variables. */
    struct arena scratch;
};

struct root_inputs *root_inputs_new(void)
{
    return xcalloc(1, sizeof(struct root_inputs));
}

void root_inputs_free(struct root_inputs *l)
{
    if (l != NULL)
        arena_release(&l->arena);
    free(l);
}

static void add_input(struct subject *s, struct root_input in)
{
    struct arena *a = &s->list->arena;

    if (in.text == NULL || in.text[0] == '\0' || geteuid() != 0)
        return;
    struct root_input *copy = arena_alloc(a, sizeof *copy);

    *copy = in;
    copy->property = arena_strdup(a, in.property);
    copy->text = arena_strdup(a, in.text);
    copy->directory = arena_strdup(a, in.directory);
    copy->object = s->object;
    copy->name = arena_strdup(a, s->name);
    copy->step = s->list->step;
    DL_APPEND(s->list->first, copy);
}

static void add_path(struct subject *s, const char *property, const char *path,
                     enum path_demand demand)
{
    add_input(s, (struct root_input){INPUT_PATH, demand, property, .text = path});
}

/* ------------------------------------------------------------------ resources */

static const char *get_text(struct subject *s, const char *name)
{
    const struct type_property *p = type_find_property(s->type, name);

    return p != NULL && p->root_use != ROOT_USE_NONE
               ? type_get_text(s->type, &s->properties, name, &s->scratch)
               : "";
}

/* Add the files and directories from which the variable `item`, NAME=VALUE, makes programs load
 * code. */
static void add_variable(struct subject *s, const char *property, const char *item)
{
    char *rest = arena_strdup(&s->scratch, item);
    const char *name = strsep(&rest, "=");

    if (!name_is_in_list(name, "BASH_ENV LD_LIBRARY_PATH LD_PRELOAD PATH PERL5LIB PYTHONPATH"))
        return;
    while (rest != NULL)
        add_path(s, property, strsep(&rest, ":"), DEMAND_CONTENT);
}

static void add_resource_command(struct subject *s, const char *property, const char *line,
                                 const char *user_property)
{
    add_input(s, (struct root_input){INPUT_COMMAND, .property = property, .text = line,
                                     .directory = get_text(s, "CurrentDirectory"),
                                     .user_property = user_property});
}

static void add_value(struct subject *s, const struct type_property *p, const char *text)
{
    struct root_input in = {.property = p->name, .text = text};

    switch (p->root_use) {
    case ROOT_USE_UNSTATED:
    case ROOT_USE_NONE:
    case ROOT_USE_CONTEXT:
        return;
    case ROOT_USE_COMMAND:
        if (s->root_serves)
            add_resource_command(s, p->name, text, "User");
        return;
    case ROOT_USE_CHECK:
        if (s->root_checks)
            add_resource_command(s, p->name, text, "CheckUser");
        return;
    case ROOT_USE_ENVIRONMENT:
        if (s->root_gets_environment)
            add_variable(s, p->name, text);
        return;
    case ROOT_USE_PROGRAM:
        in.text = s->root_serves ? text : NULL;
        in.demand = DEMAND_PROGRAM;
        in.user_property = "User";
        break;
    case ROOT_USE_ENVIRONMENT_FILE:
        in.kind = INPUT_ENVIRONMENT_FILE;
        in.demand = s->root_gets_environment ? DEMAND_CONTENT : DEMAND_PATH;
        break;
    case ROOT_USE_SECRETS:
        in.text = strchr(text, '=') != NULL ? secret_path(strchr(text, '=') + 1) : NULL;
        break;
    case ROOT_USE_CONTENT:
        in.demand = DEMAND_CONTENT;
        break;
    case ROOT_USE_PATH:
        break;
    case ROOT_USE_VOLUME: /* An engine with its socket in /run/user is rootless. */
        in.text = text_starts_with(get_text(s, "Socket"), "/run/user/")
                      ? NULL
                      : arena_strndup(&s->scratch, text, strcspn(text, ":"));
        break;
    case ROOT_USE_DEVICE:
        in.kind = INPUT_DEVICE;
        break;
    case ROOT_USE_UNIT:
        in.kind = INPUT_UNIT;
        break;
    case ROOT_USE_GUEST:
        in.kind = INPUT_GUEST;
        break;
    }
    add_input(s, in);
}

/* Add the agent of the type ocf:PROVIDER:AGENT, and the functions that shell agents load. */
static void add_agent(struct subject *s, const char *type)
{
    char *rest = arena_strdup(&s->scratch, type_name_after(s->type->family, type));
    const char *provider = strsep(&rest, ":");

    if (rest == NULL)
        return;
    const char *root = s->type->members_dir();

    add_path(s, type, arena_printf(&s->scratch, "%s/resource.d/%s/%s", root, provider, rest),
             DEMAND_PROGRAM);
    add_path(s, type, arena_printf(&s->scratch, "%s/lib/heartbeat/ocf-shellfuncs", root),
             DEMAND_PROGRAM);
}

/* The checks of a promotion run as those of its copy would. */
static bool root_checks_by_default(struct subject *s, const struct cluster *c)
{
    const struct resource *copy = cluster_resource_by_name(c, get_text(s, "Of"));

    if (type_find_property(s->type, "Of") == NULL)
        return user_is_root(get_text(s, "User"));
    if (copy == NULL || type_find(copy->type) == NULL)
        return false;
    struct subject of = {.type = type_find(copy->type),
                         .properties = make_property_map(NULL, copy, &s->scratch)};
    bool is_root = user_is_root(get_text(&of, "User"));

    arena_release(&of.scratch);
    return is_root;
}

/* `changes` and `r` may each be NULL. */
static void add_resource(struct subject *s, const struct cluster *c, const char *type,
                         const struct property_list *changes, const struct resource *r)
{
    s->properties = make_property_map(changes, r, &s->scratch);
    const char *checker = get_text(s, "CheckUser");
    bool has_check =
        get_text(s, "CheckCommand")[0] != '\0' || get_text(s, "ReadyCommand")[0] != '\0';

    s->root_serves = user_is_root(get_text(s, "User"));
    s->root_checks = checker[0] != '\0' ? user_is_root(checker) : root_checks_by_default(s, c);
    s->root_gets_environment = s->root_serves || (s->root_checks && has_check);
    add_agent(s, type);
    for (unsigned i = 0; i < s->type->property_count; i++) {
        const struct type_property *p = &s->type->properties[i];

        if (p->kind == TYPE_SZ)
            add_value(s, p, get_text(s, p->name));
        if (p->kind == TYPE_MULTI_SZ)
            for (const char **item =
                     type_get_strings(s->type, &s->properties, p->name, &s->scratch);
                 *item != NULL; item++)
                add_value(s, p, *item);
    }
    arena_release(&s->scratch);
}

/* --------------------------------------------------- groups and fence devices */

static void add_tracked_check(struct subject *s, const char *line, const char *user)
{
    if (user == NULL || user_is_root(user))
        add_input(s, (struct root_input){INPUT_COMMAND, .property = "TrackCommand", .text = line,
                                         .user_property = "TrackUser"});
}

/* The agents of ClusterLabs share their names of parameters, such as password_script, ipmitool_path
 * and identity_file. */
static void add_fence_parameter(struct subject *s, const char *name, const char *value)
{
    struct root_input in = {.property = name, .text = value, .is_secret = !secret_may_show(name)};

    if (name_equal(name, "agent")) {
        add_path(s, "the fence device",
                 value[0] == '/' ? value : arena_printf(&s->list->arena, "/usr/sbin/%s", value),
                 DEMAND_PROGRAM);
    } else if (in.is_secret && secret_path(value) != NULL) {
        add_path(s, name, secret_path(value), DEMAND_PATH);
    } else if (fnmatch("*[_-]script", name, FNM_CASEFOLD) == 0) {
        in.kind = INPUT_COMMAND;
        add_input(s, in);
    } else if (fnmatch("*[_-]path", name, FNM_CASEFOLD) == 0 && !name_equal(name, "api_path")) {
        in.demand = DEMAND_PROGRAM;
        add_input(s, in);
    } else if (fnmatch("*[_-]file", name, FNM_CASEFOLD) == 0) {
        add_input(s, in);
    }
}

/* ------------------------------------------------------------ whole objects */

static void add_group(struct root_inputs *l, const struct cluster *c, const struct group *g)
{
    add_tracked_check(&(struct subject){l, "group", .name = g->name}, g->track.command,
                      g->track.user);
    for (unsigned i = 0; i < g->resource_count; i++) {
        const struct resource *r = g->resources[i];
        struct subject s = {l, "resource", r->name, .type = type_find(r->type)};

        if (s.type != NULL)
            add_resource(&s, c, r->type, NULL, r);
    }
}

void root_inputs_add_node(struct root_inputs *l, const struct cluster *c, const struct node *n)
{
    if (geteuid() != 0)
        return;
    for (const struct group *g = NULL; !n->witness && (g = cluster_next_group(c, g)) != NULL;)
        if (group_is_allowed_on(g, n))
            add_group(l, c, g);
    for (const struct fence_device *d = NULL; (d = cluster_next_fence_device(c, d)) != NULL;)
        for (unsigned i = 0; i < d->value_count; i++)
            add_fence_parameter(&(struct subject){l, "device", .name = d->name}, d->values[i].name,
                                d->values[i].value);
}

static const char *text_of_property(const struct property *p)
{
    return p->type == PROPERTY_SZ ? p->text : "";
}

static void add_resource_change(struct subject *s, const struct cluster *c,
                                const struct command *cmd)
{
    const struct property_list *changes = &cmd->settings.properties;
    bool is_new = cmd->kind == COMMAND_RESOURCE_CREATE, matters = is_new;
    const struct resource *r = is_new ? NULL : cluster_resource_by_name(c, cmd->name);
    const char *type = is_new ? cmd->settings.type : r != NULL ? r->type : NULL;

    s->type = type != NULL ? type_find(type) : NULL;
    if (s->type == NULL)
        return;
    for (unsigned i = 0; i < changes->count; i++) {
        const struct type_property *p = type_find_property(s->type, changes->items[i].name);

        matters |= p != NULL && p->root_use > ROOT_USE_NONE;
    }
    if (matters)
        add_resource(s, c, type, changes, r);
}

static void add_group_change(struct subject *s, const struct cluster *c, const struct command *cmd)
{
    const struct group *g = cluster_group_by_name(c, cmd->name);
    const char *line = NULL, *user = NULL;

    for (unsigned i = 0; i < cmd->settings.properties.count; i++) {
        const struct property *p = &cmd->settings.properties.items[i];

        line = name_equal(p->name, "TrackCommand") ? text_of_property(p) : line;
        user = name_equal(p->name, "TrackUser") ? text_of_property(p) : user;
    }
    if (line != NULL || user != NULL)
        add_tracked_check(s, line == NULL && g != NULL ? g->track.command : line,
                          user == NULL && g != NULL ? g->track.user : user);
}

void root_inputs_add_command(struct root_inputs *l, const struct cluster *c,
                             const struct command *cmd)
{
    const struct property_list *changes = &cmd->settings.properties;

    if (cmd->name == NULL)
        return;
    if (cmd->kind == COMMAND_RESOURCE_CREATE || cmd->kind == COMMAND_RESOURCE_SET)
        add_resource_change(&(struct subject){l, "resource", .name = cmd->name}, c, cmd);
    if (cmd->kind == COMMAND_GROUP_CREATE || cmd->kind == COMMAND_GROUP_SET)
        add_group_change(&(struct subject){l, "group", .name = cmd->name}, c, cmd);
    for (unsigned i = 0; cmd->kind == COMMAND_FENCE_CREATE && i < changes->count; i++)
        add_fence_parameter(&(struct subject){l, "device", .name = cmd->name},
                            changes->items[i].name, text_of_property(&changes->items[i]));
}
