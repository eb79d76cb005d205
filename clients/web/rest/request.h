/* One REST request, shared by the files of clients/web/rest/. All data is in the request's arena. A
 * function that returns false or NULL has already sent the error response. */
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
    struct value params;       /* The map of validated parameters for the API call. */
    struct value options;      /* The endpoint's own parameters, `stale` and `dry_run`. */
    const struct value *body;  /* The parsed request body, a map. */
    uint64_t expect;           /* The number in If-Match; 0: none. */
    uint64_t expect_wanted;    /* The desired state's version in If-Match; default: `expect`. */
    bool must_exist;           /* The request has If-Match, even if only `*`. */
    bool must_be_new;          /* If-None-Match: * */
    struct client *client;     /* The connection to the daemon; NULL until the first API call. */
    const char *message;       /* The error message of the last failed API call. */
    bool has_sent_change;      /* A changing call was sent. */
    bool is_uncertain;         /* A change has failed, but may have been applied. */
    const struct value *begun; /* The last reply of the daemon that began an operation, or NULL. */
};

/* ---------------------------------------------------------------- parameters.c */

/* Fill in `params`, `options`, `body` and the conditions. `in_path` maps the names of the path's
 * parameters to their decoded texts. */
bool rest_read_request(struct rest *r, const struct value *in_path);
/* Check the body against the endpoint's `body`, a type whose fields are bool, text, [text] or a|b.
 */
bool rest_check_body(struct rest *r);
/* Answer with 400. */
#define REST_REFUSE(r, ...) (http_problem((r)->x, 400, ERROR_INVALID_PARAMETER, __VA_ARGS__), false)

/* Return whether the body is TOML, which its endpoint reads itself. (definition.c) */
bool rest_body_is_toml(const struct rest *r);

/* Convert the JSON `params` to the types that the API call `m` takes: hexadecimal texts and
 * instructions become bytes, named flags become `flags`, and words in properties become numbers,
 * also within steps. (decode.c) */
bool rest_decode_params(struct rest *r, const struct method *m, struct value *params);
/* Convert keywords and durations in `properties`, a map within `params`, to numbers. */
bool rest_decode_properties(struct rest *r, const struct method *m, const struct value *params,
                            struct value *properties);

/* ---------------------------------------------------------------------- call.c */

/* Make an API call as the web user; the reply is allocated in `a`. `params` is a map or NULL. A
 * read inherits the request's `stale`. Returns 0, or a code and `r->message`; sends no response. */
[[nodiscard]] uint32_t rest_try_call(struct rest *r, const char *method, const struct value *params,
                                     struct arena *a, const struct value **ret);
/* Make an API call like rest_try_call(); on failure send the error response and return NULL. */
const struct value *rest_call(struct rest *r, const char *method, const struct value *params);
/* Send the HTTP error response for `code`, which rest_try_call() has returned. */
void rest_answer_error(struct rest *r, uint32_t code);
struct value rest_build_name_params(struct arena *a, const char *name);
/* Reserve `bytes` of memory (clients/web/http/memory_limit.h), or send an error response. */
bool rest_reserve_memory(struct rest *r, size_t bytes);
/* Reserve the memory needed to plan the definition `tree`. (definition.c) */
bool rest_reserve_plan_memory(struct rest *r, const struct value *tree);
/* Get the callbacks through which the planner calls the daemon. A failure answers the request. */
struct remote rest_make_planner_client(struct rest *r);

/* ------------------------------------------------------------------ settings.c */

/* Convert the request body to the definition table of the group `name`. `have` is the reply to
 * group.get, or NULL if there is no such group. */
bool group_table_from_request(struct rest *r, const char *name, const struct value *have,
                              struct value *ret);
/* Convert the request body to the definition table of the resource `name`. `group` is the reply to
 * group.get; `have` is the reply to resource.get, or NULL. */
bool resource_table_from_request(struct rest *r, const char *name, const struct value *group,
                                 const struct value *have, struct value *ret);

/* ------------------------------------------------------------------- answering */

/* Add the header Holdfast-Index, and Holdfast-Stale without quorum. Call this before reading, so
 * that the data is at least as new as the index. (read.c) */
bool rest_add_index_header(struct rest *r);
/* Add `index` as the ETag, unless it is 0. (read.c) */
void rest_add_etag(struct rest *r, uint64_t index);
/* Add the ETag of `object`, an answer of the daemon. (read.c) */
void rest_add_object_etag(struct rest *r, const struct value *object);
/* Derive from the request's Idempotency-Key the client ID by which the cluster applies `action`
 * only once; 0 without that header. (change.c) */
uint64_t rest_derive_idempotency_id(struct rest *r, const char *action);
/* Return whether `reply`, the answer to a change, has begun an operation. (change.c) */
bool reply_has_begun_operation(const struct value *reply);
/* Answer with 202, `body`, and the URL of the operation that `reply` has begun. (change.c) */
void rest_send_accepted(struct rest *r, const struct value *reply, const struct value *body);
/* Answer with the plan `p`: with 202 if a step has begun an operation. (definition.c) */
void rest_answer_with_plan(struct rest *r, const struct planned *p, bool applied, unsigned status);

/* -------------------------------------------------------------------- handlers */

void rest_serve_read(struct rest *r);
void rest_read_page(struct rest *r);
void rest_read_overview(struct rest *r);
void rest_read_history(struct rest *r);
void rest_serve_change(struct rest *r);
void rest_serve_operation(struct rest *r);
void rest_serve_events(struct rest *r);
void rest_put_group(struct rest *r);
void rest_put_resource(struct rest *r);
void rest_read_settings(struct rest *r);
void rest_read_group_properties(struct rest *r);
void rest_read_node_properties(struct rest *r);
void rest_read_definition(struct rest *r);
void rest_plan_or_apply(struct rest *r);
void rest_change_or_check(struct rest *r);
void rest_compare_guest_versions(struct rest *r);
void rest_stop_cluster(struct rest *r);
void rest_release_cluster(struct rest *r);
void rest_adopt_cluster(struct rest *r);
void rest_start_cluster(struct rest *r);
void rest_restart_group(struct rest *r);
void rest_restart_copies_in_turn(struct rest *r);
void rest_read_roll(struct rest *r);
void rest_begin_roll(struct rest *r);
void rest_continue_roll(struct rest *r);
void rest_abort_roll(struct rest *r);
void rest_read_drill(struct rest *r);
void rest_run_drill(struct rest *r);
void rest_cancel_drill(struct rest *r);
/* List the access entries. Each also gets `account`, this machine's name for a uid or gid, and
 * `yours`, whether it applies to the web user. `own_role` is the user's role without any entry. */
void rest_read_access(struct rest *r);
/* Change an access entry; uid:NAME and gid:NAME are resolved to numbers first. */
void rest_change_access(struct rest *r);
/* Invite a user, and answer with the token for `holdfast login`. */
void rest_invite_user(struct rest *r);

#endif
