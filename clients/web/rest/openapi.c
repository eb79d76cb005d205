/* The OpenAPI 3.1 document, made from the tables of endpoints, of calls and of schemas. */
#include "base/text.h"
#include "clients/web/rest/flags.h"
#include "clients/web/rest/request.h"
#include "clients/web/rest/rest.h"
#include "clients/web/rest/schema.h"

static void put_text(struct arena *a, struct value *map, const char *key, const char *text)
{
    tree_put(a, map, key, tree_text(text));
}

/* ------------------------------------------------------------------ requests */

/* Descriptions of parameters whose names are not enough. A NULL `call` matches all API calls. */
static const struct meaning {
    const char *call, *name;
    const char *type; /* A more exact type (schema.h) than the API call declares, or NULL. */
    const char *text;
} meanings[] = {
    {"whatif.run", "steps", "[Step]",
     "The steps to simulate: calls that make changes, `node.down`, or `wait`."},
    {"registry.write", "steps", "[RegistryStep]", "The steps, which are applied atomically."},
    {"registry.read", "reads", "[RegistryRead]", "The values to read."},
    {"why.get", "kind", "group|resource|node", "The kind of object."},
    {"resource.logs", "after", NULL,
     "The `next` value of the previous response, to get only new lines."},
    {"resource.lock", "for_ms", NULL, "The time from now until the lock expires: at most 7 days."},
    {"resource.lock", "keep", NULL, "`running` or `stopped`: what a new lock is for."},
    {"resource.lock", "needs_unlock", NULL,
     "Has no effect: a stopped resource always stays locked."},
    {"resource.unlock", "failed", NULL, "The work has failed: keep a stopped resource so."},
    {"resource.lock", "lock", NULL, "The id of the lock to renew. A new lock needs `reason`."},
    {"resource.unlock", "lock", NULL, "The id of the lock to release. Default: all locks."},
    {"events.list", "since", NULL, "Only events with an index higher than this."},
    {"cluster.set", "delete", NULL, "Delete `absent` objects, and resources omitted from a group."},
    {"whatif.run", "delete", NULL, "Include the deletions that a PUT with `delete` would make."},
    {NULL, "groups", NULL, "Limits the access `operate` to these groups and sets."},
    {NULL, "flags", NULL,
     "The Windows Cluster API's flags as one number, instead of the named fields."},
    {NULL, "instructions", "map", "Instructions by resource type: {\"process\": \"kill\"}."},
    {NULL, "properties", NULL, "See properties.md. Numbers also accept keywords and durations."},
    {NULL, "expression", NULL, "The dependencies, such as [a] and ([b] or [c])."},
    {NULL, "after", NULL, "The `next` of the previous page."},
    {NULL, "detail", "all|state|name", "The level of detail of each item."},
    {NULL, "sets", NULL, "List group sets and their resources, too, and not only the copies."},
    {NULL, "prefix", NULL, "Only names that begin with this prefix."},
    {NULL, "at", NULL,
     "Milliseconds since 1970, an ISO time with its zone, or a time ago such as -5min."},
    {NULL, "wait", NULL, "How long to wait for the operation to finish, such as 30s."},
    {NULL, "delete", NULL, "Stop and delete the group's resources that `resources` lacks."},
    {NULL, "risk_running_twice", NULL,
     "Proceed even if a resource may still run on a lost node. It could then run on two nodes."},
    {NULL, "ignore_locked", NULL, "Proceed even if a resource is locked."},
    {NULL, "discard_state", NULL, "Delete a virtual machine even if it is saved."},
    {NULL, "stale", NULL, "Answer from this node's replica, even without quorum."},
    {NULL, "dry_run", NULL, "Change nothing, and answer with what would happen."},
};

static struct value schema_of_param(struct arena *a, const struct endpoint *e,
                                    const struct param *p)
{
    static const char *const types[] = {[PARAM_BOOL] = "bool",   [PARAM_INTEGER] = "int",
                                        [PARAM_TEXT] = "text",   [PARAM_NAME] = "text",
                                        [PARAM_BYTES] = "bytes", [PARAM_TEXTS] = "[text]",
                                        [PARAM_LIST] = "[any]",  [PARAM_MAP] = "map"};
    const char *type = p->type == PARAM_TEXTS && endpoint_is_patch(e) ? "[text]?" : types[p->type];

    for (size_t i = 0; i < sizeof meanings / sizeof meanings[0]; i++) {
        const struct meaning *m = &meanings[i];

        if (strcmp(m->name, p->name) != 0 || (m->call != NULL && strcmp(m->call, e->call) != 0))
            continue;
        struct value schema = schema_of_type(a, m->type != NULL ? m->type : type);
        put_text(a, &schema, "description", m->text);
        return schema;
    }
    return schema_of_type(a, type);
}

