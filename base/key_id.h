/* The fingerprint of a public key: the SHA-256 of its SubjectPublicKeyInfo. The cluster state lists
 * the fingerprints that may connect. Pure; any thread. */
#ifndef HOLDFAST_BASE_KEY_ID_H
#define HOLDFAST_BASE_KEY_ID_H

#include <stddef.h>
#include <stdint.h>

enum { KEY_ID_BYTES = 32 };

struct key_id {
    uint8_t bytes[KEY_ID_BYTES]; /* All zero: no key. */
};

struct key_id_text {
    char text[sizeof "sha256:" + 2 * (size_t)KEY_ID_BYTES];
};

bool key_id_is_none(const struct key_id *k);
bool key_id_equal(const struct key_id *a, const struct key_id *b);
/* Format a key fingerprint as "sha256:" and 64 hexadecimal digits. */
struct key_id_text key_id_text(const struct key_id *k);
/* Format a key fingerprint as "sha256:" and its first 16 digits, for logs and tables. */
struct key_id_text key_id_format_short(const struct key_id *k);
/* Read what key_id_text() wrote. Returns false for any other text. */
bool key_id_parse(const char *text, struct key_id *ret);

#endif
