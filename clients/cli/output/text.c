#include "clients/cli/output/output.h"

#include <string.h>
#include <time.h>
#include <wchar.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/text.h"

static unsigned char_width(uint32_t c)
{
    int w = wcwidth((wchar_t)c);
    return w < 0 ? 1 : (unsigned)w;
}

unsigned text_width(const char *s)
{
    size_t len = strlen(s);
    unsigned width = 0;

    for (size_t i = 0; i < len;) {
        uint32_t c = '?';
        size_t n = utf8_decode(s + i, len - i, &c);
        width += char_width(c);
        i += n == 0 ? 1 : n;
    }
    return width;
}

const char *text_fit(struct arena *a, const char *s, unsigned width)
{
    size_t len = strlen(s), i = 0;
    unsigned used = 0;

    while (i < len) {
        uint32_t c = '?';
        size_t n = utf8_decode(s + i, len - i, &c);
        if (used + char_width(c) > width)
            break;
        used += char_width(c);
        i += n == 0 ? 1 : n;
    }
    return arena_strndup(a, s, i);
}

/* ------------------------------------------------------------------- time */

const char *text_time(struct arena *a, uint64_t stamp_ms)
{
    time_t t = (time_t)(stamp_ms / 1000);
    struct tm tm;
    char day[64];

    if (stamp_ms > (uint64_t)INT64_MAX / 2 || localtime_r(&t, &tm) == NULL ||
        strftime(day, sizeof day, "%Y-%m-%d %H:%M:%S", &tm) == 0)
        return "-";
    const char *text = arena_printf(a, "%s.%03u", day, (unsigned)(stamp_ms % 1000));
    long minutes = (tm.tm_gmtoff < 0 ? -tm.tm_gmtoff : tm.tm_gmtoff) / 60;
    if (minutes == 0) /* UTC, as in the logs. */
        return text;
    return arena_printf(a, "%s%c%02ld:%02ld", text, tm.tm_gmtoff < 0 ? '-' : '+', minutes / 60,
                        minutes % 60);
}

/* ----------------------------------------------------------------- values */

const char *text_state_with_saved(struct arena *a, const struct value *v, const char *key)
{
    return arena_printf(a, "%s%s", text_state(a, v, key),
                        value_is_true(v, "saved") ? " (saved)" : "");
}

const char *text_state_as_known(struct arena *a, const struct value *v, const char *key,
                                bool outdated)
{
    const char *state = text_state_with_saved(a, v, key);

    if (value_is_true(v, "commits_wait") && strcmp(state, "Online") == 0)
        state = "Stalled";
    return outdated ? arena_printf(a, "was %s", state) : state;
}

const char *text_since(struct arena *a, const struct value *v)
{
    return text_ago(a, clock_wall_ms(), value_number(v, "since_ms"));
}

const char *text_age(const struct cli *cli, struct arena *a, const struct value *v)
{
    uint64_t since_ms = value_number(v, "since_ms");

    return text_ago(a, cli->then_ms != 0 ? cli->then_ms : clock_wall_ms(), since_ms);
}

const char *text_for(struct arena *a, const struct value *v)
{
    uint64_t since_ms = 0, now_ms = clock_wall_ms();

    if (!value_get_uint(v, "since_ms", &since_ms) || since_ms == 0)
        return "";
    return arena_printf(a, " for %s", text_duration(a, now_ms > since_ms ? now_ms - since_ms : 0));
}

const char *text_try(struct arena *a, const struct value *resource)
{
    const struct value *recovery = value_get_map(resource, "recovery");
    uint32_t try = 0, tries = 0;

    value_get_u32(recovery, "try", &try);
    value_get_u32(recovery, "tries", &tries);
    if (try == 0)
        return "";
    return tries == UINT32_MAX ? arena_printf(a, ", try %u", try)
                               : arena_printf(a, ", try %u of %u", try, tries);
}

const char *text_recovery(struct arena *a, const struct value *resource)
{
    const struct value *recovery = value_get_map(resource, "recovery");

    if (recovery == NULL)
        return "";
    if (!value_is_str(value_get(recovery, "step"), "restart"))
        return arena_printf(a, "starts on %s next", text_field(a, recovery, "node"));
    uint64_t in_ms = value_number(recovery, "in_ms");
    return arena_printf(a, "starts again in %s%s", text_duration(a, in_ms), text_try(a, resource));
}

const char *text_pid(struct arena *a, const struct value *v)
{
    uint64_t pid = 0;

    return value_get_uint(v, "pid", &pid) && pid == 0 ? "-" : text_field(a, v, "pid");
}

const char *text_needs(struct arena *a, const struct value *resource)
{
    const char *expression = text_field(a, resource, "expression");

    return strstr(expression, " or ") != NULL ? expression : text_field(a, resource, "providers");
}

const char *text_node_role(struct arena *a, const struct value *node)
{
    const char *role = text_field(a, node, "role");

    return strcmp(role, "standby") == 0 ? "non-voter" : role;
}

const char *text_persistent(struct arena *a, const struct value *v)
{
    const struct value *p = value_get(v, "persistent");

    if (p != NULL && p->type == VALUE_BOOL)
        return p->boolean ? "Online" : "Offline";
    return text_value(a, p);
}

bool node_log_waits(const struct value *node)
{
    const struct value *log = value_get(node, "log");

    return log != NULL && !value_is_str(log, "current");
}
