#include "clients/web/http/host_names.h"

#include <arpa/inet.h>
#include <limits.h>
#include <netdb.h>
#include <unistd.h>

#include "base/text.h"

bool name_is_ip(const char *host)
{
    struct in6_addr ip;

    return inet_pton(AF_INET, host, &ip) == 1 || inet_pton(AF_INET6, host, &ip) == 1;
}

bool host_names_contain(const struct names *n, const char *host)
{
    for (unsigned i = 0; i < n->count; i++)
        if (name_equal(n->items[i], host))
            return true;
    return false;
}

/* Add `len` bytes of `text` as a host name, if valid as one: a node's name need not be. */
static void add_name(struct names *n, const char *text, size_t len)
{
    char *name = arena_strndup(&n->arena, text, len);

    for (size_t i = 0; i < len; i++)
        name[i] = (char)ascii_lower(name[i]);
    bool is_host = strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-_.") == len;
    if (len > 0 && (is_host || name_is_ip(name)) && n->count < NAMES_MAX &&
        !host_names_contain(n, name))
        n->items[n->count++] = name;
}

static void add_names(struct names *n, const char *list)
{
    for (size_t len; list != NULL && *list != '\0'; list += len + (list[len] != '\0')) {
        len = strcspn(list, " \t,");
        add_name(n, list, len);
    }
}

static void add_machine_names(struct names *n)
{
    const struct addrinfo hints = {.ai_flags = AI_CANONNAME, .ai_socktype = SOCK_STREAM};
    char host[HOST_NAME_MAX + 1] = "";
    struct addrinfo *found;

    if (gethostname(host, sizeof host - 1) != 0)
        return;
    add_names(n, host);
    add_name(n, host, strcspn(host, "."));
    if (getaddrinfo(host, NULL, &hints, &found) != 0)
        return;
    add_names(n, found->ai_canonname);
    freeaddrinfo(found);
}

void host_names_init(struct names *n, const struct web_config *config)
{
    const char *listen = config->listen.host;

    *n = (struct names){0};
    add_name(n, config->node, strlen(config->node));
    add_machine_names(n);
    add_names(n, "localhost 127.0.0.1 ::1");
    if (strcmp(listen, "0.0.0.0") != 0 && strcmp(listen, "::") != 0)
        add_names(n, listen);
    add_names(n, config->hosts);
}

void host_names_release(struct names *n)
{
    arena_release(&n->arena);
}