static struct value schema_of_flag(struct arena *a, const struct named_flag *f)
{
    struct value schema = schema_of_type(a, f->words != NULL ? join_keywords(a, f, "|") : "bool");

    put_text(a, &schema, "description", f->text);
    return schema;
}

static struct value new_parameter(struct arena *a, const char *name, const char *in, bool required,
                                  struct value schema)
{
    struct value p = TREE_MAP;

    put_text(a, &p, "name", name);
    put_text(a, &p, "in", in);
    tree_put(a, &p, "required", tree_bool(required));
    if (value_get(&schema, "description") != NULL)
        tree_put(a, &p, "description", *value_get(&schema, "description"));
    tree_put(a, &p, "schema", schema);
    return p;
}

static struct value string_schema(struct arena *a, const char *description)
{
    struct value schema = schema_of_type(a, "text");

    put_text(a, &schema, "description", description);
    return schema;
}

static void add_header(struct arena *a, struct value *list, const char *name, const char *text)
{
    tree_append(a, list, new_parameter(a, name, "header", false, string_schema(a, text)));
}

static struct value build_endpoint_parameters(struct arena *a, const struct endpoint *e)
{
    const struct method *m = endpoint_method(e);
    const struct param *const options[] = {e->options, endpoint_common_options(e)};
    struct value list = TREE_ARRAY;

    for (const struct param *p = m->params; p->type != PARAM_END; p++) {
        enum param_place place = endpoint_locate_param(e, p);

        if (place == PLACE_PATH || place == PLACE_QUERY)
            tree_append(a, &list,
                        new_parameter(a, p->name, place == PLACE_PATH ? "path" : "query",
                                      place == PLACE_PATH || p->need == REQUIRED,
                                      schema_of_param(a, e, p)));
    }
    for (unsigned i = 0; i < 2; i++)
        for (const struct param *p = options[i]; p->type != PARAM_END; p++)
            tree_append(a, &list,
                        new_parameter(a, p->name, "query", false, schema_of_param(a, e, p)));
    if (endpoint_takes_if_match(e))
        add_header(a, &list, "If-Match", "Apply only if the settings still have this ETag.");
    if (e->body != NULL && (e->traits & ENDPOINT_CREATES) != 0)
        add_header(a, &list, "If-None-Match", "With `*`, apply only if the object does not exist.");
    if (e->body == NULL && m->does == CHANGES && !endpoint_acts_on_disk(e))
        add_header(a, &list, "Idempotency-Key", "Retries with the same key are applied once.");
    if ((e->traits & ENDPOINT_STREAMS) != 0)
        add_header(a, &list, "Last-Event-ID", "Resume an earlier stream after this event.");
    return list;
}

static struct value new_content(struct arena *a, const char *type, struct value schema)
{
    return tree_map_of(a, type, tree_map_of(a, "schema", schema));
}

static void add_toml_media_type(struct arena *a, const struct endpoint *e, struct value *contents)
{
    if ((e->traits & ENDPOINT_TOML) != 0)
        tree_put(a, contents, REST_TOML, tree_map_of(a, "schema", schema_of_type(a, "text")));
}

/* Build OpenAPI's Request Body Object; nil if the endpoint takes no body. */
static struct value build_request_body_object(struct arena *a, const struct endpoint *e)
{
    struct value schema =
        e->body != NULL ? schema_of_type(a, e->body) : tree_map_of(a, "type", tree_text("object"));
    struct value properties = TREE_MAP, required = TREE_ARRAY;

