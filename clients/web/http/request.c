#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "base/error.h"
#include "base/format/json.h"
#include "clients/web/http/private.h"

static const char *lookup_header_or_cookie(const struct exchange *x, enum MHD_ValueKind kind,
                                           const char *name)
{
    return MHD_lookup_connection_value(((const struct request *)x)->connection, kind, name);
}

const char *http_header(const struct exchange *x, const char *name)
{
    return lookup_header_or_cookie(x, MHD_HEADER_KIND, name);
}

const char *http_cookie(const struct exchange *x, const char *name)
{
    return lookup_header_or_cookie(x, MHD_COOKIE_KIND, name);
}

char *http_percent_encode(struct arena *a, const char *text)
{
    char *encoded = arena_alloc(a, 3 * strlen(text) + 1), *end = encoded;

    for (const char *at = text; *at != '\0'; at++) {
        bool is_plain = isalnum((unsigned char)*at) || strchr("-._~", *at) != NULL;

        end += snprintf(end, 4, is_plain ? "%c" : "%%%02X", (unsigned char)*at);
    }
    return encoded;
}

char *http_percent_decode(struct arena *a, const char *text, size_t len)
{
    char *decoded = arena_alloc(a, len + 1);
    char *to = decoded;

    for (size_t i = 0; i < len; i++, to++) {
        *to = text[i];
        if (*to == '%') {
            if (len - i < 3 || !isxdigit((unsigned char)text[i + 1]) ||
                !isxdigit((unsigned char)text[i + 2]))
                return NULL;
            *to = (char)strtoul((char[]){text[i + 1], text[i + 2], '\0'}, NULL, 16);
            i += 2;
        }
        if (*to == '\0')
            return NULL;
    }
    return decoded;
}

struct query_reading {
    struct exchange *x;
    struct http_pair *pairs;
};

static enum MHD_Result on_query_parameter(void *user, enum MHD_ValueKind, const char *name,
                                          const char *value)
{
    struct query_reading *q = user;
    struct http_pair pair = {
        http_percent_decode(q->x->arena, name, strlen(name)),
        value == NULL ? "" : http_percent_decode(q->x->arena, value, strlen(value)),
    };

    if (pair.name == NULL || pair.value == NULL) {
        http_problem(q->x, 400, ERROR_INVALID_PARAMETER, "the query has a malformed %% escape");
        return MHD_NO;
    }
    if (pair.name[0] != '\0')
        q->pairs[q->x->query_count++] = pair;
    return MHD_YES;
}

void request_read_query(struct request *r)
{
    int count = MHD_get_connection_values(r->connection, MHD_GET_ARGUMENT_KIND, NULL, NULL);
    struct query_reading q = {&r->x, arena_alloc(&r->arena, (size_t)count * sizeof *q.pairs)};

    r->x.query = q.pairs;
    MHD_get_connection_values(r->connection, MHD_GET_ARGUMENT_KIND, on_query_parameter, &q);
}

const struct value *http_parse_json_body(struct exchange *x)
{
    static const struct value empty = {.type = VALUE_MAP};
    const struct value *v = &empty;
    const char *why;

    if (x->body_len == 0 || json_read(x->body, x->body_len, x->arena, &v, &why) == 0)
        return v;
    http_problem(x, 400, ERROR_INVALID_DATA, "the body cannot be read as JSON: %s", why);
    return NULL;
}

bool http_body_has_type(const struct exchange *x, const char *type)
{
    const char *given = http_header(x, "Content-Type");

    return given != NULL && strcspn(given, "; \t") == strlen(type) &&
           strncasecmp(given, type, strlen(type)) == 0;
}

/* Validate a proxy's path prefix: //host would send the client and its token to another server. */
static bool is_safe_path_prefix(const char *path)
{
    for (const char *at = path; *at != '\0'; at++)
        if (!isalnum((unsigned char)*at) && strchr("/-._~%", *at) == NULL)
            return false;
    return path[0] == '/' && strstr(path, "//") == NULL;
}

const char *http_build_link(struct exchange *x, const char *path)
{
    const char *prefix = http_header(x, "X-Forwarded-Prefix"), *link = path + 1;

    if (prefix != NULL && is_safe_path_prefix(prefix))
        return arena_printf(x->arena, "%s%s", prefix,
                            prefix[strlen(prefix) - 1] == '/' ? link : path);
    /* Without a proxy, return the absolute path: scripts append it to the server's address. */
    if (x->tls && prefix == NULL && http_header(x, "X-Forwarded-For") == NULL &&
        http_header(x, "Forwarded") == NULL)
        return path;
    for (const char *at = x->path; (at = strchr(at + 1, '/')) != NULL;)
        link = arena_printf(x->arena, "../%s", link);
    return link;
}

bool http_require_get(struct exchange *x)
{
    if (strcmp(x->method, "GET") == 0)
        return true;
    http_add_header(x, "Allow", "GET, HEAD");
    http_problem(x, 405, ERROR_NOT_SUPPORTED, "%s can only be read, with GET", x->path);
    return false;
}
