#include "resources/types/postgresql/clients/status_answers.h"

#include <ctype.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/array.h"
#include "base/text.h"

/* The kinds of copies that can pass a check. A standby can be both synchronous and not: under a
 * quorum, a commit may wait for it, and may as well succeed without it. */
enum {
    FOR_PRIMARY = 1 << 0,
    FOR_SYNCHRONOUS = 1 << 1,
    FOR_ASYNCHRONOUS = 1 << 2,
    FOR_STOPPED = 1 << 3,
    FOR_STANDBY = FOR_SYNCHRONOUS | FOR_ASYNCHRONOUS,
};

/* The parameters that a check heeds. */
enum {
    BY_TAGS = 1 << 0,
    BY_REPLICATION = 1 << 1, /* A standby must match `lag` and `replication_state`. */
    BY_READINESS = 1 << 2,   /* A standby must stream, and match `lag` and `mode`. */
    BY_ALL = BY_TAGS | BY_REPLICATION,
};

/* The first route with a matching pattern applies. Patroni looks for most of its words anywhere in
 * the path, so that /replicas and /healthz are in use, too. */
static const struct route {
    const char *patterns[4];
    unsigned passes, heeds;
} routes[] = {
    {{"/liveness", "/liveness/*", "/patroni", "/patroni/*"},
     FOR_PRIMARY | FOR_STANDBY | FOR_STOPPED,
     0},
    {{"/readiness", "/readiness/*"}, FOR_PRIMARY | FOR_STANDBY, BY_READINESS},
    {{"*standby[-_]leader*"}, 0, 0},
    {{"/", "*leader*"}, FOR_PRIMARY, 0},
    {{"*master*", "*primary*", "*read-write*"}, FOR_PRIMARY, 0},
    {{"*replica*"}, FOR_STANDBY, BY_ALL},
    {{"/read-only-sync", "/read-only-synchronous", "/read-only-quorum"},
     FOR_PRIMARY | FOR_SYNCHRONOUS,
     BY_ALL},
    {{"*read-only*sync*", "*read-only*quorum*"}, 0, 0},
    {{"*read-only*"}, FOR_PRIMARY | FOR_STANDBY, BY_ALL},
    {{"*health*"}, FOR_PRIMARY | FOR_STANDBY, BY_TAGS},
    {{"/sync", "/synchronous", "/quorum"}, FOR_SYNCHRONOUS, BY_ALL},
    {{"/async", "/asynchronous"}, FOR_ASYNCHRONOUS, BY_ALL},
};

/* The first value of each parameter; NULL: the request has none. */
struct parameters {
    const char *lag, *mode, *state;
    bool has_tag;
};

/* Parse a size such as 1048576 or 16MB. UINT64_MAX if `text` is none. */
static uint64_t parse_size(const char *text)
{
    static const char *const units[] = {"B", "kB", "MB", "GB", "TB"};
    char *unit = NULL;

    if (*text < '0' || *text > '9')
        return UINT64_MAX;
    double bytes = strtod(text, &unit);

    unit += strspn(unit, " ");
    for (size_t i = 0; i < COUNT(units); i++) {
        if (*unit == '\0' || name_equal(unit, units[i]))
            return bytes < (double)INT64_MAX ? (uint64_t)bytes : INT64_MAX;
        bytes *= 1024;
    }
    return UINT64_MAX;
}

static void decode_in_place(char *text)
{
    char *out = text;

    for (const char *c = text; *c != '\0'; c++) {
        if (*c == '%' && isxdigit((unsigned char)c[1]) && isxdigit((unsigned char)c[2])) {
            *out++ = (char)strtol((char[]){c[1], c[2], '\0'}, NULL, 16);
            c += 2;
        } else {
            *out++ = (char)(*c == '+' ? ' ' : *c);
        }
    }
    *out = '\0';
}

static struct parameters parse_parameters(char *query)
{
    struct parameters p = {0};

    for (char *value = NULL; (value = strsep(&query, "&")) != NULL;) {
        decode_in_place(value);
        const char *name = strsep(&value, "=");

        if (value != NULL && p.lag == NULL && strcmp(name, "lag") == 0)
            p.lag = value;
        if (value == NULL || value[0] == '\0')
            continue;
        if (p.mode == NULL && strcmp(name, "mode") == 0)
            p.mode = value;
        if (p.state == NULL && strcmp(name, "replication_state") == 0)
            p.state = value;
        p.has_tag |= text_starts_with(name, "tag_");
    }
    return p;
}

