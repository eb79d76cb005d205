#include "clients/web/http/origin_check.h"

#include <strings.h>

#include "base/error.h"
#include "clients/web/core/config.h"
#include "clients/web/http/host_names.h"

static bool host_is_ours(struct exchange *x, const char *host)
{
    struct address a;

    if (host == NULL || address_parse(host, WEB_PORT, &a) != 0 || a.is_unix)
        return false;
    return name_is_ip(a.host) || host_names_contain(x->web->names, a.host);
}

/* The browser itself computes Sec-Fetch-Site, so it is right behind a proxy, too. Older browsers
 * send only Origin, and programs send neither header. */
static bool is_same_origin(struct exchange *x, const char *host)
{
    const char *site = http_header(x, "Sec-Fetch-Site");
    const char *origin = http_header(x, "Origin");

    if (site != NULL)
        return strcmp(site, "same-origin") == 0;
    return origin == NULL || strcasecmp(origin, arena_printf(x->arena, "https://%s", host)) == 0 ||
           (!x->tls && strcasecmp(origin, arena_printf(x->arena, "http://%s", host)) == 0);
}

static bool content_type_is_allowed(struct exchange *x)
{
    static const char *const allowed[] = {"application/json", "application/merge-patch+json",
                                          "application/toml"};
    const char *type = http_header(x, "Content-Type");
    const char *length = http_header(x, "Content-Length");

    if (type == NULL)
        return (length == NULL || strcmp(length, "0") == 0) &&
               http_header(x, "Transfer-Encoding") == NULL;
    for (size_t i = 0; i < sizeof allowed / sizeof allowed[0]; i++)
        if (http_body_has_type(x, allowed[i]))
            return true;
    return false;
}

bool origin_check_request(struct exchange *x)
{
    const char *host = http_header(x, "Host");

    if (!host_is_ours(x, host))
        http_problem(x, 421, ERROR_ACCESS_DENIED,
                     "unknown host name \"%.100s\": use the server's IP address, or add the name "
                     "to hosts in section [web] of holdfast.conf",
                     host != NULL ? host : "");
    else if (strcmp(x->method, "GET") == 0)
        return true;
    else if (!is_same_origin(x, host))
        http_problem(x, 403, ERROR_ACCESS_DENIED, "cross-origin requests may not make changes");
    else if (!content_type_is_allowed(x))
        http_problem(x, 415, ERROR_INVALID_PARAMETER,
                     "send Content-Type: application/json, or application/toml for a definition");
    return x->status == 0;
}