    for (const struct param *p = endpoint_method(e)->params; p->type != PARAM_END; p++) {
        if (endpoint_locate_param(e, p) != PLACE_BODY)
            continue;
        tree_put(a, &properties, p->name, schema_of_param(a, e, p));
        if (p->need == REQUIRED)
            tree_append(a, &required, tree_text(p->name));
    }
    for (const struct named_flag *f = NULL; (f = flag_next_of_method(e->call, f)) != NULL;)
        tree_put(a, &properties, f->name, schema_of_flag(a, f));
    if (e->body == NULL && properties.len == 0)
        return TREE_NIL;
    if (e->body == NULL) {
        tree_put(a, &schema, "properties", properties);
        tree_put(a, &schema, "additionalProperties", tree_bool(false));
    }
    if (required.len > 0)
        tree_put(a, &schema, "required", required);
    struct value contents = new_content(a, "application/json", schema);
    add_toml_media_type(a, e, &contents);
    if (endpoint_is_patch(e))
        tree_put(a, &contents, REST_MERGE_PATCH, tree_map_of(a, "schema", schema));
    struct value body = tree_map_of(a, "content", contents);
    tree_put(a, &body, "required", tree_bool(endpoint_needs_body(e) || required.len > 0));
    return body;
}

/* ------------------------------------------------------------------- answers */

/* `header` names an additional response header, or is NULL. */
static struct value new_response(struct arena *a, const char *description, struct value contents,
                                 const char *header, const char *header_text)
{
    struct value r = tree_map_of(a, "description", tree_text(description));

    if (header != NULL)
        tree_put(a, &r, "headers",
                 tree_map_of(a, header, tree_map_of(a, "schema", string_schema(a, header_text))));
    if (contents.type != VALUE_NIL)
        tree_put(a, &r, "content", contents);
    return r;
}

static struct value json_content(struct arena *a, const char *type)
{
    return new_content(a, "application/json", schema_of_type(a, type));
}

static struct value build_read_response(struct arena *a, const struct endpoint *e)
{
    struct value contents = json_content(a, e->answer);

    if (e->body == NULL)
        add_toml_media_type(a, e, &contents);
    if ((e->traits & ENDPOINT_STREAMS) != 0)
        tree_put(a, &contents, "text/event-stream",
                 tree_map_of(a, "schema", schema_of_type(a, "text")));
    return new_response(a, e->summary, contents, (e->traits & ENDPOINT_TAGGED) != 0 ? "ETag" : NULL,
                        "The version of the settings, for If-Match.");
}

static struct value build_change_response(struct arena *a, const struct endpoint *e)
{
    struct value either = TREE_ARRAY;

    if (e->body != NULL)
        return new_response(a, "Done, or the plan of a dry run.", json_content(a, e->answer), NULL,
                            NULL);
    if ((e->traits & ENDPOINT_CREATES) != 0 || strcmp(e->verb, "DELETE") == 0)
        return new_response(a, "The result of a dry run.", json_content(a, "Rehearsal"), NULL,
                            NULL);
    tree_append(a, &either, schema_of_type(a, e->answer));
    tree_append(a, &either, schema_of_type(a, "Rehearsal"));
    return new_response(a, "Done, or the result of a dry run.",
                        new_content(a, "application/json", tree_map_of(a, "oneOf", either)), NULL,
                        NULL);
}

static void add_error_response(struct arena *a, struct value *responses)
{
    tree_put(a, responses, "default",
             tree_map_of(a, "$ref", tree_text("#/components/responses/Problem")));
}

static struct value build_endpoint_responses(struct arena *a, const struct endpoint *e)
{
    bool reads =
        endpoint_method(e)->does == READS || endpoint_acts_on_disk(e) || endpoint_acts_on_guest(e);
    struct value all =
        tree_map_of(a, "200", reads ? build_read_response(a, e) : build_change_response(a, e));

    if ((e->traits & ENDPOINT_CREATES) != 0)
        tree_put(a, &all, "201",
                 new_response(a, "Created.", json_content(a, e->answer),
                              e->body == NULL ? "Location" : NULL, "The path of the new object."));
    if ((e->traits & ENDPOINT_OPERATES) != 0)
        tree_put(a, &all, "202",
                 new_response(a, "Accepted and in progress.", json_content(a, e->answer),
                              "Location", "The path of the operation."));
    if (strcmp(e->verb, "DELETE") == 0)
        tree_put(a, &all, "204", new_response(a, "Deleted.", TREE_NIL, NULL, NULL));
    add_error_response(a, &all);
    return all;
}

/* --------------------------------------------------------------- the document */

