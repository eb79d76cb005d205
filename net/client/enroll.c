#include "net/client/enroll.h"

#include "base/error.h"
#include "base/memory.h"
#include "net/message.h"

enum { CONNECT_MS = 2000, PROVE_MS = 6000 };

uint32_t enroll_connect(const struct address *address, struct tls_key *key,
                        const struct credential *credential, struct client **ret, char **ret_why)
{
    const struct value *answer;
    const char *fault = NULL;
    struct client *client;
    struct message m;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    char where[300];
    uint32_t code = client_open_tls(address, key, CONNECT_MS, &client, ret_why);

    if (code != 0)
        return code;
    proof_write_challenge(credential, message_begin(&m));
    code = client_call(client, "identity.prove", message_bytes(&m), PROVE_MS, &a, &answer, &fault);
    if (code == 0) {
        fault = proof_check_member_answer(credential, client_get_tls_peer(client), answer);
        code = fault != NULL ? ERROR_ACCESS_DENIED : 0;
    }
    if (code == 0) {
        *ret = client;
    } else {
        *ret_why = xasprintf("%s: %s", address_format(address, where, sizeof where),
                             fault != NULL && fault[0] != '\0' ? fault : error_text(code));
        client_close(client);
    }
    message_release(&m);
    return code;
}
