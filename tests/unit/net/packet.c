/* The window is compared with a model in tests/fuzz/datagram.c. */
#include "net/datagram/packet.h"

#include <criterion/criterion.h>

static const struct packet_agreement agreed = {.shares = {{1}, {2}}, .nodes = {1, 2}, .epoch = 1};

static size_t seal(uint8_t ret[PACKET_BYTES_MAX])
{
    struct packet p = {.from = 1, .number = 5, .payload = (const uint8_t *)"renew", .len = 5};
    struct packet_keys k;

    cr_assert(packet_keys_derive(&agreed, PACKET_CALLER, &k));
    return packet_encode_with_mac(&k, &p, ret);
}

Test(packet, only_the_unchanged_packet_is_accepted_and_only_once)
{
    uint8_t bytes[PACKET_BYTES_MAX + 1] = {0};
    size_t len = seal(bytes);
    struct packet_keys k;

    cr_assert(packet_keys_derive(&agreed, PACKET_LISTENER, &k));
    for (size_t bit = 0; bit < 8 * len; bit++) {
        bytes[bit / 8] ^= (uint8_t)(1U << bit % 8);
        cr_assert_not(packet_verify_and_mark_seen(&k, bytes, len), "bit %zu", bit);
        bytes[bit / 8] ^= (uint8_t)(1U << bit % 8);
    }
    for (size_t other = 0; other <= sizeof bytes; other++)
        cr_assert(other == len || !packet_verify_and_mark_seen(&k, bytes, other));
    cr_assert(packet_verify_and_mark_seen(&k, bytes, len));
    cr_assert_not(packet_verify_and_mark_seen(&k, bytes, len));
}

Test(packet, a_key_depends_on_its_direction_and_on_all_that_was_agreed)
{
    uint8_t bytes[PACKET_BYTES_MAX];
    size_t len = seal(bytes);
    struct packet_keys k;

    cr_assert(packet_keys_derive(&agreed, PACKET_CALLER, &k));
    cr_assert_not(packet_verify_and_mark_seen(&k, bytes, len));
    for (size_t i = 0; i < sizeof agreed; i++) {
        struct packet_agreement other = agreed;

        ((uint8_t *)&other)[i] ^= 1;
        cr_assert(packet_keys_derive(&other, PACKET_LISTENER, &k));
        cr_assert_not(packet_verify_and_mark_seen(&k, bytes, len), "byte %zu", i);
    }
}