static const char *describe_needed_role(struct arena *a, const struct endpoint *e)
{
    bool names_group = strncmp(e->path, "/groups/", strlen("/groups/")) == 0 ||
                       strncmp(e->path, "/resources/", strlen("/resources/")) == 0;
    bool may_be_limited = endpoint_role(e) == ROLE_OPERATE && names_group;

    return arena_printf(a, "Needs the role `%s`%s.", role_name(endpoint_role(e)),
                        may_be_limited ? ", which may be limited to the group" : "");
}

static struct value build_endpoint_operation(struct arena *a, const struct endpoint *e)
{
    struct value op = TREE_MAP, tags = TREE_ARRAY, body = build_request_body_object(a, e);

    tree_append(a, &tags, tree_text(arena_strndup(a, e->call, strcspn(e->call, "."))));
    put_text(a, &op, "operationId", e->id);
    put_text(a, &op, "summary", e->summary);
    put_text(a, &op, "description", describe_needed_role(a, e));
    tree_put(a, &op, "tags", tags);
    put_text(a, &op, "x-holdfast-call", e->call);
    put_text(a, &op, "x-holdfast-role", role_name(endpoint_role(e)));
    tree_put(a, &op, "parameters", build_endpoint_parameters(a, e));
    if (body.type != VALUE_NIL)
        tree_put(a, &op, "requestBody", body);
    tree_put(a, &op, "responses", build_endpoint_responses(a, e));
    return op;
}

/* An endpoint that holdfast-web serves without an API call to the daemon (clients/web/routes.c). */
struct own_request {
    const char *verb, *id, *summary;
    enum role role;
    const char *body;                    /* The request body's type (schema.h), or NULL. */
    const char *status, *media, *answer; /* `media` NULL: the answer has no body. */
};

static struct value build_builtin_operation(struct arena *a, const struct own_request *r)
{
    struct value op = TREE_MAP, tags = TREE_ARRAY;
    struct value contents =
        r->media != NULL ? new_content(a, r->media, schema_of_type(a, r->answer)) : TREE_NIL;
    struct value all = tree_map_of(a, r->status, new_response(a, "Done.", contents, NULL, NULL));

    add_error_response(a, &all);
    tree_append(a, &tags, tree_text("web"));
    put_text(a, &op, "operationId", r->id);
    put_text(a, &op, "summary", r->summary);
    tree_put(a, &op, "tags", tags);
    put_text(a, &op, "x-holdfast-role", role_name(r->role));
    if (r->role == ROLE_NONE)
        tree_put(a, &op, "security", TREE_ARRAY);
    if (r->body != NULL) {
        struct value body = tree_map_of(a, "content", json_content(a, r->body));

        tree_put(a, &body, "required", tree_bool(true));
        tree_put(a, &op, "requestBody", body);
    }
    tree_put(a, &op, "responses", all);
    return op;
}

/* JSON Schema cannot describe MessagePack-RPC frames, so these bodies have only a media type. */
static struct value build_rpc_operation(struct arena *a)
{
    static const struct own_request rpc = {
        "post", "forwardCall",
        "Forward an API token and one MessagePack-RPC request, as ClusAPI.dll does: see wire.md",
        ROLE_READ, .status = "200"};
    struct value frames = tree_map_of(a, HTTP_MSGPACK, TREE_MAP);
    struct value op = build_builtin_operation(a, &rpc), all = TREE_MAP;

    tree_put(a, &all, "200", new_response(a, "The response, or a stream.", frames, NULL, NULL));
    tree_put(a, &all, "default",
             new_response(a, "Refused, and not forwarded.", frames, NULL, NULL));
    tree_put(a, &op, "security", TREE_ARRAY);
    tree_put(a, &op, "requestBody", tree_map_of(a, "content", frames));
    return *tree_merge(a, &op, TREE_OF(TREE_PAIR("responses", all)));
}

static struct value build_builtin_paths(struct arena *a)
{
    static const struct own_request of_session[] = {
        {"get", "getSession", "Get the caller's name and role", ROLE_READ, NULL, "200",
         "application/json", "Session"},
        {"post", "logIn", "Log in and get a session cookie", ROLE_NONE, "Login", "200",
         "application/json", "Session"},
        {"delete", "logOut", "Log out", ROLE_NONE, .status = "204"},
    };
    static const struct own_request changes = {
        "get",
        "followChanges",
        "Stream {index, daemon, quorum}, now and after each change",
        ROLE_READ,
        NULL,
        "200",
        "text/event-stream",
        "text"};
    struct value session = TREE_MAP;
    struct value all = tree_map_of(
        a, "/changes", tree_map_of(a, changes.verb, build_builtin_operation(a, &changes)));

