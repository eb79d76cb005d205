/* A fuzz target for UDP packets. The input is a series of packets, each after its length in two
 * bytes. As it is, a packet must be refused and change nothing. Sealed with the right key, it must
 * be accepted exactly when a plain list of the accepted numbers says that it is new. */
#include <string.h>

#include "base/memory.h"
#include "net/datagram/packet.h"
#include "tests/fuzz/fuzz.h"

enum { PACKETS_MAX = 100 };

struct pair {
    struct packet_keys caller, listener;
    struct packet accepted[PACKETS_MAX];
    unsigned count;
};

static bool is_new(const struct pair *pair, const struct packet *p)
{
    for (const struct packet *old = pair->accepted; old < pair->accepted + pair->count; old++)
        if (old->path == p->path && old->number >= p->number &&
            (old->number == p->number || old->number - p->number >= PACKET_WINDOW))
            return false;
    return true;
}

static void check(struct pair *pair, const uint8_t *bytes, size_t len)
{
    struct packet_keys before = pair->listener;
    uint8_t sealed[PACKET_BYTES_MAX];
    struct packet p;
    bool parses = packet_parse(bytes, len, &p);

    if (parses) {
        MUST(packet_encode_with_mac(&pair->caller, &p, sealed) == len);
        MUST(memcmp(sealed, bytes, len - PACKET_MAC_BYTES) == 0);
    }
    if (!parses || memcmp(sealed, bytes, len) != 0) /* A fuzzer learns a MAC from memcmp(). */
        MUST(!packet_verify_and_mark_seen(&pair->listener, bytes, len));
    MUST(memcmp(&before, &pair->listener, sizeof before) == 0);
    if (!parses)
        return;
    MUST(!packet_verify_and_mark_seen(&pair->caller, sealed, len));
    MUST(packet_verify_and_mark_seen(&pair->listener, sealed, len) == is_new(pair, &p));
    if (is_new(pair, &p))
        pair->accepted[pair->count++] = p;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct packet_agreement agreement = {.nodes = {1, 2}, .epoch = 1};
    struct pair pair = {0};

    MUST(packet_keys_derive(&agreement, PACKET_CALLER, &pair.caller));
    MUST(packet_keys_derive(&agreement, PACKET_LISTENER, &pair.listener));
    while (size > 2 && pair.count < PACKETS_MAX) {
        size_t told = (size_t)data[0] << 8 | data[1], len = told < size - 2 ? told : size - 2;
        uint8_t *copy = xcalloc(1, len + (len == 0)); /* A sanitizer then sees its end. */

        check(&pair, memcpy(copy, data + 2, len), len);
        free(copy);
        data += 2 + len;
        size -= 2 + len;
    }
    return 0;
}
