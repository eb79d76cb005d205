#include "node/quorum/fencing/agent_metadata.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/format/xml_metadata.h"

enum { START_S = 5, CALL_S_MAX = 600, DEPTH_MAX = 256 };

static const struct {
    const char *name;
    size_t offset;
} waits[] = {
    {"delay", offsetof(struct fence_times, delay)},
    {"login_timeout", offsetof(struct fence_times, login_timeout)},
    {"shell_timeout", offsetof(struct fence_times, shell_timeout)},
    {"power_timeout", offsetof(struct fence_times, power_timeout)},
    {"power_wait", offsetof(struct fence_times, power_wait)},
    {"retry_on", offsetof(struct fence_times, retry_on)},
};

static unsigned *find_timeout_field(struct fence_times *t, const char *name)
{
    for (unsigned i = 0; i < COUNT(waits); i++)
        if (strcmp(waits[i].name, name) == 0)
            return (unsigned *)((char *)t + waits[i].offset);
    return NULL;
}

static unsigned parse_capped_seconds(const char *text)
{
    unsigned long number = strtoul(text, NULL, 10);

    return number > CALL_S_MAX ? CALL_S_MAX : (unsigned)number;
}

/* Find the first `default` attribute in the XML element `e` or its descendants; NULL: none. */
static const char *find_default_attribute(const struct xml *e)
{
    const char *found = NULL;

    for (const struct xml_attribute *at = e->attributes; at != NULL; at = at->next)
        if (strcmp(at->name, "default") == 0)
            return at->value;
    for (e = e->children; e != NULL && found == NULL; e = e->next)
        found = find_default_attribute(e);
    return found;
}

static void parse_metadata_element(const struct xml *e, struct fence_metadata *m)
{
    bool is_parameter = strcmp(e->name, "parameter") == 0;
    unsigned *wait = is_parameter ? find_timeout_field(&m->times, xml_get(e, "name")) : NULL;
    const char *preset = wait != NULL ? find_default_attribute(e) : NULL;

    if (preset != NULL) {
        *wait = parse_capped_seconds(preset);
        m->times.known |= wait == &m->times.power_timeout;
    }
    m->on_target |= strcmp(e->name, "action") == 0 && xml_get(e, "on_target")[0] == '1';
    m->is_fabric |= strcmp(e->name, "action") == 0 && xml_get(e, "automatic")[0] == '1';
    for (const struct xml *child = e->children; child != NULL; child = child->next)
        parse_metadata_element(child, m);
}

static bool has_action(const struct xml *e, const char *name)
{
    bool found = strcmp(e->name, "action") == 0 && strcmp(xml_get(e, "name"), name) == 0;

    for (const struct xml *child = e->children; child != NULL && !found; child = child->next)
        found = has_action(child, name);
    return found;
}

void fence_metadata_read(const char *text, struct fence_metadata *ret)
{
    const struct xml_metadata_options options = {.depth_max = DEPTH_MAX, .salvages_tags = true};
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    struct xml *document = xml_new("", &a);

    *ret = (struct fence_metadata){0};
    xml_parse_metadata(document, text, strlen(text), options); /* Ignore errors. */
    parse_metadata_element(document, ret);
    ret->lacks_status = has_action(document, "off") && !has_action(document, "status");
}

unsigned compute_fence_agent_timeout_ms(const struct fence_times *t, const char *action,
                                        const struct fence_parameter *parameters, unsigned count,
                                        unsigned least_ms)
{
    struct fence_times now = *t;
    unsigned seconds, attempts = 1;

    for (unsigned i = 0; i < count; i++) {
        unsigned *wait = find_timeout_field(&now, parameters[i].name);

        if (wait == NULL)
            continue;
        *wait = parse_capped_seconds(parameters[i].value);
        now.known |= wait == &now.power_timeout;
    }
    if (!now.known)
        return least_ms;
    /* Sum the timeouts of the agent's steps: log in, read power status, switch, and poll. */
    seconds = START_S + now.login_timeout + 3 * now.shell_timeout;
    if (strcmp(action, "on") == 0)
        attempts += now.retry_on;
    if (strcmp(action, "status") != 0)
        seconds += now.delay + attempts * (now.power_wait + now.power_timeout);
    if (seconds > CALL_S_MAX)
        seconds = CALL_S_MAX;
    return seconds * 1000 > least_ms ? seconds * 1000 : least_ms;
}
