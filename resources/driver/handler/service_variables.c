#include "resources/driver/handler/service_variables.h"

#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "resources/driver/daemon_call.h"
#include "resources/driver/driver.h"
#include "resources/guardian/exec.h"
#include "resources/guardian/orphans.h"
#include "resources/os/secret_files.h"

#define PATH_DEFAULT "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

/* Return whether a service inherits this variable from the monitor process. Only variables that
 * most programs need are passed on. Any other may hold a secret of the shell that started the
 * node. */
static bool is_inherited_variable(const char *entry)
{
    static const char *const names[] = {"PATH=",
                                        "HOME=",
                                        "USER=",
                                        "LOGNAME=",
                                        "SHELL=",
                                        "LANG=",
                                        "LANGUAGE=",
                                        "LC_",
                                        "TZ=",
                                        "OCF_ROOT=",
                                        "HOLDFAST_NODE_SOCKET="};

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
        if (strncmp(entry, names[i], strlen(names[i])) == 0)
            return true;
    return false;
}

const char *const *build_service_environment(const struct handler_context *c,
                                             const char *const *own, struct arena *a)
{
    const char **all;
    size_t count = 0, own_count = 0, n = 0;

    while (environ[count] != NULL)
        count++;
    while (own[own_count] != NULL)
        own_count++;
    all = arena_alloc(a, (count + own_count + 8) * sizeof *all);
    all[n++] = PATH_DEFAULT;
    /* Keep `su` from moving the service into a logind session. There it would lose its cgroup
     * limits, and systemd would kill it at the beginning of a shutdown. */
    all[n++] = "XDG_SESSION_CLASS=none";
    for (size_t i = 0; i < count; i++)
        if (is_inherited_variable(environ[i]))
            all[n++] = environ[i];
    for (size_t i = 0; i < own_count; i++)
        all[n++] = own[i];
    all[n++] = arena_printf(a, "HOLDFAST_NODE=%s", c->node);
    all[n++] = arena_printf(a, "HOLDFAST_GROUP=%s", c->group);
    all[n++] = arena_printf(a, "HOLDFAST_RESOURCE=%s", c->resource);
    all[n++] = arena_printf(a, "HOLDFAST_TOKEN=%" PRIu64, c->token);
    all[n++] = arena_printf(a, ORPHANS_VARIABLE "=%s", c->dir);
    return all;
}

void enter_isolated_service_environment(struct driver *d)
{
    const struct handler_context context = {
        .node = d->node, .group = d->group, .resource = d->resource, .dir = d->dir};
    const char *const *entry =
        build_service_environment(&context, (const char *const[]){NULL}, &d->arena);

    clearenv();
    for (; *entry != NULL; entry++)
        putenv((char *)(uintptr_t)*entry);
    unsetenv(DAEMON_SOCKET_VARIABLE);
    unsetenv(ORPHANS_VARIABLE);
}

const char *configured_host_name(const struct type *t, const struct value *properties,
                                 struct arena *a)
{
    return type_find_property(t, "HostName") != nullptr
               ? type_get_text(t, properties, "HostName", a)
               : "";
}

static bool property_applies_on_host(const struct handler_context *c, const char *name)
{
    return !c->type->is_container && type_find_property(c->type, name) != NULL;
}

const char *configured_service_user(const struct handler_context *c, struct arena *a)
{
    const char *user =
        property_applies_on_host(c, "User") ? type_get_text(c->type, c->properties, "User", a) : "";

    return user[0] != '\0' ? user : NULL;
}

/* If User is set, begin with HOME, USER and LOGNAME without "=", so putenv() unsets them. */
const char *const *build_command_environment(const struct handler_context *c, struct arena *a)
{
    static const char *const inherited[] = {EXEC_USER_VARIABLES};
    const char **own = property_applies_on_host(c, "Environment")
                           ? type_get_strings(c->type, c->properties, "Environment", a)
                           : (const char *[]){NULL};
    size_t count = 0;

    while (own[count] != NULL)
        count++;
    const char **all = arena_alloc(a, sizeof inherited + (count + 2) * sizeof *all);
    const char **end =
        mempcpy(all, inherited, configured_service_user(c, a) != NULL ? sizeof inherited : 0);
    end = mempcpy(end, own, count * sizeof *own);
    if (type_find_property(c->type, "Secrets") != NULL &&
        type_get_strings(c->type, c->properties, "Secrets", a)[0] != NULL)
        *end = arena_printf(a, "CREDENTIALS_DIRECTORY=%s",
                            credentials_directory(secret_files_dir(c->dir, c->id, a), a));
    return build_service_environment(c, all, a);
}
