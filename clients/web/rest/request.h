/* One request to an endpoint, as the files of clients/web/rest/ share it. All that it points to is
 * in the exchange's arena. A function that returns false or NULL has answered the request. */
#ifndef HOLDFAST_CLIENTS_WEB_REST_REQUEST_H
#define HOLDFAST_CLIENTS_WEB_REST_REQUEST_H

#include "clients/common/tree.h"
#include "clients/definition/remote.h"
#include "clients/web/http/http.h"
#include "clients/web/rest/endpoint.h"

struct rest {
    struct exchange *x;
    struct arena *arena;
    const struct endpoint *endpoint;
    const struct method *method;
    struct value params;      /* The checked parameters of the call: a map for tree_put(). */
    struct value options;     /* The endpoint's own parameters, `stale` and `dry_run`. */
    const struct value *body; /* A map. */
    uint64_t expect;          /* The number in If-Match; 0: none. */
    uint64_t expect_wanted;   /* The second number, a `wanted_index`; without one, `expect`. */
    bool must_exist;          /* If-Match was sent, be it `*`. */
    bool must_be_new;         /* If-None-Match: * */
    struct client *client;    /* To the daemon; NULL until the first call. */
    const char *message;      /* Of the last refusal. */
    bool has_sent_change;     /* A changing call was sent. */
    bool is_uncertain;        /* A change has failed, but may have been applied. */
    /* Kept by rest_remote(): */
    const struct value *begun; /* The last answer that began an operation; NULL: none did. */
};

/* ---------------------------------------------------------------- parameters.c */

/* Fill in `params`, `options`, `body` and the conditions. `in_path` maps the names of the path's
 * parameters to their decoded texts. */
bool rest_read_request(struct rest *r, const struct value *in_path);
/* Answer with 400. */
#define REST_REFUSE(r, ...) (http_problem((r)->x, 400, ERROR_INVALID_PARAMETER, __VA_ARGS__), false)

/* Return whether the body is TOML, which its endpoint reads itself. (definition.c) */
bool rest_body_is_toml(const struct rest *r);

/* Replace what JSON cannot say in the map `params` of a call to `m`: hexadecimal texts and
 * instructions become bytes, named flags become `flags`, and words in properties become numbers,
 * also within steps. (decode.c) */
bool rest_decode(struct rest *r, const struct method *m, struct value *params);
/* Do that for the map `properties`, which is one of `params`. (properties.c) */
bool rest_decode_properties(struct rest *r, const struct method *m, const struct value *params,
                            struct value *properties);

/* ---------------------------------------------------------------------- call.c */

/* Call the daemon for the web user; the answer is in `a`. `params` is a map, or NULL. A read gets
 * the request's `stale`. Returns 0, or a code with its text in `r->message`; answers nothing. */
uint32_t rest_try_call(struct rest *r, const char *method, const struct value *params,
                       struct arena *a, const struct value **ret);
/* Call as rest_try_call() does, and answer a refusal. */
const struct value *rest_call(struct rest *r, const char *method, const struct value *params);
/* Answer with the problem for `code`, which rest_try_call() has returned. */
void rest_answer_refusal(struct rest *r, uint32_t code);
/* Get the parameters {name}. */
struct value rest_name_params(struct arena *a, const char *name);
/* Claim `bytes` of memory (clients/web/http/memory_limit.h), and answer a refusal. */
bool rest_claim_memory(struct rest *r, size_t bytes);
/* Claim the memory for the plan of the definition `tree`. (definition.c) */
bool rest_claim_plan(struct rest *r, const struct value *tree);
/* Get the callbacks for clients/definition/remote.h. Its failures answer the request. */
struct remote rest_remote(struct rest *r);

/* ------------------------------------------------------------------ settings.c */

/* Get the table of the group `name` from the request's body. `have` is the answer to group.get, or
 * NULL if there is no such group. */
bool settings_of_group(struct rest *r, const char *name, const struct value *have,
                       struct value *ret);
/* Get the table of the resource `name`, of the group that `group` answers to group.get. `have` is
 * the answer to resource.get, or NULL. */
bool settings_of_resource(struct rest *r, const char *name, const struct value *group,
                          const struct value *have, struct value *ret);

/* ------------------------------------------------------------------- answering */

/* Add Holdfast-Index, and Holdfast-Stale if the node has no quorum. Call this before the read: its
 * answer is then at least as new as the index. (read.c) */
bool rest_add_index_header(struct rest *r);
/* Add `index` as the ETag, unless it is 0. (read.c) */
void rest_add_etag(struct rest *r, uint64_t index);
/* Add the ETag of `object`, an answer of the daemon. (read.c) */
void rest_add_etag_of(struct rest *r, const struct value *object);
/* Get the `client` under which the cluster applies the changes of `action` only once, from the
 * request's Idempotency-Key; 0 without one. (change.c) */
uint64_t rest_idempotent_client(struct rest *r, const char *action);
/* Return whether `reply`, the answer to a change, has begun an operation. (change.c) */
bool reply_has_begun_operation(const struct value *reply);
/* Answer with 202, `body`, and the place of the operation that `reply` has begun. (change.c) */
void rest_answer_begun(struct rest *r, const struct value *reply, const struct value *body);
/* Answer with the plan `p`: with 202 if a step has begun an operation. (definition.c) */
void rest_answer_planned(struct rest *r, const struct planned *p, bool applied, unsigned status);

/* -------------------------------------------------------------------- handlers */

void rest_read(struct rest *r);
void rest_read_page(struct rest *r);
void rest_read_overview(struct rest *r);
void rest_read_history(struct rest *r);
void rest_change(struct rest *r);
void rest_operation(struct rest *r);
void rest_events(struct rest *r);
void rest_put_group(struct rest *r);
void rest_put_resource(struct rest *r);
void rest_read_settings(struct rest *r);
void rest_read_group_properties(struct rest *r);
void rest_read_node_properties(struct rest *r);
void rest_read_definition(struct rest *r);
void rest_plan_or_apply(struct rest *r);
void rest_stop_cluster(struct rest *r);
void rest_release_cluster(struct rest *r);
void rest_adopt_cluster(struct rest *r);
void rest_start_cluster(struct rest *r);
void rest_restart_group(struct rest *r);
/* Answer as access.list does. Each entry also gets `account`, this machine's name for a uid or gid,
 * and `yours`, whether it applies to the web user. `own_role` is what that user has without any. */
void rest_read_access(struct rest *r);
/* Do as rest_change() does, but also accept uid:NAME and gid:NAME. */
void rest_change_access(struct rest *r);
/* Invite a user, and answer with the token for `holdfast login`. */
void rest_invite_user(struct rest *r);

#endif
