/* Parses the values of CheckTcp, CheckHttp and their like. */
#include <stdlib.h>
#include <strings.h>

#include "base/format/probe_parse.h"

static bool is_port(const char *text)
{
    size_t len = strlen(text);

    return len > 0 && len <= 5 && strspn(text, "0123456789") == len && atoi(text) > 0 &&
           atoi(text) <= UINT16_MAX;
}

static bool needs_no_http_escaping(const char *text)
{
    for (; *text != '\0'; text++)
        if (*text <= ' ' || *text >= 0x7f)
            return false;
    return true;
}

/* Parse HOST[:PORT] into `p`, keeping `p->port` if no port is given. */
static bool parse_host_port(const char *host_port, struct arena *a, struct probe *p)
{
    bool bracketed = host_port[0] == '[';
    size_t len = strcspn(host_port + bracketed, bracketed ? "]" : ":/@");
    const char *rest = host_port + bracketed + len;

    if (len == 0 || (bracketed && *rest++ != ']') || (*rest != '\0' && *rest != ':'))
        return false;
    p->host = arena_strndup(a, host_port + bracketed, len);
    if (*rest == ':')
        p->port = rest + 1;
    return is_port(p->port);
}

const char *probe_parse_tcp(const char *text, struct arena *a, struct probe *ret)
{
    struct probe p = {.text = text, .host = "localhost", .port = text};

    if (!is_port(text) && (!needs_no_http_escaping(text) || !parse_host_port(text, a, &p)))
        return "expected PORT, HOST:PORT or [IPV6]:PORT";
    *ret = p;
    return NULL;
}

const char *probe_parse_http(const char *text, struct arena *a, struct probe *ret)
{
    static const char usage[] = "expected http://HOST[:PORT][/PATH]; for https or a password, run "
                                "curl in ReadyCommand or CheckCommand";
    struct probe p = {.text = text, .port = "80"};
    const char *host_port, *path;

    if (strncasecmp(text, "http://", 7) != 0 || !needs_no_http_escaping(text))
        return usage;
    path = text + 7 + strcspn(text + 7, "/?#");
    host_port = arena_strndup(a, text + 7, (size_t)(path - text - 7));
    if (!parse_host_port(host_port, a, &p))
        return usage;
    p.request = arena_printf(a,
                             "GET %s%.*s HTTP/1.1\r\nHost: %s\r\nUser-Agent: holdfast\r\n"
                             "Connection: close\r\n\r\n",
                             *path == '/' ? "" : "/", (int)strcspn(path, "#"), path, host_port);
    *ret = p;
    return NULL;
}

const char *validate_tcp_probe(const char *text, struct arena *a)
{
    return probe_parse_tcp(text, a, &(struct probe){0});
}

const char *validate_http_probe(const char *text, struct arena *a)
{
    return probe_parse_http(text, a, &(struct probe){0});
}
