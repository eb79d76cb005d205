/* The token with which a program calls holdfast-web: `hft_` and 160 random bits in hexadecimal.
 * The cluster keeps only its digest. So many random bits need no salt, and no slow hash. Any
 * thread. */
#ifndef HOLDFAST_NET_AUTH_API_TOKEN_H
#define HOLDFAST_NET_AUTH_API_TOKEN_H

#include <stdint.h>

#include "base/key_id.h"

struct bearer {
    char text[sizeof "hft_" + 40];
};

[[nodiscard]] uint32_t api_token_generate(struct bearer *ret);
/* Get the SHA-256 of `text`. Returns false if `text` does not have the form of a token. */
bool api_token_digest(const char *text, struct key_id *ret);

#endif
