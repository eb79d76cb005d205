/* The REST endpoints that change the cluster with one API call, or simulate that call. */
#include <gnutls/crypto.h>
#include <inttypes.h>

#include "base/error.h"
#include "base/format/json.h"
#include "base/secret.h"
#include "clients/web/rest/request.h"
#include "clients/web/rest/rest.h"

/* ---------------------------------------- detecting whether the object changed */

/* The daemon does not report whether an accepted API call has changed anything. So the object is
 * read before and after the call, and the fields in this table are compared. */
static const struct comparison {
    const char *calls; /* A prefix of API call names. The first matching row is used. */
    const char *read;  /* The API call that reads the object; NULL: always assume a change. */
    bool named;
    const char *fields[12];
} comparisons[] = {
    {"cluster.", "cluster.get", false, {"name", "level", "properties", "cluster_maintenance"}},
    {"attribute.", "attribute.list", true, {"attributes"}},
    {"node.", "node.get", true, {"name", "paused", "status_code", "disk", "properties"}},
    {"group.",
     "group.get",
     true,
     {"name", "state", "owner", "persistent", "preferred", "properties", "operation", "resources",
      "start_at_ms", "providers", "members"}},
    {"resource.fail", NULL, false, {0}},
    {"resource.run", NULL, false, {0}},
    {"resource.",
     "resource.get",
     true,
     {"name", "group", "state", "persistent", "possible", "expression", "maintenance", "properties",
      "restart_at_ms", "locks", "at_cluster_start"}},
    {"network.", "network.get", true, {"name", "properties"}},
    {"fence.node", NULL, false, {0}},
    {"fence.", "fence.list", false, {"devices", "nodes"}},
    {"access.", "access.list", false, {"entries"}},
    {"", NULL, false, {0}},
};

/* Serialize `v` for comparison, without the fields that change even if no client acts. */
static void write_stable_fields(const struct value *v, struct bytes *out)
{
    if (v == NULL || (v->type != VALUE_ARRAY && v->type != VALUE_MAP)) {
        json_write(out, v);
        bytes_append(out, ",", 1);
        return;
    }
    bytes_printf(out, "%" PRIu32 ":", v->len);
    for (uint32_t i = 0; i < v->len; i++) {
        if (v->type == VALUE_ARRAY) {
            write_stable_fields(&v->items[i], out);
        } else if (!value_is_str(&v->pairs[i].key, "changed_index") &&
                   !value_is_str(&v->pairs[i].key, "disk_guard") &&
                   !value_is_str(&v->pairs[i].key, "last_seen")) {
            write_stable_fields(&v->pairs[i].key, out);
            write_stable_fields(&v->pairs[i].value, out);
        }
    }
}

/* Serialize the fields that the API call may change; NULL if unreadable. Sets *ret_code. */
static const char *read_comparable_fields(struct rest *r, uint32_t *ret_code)
{
    const struct comparison *w = comparisons;
    struct value named = rest_build_name_params(r->arena, value_text(&r->params, "name"));
    [[gnu::cleanup(bytes_release)]] struct bytes text = BYTES_INIT;
    const struct value *object;

    while (strncmp(r->method->name, w->calls, strlen(w->calls)) != 0)
        w++;
    *ret_code = 0;
    if (w->read == NULL)
        return NULL;
    *ret_code = rest_try_call(r, w->read, w->named ? &named : NULL, r->arena, &object);
    if (*ret_code != 0)
        return NULL;
    for (const char *const *field = w->fields; *field != NULL; field++)
        write_stable_fields(value_get(object, *field), &text);
    return arena_strndup(r->arena, (const char *)text.data, text.len);
}

/* Return whether the parameters `v` may have changed a secret. Secrets read back masked, so assume
 * a change if `v` has a string that is missing from `after`, the object as read after the call. */
static bool may_set_secret(struct rest *r, const struct value *v, const char *after)
{
    if (v == NULL || strstr(after, SECRET_MASK) == NULL)
        return false;
    if (v->type == VALUE_STR) {
        [[gnu::cleanup(bytes_release)]] struct bytes text = BYTES_INIT;

        json_write(&text, v);
        bool shown = v->len == 0 || memmem(after, strlen(after), text.data, text.len) != NULL;
        return !shown;
    }
    for (uint32_t i = 0; (v->type == VALUE_ARRAY || v->type == VALUE_MAP) && i < v->len; i++)
        if (may_set_secret(r, v->type == VALUE_ARRAY ? &v->items[i] : &v->pairs[i].value, after))
            return true;
    return false;
}

static bool object_differs_from_snapshot(struct rest *r, const char *before)
{
    uint32_t code;
    const char *after = before != NULL ? read_comparable_fields(r, &code) : NULL;

    return after == NULL || strcmp(before, after) != 0 ||
           may_set_secret(r, value_get(&r->params, "properties"), after);
}

