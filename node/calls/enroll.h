/* Enrollment calls. An "enrollee" is a caller with an unregistered key that authenticates with a
 * token or the cluster secret (net/auth/proof.h). Each call carries its proof, so a connection has
 * no state.
 *
 * Invariant: each enrollee is finished by exactly one enroll_refuse() or enroll_answer(),
 * and that writes it to the audit log. */
#ifndef HOLDFAST_NODE_CALLS_ENROLL_H
#define HOLDFAST_NODE_CALLS_ENROLL_H

#include "groupmgr/groupmgr.h"
#include "net/auth/proof.h"
#include "node/calls/server/request.h"

enum { ENROLL_TEXT_BYTES_MAX = 300, ENROLL_CHANGE_MS = 12000 };

struct enrollee {
    struct api *api;
    struct rpc_request *rpc;
    const char *method;
    struct arena arena; /* Memory for all strings, also those of `cmd`. */
    const char *address;
    struct tls_peer tls;       /* The client's TLS identity; zeroed without TLS. */
    struct proof_claim claim;  /* PROOF_NONE: a node that joins an unsecured cluster. */
    const char *name;          /* The client's requested or invited node or user name. */
    const char *disk;          /* Id of a joining node's data directory; NULL: not reported. */
    const char *unfit;         /* The joining node's error about its [tls] section; NULL: none. */
    struct command cmd;        /* The command to propose; kind 0: none. */
    enum invitation_role role; /* What the invitation must be for: a node or a user. */
    void (*then)(struct enrollee *g);
};

/* Begin an enrollment. Returns NULL after refusing malformed credentials, or those without TLS. */
struct enrollee *enroll_new(const struct request *r);
/* Check the proof of the cluster secret, or the CA's signature. Returns false after a
 * refusal. */
bool enroll_check_credential(struct enrollee *g);
/* Check the client's credentials against an up-to-date replica; call `then` if they are valid, or
 * else refuse. `role` is what the invitation must be for: INVITE_NODE, or INVITE_READER for any
 * user. */
void enroll_admit(struct enrollee *g, enum invitation_role role, void (*then)(struct enrollee *g));
const struct invitation *enroll_find_invitation(const struct enrollee *g);
/* Get the identity to record in the enrolling client's commands. It borrows from `g`. */
struct author enroll_get_command_author(const struct enrollee *g);

/* Answer the enrolling client, and free `g`. A NULL `message` sends the error code's text. `result`
 * is released, and may be NULL. `outcome` is for the audit log. */
void enroll_refuse(struct enrollee *g, uint32_t code, const char *message);
void enroll_answer(struct enrollee *g, struct message *result, const char *outcome);

#endif
