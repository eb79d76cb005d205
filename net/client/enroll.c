#include "net/client/enroll.h"

#include "base/error.h"
#include "base/memory.h"
#include "net/msgpack.h"

enum { CONNECT_MS = 2000, PROVE_MS = 6000 };

uint32_t enroll_connect(const struct address *address, struct tls_key *key,
                        const struct credential *credential, struct client **ret, char **ret_why)
{
    struct bytes params = BYTES_INIT;
    const struct value *answer;
    const char *fault = NULL;
    struct client *client;
    struct msgpack_sink m;
    struct arena a = {0};
    char where[300];
    uint32_t code = client_open_tls(address, key, CONNECT_MS, &client, ret_why);

    if (code != 0)
        return code;
    msgpack_sink_init(&m, &params);
    proof_sink_question(credential, &m.sink);
    code = client_call(client, "identity.prove", &params, PROVE_MS, &a, &answer, &fault);
    if (code == 0) {
        fault = proof_refuse_member(credential, client_tls(client), answer);
        code = fault != NULL ? ERROR_ACCESS_DENIED : 0;
    }
    if (code == 0) {
        *ret = client;
    } else {
        *ret_why = xasprintf("%s: %s", address_format(address, where, sizeof where),
                             fault != NULL && fault[0] != '\0' ? fault : error_text(code));
        client_close(client);
    }
    bytes_release(&params);
    arena_release(&a);
    return code;
}
