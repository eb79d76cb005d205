#include "clients/web/daemon/daemon_client.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/error.h"
#include "base/memory.h"
#include "clients/web/http/memory_limit.h"

enum { CONNECT_MS = 2000 };

struct link {
    struct address address;
    atomic_bool hanging;
};

struct link *link_new(const char *socket)
{
    struct link *l = xcalloc(1, sizeof *l);

    l->address.is_unix = true;
    snprintf(l->address.host, sizeof l->address.host, "%s", socket);
    return l;
}

void link_free(struct link *l)
{
    free(l);
}

void link_set_hanging(struct link *l, bool hanging)
{
    l->hanging = hanging;
}

uint32_t link_probe(struct link *l, struct arena *a, struct client **ret, const char **ret_message)
{
    char *why = NULL;

    if (client_open(&l->address, CONNECT_MS, ret, &why) == 0)
        return 0;
    *ret_message = arena_printf(a, "holdfastd cannot be reached on this node: %s", why);
    free(why);
    return RPC_S_SERVER_UNAVAILABLE;
}

static uint32_t connect_daemon(struct link *l, struct arena *a, struct client **ret,
                               const char **ret_message)
{
    if (l->hanging) {
        *ret_message = "holdfastd hangs on this node";
        return RPC_S_SERVER_UNAVAILABLE;
    }
    uint32_t code = link_probe(l, a, ret, ret_message);
    if (code == 0)
        client_set_meter(*ret, memory_slot_claim);
    return code;
}

uint32_t link_open(struct link *l, const struct visitor *visitor, struct arena *a,
                   struct client **ret, const char **ret_message)
{
    struct client *c;
    uint32_t code = connect_daemon(l, a, &c, ret_message);

    if (code != 0)
        return code;
    if (visitor != NULL)
        code = login_assume(c, visitor, a, ret_message);
    if (code == 0)
        *ret = c;
    else
        client_close(c);
    return code;
}

uint32_t link_call(struct link *l, const struct visitor *visitor, const char *method,
                   const struct value *params, unsigned timeout_ms, struct arena *a,
                   const struct value **ret_result, const char **ret_message)
{
    struct client *c;
    uint32_t code = link_open(l, visitor, a, &c, ret_message);

    if (code != 0)
        return code;
    code = request_call(c, method, params, timeout_ms, a, ret_result, ret_message);
    client_close(c);
    return code;
}
