#include "tests/sim/state/aim.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

static struct target *find_target(struct targets *t, const char *name)
{
    for (unsigned i = 0; i < t->count; i++)
        if (strcmp(t->groups[i].name, name) == 0)
            return &t->groups[i];
    return NULL;
}

static void add_resource(struct target *g, const char name[TARGET_NAME_BYTES])
{
    for (unsigned i = 0; i < g->resource_count; i++)
        if (strcmp(g->resources[i], name) == 0)
            return;
    if (g->resource_count < TARGET_RESOURCES_MAX)
        memcpy(g->resources[g->resource_count++], name, TARGET_NAME_BYTES);
}

void targets_note(struct targets *t, const char *step)
{
    char group[TARGET_NAME_BYTES], resource[TARGET_NAME_BYTES];

    if (strstr(step, "-create name=") == NULL)
        return;
    if (sscanf(step, "call %*s group-create name=%23s", group) == 1 &&
        find_target(t, group) == NULL && t->count < TARGETS_MAX) {
        struct target *g = &t->groups[t->count++];

        *g = (struct target){.is_set = strstr(step, " Copies:") != NULL &&
                                       strstr(step, " Copies:0") == NULL};
        memcpy(g->name, group, sizeof group);
    }
    if (sscanf(step, "call %*s resource-create name=%23s other=%23s", resource, group) == 2 &&
        find_target(t, group) != NULL)
        add_resource(find_target(t, group), resource);
}

static bool begins_name(const char *step, const char *at)
{
    return at > step && strchr("= [", at[-1]) != NULL && (*at == 'g' || *at == 'r') &&
           isdigit((unsigned char)at[1]);
}

void targets_aim(const struct targets *t, const char *step, unsigned salt, unsigned node,
                 char ret[STEP_BYTES])
{
    size_t len = 0;

    for (const char *at = step; *at != '\0' && len + TARGET_NAME_BYTES + 8 < STEP_BYTES;) {
        if (!begins_name(step, at)) {
            ret[len++] = *at++;
            continue;
        }
        char *end;
        const struct target *g = &t->groups[(strtoul(at + 1, &end, 10) + salt) % t->count];
        const char *name = g->name;

        if (*end == '.') {
            unsigned long number = strtoul(end + 1, &end, 10) + salt / TARGETS_MAX;

            name = g->resource_count > 0 ? g->resources[number % g->resource_count] : "none";
        }
        len += (size_t)snprintf(ret + len, STEP_BYTES - len, "%s", name);
        if (g->is_set && node != 0)
            len += (size_t)snprintf(ret + len, STEP_BYTES - len, "@n%u", node);
        node = 0; /* Only the object of the call is a member. */
        at = end;
    }
    ret[len] = '\0';
}
