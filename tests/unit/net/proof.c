#include "net/auth/proof.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"

/* One connection, as each of its ends sees the other. */
struct ends {
    struct tls_peer guest, member;
};

static struct ends connection(uint8_t binding, uint8_t guest_key, uint8_t member_key)
{
    return (struct ends){
        .guest = {.key = {{guest_key}}, .own = {{member_key}}, .binding = {binding}},
        .member = {.key = {{member_key}}, .own = {{guest_key}}, .binding = {binding}}};
}

static struct proof_keys keys_of(const char *secret)
{
    struct proof_keys keys;

    cr_assert_eq(proof_derive_keys(secret, strlen(secret), &keys), 0);
    return keys;
}

/* Returns how many of the two proofs, made on `made`, are accepted on `shown`. */
static int accepted(const struct proof_keys *guest, const struct proof_keys *member,
                    struct ends made, struct ends shown)
{
    uint8_t of_member[PROOF_MEMBER_BYTES], of_guest[PROOF_CLIENT_BYTES];

    proof_make_for_member(member->member_key, &made.guest, of_member);
    proof_make_for_client(guest, &made.member, of_guest);
    return proof_verify_member(guest, &shown.member, of_member, sizeof of_member) +
           proof_verify_client(member->guest_digest, &shown.guest, of_guest, sizeof of_guest);
}

Test(proof, it_holds_only_with_its_secret_on_its_connection_between_its_keys)
{
    struct proof_keys keys = keys_of("one secret"), other = keys_of("another");
    struct ends c = connection(1, 2, 3);

    cr_assert_eq(accepted(&keys, &keys, c, c), 2);
    cr_assert_eq(accepted(&keys, &other, c, c), 0);
    cr_assert_eq(accepted(&keys, &keys, c, connection(9, 2, 3)), 0);
    cr_assert_eq(accepted(&keys, &keys, c, connection(1, 9, 3)), 0);
    cr_assert_eq(accepted(&keys, &keys, c, connection(1, 2, 9)), 0);
    cr_assert_eq(accepted(&keys, &keys, c, connection(1, 3, 2)), 0);
}

Test(proof, what_a_member_keeps_and_sees_makes_no_proof_of_a_guest)
{
    struct proof_keys keys = keys_of("one secret"), kept = keys;
    struct ends c = connection(1, 2, 3), later = connection(4, 5, 3);
    uint8_t seen[PROOF_CLIENT_BYTES], forged[PROOF_CLIENT_BYTES];

    proof_make_for_client(&keys, &c.member, seen);
    memcpy(kept.client_seed, keys.member_key, sizeof kept.client_seed);
    proof_make_for_client(&kept, &later.member, forged);
    cr_assert_not(proof_verify_client(keys.guest_digest, &later.guest, forged, sizeof forged));
    memcpy(forged, seen, PROOF_KEY_BYTES); /* The right public key, with another's signature. */
    cr_assert_not(proof_verify_client(keys.guest_digest, &later.guest, forged, sizeof forged));
    cr_assert_not(proof_verify_client(keys.guest_digest, &c.guest, seen, sizeof seen - 1));
    cr_assert_not(proof_verify_member(&keys, &c.member, "", 0));
}

static bool is_n1(const char *subject)
{
    return peer_common_name_equals(&(struct tls_peer){.subject = subject}, "n1");
}

Test(proof, a_certificate_has_a_name_only_as_its_one_common_name)
{
    cr_assert(is_n1("CN=n1") && is_n1("O=Example\\, Inc,CN=N1,C=DE"));
    cr_assert_not(is_n1(NULL) || is_n1("") || is_n1("CN=n") || is_n1("CN=n11"));
    cr_assert_not(is_n1("O=x\\,CN=n1") || is_n1("CN=n1\\,O=x") || is_n1("CN=ops,CN=n1"));
    cr_assert_not(is_n1("CN=n1+CN=ops") || is_n1("CN=n1\\"));
}

static uint32_t read_file(const char *text, mode_t mode, struct proof_keys *ret, bool *ret_said)
{
    char path[] = "/tmp/holdfast-secret-XXXXXX", *why;
    int fd = mkstemp(path);

    cr_assert(fd >= 0 && dprintf(fd, "%s", text) >= 0 && fchmod(fd, mode) == 0);
    close(fd);
    uint32_t code = proof_load_bootstrap_secret(path, ret, &why);
    unlink(path);
    *ret_said = why != NULL && strstr(why, path) != NULL;
    free(why);
    return code;
}

Test(proof, a_secret_in_a_file_is_long_and_private)
{
    static const char secret[] = "0123456789abcdef0123456789abcdef";
    struct proof_keys keys, expected = keys_of(secret);
    bool said;

    cr_assert_eq(read_file(" 0123456789abcdef0123456789abcdef\r\n", 0640, &keys, &said), 0);
    cr_assert_not(said);
    cr_assert_arr_eq(&keys, &expected, sizeof keys);
    cr_assert(read_file(secret + 1, 0600, &keys, &said) == ERROR_INVALID_DATA && said);
    cr_assert(read_file(secret, 0644, &keys, &said) == 0 && said);
    cr_assert(read_file(secret, 0666, &keys, &said) == ERROR_ACCESS_DENIED && said);
}
