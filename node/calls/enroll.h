/* Enrollment calls. An "enrollee" is a caller with an unregistered key that authenticates with a
 * token or the cluster secret (net/auth/proof.h). Each call carries its proof, so a connection has
 * no state.
 *
 * Invariant: each enrollee is finished by exactly one enroll_refuse() or enroll_answer(), and that
 * writes it to the audit log. */
#ifndef HOLDFAST_NODE_CALLS_ENROLL_H
#define HOLDFAST_NODE_CALLS_ENROLL_H

#include "groupmgr/groupmgr.h"
#include "net/auth/proof.h"
#include "node/server/request.h"

enum { ENROLL_TEXT_BYTES_MAX = 300, ENROLL_CHANGE_MS = 12000 };

struct enrollee {
    struct api *api;
    struct rpc_request *rpc;
    const char *method;
    struct arena arena; /* Holds all texts, also those of `cmd`. */
    const char *address;
    struct tls_peer tls;       /* Zeroed for a plain connection. */
    struct proof_claim claim;  /* PROOF_NONE: a node that joins an open cluster. */
    const char *name;          /* The name that the enrollee wants, or that it was invited under. */
    const char *disk;          /* The data directory of a node; NULL: not reported. */
    const char *unfit;         /* The joining node's complaint about its [tls]; NULL: none. */
    struct command cmd;        /* The command to propose; kind 0: none. */
    enum invitation_role role; /* These two are the arguments of enroll_admit(). */
    void (*then)(struct enrollee *g);
};

/* Begin to serve `r`. Returns NULL after a refusal: the claim is malformed, or is not on TLS. */
struct enrollee *enroll_new(const struct request *r);
/* Check the proof of the cluster secret, or the CA's signature. Returns false after a
 * refusal. */
bool enroll_check_credential(struct enrollee *g);
/* Refuse the client, or call `then`: the client has proved a claim that is valid in an up-to-date
 * replica. `role` is what the invitation must be for: INVITE_NODE, or INVITE_READER for any
 * user. */
void enroll_admit(struct enrollee *g, enum invitation_role role, void (*then)(struct enrollee *g));
/* Get the invitation that the enrollee names; NULL: there is none. */
const struct invitation *enroll_invitation(const struct enrollee *g);
/* Get the author of the enrollee's commands. It borrows from `g`. */
struct author enroll_author(const struct enrollee *g);

/* Answer, and free `g`. `message` NULL: the text of the code. `result` is released, and
 * may be NULL. `outcome` is for the audit log. */
void enroll_refuse(struct enrollee *g, uint32_t code, const char *message);
void enroll_answer(struct enrollee *g, struct message *result, const char *outcome);

#endif
