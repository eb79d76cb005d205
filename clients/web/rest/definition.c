/* The cluster's definition as a whole: export, plan and apply of
 * docs/reference/definition-files.md. */
#include "base/error.h"
#include "clients/web/rest/request.h"

/* The memory needed to parse and plan a definition, as measured and rounded up. */
enum { BYTES_PER_TOML_VALUE = 256, BYTES_PER_OBJECT = 4096 };

bool rest_body_is_toml(const struct rest *r)
{
    return (r->endpoint->traits & ENDPOINT_TOML) != 0 && http_body_has_type(r->x, REST_TOML);
}

void rest_read_definition(struct rest *r)
{
    const char *accept = http_header(r->x, "Accept");
    const char *group = value_text(&r->options, "group");
    unsigned count = param_is_given(&r->options, "group") ? 1 : 0;
    struct remote remote = rest_make_planner_client(r);
    struct bytes text = BYTES_INIT;
    struct value tree;
    uint64_t index;

    remote.exports_guests = true;
    bool of_node = param_is_given(&r->options, "node");
    if (of_node && count > 0) {
        (void)REST_REFUSE(r, "`node` excludes `group`");
        return;
    }
    if (!rest_add_index_header(r) ||
        !(of_node ? remote_export_node(&remote, value_text(&r->options, "node"), &tree, &index)
                  : remote_export_definition(&remote, &group, count, &tree, &index)))
        return;
    rest_add_etag(r, index);
    http_add_header(r->x, "Vary", "Accept");
    if (accept == NULL || strcasestr(accept, REST_TOML) == NULL) {
        http_answer_json(r->x, 200, &tree);
        return;
    }
    toml_write(&tree, &text);
    http_answer_bytes(r->x, 200, REST_TOML, &text);
}

/* TOML has no null, and a NUL in a name is refused: the planner would truncate the name there, and
 * so address another object. */
static bool is_toml_safe(const struct value *v)
{
    switch (v->type) {
    case VALUE_STR:
        return strlen(v->str) == v->len;
    case VALUE_ARRAY:
        for (uint32_t i = 0; i < v->len; i++)
            if (!is_toml_safe(&v->items[i]))
                return false;
        return true;
    case VALUE_MAP:
        for (uint32_t i = 0; i < v->len; i++)
            if (!is_toml_safe(&v->pairs[i].key) || !is_toml_safe(&v->pairs[i].value))
                return false;
        return true;
    default:
        return v->type != VALUE_NIL;
    }
}

/* Count the objects, such as groups and their resources, in the nested tables of `map`. */
static size_t count_objects(const struct value *map)
{
    size_t count = 0;

    for (uint32_t i = 0; map->type == VALUE_MAP && i < map->len; i++) {
        const struct value *table = &map->pairs[i].value;

        for (uint32_t k = 0; table->type == VALUE_MAP && k < table->len; k++)
            count += 1 + count_objects(&table->pairs[k].value);
    }
    return count;
}

bool rest_reserve_plan_memory(struct rest *r, const struct value *tree)
{
    return rest_reserve_memory(r, count_objects(tree) * BYTES_PER_OBJECT);
}

/* Parse the TOML body, after reserving memory by its number of separators (one per value). */
static bool read_toml(struct rest *r, struct remote *remote, struct planned *ret)
{
    size_t separators = 0;

    for (const char *at = r->x->body; (at = strpbrk(at, "[=.,")) != NULL; at++)
        separators++;
    return rest_reserve_memory(r, separators * BYTES_PER_TOML_VALUE) &&
           plan_parse_toml(remote, ret, r->x->body, r->x->body_len);
}

static bool make_plan_from_body(struct rest *r, struct remote *remote, struct planned *ret)
{
    *ret = (struct planned){.path = "the body", .approved_index = r->expect, .toml.root = *r->body};
    ret->risk_running_twice = value_is_true(&r->options, "risk_running_twice");
    ret->ignores_locks = value_is_true(&r->options, "ignore_locked");
    ret->discards_states = value_is_true(&r->options, "discard_state");
    if (!is_toml_safe(r->body))
        return REST_REFUSE(r, "a definition may contain no null, and no NUL in a string");
    return (!rest_body_is_toml(r) || read_toml(r, remote, ret)) &&
           rest_reserve_plan_memory(r, &ret->toml.root) &&
           plan_compute_and_simulate(remote, ret, value_is_true(&r->options, "delete"));
}

void rest_answer_with_plan(struct rest *r, const struct planned *p, bool applied, unsigned status)
{
    struct value document = plan_build_report(r->arena, p, applied);

    if (!rest_add_index_header(r))
        return;
    tree_put(r->arena, &document, "changed", tree_bool(p->plan.step_count > 0));
    tree_put(r->arena, &document, "operations", plan_list_operation_ids(r->arena, p));
    if (r->begun != NULL)
        rest_send_accepted(r, r->begun, &document);
    else
        http_answer_json(r->x, status, &document);
}

void rest_plan_or_apply(struct rest *r)
{
    bool applies = r->method->does == CHANGES && !value_is_true(&r->options, "dry_run");
    struct remote remote = rest_make_planner_client(r);
    struct planned p;

    if (make_plan_from_body(r, &remote, &p) && (!applies || plan_apply_steps(&remote, &p)))
        rest_answer_with_plan(r, &p, applies, 200);
}
