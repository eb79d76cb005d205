/* The names by which clients may call this server, for a self-signed certificate and the Host
 * check. Any thread. */
#ifndef HOLDFAST_CLIENTS_WEB_HTTP_HOST_NAMES_H
#define HOLDFAST_CLIENTS_WEB_HTTP_HOST_NAMES_H

#include "base/value.h"
#include "clients/web/core/config.h"

enum { NAMES_MAX = 128 };

struct names {
    struct arena arena;
    unsigned count;
    const char *items[NAMES_MAX]; /* Host names in lower case, and IP addresses. */
};

/* Gather the machine's names, the node's name, `[web] hosts` and `listen`, and loopback. May wait
 * for the resolver. */
void host_names_init(struct names *n, const struct web_config *config);
void host_names_release(struct names *n);
bool host_names_contain(const struct names *n, const char *host);
bool name_is_ip(const char *host);

#endif
