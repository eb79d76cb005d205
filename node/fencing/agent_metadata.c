#include "node/fencing/agent_metadata.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>

enum { START_S = 5, CALL_S_MAX = 600 };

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
#define WAITS (sizeof waits / sizeof waits[0])

static unsigned *wait_find(struct fence_times *t, const char *name, size_t len)
{
    for (unsigned i = 0; i < WAITS; i++)
        if (strlen(waits[i].name) == len && memcmp(waits[i].name, name, len) == 0)
            return (unsigned *)((char *)t + waits[i].offset);
    return NULL;
}

/* Read a number of seconds, limited to the longest time that a call may take. */
static unsigned read_number(const char *text)
{
    unsigned long number = strtoul(text, NULL, 10);

    return number > CALL_S_MAX ? CALL_S_MAX : (unsigned)number;
}

/* Get the value of attribute `name` between `at` and `end`; NULL if it is not there. */
static const char *attribute(const char *at, const char *end, const char *name, size_t *ret_len)
{
    size_t len = strlen(name);

    for (; (at = strstr(at, name)) != NULL && at + len + 1 < end; at += len) {
        const char *value = at + len + 2, *quote;

        if (at[-1] > ' ' || at[len] != '=' || (at[len + 1] != '"' && at[len + 1] != '\''))
            continue;
        quote = strchr(value, at[len + 1]);
        if (quote == NULL || quote >= end)
            return NULL;
        *ret_len = (size_t)(quote - value);
        return value;
    }
    return NULL;
}

static const char *end_of(const char *at, const char *mark)
{
    const char *end = strstr(at, mark);

    return end != NULL ? end : at + strlen(at);
}

void fence_metadata_read(const char *text, struct fence_metadata *ret)
{
    size_t len;

    *ret = (struct fence_metadata){0};
    for (const char *at = text; (at = strstr(at, "<parameter ")) != NULL; at++) {
        const char *end = end_of(at, "</parameter>");
        const char *name = attribute(at, end, "name", &len);
        unsigned *wait = name != NULL ? wait_find(&ret->times, name, len) : NULL;
        const char *preset = wait != NULL ? attribute(at, end, "default", &len) : NULL;

        if (preset == NULL)
            continue;
        *wait = read_number(preset);
        ret->times.known |= wait == &ret->times.power_timeout;
    }
    for (const char *at = text; (at = strstr(at, "<action ")) != NULL; at++) {
        const char *value = attribute(at, end_of(at, ">"), "on_target", &len);

        ret->on_target |= value != NULL && value[0] == '1';
    }
}

unsigned fence_call_ms(const struct fence_times *t, const char *action,
                       const struct fence_parameter *parameters, unsigned count, unsigned least_ms)
{
    struct fence_times now = *t;
    unsigned seconds, attempts = 1;

    for (unsigned i = 0; i < count; i++) {
        unsigned *wait = wait_find(&now, parameters[i].name, strlen(parameters[i].name));

        if (wait == NULL)
            continue;
        *wait = read_number(parameters[i].value);
        now.known |= wait == &now.power_timeout;
    }
    if (!now.known)
        return least_ms;
    /* An agent logs in, asks for the status, switches, and asks until the status has changed. */
    seconds = START_S + now.login_timeout + 3 * now.shell_timeout;
    if (strcmp(action, "on") == 0)
        attempts += now.retry_on;
    if (strcmp(action, "status") != 0)
        seconds += now.delay + attempts * (now.power_wait + now.power_timeout);
    if (seconds > CALL_S_MAX)
        seconds = CALL_S_MAX;
    return seconds * 1000 > least_ms ? seconds * 1000 : least_ms;
}
