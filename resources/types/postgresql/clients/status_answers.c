#include "resources/types/postgresql/clients/status_answers.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/array.h"
#include "base/text.h"

enum {
    FOR_PRIMARY = 1 << 0,
    FOR_SYNCHRONOUS = 1 << 1,
    FOR_ASYNCHRONOUS = 1 << 2,
    FOR_STOPPED = 1 << 3,
    FOR_STANDBY = FOR_SYNCHRONOUS | FOR_ASYNCHRONOUS,
};

/* Commits wait for a quorum of standbys, so each of these is both `synchronous` and `quorum`. */
static const struct {
    const char *paths;
    unsigned passes;
} routes[] = {
    {"/ /primary /master /leader /read-write", FOR_PRIMARY},
    {"/replica", FOR_STANDBY},
    {"/read-only /health /readiness", FOR_PRIMARY | FOR_STANDBY},
    {"/synchronous /sync /quorum", FOR_SYNCHRONOUS},
    {"/read-only-sync /read-only-synchronous /read-only-quorum", FOR_PRIMARY | FOR_SYNCHRONOUS},
    {"/asynchronous /async", FOR_ASYNCHRONOUS},
    {"/liveness /patroni", FOR_PRIMARY | FOR_STANDBY | FOR_STOPPED},
    {"/standby-leader /standby_leader", 0},
};

/* Parse a size such as 1048576 or 16MB. UINT64_MAX if `text` is none. */
static uint64_t parse_size(const char *text)
{
    static const char *const units[] = {"B", "kB", "MB", "GB", "TB"};
    char *unit = NULL;

    if (*text < '0' || *text > '9')
        return UINT64_MAX;
    double bytes = strtod(text, &unit);

    unit += text_starts_with(unit, "%20") ? strlen("%20") : strspn(unit, "+");
    for (size_t i = 0; i < COUNT(units); i++) {
        if (*unit == '\0' || name_equal(unit, units[i]))
            return bytes < (double)INT64_MAX ? (uint64_t)bytes : INT64_MAX;
        bytes *= 1024;
    }
    return UINT64_MAX;
}

static unsigned find_status_code(const char *path, char *query, struct served_status s)
{
    unsigned kind = s.role == SERVES_AS_PRIMARY ? FOR_PRIMARY
                    : s.role == SERVES_NOTHING  ? FOR_STOPPED
                    : s.is_synchronous          ? FOR_SYNCHRONOUS
                                                : FOR_ASYNCHRONOUS;

    for (const char *item = NULL; (item = strsep(&query, "&")) != NULL;) {
        /* A copy has no tags, so it matches none. */
        bool is_excluded = text_starts_with(item, "tag_") ||
                           (text_starts_with(item, "replication_state=") &&
                            !(s.streams && strcmp(item, "replication_state=streaming") == 0));

        if (s.role == SERVES_AS_STANDBY && is_excluded)
            kind = FOR_STOPPED;
        if (!text_starts_with(item, "lag="))
            continue;
        uint64_t lag_bytes_max = parse_size(item + strlen("lag="));

        /* Passing a check whose limit is mistyped would send readers to any standby. */
        if (lag_bytes_max == UINT64_MAX)
            return 400;
        if (s.role == SERVES_AS_STANDBY && s.lag_bytes > lag_bytes_max)
            kind = FOR_STOPPED;
    }
    if (s.role == SERVES_AS_STANDBY && !s.streams && name_equal(path, "/readiness"))
        kind = FOR_STOPPED;
    for (size_t i = 0; i < COUNT(routes); i++)
        if (name_is_in_list(path, routes[i].paths))
            return (routes[i].passes & kind) != 0 ? 200 : 503;
    return 404;
}

static const char *status_code_name(unsigned code)
{
    switch (code) {
    case 200:
        return "OK";
    case 400:
        return "Bad Request";
    case 404:
        return "Not Found";
    case 501:
        return "Not Implemented";
    default:
        return "Service Unavailable";
    }
}

static const char *format_body(struct served_status s, struct arena *a)
{
    if (s.role == SERVES_NOTHING)
        return "{\"state\": \"stopped\", \"role\": \"unknown\"}\n";
    return arena_printf(a,
                        "{\"state\": \"running\", \"role\": \"%s\", \"timeline\": %" PRIu64
                        ", \"lag_bytes\": %" PRIu64 "}\n",
                        s.role == SERVES_AS_PRIMARY ? "primary" : "replica", s.timeline,
                        s.lag_bytes);
}

const char *status_answer(const char *request_line, struct served_status status, struct arena *a)
{
    char *rest = arena_strndup(a, request_line, strcspn(request_line, "\r\n"));
    const char *method = strsep(&rest, " ");
    char *query = strsep(&rest, " "), *path = strsep(&query, "?");
    unsigned code = 400;

    if (path != NULL && strlen(path) > 1 && path[strlen(path) - 1] == '/')
        path[strlen(path) - 1] = '\0';
    if (path != NULL && path[0] == '/')
        code = name_is_in_list(method, "GET HEAD OPTIONS") ? find_status_code(path, query, status)
                                                           : 501;
    const char *body = name_is_in_list(method, "HEAD OPTIONS") ? "" : format_body(status, a);

    return arena_printf(
        a,
        "HTTP/1.0 %u %s\r\nContent-Type: application/json\r\n"
        "Cache-Control: no-store\r\nContent-Length: %zu\r\nConnection: close\r\n\r\n%s",
        code, status_code_name(code), strlen(body), body);
}
