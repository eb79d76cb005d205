/* The REST endpoints for guests that the cluster holds. whatif.run cannot simulate their changes,
 * whose outcome depends on libvirt. */
#include "clients/common/line_diff.h"
#include "clients/web/rest/request.h"

void rest_change_guest(struct rest *r)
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

/* Read the version that the query parameter `option` names, or else `otherwise`; 0: the newest. */
static const struct value *read_version(struct rest *r, const char *option, uint64_t otherwise)
{
    struct value params = rest_build_name_params(r->arena, value_text(&r->params, "name"));

    if (param_is_given(&r->options, option))
        tree_put(r->arena, &params, "version", *value_get(&r->options, option));
    else if (otherwise != 0)
        tree_put(r->arena, &params, "version", tree_uint(otherwise));
    return rest_call(r, "guest.get", &params);
}

void rest_compare_guest_versions(struct rest *r)
{
    const struct value *to = rest_add_index_header(r) ? read_version(r, "to", 0) : NULL;
    uint64_t last = value_number(to, "version");
    const struct value *from = to != NULL ? read_version(r, "from", last - (last > 1)) : NULL;

    if (from == NULL)
        return;
    const char *hunks = line_diff(r->arena, value_text(from, "xml"), value_text(to, "xml"));

    http_answer_json(r->x, 200,
                     TREE_OF(TREE_PAIR("from", tree_uint(value_number(from, "version"))),
                             TREE_PAIR("to", tree_uint(last)),
                             TREE_PAIR("diff", tree_text(hunks))));
}
