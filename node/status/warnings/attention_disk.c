/* Health warnings for shared storage that two nodes could write to at once, or whose group would
 * not fail over without an operator. node/status/views/disk_verdict.h decides, and has remedies. */
#include "base/format/shell_quote.h"
#include "node/services/disk_settings.h"
#include "node/status/views/disk_verdict.h"
#include "node/status/warnings/attention_private.h"

/* Each disk problem gets one warning, which names all affected resources and explains the first. */
enum problem {
    NO_GUARD,
    PAUSED_WATCHDOG,
    WAITS,
    UNTESTED,
    UNTESTED_WATCHDOG,
    DIFFERS,
    PROBLEM_COUNT
};

struct affected {
    /* The resources with this disk problem, and the nodes on which the first one has it. */
    struct attention_names resources, nodes;
    struct disk_verdict first;
    const struct resource *last;
};

static enum problem classify_disk_protection_problem(const struct disk_verdict *d)
{
    if (d->differs_from != NULL)
        return DIFFERS;
    if (d->loss == LOSS_UNGUARDED)
        return d->guard == DISK_GUARD_WATCHDOG ? PAUSED_WATCHDOG : NO_GUARD;
    /* Warn that a failover would wait for fencing, unless check_required_fencing() or the
     * warning group-unfenced says so. */
    if (d->loss == LOSS_WAITS && d->guard == DISK_GUARD_WAIT && !d->required &&
        d->node->state != NODE_DOWN && d->resource->group->fencing_resource == 0)
        return WAITS;
    if (!d->untested)
        return PROBLEM_COUNT;
    return d->guard == DISK_GUARD_WATCHDOG ? UNTESTED_WATCHDOG : UNTESTED;
}

static void add_affected_disk_resource(struct affected *all, const struct disk_verdict *d)
{
    if (all->last == NULL)
        all->first = *d;
    if (all->last != d->resource)
        attention_names_add(&all->resources, d->resource->name);
    if (all->first.resource == d->resource)
        attention_names_add(&all->nodes, d->node->name);
    all->last = d->resource;
}

static void check_group_disks(const struct finder *f, const struct group *g,
                              struct affected *problems)
{
    struct disk_hosts hosts;
    bool has_hosts = false;

    for (unsigned i = 0; i < g->resource_count; i++) {
        if (!resource_needs_disk_protection(g->resources[i]))
            continue;
        if (!has_hosts)
            disk_find_possible_owners(f->facts->cluster, f->facts->predictions, g, &hosts);
        has_hosts = true;
        for (unsigned k = 0; k < hosts.count; k++) {
            const struct disk_verdict d =
                assess_disk_protection_on_node(&hosts, g->resources[i], k);

            if (classify_disk_protection_problem(&d) != PROBLEM_COUNT)
                add_affected_disk_resource(&problems[classify_disk_protection_problem(&d)], &d);
        }
    }
}

static const char *describe_disk_problem(const struct finder *f, enum problem problem,
                                         const struct affected *all, const struct disk_texts *w)
{
    const char *names = attention_format_names(f, &all->resources);
    const char *s = plural_s(all->resources.count);

    if (problem == NO_GUARD)
        return arena_printf(
            f->a,
            "%s%s %s can fail over without fencing: a node that was frozen or "
            "paused would write at the same time as the new owner, and destroy data",
            disk_type_mounts(all->first.resource->type) ? "file system" : "resource", s, names);
    if (problem == DIFFERS)
        return arena_printf(f->a, "resource%s %s would not use the same disk on all nodes (%s): %s",
                            s, names, w->reason, w->consequence);
    if (problem == UNTESTED_WATCHDOG)
        return arena_printf(f->a,
                            "the watchdog that guards resource%s %s has not been tested on %s, and "
                            "some watchdogs never reset their machine",
                            s, names, attention_format_names(f, &all->nodes));
    if (problem == UNTESTED)
        return arena_printf(
            f->a,
            "the reservation of resource%s %s has not passed a disk test, which no drill replaces, "
            "and does not separate virtual machines that share their host's SCSI initiator",
            s, names);
    const char *subject =
        all->resources.count > 1 ? arena_printf(f->a, "%s: ", all->first.resource->name) : "";

    return arena_printf(
        f->a, "resource%s %s %s the guard %s%s: %s", s, names,
        all->resources.count == 1 ? "has" : "have", disk_guard_name(all->first.guard),
        w->reason != NULL ? arena_printf(f->a, " (%s%s)", subject, w->reason) : "", w->consequence);
}

