/* Client-side enrollment (net/client/enroll.h), for `holdfast login`, and for `holdfast node join`
 * in a secured cluster. Functions that return an int return CLI_DONE, or the exit status after
 * reporting why. No error message quotes a token. */
#ifndef HOLDFAST_CLIENTS_CLI_SETUP_ENROLL_H
#define HOLDFAST_CLIENTS_CLI_SETUP_ENROLL_H

#include "clients/cli/call/call.h"
#include "net/auth/join_token.h"
#include "net/auth/proof.h"

struct enrollment {
    struct cli *cli;
    const char *about;
    struct credential credential; /* The proof of identity; kind PROOF_NONE: not enrolling. */
    struct address_list members;
    struct tls_key *key;   /* Owned TLS key; NULL: generated at the first call. */
    struct client *client; /* The connection to a member, owned; NULL: not connected. */
    unsigned asked;        /* Index in `members` of the member asked last. */
};

/* Return whether the command line gives a token: as arguments, as `-`, or with --token-file. */
bool cli_has_token(const struct cli *cli);
/* Read the invitation token, and take the credential and the members' addresses from it. */
int enrollment_read_token(struct enrollment *v, struct token *ret);
int enrollment_use_token(struct enrollment *v, const struct token *token);
/* Send the API call with the enrollment proof to one member after the other, and release it. If an
 * answer is lost, the call is repeated until --timeout. *ret is allocated in the arena `a`. */
int enrollment_call(struct enrollment *v, struct call *call, struct arena *a,
                    const struct value **ret);
void enrollment_release(struct enrollment *v);

#endif
