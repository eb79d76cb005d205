/* A fuzz target for tokens. What is accepted must be written and read back unchanged. The input is
 * also tried as the addresses of a sound token, since a fuzzer cannot guess the digest. */
#include "net/auth/join_token.h"

#include <stdlib.h>
#include <string.h>

#include "base/memory.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check(const char *text)
{
    struct token t, again;

    (void)text_looks_like_join_token(text);
    if (token_parse(text, &t) != NULL)
        return;
    char *told = token_format(&t);
    if (!text_looks_like_join_token(text) || t.members.count == 0 ||
        token_parse(told, &again) != NULL || memcmp(t.secret, again.secret, sizeof t.secret) != 0 ||
        t.members.count != again.members.count)
        abort();
    for (unsigned i = 0; i < t.members.count; i++)
        if (t.members.items[i].is_unix || t.members.items[i].port != again.members.items[i].port ||
            strcmp(t.members.items[i].host, again.members.items[i].host) != 0)
            abort();
    free(told);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = xcalloc(1, size + 1), *head = token_format(&(struct token){0});

    memcpy(text, data, size);
    char *whole = xasprintf("%s@%s", head, text);
    check(text);
    check(whole);
    free(whole);
    free(head);
    free(text);
    return 0;
}