static void report_disk_problem(const struct finder *f, enum problem problem,
                                const struct affected *all)
{
    static const enum attention_kind kinds[] = {[NO_GUARD] = ATTENTION_DISK_UNGUARDED,
                                                [PAUSED_WATCHDOG] = ATTENTION_DISK_UNGUARDED,
                                                [WAITS] = ATTENTION_FAILOVER_WAITS,
                                                [UNTESTED] = ATTENTION_DISK_UNTESTED,
                                                [UNTESTED_WATCHDOG] = ATTENTION_DISK_UNTESTED,
                                                [DIFFERS] = ATTENTION_DISK_DIFFERS};
    const char *nodes = attention_format_names(f, &all->nodes);

    if (all->nodes.count > 1)
        nodes = arena_printf(f->a, "its owner (any of %s)", nodes);
    else if (all->first.predicted)
        nodes = arena_printf(f->a, "%s takes it over and", nodes);
    const struct disk_texts w = describe_disk_protection(&all->first, nodes, f->a);
    bool is_of_watchdog = problem == PAUSED_WATCHDOG || problem == UNTESTED_WATCHDOG;
    struct attention_item *item =
        attention_add(f, kinds[problem], is_of_watchdog ? "watchdog" : NULL);
    item->names = all->resources;
    item->text = describe_disk_problem(f, problem, all, &w);
    item->advice = w.remedy;
}

/* FencingRequired gives every resource the guard `wait`, which only a fence device ends unattended.
 */
static void check_required_fencing(const struct finder *f)
{
    const struct cluster *c = f->facts->cluster;
    struct attention_names nodes = {}, resources = {};

    for (const struct node *n = nullptr; (n = cluster_next_node(c, n)) != nullptr;)
        if ((n->fencing_required != 0 || cluster_settings(c)->fencing_required != 0) &&
            n->fence_levels.len == 0 && !n->witness && n->state != NODE_DOWN)
            attention_names_add(&nodes, n->name);
    for (const struct group *g = nullptr; nodes.count > 0 && (g = cluster_next_group(c, g));)
        for (unsigned i = 0; i < g->resource_count; i++)
            attention_names_add(&resources, g->resources[i]->name);
    if (resources.count == 0)
        return;
    struct attention_item *item = attention_add(f, ATTENTION_FAILOVER_WAITS, "required");

    item->names = resources;
    item->severity = SEVERITY_WARNING;
    item->text = arena_printf(f->a,
                              "node%s %s %s no fence device, but FencingRequired is on: if such a "
                              "node is lost, its groups wait until it is known to be off",
                              plural_s(nodes.count), attention_format_names(f, &nodes),
                              nodes.count == 1 ? "has" : "have");
    item->advice = arena_printf(f->a, "`holdfast fence level %s 1 DEVICE`",
                                shell_operand(nodes.first[0]).text);
}

void attention_check_disks(const struct finder *f)
{
    struct affected problems[PROBLEM_COUNT] = {0};

    for (const struct group *g = NULL; (g = cluster_next_group(f->facts->cluster, g)) != NULL;)
        check_group_disks(f, g, problems);
    for (enum problem problem = 0; problem < PROBLEM_COUNT; problem++)
        if (problems[problem].last != NULL)
            report_disk_problem(f, problem, &problems[problem]);
    check_required_fencing(f);
}
