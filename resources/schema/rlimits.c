#include "resources/schema/rlimits.h"

#include <stdint.h>
#include <string.h>
#include <strings.h>

static bool equals_word(const char *text, size_t len, const char *word)
{
    return strlen(word) == len && strncasecmp(text, word, len) == 0;
}

static int find_rlimit(const char *text, size_t len)
{
    static const char *const names[] = {
        [RLIMIT_AS] = "as",
        [RLIMIT_CORE] = "core",
        [RLIMIT_CPU] = "cpu",
        [RLIMIT_DATA] = "data",
        [RLIMIT_FSIZE] = "fsize",
        [RLIMIT_LOCKS] = "locks",
        [RLIMIT_MEMLOCK] = "memlock",
        [RLIMIT_MSGQUEUE] = "msgqueue",
        [RLIMIT_NICE] = "nice",
        [RLIMIT_NOFILE] = "nofile",
        [RLIMIT_NPROC] = "nproc",
        [RLIMIT_RSS] = "rss",
        [RLIMIT_RTPRIO] = "rtprio",
        [RLIMIT_RTTIME] = "rttime",
        [RLIMIT_SIGPENDING] = "sigpending",
        [RLIMIT_STACK] = "stack",
    };

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
        if (equals_word(text, len, names[i]))
            return (int)i;
    return -1;
}

static bool parse_limit_value(const char *text, size_t len, rlim_t *ret)
{
    static const char units[] = "KMG";
    size_t digits = strspn(text, "0123456789");
    const char *unit = digits + 1 == len ? strchr(units, text[digits]) : NULL;
    rlim_t number = 0;

    if (equals_word(text, len, "unlimited") || equals_word(text, len, "infinity")) {
        *ret = RLIM_INFINITY;
        return true;
    }
    if (digits == 0 || (digits != len && unit == NULL))
        return false;
    for (size_t i = 0; i < digits; i++)
        if (__builtin_mul_overflow(number, 10, &number) ||
            __builtin_add_overflow(number, text[i] - '0', &number))
            return false;
    return !__builtin_mul_overflow(number, unit != NULL ? 1024 << 10 * (unit - units) : 1, ret);
}

const char *rlimit_parse(const char *text, struct rlimit_setting *ret)
{
    size_t name_len = strcspn(text, "=");
    int resource = find_rlimit(text, name_len);
    struct rlimit_setting s = {.text = text, .resource = (__rlimit_resource_t)resource};
    const char *soft, *hard;

    if (resource < 0 || text[name_len] != '=')
        return "use a limit name from prlimit(1), such as nofile, nproc, core and memlock";
    soft = text + name_len + 1;
    hard = strchr(soft, ':') != NULL ? strchr(soft, ':') + 1 : soft;
    if (!parse_limit_value(soft, strcspn(soft, ":"), &s.limit.rlim_cur) ||
        !parse_limit_value(hard, strlen(hard), &s.limit.rlim_max))
        return "give a number, optionally with K, M or G, or unlimited, or a pair as SOFT:HARD";
    if (s.limit.rlim_cur > s.limit.rlim_max)
        return "the soft limit is above the hard limit";
    *ret = s;
    return NULL;
}
