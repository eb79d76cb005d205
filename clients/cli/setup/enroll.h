/* The command as an enrolling client (net/client/enroll.h): `holdfast login`, and `holdfast node
 * join` in a secured cluster. Functions that return an int return CLI_DONE, or the exit status
 * after reporting why. No report quotes a token. */
#ifndef HOLDFAST_CLIENTS_CLI_SETUP_ENROLL_H
#define HOLDFAST_CLIENTS_CLI_SETUP_ENROLL_H

#include "clients/cli/call/call.h"
#include "net/auth/join_token.h"
#include "net/auth/proof.h"

struct enrollment {
    struct cli *cli;
    const char *about;
    struct credential credential; /* PROOF_NONE: the command is not enrolling. */
    struct address_list members;
    struct tls_key *key;   /* Owned; NULL: made for the first call. */
    struct client *client; /* Owned; NULL: not connected. */
    unsigned asked;        /* Index in `members` of the member asked last. */
};

/* Return whether the command line gives a token: as its words, as `-`, or with --token-file. */
bool cli_has_token(const struct cli *cli);
/* Read the invitation token, and take the credential and the members' addresses from it. */
int enrollment_read_token(struct enrollment *v, struct token *ret);
int enrollment_use_token(struct enrollment *v, const struct token *token);
/* Make `call` with the enrollment proof, and release it. Asks one member after the other. If an
 * answer is lost, the call is repeated until --timeout. *ret is in `a`. */
int enrollment_call(struct enrollment *v, struct call *call, struct arena *a,
                    const struct value **ret);
void enrollment_release(struct enrollment *v);

#endif