/* -------------------------------------------------------------------- the call */

static void answer_dry_run(struct rest *r)
{
    struct value step = r->params, steps = TREE_ARRAY, params = TREE_MAP;

    tree_put(r->arena, &step, "method", tree_text(r->method->name));
    tree_append(r->arena, &steps, step);
    tree_put(r->arena, &params, "steps", steps);
    const struct value *answer =
        rest_add_index_header(r) ? rest_call(r, "whatif.run", &params) : NULL;
    if (answer != NULL)
        http_answer_json(r->x, 200, answer);
}

/* The client ID includes a hash of the request, so that an Idempotency-Key that is reused for a
 * different request is not mistaken for a retry. */
uint64_t rest_derive_idempotency_id(struct rest *r, const char *action)
{
    const char *key = http_header(r->x, "Idempotency-Key");
    [[gnu::cleanup(bytes_release)]] struct bytes identity = BYTES_INIT;
    uint8_t digest[32];

    if (key == NULL || key[0] == '\0')
        return 0;
    bytes_printf(&identity, "%s\n%s\n%s\n", r->x->user.name, key, action);
    json_write(&identity, &r->params);
    (void)gnutls_hash_fast(GNUTLS_DIG_SHA256, identity.data, identity.len, digest);
    return big_endian(digest, sizeof(uint64_t)) | 1; /* Never 0, which means no client ID. */
}

bool reply_has_begun_operation(const struct value *reply)
{
    uint64_t code = value_number(reply, "code");

    return code == ERROR_IO_PENDING || code == ERROR_CLUSTER_GROUP_QUEUED;
}

void rest_send_accepted(struct rest *r, const struct value *reply, const struct value *body)
{
    const char *path =
        arena_printf(r->arena, REST_PREFIX "/operations/%" PRIu64, value_number(reply, "index"));

    http_add_header(r->x, "Location", http_build_link(r->x, path));
    http_answer_json(r->x, 202, body);
}

static void reply_with_201_created(struct rest *r, const struct value *body)
{
    const char *name = http_percent_encode(r->arena, value_text(&r->params, "name"));
    const char *path = arena_printf(r->arena, REST_PREFIX "%s/%s", r->endpoint->path, name);

    http_add_header(r->x, "Location", http_build_link(r->x, path));
    http_answer_json(r->x, 201, body);
}

static void reply_with_change_result(struct rest *r, const struct value *reply, bool changed)
{
    struct value body = TREE_MAP;

    tree_put(r->arena, &body, "changed", tree_bool(changed));
    for (uint32_t i = 0; i < reply->len; i++)
        tree_put(r->arena, &body, reply->pairs[i].key.str, reply->pairs[i].value);
    http_add_header(r->x, "Holdfast-Index",
                    arena_printf(r->arena, "%" PRIu64, value_number(reply, "index")));
    if (reply_has_begun_operation(reply))
        rest_send_accepted(r, reply, &body);
    else if ((r->endpoint->traits & ENDPOINT_CREATES) != 0)
        reply_with_201_created(r, &body);
    else if (strcmp(r->endpoint->verb, "DELETE") == 0)
        http_answer(r->x, 204, NULL, NULL, 0);
    else
        http_answer_json(r->x, 200, &body);
}

void rest_serve_change(struct rest *r)
{
    uint32_t code;

    if (r->expect != 0)
        tree_put(r->arena, &r->params, "expect", tree_uint(r->expect));
    if (value_is_true(&r->options, "dry_run")) {
        answer_dry_run(r);
        return;
    }
    uint64_t client = rest_derive_idempotency_id(r, r->method->name);
    if (client != 0) {
        tree_put(r->arena, &r->params, "client", tree_uint(client));
        tree_put(r->arena, &r->params, "seq", tree_number(1));
    }
    const char *before = read_comparable_fields(r, &code);
    if (error_is_transient(code)) {
        rest_answer_error(r, code);
        return;
    }
    const struct value *reply = rest_call(r, r->method->name, &r->params);
    if (reply != NULL)
        reply_with_change_result(
            r, reply, reply_has_begun_operation(reply) || object_differs_from_snapshot(r, before));
}

/* Serve a change that whatif.run cannot simulate, because its outcome depends on libvirt or on a
 * witness's store. Its dry run is the call's own `check_only`. */
void rest_change_or_check(struct rest *r)
{
    uint64_t client = rest_derive_idempotency_id(r, r->method->name);

    if (value_is_true(&r->options, "dry_run")) {
        tree_put(r->arena, &r->params, "check_only", tree_bool(true));
    } else if (client != 0) {
        tree_put(r->arena, &r->params, "client", tree_uint(client));
        tree_put(r->arena, &r->params, "seq", tree_number(1));
    }
    const struct value *answer = rest_call(r, r->method->name, &r->params);

    if (answer != NULL)
        http_answer_json(r->x, 200, answer);
}