static const struct route *find_route(const char *path)
{
    for (const struct route *r = routes; r < routes + COUNT(routes); r++)
        for (size_t i = 0; i < COUNT(r->patterns) && r->patterns[i] != NULL; i++)
            if (fnmatch(r->patterns[i], path, FNM_CASEFOLD) == 0)
                return r;
    return NULL;
}

static unsigned classify_copy(const struct served_status *s)
{
    if (s->role != SERVES_AS_STANDBY)
        return s->role == SERVES_AS_PRIMARY ? FOR_PRIMARY : FOR_STOPPED;
    if (!s->is_synchronous)
        return FOR_ASYNCHRONOUS;
    return s->is_required ? FOR_SYNCHRONOUS : FOR_STANDBY;
}

static bool standby_matches(const struct served_status *s, unsigned heeds,
                            const struct parameters *p)
{
    uint64_t lag_bytes = s->lag_bytes;

    if ((heeds & BY_REPLICATION) != 0)
        return (p->lag == NULL || lag_bytes <= parse_size(p->lag)) &&
               (p->state == NULL || (s->streams && strcmp(p->state, "streaming") == 0));
    if (p->mode != NULL && strcmp(p->mode, "write") == 0)
        lag_bytes -= MIN(lag_bytes, s->position - MIN(s->position, s->replayed));
    return (heeds & BY_READINESS) == 0 ||
           (s->streams && lag_bytes <= (p->lag != NULL ? parse_size(p->lag) : s->lag_bytes_max));
}

static unsigned find_status_code(const char *path, char *query, const struct served_status *s)
{
    const struct route *r = find_route(path);
    const struct parameters p = parse_parameters(query);

    if (r == NULL)
        return 404;
    /* Passing a check whose limit is mistyped would send readers to any standby. */
    if ((r->heeds & (BY_REPLICATION | BY_READINESS)) != 0 && p.lag != NULL &&
        parse_size(p.lag) == UINT64_MAX)
        return 400;
    if ((r->heeds & BY_TAGS) != 0 && p.has_tag) /* A copy has no tags, so it matches none. */
        return 503;
    if (s->role == SERVES_AS_STANDBY && !standby_matches(s, r->heeds, &p))
        return 503;
    return (r->passes & classify_copy(s)) != 0 ? 200 : 503;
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

static const char *format_wal(const struct served_status *s, struct arena *a)
{
    if (s->role == SERVES_AS_PRIMARY)
        return arena_printf(a, "\"xlog\": {\"location\": %" PRIu64 "}", s->position);
    return arena_printf(a,
                        "\"xlog\": {\"received_location\": %" PRIu64
                        ", \"replayed_location\": %" PRIu64 ", \"paused\": %s}%s%s",
                        MAX(s->position, s->replayed), s->replayed, s->is_paused ? "true" : "false",
                        s->streams ? ", \"replication_state\": \"streaming\"" : "",
                        s->is_synchronous ? ", \"sync_standby\": true, \"quorum_standby\": true"
                                          : "");
}

static const char *format_body(const struct served_status *s, struct arena *a)
{
    if (s->role == SERVES_NOTHING)
        return "{\"state\": \"stopped\", \"role\": \"unknown\"}\n";
    return arena_printf(
        a,
        "{\"state\": \"running\", \"role\": \"%s\", \"timeline\": %" PRIu64
        ", \"lag_bytes\": %" PRIu64 ", %s, \"database_system_identifier\": \"%" PRIu64 "\"%s}\n",
        s->role == SERVES_AS_PRIMARY ? "primary" : "replica", s->timeline, s->lag_bytes,
        format_wal(s, a), s->system, s->needs_restart ? ", \"pending_restart\": true" : "");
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
        code = name_is_in_list(method, "GET HEAD OPTIONS") ? find_status_code(path, query, &status)
                                                           : 501;
    const char *body = name_is_in_list(method, "HEAD OPTIONS") ? "" : format_body(&status, a);

    return arena_printf(
        a,
        "HTTP/1.0 %u %s\r\nContent-Type: application/json\r\n"
        "Cache-Control: no-store\r\nContent-Length: %zu\r\nConnection: close\r\n\r\n%s",
        code, status_code_name(code), strlen(body), body);
}
