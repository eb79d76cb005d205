#include "node/peers/peers.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "net/tls/check_own_certificate.h"
#include "node/host/identity/keyring.h"
#include "node/peers/datagrams_private.h"
#include "node/peers/private.h"

struct peer *peer_of(struct peers *ps, uint32_t id)
{
    struct peer *p = ps->list;

    while (p != NULL && p->id != id)
        p = p->next;
    if (p != NULL)
        return p;
    p = xcalloc(1, sizeof *p);
    p->peers = ps;
    p->id = id;
    p->next = ps->list;
    ps->list = p;
    return p;
}

static bool is_withheld(const struct peers *ps, uint32_t id, const char **ret_refusal)
{
    return ps->config.withholds != NULL && ps->config.withholds(id, ret_refusal, ps->config.data);
}

struct rpc_conn *peers_get(struct peers *ps, uint32_t id)
{
    const char *refusal;

    assert(id != 0 && id != ps->config.id);
    if (ps->closing)
        return NULL;
    struct peer *p = peer_of(ps, id);
    if (p->current == NULL)
        peer_set_aside_overdue_attempt(p);
    if ((p->current == NULL || p->outdated) && p->coming == NULL &&
        uv_now(ps->config.loop) >= p->retry_at_ms && !is_withheld(ps, id, &refusal))
        peer_dial(p);
    return p->current != NULL ? p->current->conn : NULL;
}

bool peers_is_dialling(const struct peers *ps, uint32_t id)
{
    for (const struct peer *p = ps->list; p != NULL; p = p->next)
        if (p->id == id)
            return p->current == NULL && (p->coming != NULL || p->overdue != NULL);
    return false;
}

void peers_hurry(struct peers *ps, uint32_t id)
{
    if (!ps->closing && id != 0 && id != ps->config.id)
        peer_of(ps, id)->retry_at_ms = 0;
}

void peers_redial(struct peers *ps, uint32_t id)
{
    for (unsigned i = 0; !ps->closing && i < LINKS_MAX; i++)
        link_close(&peer_of(ps, id)->links[i]);
    peers_hurry(ps, id);
}

void peers_tell_address(struct peers *ps, bool tell)
{
    ps->hides_address = !tell;
}

void peers_learn_address(struct peers *ps, uint32_t id, const char *address)
{
    struct address parsed;

    if (ps->closing || id == 0 || id == ps->config.id || address_parse(address, 0, &parsed) != 0 ||
        parsed.is_unix)
        return;
    struct peer *p = peer_of(ps, id);
    free(p->address);
    p->address = xstrdup(address);
}

const char *peers_address(const struct peers *ps, uint32_t id)
{
    for (const struct peer *p = ps->list; p != NULL; p = p->next)
        if (p->id == id)
            return p->address;
    return NULL;
}

void peers_learn_version(struct peers *ps, uint32_t id, const char *version)
{
    if (ps->closing || id == 0 || id == ps->config.id)
        return;
    struct peer *p = peer_of(ps, id);
    snprintf(p->version, sizeof p->version, "%s", version != NULL ? version : "");
}

const char *peers_version(const struct peers *ps, uint32_t id)
{
    if (id == ps->config.id)
        return ps->version;
    for (const struct peer *p = ps->list; p != NULL; p = p->next)
        if (p->id == id && p->version[0] != '\0')
            return p->version;
    return NULL;
}

void peers_learn_expiry(struct peers *ps, uint32_t id, const struct value *said)
{
    if (!ps->closing && id != 0 && id != ps->config.id)
        peer_of(ps, id)->certificate_until_ms = value_number(said, "certificate_until_ms");
}

uint64_t peers_expiry(const struct peers *ps, uint32_t id)
{
    if (id == ps->config.id)
        return tls_own_expiry_ms(keyring_get_own_key(ps->config.keyring));
    for (const struct peer *p = ps->list; p != NULL; p = p->next)
        if (p->id == id)
            return p->certificate_until_ms;
    return 0;
}

const char *peers_refusal(const struct peers *ps, uint32_t id)
{
    const char *refusal;

    if (is_withheld(ps, id, &refusal))
        return refusal;
    for (const struct peer *p = ps->list; p != NULL; p = p->next)
        if (p->id == id)
            return p->refusal;
    return NULL;
}

const char *peers_distrust(const struct peers *ps, uint32_t id)
{
    for (const struct peer *p = ps->list; p != NULL; p = p->next)
        if (p->id == id && p->current == NULL)
            return p->distrust;
    return NULL;
}

const char *peers_reached_at(const struct peers *ps, uint32_t id)
{
    for (const struct peer *p = ps->list; p != NULL; p = p->next)
        if (p->id == id && p->reached_at[0] != '\0')
            return p->reached_at;
    return NULL;
}

bool peers_speak_tls(const struct peers *ps, uint32_t id, bool *ret_tls)
{
    unsigned links = 0, plain = 0;

    for (const struct peer *p = ps->list; p != NULL; p = p->next) {
        if (p->current == NULL || (id != p->id && id != ps->config.id))
            continue;
        links++;
        plain += rpc_conn_tls(p->current->conn) == NULL;
    }
    if (links > 0)
        *ret_tls = plain == 0;
    return links > 0;
}

void peers_probe(struct peers *ps, uint32_t id)
{
    if (peers_get(ps, id) != NULL)
        link_send_hello(peer_of(ps, id)->current);
}

void peers_judge(struct peers *ps)
{
    for (struct peer *p = ps->list; p != NULL && !ps->closing; p = p->next) {
        bool was_connected = p->current != NULL;

        peer_recheck_keys(p);
        if (was_connected)
            peers_get(ps, p->id);
    }
}

void peers_tell_keys(struct peers *ps)
{
    for (const struct peer *p = ps->list; p != NULL; p = p->next) {
        struct message m;

        if (p->current == NULL || rpc_conn_tls(p->current->conn) == NULL)
            continue;
        struct sink *s = message_begin_map(&m);
        sink_str(s, "keys");
        keyring_write_list(ps->config.keyring, rpc_conn_tls(p->current->conn), s);
        message_notify(p->current->conn, "peer.listed", &m);
    }
}

struct peers *peers_open(const struct peers_config *config)
{
    struct peers *ps = xcalloc(1, sizeof *ps);

    ps->config = *config;
    loop_timer_init(&ps->queue.timer, config->loop, ps);
    program_version(ps->version);
    uv_timer_init(config->loop, &ps->retiring);
    ps->retiring.data = ps;
    ps->datagrams = datagrams_open(ps);
    return ps;
}

void peers_close(struct peers *ps)
{
    ps->closing = true;
    datagrams_close(ps->datagrams);
    uv_close((uv_handle_t *)&ps->retiring, NULL);
    uv_close((uv_handle_t *)&ps->queue.timer.handle, NULL);
    for (struct peer *p = ps->list; p != NULL; p = p->next)
        for (unsigned i = 0; i < LINKS_MAX; i++)
            link_close(&p->links[i]);
}

void peers_free(struct peers *ps)
{
    datagrams_free(ps->datagrams);
    while (ps->list != NULL) {
        struct peer *p = ps->list;
        ps->list = p->next;
        free(p->address);
        free(p->refusal);
        free(p->distrust);
        free(p);
    }
    free(ps);
}
