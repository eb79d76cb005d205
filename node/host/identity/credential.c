#include "node/host/identity/credential.h"

#include <stdlib.h>

#include "base/log/log.h"
#include "net/auth/join_token.h"
#include "node/host/identity/own_id.h"
#include "node/host/small_file.h"

uint32_t credential_load(const struct config *config, struct credential *ret, char **ret_why)
{
    struct joined member;
    char *why = NULL;

    *ret =
        (struct credential){.kind = config->tls.authority != NULL ? PROOF_AUTHORITY : PROOF_NONE};
    if (config->secret == NULL)
        return 0;
    uint32_t code = proof_load_bootstrap_secret(config->secret, &ret->keys, &why);
    if (code != 0 && !own_id_recall(config->data_dir, &member)) {
        *ret_why = why;
        return code;
    }
    ret->kind = code == 0 ? PROOF_SECRET : PROOF_NONE;
    if (why != NULL)
        log_warn("daemon", "%s", why);
    free(why);
    return 0;
}

struct credential credential_choose(const struct config *config, const struct credential *of_file)
{
    char *text = small_file_read(config->data_dir, TOKEN_FILE);
    struct credential c = {.kind = PROOF_TOKEN};
    struct token token;

    if (text == NULL)
        return *of_file;
    /* Replace a damaged join token by a random one, which members refuse. With no token at all,
     * this node would join without TLS, and trust whoever answers. */
    if (token_parse(text, &token) != NULL)
        (void)join_token_generate(&token);
    (void)proof_derive_keys(token.secret, sizeof token.secret, &c.keys);
    free(text);
    return c;
}

void credential_forget_token(const struct config *config)
{
    char *text = small_file_read(config->data_dir, TOKEN_FILE);

    if (text != NULL && small_file_remove(config->data_dir, TOKEN_FILE) != 0)
        log_warn("join", "cannot remove the used token %s/%s", config->data_dir, TOKEN_FILE);
    free(text);
}
