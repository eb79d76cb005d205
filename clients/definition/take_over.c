/* Has the nodes rehearse the take-over of existing data, for the resources that a plan creates or
 * starts. The dry run assumes that each start succeeds, so its result is corrected here. */
#include <string.h>

#include "base/error.h"
#include "base/text.h"
#include "clients/definition/calls.h"
#include "resources/schema/types.h"

static bool is_copy_of(const char *name, const char *original)
{
    return strlen(original) == strcspn(name, "@") && name[strlen(original)] == '@' &&
           strncasecmp(name, original, strlen(original)) == 0;
}

/* Get the nodes on which the dry run starts a copy of `resource`. */
static struct value list_starting_nodes(struct arena *a, const struct planned *p,
                                        const char *resource)
{
    struct value nodes = TREE_ARRAY;

    VALUE_EACH (t, &p->transitions)
        if (value_is_str(value_get(t, "action"), "start") &&
            is_copy_of(value_text(t, "name"), resource))
            tree_append(a, &nodes, tree_text(value_text(t, "node")));
    return nodes;
}

/* Add the possible owners that would start a new copy later: those that are down or paused, or all
 * if the set stays offline. An empty or missing `possible` allows all nodes. */
static void add_waiting_nodes(struct arena *a, const struct value *all,
                              const struct value *possible, struct value *nodes)
{
    bool stays_offline = nodes->len == 0;

    VALUE_EACH (node, all) {
        bool is_possible = possible == NULL || possible->len == 0;

        VALUE_EACH (name, possible)
            is_possible |=
                name->type == VALUE_STR && name_equal(name->str, value_text(node, "name"));
        if (is_possible && (stays_offline || !value_is_str(value_get(node, "state"), "Up")))
            tree_append(a, nodes, tree_text(value_text(node, "name")));
    }
}

/* Get the parameter `key` of the last step for `resource` that has it; NULL if none has. */
static const struct value *find_parameter(const struct plan *plan, const char *resource,
                                          const char *key)
{
    const struct value *found = NULL;

    for (const struct step *s = plan->steps; s < plan->steps + plan->step_count; s++)
        if (s->type != NULL && name_equal(s->name, resource) && value_get(&s->params, key) != NULL)
            found = value_get(&s->params, key);
    return found;
}

/* ------------------------------------------------------------------ findings */

static bool have_same_text(const struct value *one, const struct value *other)
{
    return strcmp(value_text(one, "kind"), value_text(other, "kind")) == 0 &&
           strcmp(value_text(one, "text"), value_text(other, "text")) == 0;
}

static void add_finding(struct arena *a, struct planned *p, const char *resource, const char *kind,
                        struct value nodes, const char *text)
{
    struct value finding = tree_map_of(a, "resource", tree_text(resource));

    tree_put(a, &finding, "kind", tree_text(kind));
    tree_put(a, &finding, "nodes", nodes);
    tree_put(a, &finding, "text", tree_text(text));
    tree_append(a, &p->take_over, finding);
}

/* Add the findings of one kind, each once with all the nodes that have it. Returns their number. */
static unsigned add_findings(struct arena *a, struct planned *p, const char *resource,
                             const char *kind, const struct value *all)
{
    unsigned count = 0;

    VALUE_EACH (finding, all) {
        struct value nodes = TREE_ARRAY;
        bool is_first = value_is_str(value_get(finding, "kind"), kind);

        VALUE_EACH (other, all) {
            if (!is_first || !have_same_text(finding, other))
                continue;
            is_first = other >= finding;
            tree_append(a, &nodes, tree_text(value_text(other, "node")));
        }
        if (is_first)
            add_finding(a, p, resource, kind, nodes, value_text(finding, "text"));
        count += is_first;
    }
    return count;
}

/* An obstacle on one node may concern the only copy that can be promoted. So the plan predicts no
 * start of the set, nor of a group that waits for its scores. */
static void withdraw_predicted_starts(struct arena *a, struct planned *p, const struct goal *goal)
{
    struct value effects = TREE_MAP, transitions = TREE_ARRAY, blocked = TREE_MAP;

    for (uint32_t i = 0; i < p->effects.len; i++) {
        const char *name = p->effects.pairs[i].key.str;
        const struct value *e = &p->effects.pairs[i].value;

        if (name_equal(name, goal->group) || is_copy_of(name, goal->group) ||
            name_equal(value_text(e, "scores_of"), goal->name)) {
            e = tree_merge(a, e,
                           TREE_OF(TREE_PAIR("state", tree_text("Blocked")),
                                   TREE_PAIR("owner", TREE_NIL), TREE_PAIR("wait", TREE_NIL)));
            tree_put(a, &blocked, name, tree_bool(true));
        }
        tree_put(a, &effects, name, *e);
    }
    VALUE_EACH (t, &p->transitions)
        if (!value_is_str(value_get(t, "action"), "start") ||
            tree_find(&blocked, value_text(t, "group")).type == VALUE_NIL)
            tree_append(a, &transitions, *t);
    p->effects = effects;
    p->transitions = transitions;
}

/* ------------------------------------------------------------------ the call */

static bool tolerates_any_error(uint32_t code)
{
    return code != 0;
}

static const char *explain_refusal(struct arena *a, uint32_t code)
{
    if (code == ERROR_ACCESS_DENIED)
        return "the data on the nodes was not checked, because that needs full access";
    return arena_printf(a, "the data on the nodes was not checked: %s", error_text(code));
}

static bool rehearse_resource(struct remote *r, struct planned *p, const struct goal *goal,
                              const char *type, const struct value *all_nodes)
{
    struct arena *a = r->arena;
    struct remote_call call = {.method = "resource.rehearse_take_over",
                               .params = tree_map_of(a, "name", tree_text(goal->name)),
                               .tolerates = tolerates_any_error};
    const struct value *properties = find_parameter(&p->plan, goal->name, "properties");
    const struct value *answer;
    struct value nodes = list_starting_nodes(a, p, goal->name);

    /* A mirror that exists may have filled its disks, and its rehearsal expects blank ones. */
    if (goal->state != NULL && (nodes.len == 0 || type_find(type) == type_find("mirror")))
        return true;
    tree_put(a, &call.params, "type", tree_text(type));
    if (properties != NULL)
        tree_put(a, &call.params, "properties", *properties);
    if (goal->state == NULL)
        add_waiting_nodes(a, all_nodes, find_parameter(&p->plan, goal->name, "possible"), &nodes);
    tree_put(a, &call.params, "nodes", nodes);
    if (!r->call(r, &call, a, &answer)) {
        add_finding(a, p, goal->name, "unchecked", TREE_ARRAY, explain_refusal(a, call.refused));
        return call.refused != 0;
    }
    const struct value *findings = value_get(answer, "findings");

    add_findings(a, p, goal->name, "found", findings);
    if (add_findings(a, p, goal->name, "obstacle", findings) > 0)
        withdraw_predicted_starts(a, p, goal);
    add_findings(a, p, goal->name, "change", findings);
    add_findings(a, p, goal->name, "unchecked", findings);
    return true;
}

bool rehearse_take_overs(struct remote *r, struct planned *p, const struct cluster_answers *answers)
{
    p->take_over = TREE_ARRAY;
    for (const struct goal *g = p->plan.goals; g < p->plan.goals + p->plan.goal_count; g++) {
        const struct type *t = g->type != NULL ? type_find(g->type) : NULL;

        if (t != NULL && t->takes_data_over &&
            !rehearse_resource(r, p, g, t->name, &answers->nodes))
            return false;
    }
    return true;
}
