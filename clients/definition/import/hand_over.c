/* Describes the running services for `cluster adopt`, or reports why they cannot be handed over. */
#include "base/format/shell_quote.h"
#include "clients/common/shell_text.h"
#include "clients/definition/import/private.h"

/* Add an API call for `cluster adopt` to make. The result is valid until the next call is added. */
static struct value *add_adoption_call(struct import *im, const char *method, const char *name)
{
    struct value call = tree_map_of(im->arena, "method", tree_text(method));

    import_count_work(im, 1);
    table_set(im, &call, "name", name);
    tree_append(im->arena, &im->calls, call);
    return (struct value *)&im->calls.items[im->calls.len - 1];
}

void add_attribute_to_adoption(struct import *im, const struct setting *s,
                               const struct cib_node *node, bool is_temporary)
{
    bool is_score = word_in(s->name, "master-*");
    /* Strip the ":INSTANCE" that old agents append to the name of a promotion score. */
    const char *name =
        is_score ? arena_strndup(im->arena, s->name, strcspn(s->name, ":")) : s->name;
    struct xml *scored = is_score ? element_find(im, "primitive", name + strlen("master-")) : NULL;

    if (scored != NULL && scored->notes->resource != NULL)
        scored->notes->resource->has_score = true;
    struct value *call = add_adoption_call(im, "attribute.set", name);

    table_set(im, call, "value", s->value);
    table_set(im, call, "lifetime", is_temporary ? "reboot" : "forever");
    if (node != NULL)
        table_set(im, call, "node", node->name);
    if (!is_temporary) /* Agents may use a permanent attribute to mark a replica as stale. */
        report_todo(
            im,
            TEXT(im, "before any start, even without a hand-over: holdfast attribute set %s%s",
                 shell_text(im->arena, TEXT(im, "%s=%s", name, s->value)),
                 node != NULL ? TEXT(im, " --node %s", shell_text(im->arena, node->name)) : ""));
    report(im, s->xml, FATE_CARRIED,
           "this attribute holds an agent's state, and the hand-over sets it");
}

void report_adoption_impossible(struct import *im, const char *name, const char *why)
{
    im->is_unsettled = true;
    report_todo(im,
                TEXT(im, "no hand-over, because of %s: %s. Fix that in Pacemaker, and import again",
                     name, why));
}

/* Get why the group cannot be adopted as it runs, or NULL. */
static const char *why_not_adoptable(const struct import *im, const struct new_group *g)
{
    EACH(service, s, g->services) {
        if (s->copy != NULL && s->running != 0 && !s->primitive->has_score)
            return "it is promoted without a score";
        EACH(service, promotion, s->primitive->promotions)
            if (promotion->is_left_out && promotion->running != 0)
                return "its promotion is left out, so its primary would be demoted";
        if ((s->running & (s->barred | ~g->allowed)) != 0)
            return "it runs on a node where it is not allowed";
        if (s->failed != 0)
            return "an operation has failed or is pending";
        EACH(service, provider, s->needs)
            if (s->running != 0 && provider->running == 0 && provider->is_stopped)
                return "a running resource needs another resource that must stay stopped";
        if (s->running != g->running && (s->running != 0 || g->copies != 0))
            return "its resources run on different nodes";
    }
    EACH(cib_node, node, im->nodes)
        if (node->is_standby && (g->running & node->bit) != 0)
            return "it still runs on a node in standby";
    if (g->copies != ON_ALL_NODES &&
        __builtin_popcountll(g->running) > (g->copies > 0 ? g->copies : 1))
        return "it runs on too many nodes";
    EACH(link, l, g->dependencies)
        if (l->is_same_node && (g->running & ~l->provider->group->running) != 0)
            return "a group that it needs does not run on its node";
    return NULL;
}

/* Check that `cluster adopt` can take over the group, after checking the groups it needs. */
static void check_group_is_adoptable(struct import *im, struct new_group *g)
{
    if (g->visit == im->visit)
        return;
    g->visit = im->visit;
    EACH(link, l, g->dependencies)
        check_group_is_adoptable(im, l->provider->group);
    EACH(service, s, g->services)
        g->running |= s->running;
    const char *obstacle = why_not_adoptable(im, g);

    EACH(link, l, g->dependencies)
        if (g->running != 0 && constraint_is_mandatory(l) && !l->provider->group->runs_whole)
            obstacle = "a group that it needs is not handed over completely";
    if (obstacle != NULL)
        report_adoption_impossible(im, g->name, obstacle);
    g->runs_whole = true;
    EACH(service, s, g->services)
        g->runs_whole &= s->running != 0;
}

/* Report clones that run without a promotion score: only Pacemaker promotes by location alone. */
static void check_promotion_scores(struct import *im)
{
    EACH(service, s, im->services)
        if (s->copy != NULL && s->copy->running != 0 && s->location != NULL &&
            !s->primitive->has_score)
            report(im, s->location, FATE_DROPPED,
                   "a location constraint alone promotes no copy, and the agent has set no score. "
                   "Give nodes the attribute master-%s",
                   s->copy->name);
}

/* Raise a promotion resource's TerminateBudget to the time to demote and stop its instance. The
 * default relies on killing the service, but Holdfast cannot kill what Pacemaker has started. */
static void extend_terminate_budget(struct import *im, const struct service *s)
{
    const char *set =
        TEXT(im, "holdfast resource set %s TerminateBudget", shell_operand(s->name).text);
    uint32_t budget_ms = s->stop_ms < BUDGET_MS_MAX ? s->stop_ms : BUDGET_MS_MAX;

    table_put(im, add_adoption_call(im, "resource.set", s->name), "properties",
              tree_map_of(im->arena, "TerminateBudget", tree_uint(budget_ms)));
    report_todo(im, TEXT(im,
                         "adopted copies of %s can be neither killed nor fenced, so a failover "
                         "waits up to %s. Restart each copy, and then run `%s=default`",
                         s->copy->name, duration_text(im, budget_ms), set));
}

static void record_where_services_run(struct import *im)
{
    struct value running = TREE_MAP, wanted = TREE_MAP;

    EACH(new_group, g, im->groups)
        EACH(service, s, g->services) {
            struct value nodes = TREE_ARRAY;

            EACH(cib_node, node, im->nodes)
                if ((s->running & node->bit) != 0)
                    add_unique(im, &nodes, node->name);
            tree_put(im->arena, &running, s->name, nodes);
            if (!s->is_stopped)
                tree_put(im->arena, &wanted, s->name, tree_bool(true));
        }
    im->result.adoption = tree_map_of(im->arena, "running", running);
    table_put(im, &im->result.adoption, "wanted", wanted);
    table_put(im, &im->result.adoption, "calls", im->calls);
}

void build_adoption_data(struct import *im)
{
    check_promotion_scores(im);
    im->visit++;
    EACH(new_group, g, im->groups)
        check_group_is_adoptable(im, g);
    if (xml_child(im->status, "node_state") == NULL) {
        report_todo(im, "no hand-over, because the CIB has no status, which says where the "
                        "services run. Save it with `cibadmin --query` while Pacemaker runs");
        return;
    }
    if (im->is_unsettled) /* Adopting only some services could demote a primary. */
        return;
    EACH(cib_node, node, im->nodes)
        if (node->is_standby)
            add_adoption_call(im, "node.pause", node->name);
    EACH(service, s, im->services)
        if (s->copy != NULL && !s->is_left_out && (s->copy->running & ~im->fenced_nodes) != 0)
            extend_terminate_budget(im, s);
    record_where_services_run(im);
}
