/* The token of an invitation, as people pass it on: `hf1-SECRET@HOST:PORT,HOST:PORT`.
 *
 * SECRET is 128 random bits and 32 bits of their digest, in Crockford's base 32. The digest
 * separates a mistyped token from one that the cluster does not know. It does not cover the
 * addresses, so they may be changed for a client that reaches the nodes another way. Any thread. */
#ifndef HOLDFAST_NET_AUTH_JOIN_TOKEN_H
#define HOLDFAST_NET_AUTH_JOIN_TOKEN_H

#include <stdint.h>

#include "net/address.h"

#define TOKEN_FILE \
    "invitation" /* In a data directory: the token with which its daemon is to join. \ */

enum { TOKEN_SECRET_BYTES = 16, TOKEN_TEXT_BYTES_MAX = 8192 };

struct token {
    uint8_t secret[TOKEN_SECRET_BYTES];
    struct address_list members; /* TCP addresses of the cluster's nodes. */
};

[[nodiscard]] uint32_t join_token_generate(struct token *ret);
char *token_format(const struct token *t); /* The caller frees the text. */
/* Return whether `text` looks like a join token, even a damaged one, and not like an address. */
bool text_looks_like_join_token(const char *text);
/* Parse a join token, ignoring whitespace, quotation marks and the secret's letter case. Returns
 * NULL, or an error message that never quotes the secret `text`. */
const char *token_parse(const char *text, struct token *ret);

#endif
