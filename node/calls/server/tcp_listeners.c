#include "node/calls/server/tcp_listeners.h"

#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/log/log.h"
#include "base/memory.h"
#include "net/name_cache.h"
#include "net/rpc/gate.h"
#include "node/calls/server/server.h"
#include "node/host/identity/keyring.h"
#include "node/peers/datagrams_serve.h"

enum { RETRY_MS = 250 };

struct tcp_listener {
    struct address address;
    struct rpc_server *server; /* NULL: not open yet. */
    uint32_t logged_code;
    bool is_configured;
    struct tcp_listener *next;
};

struct tcp_listeners {
    const struct rpc_handlers *handlers;
    void (*accepted)(struct rpc_conn *c, void *data);
    struct tcp_listener *list;
    uv_timer_t timer;
};

static struct tcp_listener *listener_add(struct tcp_listeners *all, const struct address *address)
{
    struct tcp_listener *l = xmalloc(sizeof *l);

    *l = (struct tcp_listener){.address = *address, .next = all->list};
    all->list = l;
    return l;
}

static void listener_remove(struct tcp_listener **at)
{
    struct tcp_listener *l = *at;

    *at = l->next;
    if (l->server != NULL)
        rpc_server_close(l->server);
    free(l);
}

static uint32_t listener_open(struct api *a, struct tcp_listener *l)
{
    uint32_t code = rpc_server_open(a->config.loop, &l->address, 0, NULL, a->listeners->handlers,
                                    a->listeners->accepted, a, &l->server);
    char text[300];

    if (code != 0)
        return code;
    if (l->is_configured) /* UDP on other addresses is left to datagrams_on_addresses_changed(). */
        datagrams_listen(peers_get_datagrams(a->config.peers), l->server);
    rpc_server_set_gate(l->server, a->gate);
    rpc_server_set_key(l->server, keyring_get_own_key(a->config.keyring));
    address_format(&l->address, text, sizeof text);
    if (keyring_is_secured(a->config.keyring))
        log_info("api", "listening on %s, authentication required", text);
    else if (address_is_loopback(&l->address))
        log_info("api", "the cluster is open: listening on loopback only, %s", text);
    else
        log_warn(
            "api",
            "listening on %s WITHOUT authentication: anyone who can reach this port can control "
            "the cluster; keep it on an isolated network, or run `holdfast cluster secure`",
            text);
    return 0;
}

static void open_missing_listeners(uv_timer_t *timer)
{
    struct api *a = timer->data;
    char text[300];

    for (struct tcp_listener *l = a->listeners->list; l != NULL; l = l->next) {
        uint32_t code = l->server == NULL ? listener_open(a, l) : 0;

        if (code == 0)
            continue;
        if (code != l->logged_code)
            log_warn("api", "cannot listen on %s yet: %s",
                     address_format(&l->address, text, sizeof text), error_text(code));
        l->logged_code = code;
        uv_timer_start(timer, open_missing_listeners, RETRY_MS, 0);
    }
}

static bool has_listener_for(const struct tcp_listeners *all, const struct address *wanted)
{
    for (const struct tcp_listener *l = all->list; l != NULL; l = l->next) {
        const char *host = l->address.host;

        if (l->address.port == wanted->port &&
            (strcmp(host, wanted->host) == 0 || strcmp(host, "::") == 0 ||
             (strcmp(host, "0.0.0.0") == 0 && strchr(wanted->host, ':') == NULL)))
            return true;
    }
    return false;
}

static bool listener_is_still_needed(const struct tcp_listener *l, const struct node_addresses *own)
{
    for (unsigned i = 1; i < own->count; i++)
        if (strcmp(l->address.host, own->hosts[i]) == 0)
            return true;
    return l->is_configured;
}

void tcp_listeners_update(struct api *a, const struct node_addresses *own)
{
    for (struct tcp_listener **at = &a->listeners->list; *at != NULL;) {
        if (listener_is_still_needed(*at, own)) {
            at = &(*at)->next;
            continue;
        }
        log_info("api", "no longer listening on %s", (*at)->address.host);
        listener_remove(at);
    }
    for (unsigned i = 1; i < own->count; i++) {
        struct address address = {.port = own->port};

        memcpy(address.host, own->hosts[i], sizeof own->hosts[i]);
        if (!has_listener_for(a->listeners, &address))
            listener_add(a->listeners, &address);
    }
    open_missing_listeners(&a->listeners->timer);
}

static uint32_t open_configured_listener(struct api *a, const struct address *address,
                                         char **ret_why)
{
    struct tcp_listener *l = listener_add(a->listeners, address);
    char text[300];

    l->is_configured = true;
    uint32_t code = listener_open(a, l);
    /* Retries run on the event loop, which must not block on DNS: keep the resolved address. */
    name_cache_get_first_address(address->host, l->address.host, sizeof l->address.host);
    if (code == 0)
        return 0;
    if (code == ERROR_INCORRECT_ADDRESS && a->config.has_other_addresses) {
        datagrams_listen_on_absent_address(peers_get_datagrams(a->config.peers), &l->address);
        return 0;
    }
    *ret_why = xasprintf("cannot listen on %s: %s", address_format(address, text, sizeof text),
                         error_text(code));
    return code;
}

uint32_t tcp_listeners_open(struct api *a, const struct rpc_handlers *handlers,
                            void (*accepted)(struct rpc_conn *c, void *data), char **ret_why)
{
    a->listeners = xmalloc(sizeof *a->listeners);
    *a->listeners = (struct tcp_listeners){.handlers = handlers, .accepted = accepted};
    uv_timer_init(a->config.loop, &a->listeners->timer);
    a->listeners->timer.data = a;
    uint32_t code = open_configured_listener(a, a->config.listen, ret_why);
    if (code == 0 && a->config.reached->host[0] != '\0')
        code = open_configured_listener(a, a->config.reached, ret_why);
    return code;
}

void tcp_listeners_on_keys_changed(struct api *a)
{
    for (const struct tcp_listener *l = a->listeners->list; l != NULL; l = l->next)
        if (l->server != NULL)
            rpc_server_set_key(l->server, keyring_get_own_key(a->config.keyring));
}

static void free_listeners_after_close(uv_handle_t *timer)
{
    const struct api *a = timer->data;

    free(a->listeners);
}

void tcp_listeners_close(struct api *a)
{
    while (a->listeners->list != NULL)
        listener_remove(&a->listeners->list);
    uv_close((uv_handle_t *)&a->listeners->timer, free_listeners_after_close);
}
