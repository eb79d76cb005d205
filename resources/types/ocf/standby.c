#include "resources/types/ocf/standby.h"

#include <string.h>

#include "base/error.h"
#include "base/text.h"
#include "resources/driver/standby_question.h"
#include "resources/types/ocf/agent.h"

/* Return whether the agents of the provider heartbeat use `name` for a file that must exist. */
static bool names_a_file(const char *name)
{
    static const char *const names[] = {"binary",     "binfile", "config",
                                        "configfile", "httpd",   "pgctl"};

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
        if (name_equal(name, names[i]))
            return true;
    return false;
}

static const char *lack_of_parameters(struct driver *d, const struct agent *agent)
{
    const char *lack = NULL;

    if (strcmp(agent->provider, "heartbeat") != 0 || d->properties == NULL ||
        d->properties->type != VALUE_MAP)
        return NULL;
    for (uint32_t i = 0; lack == NULL && i < d->properties->len; i++) {
        const struct value *name = &d->properties->pairs[i].key;
        const struct value *path = &d->properties->pairs[i].value;

        /* A value with a space may be a command with its options. */
        if (name->type != VALUE_STR || path->type != VALUE_STR || strchr(path->str, ' ') != NULL)
            continue;
        if (names_a_file(name->str) ||
            (strcmp(agent->name, "Filesystem") == 0 && strncmp(path->str, "/dev/", 5) == 0 &&
             name_equal(name->str, "device")))
            lack = standby_lacks_file(d->question, name->str, path->str, &d->call);
    }
    return lack;
}

enum driver_outcome ocf_could_start(struct driver *d)
{
    const char *lack = NULL;
    struct agent agent;

    if (agent_find(d->type_name, &d->call, &agent, &lack) == AGENT_FOUND) {
        lack = standby_lacks_program(d->question, agent.path, &d->call);
        lack = lack != NULL ? lack : lack_of_parameters(d, &agent);
    }
    return lack == NULL ? DRIVER_DONE : driver_say(DRIVER_NOT_HERE, ERROR_NOT_FOUND, "%s", lack);
}
