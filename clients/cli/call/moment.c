/* Reads a moment of the past, or a duration, as people write it. */
#include <ctype.h>
#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/format/iso_time.h"
#include "base/format/units.h"
#include "clients/cli/call/call.h"

/* Parse "-90s", "-10m", "-2h" or "-1d". */
static bool parse_ago(const char *text, uint64_t now_ms, uint64_t *ret_ms)
{
    static const struct {
        const char *unit;
        uint64_t ms;
    } units[] = {{"ms", 1},      {"s", 1000},    {"m", 60000},
                 {"min", 60000}, {"h", 3600000}, {"d", 86400000}};
    unsigned long long n;
    char *end;

    if (!isdigit((unsigned char)text[1]))
        return false;
    errno = 0;
    n = strtoull(text + 1, &end, 10);
    for (size_t i = 0; errno == 0 && i < sizeof units / sizeof units[0]; i++) {
        if (strcmp(end, units[i].unit) != 0 || n > now_ms / units[i].ms)
            continue;
        *ret_ms = now_ms - n * units[i].ms;
        return true;
    }
    return false;
}

bool moment_parse(const char *text, uint64_t now_ms, struct moment *ret)
{
    unsigned long long n;

    if (text[0] == '-') {
        ret->is_index = false;
        return parse_ago(text, now_ms, &ret->value);
    }
    if (text[0] == '\0' || text[strspn(text, "0123456789")] != '\0') {
        ret->is_index = false;
        return iso_time_parse(text, now_ms, &ret->value);
    }
    errno = 0;
    n = strtoull(text, NULL, 10);
    ret->is_index = true;
    ret->value = n;
    return errno == 0;
}

int cli_moment(struct cli *cli, enum option_id id, struct moment *ret)
{
    const char *text = cli->options[id];

    if (moment_parse(text, clock_wall_ms(), ret))
        return CLI_DONE;
    return cli_usage(cli,
                     "--%s %s: neither an index nor a time like 2026-01-31T15:04:05, 15:04 or -10m",
                     option_specs[id].name, text);
}

bool duration_parse(const char *text, uint64_t least_ms, uint64_t most_ms, uint64_t *ret_ms)
{
    char *unit;
    double ms = strtod(text, &unit);
    uint32_t unit_ms = *unit == '\0' ? 1000 : measure_unit_ms(unit + strspn(unit, " "));

    if (unit == text || unit_ms == 0)
        return false;
    ms *= unit_ms;
    if (!(ms >= (double)least_ms) || !(ms <= (double)most_ms)) /* This refuses NaN, too. */
        return false;
    *ret_ms = (uint64_t)llround(ms);
    return true;
}
