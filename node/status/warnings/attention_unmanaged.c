/* Warns of services that run outside the cluster's control (node/checks/unmanaged/unmanaged.h). */
#include "base/format/shell_quote.h"
#include "groupmgr/state/management.h"
#include "node/checks/check_record.h"
#include "node/checks/unmanaged/unmanaged.h"
#include "node/status/warnings/attention_private.h"

struct sighting {
    const struct resource *resource;
    struct unmanaged_places places;
    bool runs_twice;
};

/* Return whether `finding` deserves a warning. Of a resource's findings, only one does. */
static bool evaluate_finding(const struct finder *f, const struct check_result *finding,
                             struct sighting *ret)
{
    const struct cluster *c = f->facts->cluster;
    const struct resource *r = cluster_resource(c, finding->resource);

    if (r == NULL)
        return false;
    ret->resource = r;
    unmanaged_find_places(c, check_record_list(f->facts->checks, CHECK_UNMANAGED), r,
                          r->group->owner, &ret->places);
    if (ret->places.count == 0 || ret->places.nodes[0]->id != finding->node)
        return false;
    /* The other instance may have been stopped just before the cluster started its own. */
    if (r->state == RESOURCE_ONLINE && unmanaged_finding_is_outdated(finding, r))
        return false;
    ret->runs_twice = r->state == RESOURCE_ONLINE || ret->places.count > 1;
    /* In maintenance an operator may run a service manually, but not twice. */
    return ret->runs_twice || !(r->maintenance || cluster_in_maintenance(c));
}

static bool group_has_active_resource(const struct group *g)
{
    for (unsigned i = 0; i < g->resource_count; i++)
        if (resource_is_active(g->resources[i]))
            return true;
    return false;
}

static void describe_double_run(const struct finder *f, const struct sighting *s,
                                struct attention_item *item)
{
    const struct resource *r = s->resource;
    struct attention_names names = {0};

    for (unsigned i = 0; i < s->places.count; i++)
        attention_names_add(&names, s->places.nodes[i]->name);
    const char *nodes = attention_format_names(f, &names);
    bool is_online = r->state == RESOURCE_ONLINE;

    item->text = arena_printf(
        f->a,
        "resource %s of group %s runs twice, which can destroy its data: it %s on %s outside "
        "the cluster's control",
        r->name, r->group->name,
        is_online ? arena_printf(f->a, "is Online on %s, and also runs",
                                 cluster_node_name(f->facts->cluster, r->group->owner))
                  : "runs",
        nodes);
    item->advice = is_online ? arena_printf(f->a, "stop it on %s now, and check its data", nodes)
                             : "stop it on all nodes but one now, and check its data";
}

static void describe_unmanaged_run(const struct finder *f, const struct sighting *s,
                                   struct attention_item *item)
{
    const struct resource *r = s->resource;
    const struct group *g = r->group;
    const struct node *n = s->places.nodes[0];

    item->text = arena_printf(f->a,
                              "resource %s of group %s is %s, but runs on %s outside the cluster's "
                              "control, without monitoring or failover",
                              r->name, g->name, resource_state_name(r->state), n->name);
    item->advice = arena_printf(f->a, "stop it on %s", n->name);
    if (!unmanaged_can_be_taken_over(r, n) || resource_is_active(r))
        return;
    item->advice = arena_printf(f->a, "`holdfast group online %s` takes it over; or %s",
                                shell_operand_with(g->name, "--node", n->name).text, item->advice);
    /* An online that names no node goes to the unmanaged service: node/calls/unmanaged_check.h. */
    if (f->facts->quorum && f->facts->read_only == NULL &&
        (g->owner == n->id || !group_has_active_resource(g)))
        item->actions[item->action_count++] = (struct attention_action){
            .label = "Take it over", .method = "group.online", .name = g->name};
}

static void warn_of_kind(const struct finder *f, enum attention_kind kind)
{
    const struct check_results *findings = check_record_list(f->facts->checks, CHECK_UNMANAGED);
    struct attention_names others = {0};
    struct sighting s;
    unsigned own = 0;

    for (unsigned i = 0; i < findings->count; i++) {
        if (!evaluate_finding(f, &findings->items[i], &s) ||
            s.runs_twice != (kind == ATTENTION_RUNS_TWICE))
            continue;
        if (own++ >= ATTENTION_OWN_MAX) {
            attention_names_add(&others, s.resource->group->name);
            continue;
        }
        struct attention_item *item =
            attention_add_for_object(f, kind, s.resource->id, s.resource->group->name);
        const char *note = unmanaged_finding_note(&findings->items[i]);

        (s.runs_twice ? describe_double_run : describe_unmanaged_run)(f, &s, item);
        if (note != NULL)
            item->text = arena_printf(f->a, "%s. %s", item->text, note);
    }
    if (others.count == 0)
        return;
    struct attention_item *item = attention_add(f, kind, NULL);
    item->names = others;
    item->text =
        arena_printf(f->a, "resources of %s also run %s", attention_format_names(f, &others),
                     kind == ATTENTION_RUNS_TWICE ? "twice" : "outside the cluster's control");
    item->advice = "resolve the other warnings of this kind, and these get their own";
}

void attention_check_unmanaged_services(const struct finder *f)
{
    if (cluster_management(f->facts->cluster) != MANAGEMENT_MANAGED)
        return;
    warn_of_kind(f, ATTENTION_RUNS_TWICE);
    warn_of_kind(f, ATTENTION_RUNS_UNMANAGED);
}
