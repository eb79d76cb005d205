#include "net/datagram/packet.h"

#include <assert.h>
#include <gnutls/crypto.h>
#include <string.h>

#include "base/bytes.h"

static uint8_t *put_big_endian(uint8_t *at, uint64_t number, unsigned bytes)
{
    while (bytes-- > 0)
        *at++ = (uint8_t)(number >> (8 * bytes));
    return at;
}

static uint64_t consume_big_endian(const uint8_t **at, unsigned bytes)
{
    *at += bytes;
    return big_endian(*at - bytes, bytes);
}

static bool hmac(const void *key, size_t key_len, const void *data, size_t len,
                 uint8_t ret[PACKET_KEY_BYTES])
{
    return gnutls_hmac_fast(GNUTLS_MAC_SHA256, key, key_len, data, len, ret) == 0;
}

static bool derive_key(const struct packet_agreement *a, enum packet_side sender,
                       uint8_t ret[PACKET_KEY_BYTES])
{
    static const char label[] = "holdfast datagram 1";
    uint8_t context[sizeof label + TLS_BINDING_BYTES + 3 * sizeof(uint32_t) + 1];
    uint8_t *at = mempcpy(context, label, sizeof label);

    at = mempcpy(at, a->binding, TLS_BINDING_BYTES);
    at = put_big_endian(at, a->nodes[PACKET_CALLER], 4);
    at = put_big_endian(at, a->nodes[PACKET_LISTENER], 4);
    at = put_big_endian(at, a->epoch, 4);
    put_big_endian(at, sender, 1);
    return hmac(a->shares, sizeof a->shares, context, sizeof context, ret);
}

bool packet_keys_derive(const struct packet_agreement *a, enum packet_side side,
                        struct packet_keys *ret)
{
    *ret = (struct packet_keys){0};
    return derive_key(a, side, ret->seals) &&
           derive_key(a, side == PACKET_CALLER ? PACKET_LISTENER : PACKET_CALLER, ret->checks);
}

size_t packet_encode_with_mac(const struct packet_keys *k, const struct packet *p,
                              uint8_t ret[PACKET_BYTES_MAX])
{
    uint8_t mac[PACKET_KEY_BYTES], *at = ret;

    assert(p->len <= PACKET_PAYLOAD_BYTES_MAX && p->path < PACKET_PATHS_MAX);
    at = put_big_endian(at, p->cookie, 8);
    at = put_big_endian(at, p->from, 4);
    at = put_big_endian(at, p->key_number, 4);
    at = put_big_endian(at, p->number, 8);
    at = put_big_endian(at, p->path, 1);
    at = put_big_endian(at, p->kind, 1);
    if (p->len > 0)
        at = mempcpy(at, p->payload, p->len);
    if (!hmac(k->seals, PACKET_KEY_BYTES, ret, PACKET_HEAD_BYTES + p->len, mac))
        return 0;
    memcpy(at, mac, PACKET_MAC_BYTES);
    return PACKET_HEAD_BYTES + p->len + PACKET_MAC_BYTES;
}

bool packet_parse(const uint8_t *bytes, size_t len, struct packet *ret)
{
    struct packet p;

    if (len < PACKET_HEAD_BYTES + PACKET_MAC_BYTES || len > PACKET_BYTES_MAX)
        return false;
    p.cookie = consume_big_endian(&bytes, 8);
    p.from = (uint32_t)consume_big_endian(&bytes, 4);
    p.key_number = (uint32_t)consume_big_endian(&bytes, 4);
    p.number = consume_big_endian(&bytes, 8);
    p.path = (uint8_t)consume_big_endian(&bytes, 1);
    p.kind = (uint8_t)consume_big_endian(&bytes, 1);
    p.payload = bytes;
    p.len = len - PACKET_HEAD_BYTES - PACKET_MAC_BYTES;
    if (p.path >= PACKET_PATHS_MAX)
        return false;
    *ret = p;
    return true;
}

static bool sequence_number_is_unseen(const struct packet_window *w, uint64_t number)
{
    uint64_t age = w->highest - number;

    return number > w->highest || (age < PACKET_WINDOW && (w->seen >> age & 1) == 0);
}

static void mark_sequence_number_seen(struct packet_window *w, uint64_t number)
{
    if (number > w->highest) {
        w->seen = number - w->highest < PACKET_WINDOW ? w->seen << (number - w->highest) : 0;
        w->highest = number;
    }
    w->seen |= UINT64_C(1) << (w->highest - number);
}

bool packet_verify_and_mark_seen(struct packet_keys *k, const uint8_t *bytes, size_t len)
{
    uint8_t mac[PACKET_KEY_BYTES];
    struct packet p;

    if (!packet_parse(bytes, len, &p) ||
        !sequence_number_is_unseen(&k->windows[p.path], p.number) ||
        !hmac(k->checks, PACKET_KEY_BYTES, bytes, len - PACKET_MAC_BYTES, mac) ||
        gnutls_memcmp(mac, p.payload + p.len, PACKET_MAC_BYTES) != 0)
        return false;
    mark_sequence_number_seen(&k->windows[p.path], p.number);
    return true;
}