    for (size_t i = 0; i < sizeof of_session / sizeof of_session[0]; i++)
        tree_put(a, &session, of_session[i].verb, build_builtin_operation(a, &of_session[i]));
    tree_put(a, &all, "/session", session);
    tree_put(a, &all, "/rpc", tree_map_of(a, "post", build_rpc_operation(a)));
    return all;
}

static struct value make_paths(struct arena *a)
{
    struct value all = build_builtin_paths(a);
    const struct endpoint *first, *e;

    for (size_t i = 0; (first = endpoint_by_index(i)) != NULL; i++) {
        struct value item = TREE_MAP;

        if (value_get(&all, first->path) != NULL)
            continue;
        for (size_t k = i; (e = endpoint_by_index(k)) != NULL; k++) {
            if (strcmp(e->path, first->path) != 0)
                continue;
            char *verb = arena_printf(a, "%s", e->verb);
            for (char *at = verb; *at != '\0'; at++)
                *at = (char)ascii_lower(*at);
            tree_put(a, &item, verb, build_endpoint_operation(a, e));
        }
        tree_put(a, &all, first->path, item);
    }
    return all;
}

static struct value build_security_schemes(struct arena *a)
{
    struct value all = TREE_MAP, token = TREE_MAP, certificate = TREE_MAP;

    put_text(a, &token, "type", "http");
    put_text(a, &token, "scheme", "bearer");
    tree_put(a, &all, "token", token);
    put_text(a, &certificate, "type", "mutualTLS");
    tree_put(a, &all, "certificate", certificate);
    return all;
}

static struct value make_components(struct arena *a)
{
    struct value all = TREE_MAP, named = TREE_MAP;
    struct value problem = new_content(a, "application/problem+json", schema_of_type(a, "Problem"));

    for (const struct schema *s = schemas; s->name != NULL; s++)
        tree_put(a, &named, s->name, schema_of_object(a, s));
    tree_put(a, &all, "schemas", named);
    tree_put(a, &all, "responses",
             tree_map_of(a, "Problem", new_response(a, "Refused.", problem, NULL, NULL)));
    tree_put(a, &all, "securitySchemes", build_security_schemes(a));
    return all;
}

static struct value make_document(struct arena *a, const char *server)
{
    struct value doc = TREE_MAP, info = TREE_MAP, servers = TREE_ARRAY, security = TREE_ARRAY;
    struct value schemes = build_security_schemes(a), unrouted = TREE_MAP;

    put_text(a, &info, "title", "Holdfast");
    put_text(a, &info, "version", "1");
    put_text(
        a, &info, "description",
        "The REST API of a Holdfast cluster. Any node serves it. In Holdfast's manual, rest.md "
        "has the conventions, and calls.md the underlying calls. Later versions may add fields. "
        "/health, /ready and /metrics are outside of " REST_PREFIX ": see web.md.");
    tree_append(a, &servers, tree_map_of(a, "url", tree_text(server)));
    for (uint32_t i = 0; i < schemes.len; i++)
        tree_append(a, &security, tree_map_of(a, schemes.pairs[i].key.str, TREE_ARRAY));
    for (const struct unrouted *u = unrouted_calls; u->call != NULL; u++)
        put_text(a, &unrouted, u->call, u->reason);
    put_text(a, &doc, "openapi", "3.1.0");
    tree_put(a, &doc, "info", info);
    tree_put(a, &doc, "servers", servers);
    tree_put(a, &doc, "security", security);
    tree_put(a, &doc, "paths", make_paths(a));
    tree_put(a, &doc, "components", make_components(a));
    tree_put(a, &doc, "x-holdfast-calls-without-path", unrouted);
    return doc;
}

void rest_handle_openapi(struct exchange *x)
{
    if (!http_require_get(x))
        return;
    struct value doc = make_document(x->arena, http_build_link(x, REST_PREFIX));
    http_answer_json(x, 200, &doc);
}
