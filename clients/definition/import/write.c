/* Writes the imported nodes, groups and resources as a cluster definition. */
#include <inttypes.h>
#include <stdlib.h>

#include "clients/definition/import/private.h"
#include "groupmgr/state/placement/attributes.h"

enum { AMOUNT_DIGITS_MAX = 10, DESCRIPTION_BYTES_MAX = 1000 };

void description_copy(struct import *im, struct xml *e, struct value *table)
{
    const char *text = xml_value(e, "description", "");

    if (strlen(text) > DESCRIPTION_BYTES_MAX)
        report(im, e, FATE_CHANGED, "its description is too long, and omitted");
    else if (text[0] != '\0')
        table_set(im, table, "Description", text);
}

static void put_unless_empty(struct import *im, struct value *table, const char *key,
                             struct value v)
{
    if (v.len > 0)
        tree_put(im->arena, table, key, v);
}

static struct value node_names(struct import *im, uint64_t nodes)
{
    struct value names = TREE_ARRAY;

    EACH(cib_node, node, im->nodes)
        if ((nodes & node->bit) != 0)
            add_unique(im, &names, node->name);
    return names;
}

/* Add utilization values to `sums`, which has one total for each name in im->quantities. */
static void sum_utilization(struct import *im, const struct list *settings,
                            uint64_t sums[QUANTITIES_MAX])
{
    EACH(setting, s, *settings) {
        size_t digits = strspn(s->value, "0123456789");
        uint32_t at = 0;

        while (at < im->quantities.len && !name_equal(im->quantities.items[at].str, s->name))
            at++;
        if (!im->uses_capacity) {
            report(im, s->xml, FATE_NOT_NEEDED, "the placement-strategy ignores utilization");
        } else if (digits == 0 || digits > AMOUNT_DIGITS_MAX || s->value[digits] != '\0' ||
                   !is_plain_word(s->name) || at == QUANTITIES_MAX) {
            report(im, s->xml, FATE_DROPPED,
                   "its name or amount is invalid, or there are over %d names", QUANTITIES_MAX);
        } else {
            if (at == im->quantities.len)
                add_unique(im, &im->quantities, s->name);
            sums[at] += strtoull(s->value, NULL, 10);
            report_carried_over(im, s->xml);
        }
    }
}

static struct value format_utilization_list(struct import *im, const uint64_t sums[QUANTITIES_MAX],
                                            bool with_zeros)
{
    struct value list = TREE_ARRAY;

    for (uint32_t i = 0; i < im->quantities.len; i++)
        if (with_zeros || sums[i] > 0)
            add_unique(im, &list, TEXT(im, "%s=%" PRIu64, im->quantities.items[i].str, sums[i]));
    return list;
}

static void write_preferred_nodes(struct import *im, struct value *table, const struct new_group *g)
{
    struct cib_node *ranked[NODES_MAX];
    struct value names = TREE_ARRAY;
    unsigned count = 0;
    int stickiness = 0;

    EACH(cib_node, node, im->nodes) {
        unsigned at = count;

        if ((g->allowed & node->bit) == 0)
            continue;
        for (count++; at > 0 && g->scores[ranked[at - 1]->index] < g->scores[node->index]; at--)
            ranked[at] = ranked[at - 1];
        ranked[at] = node;
    }
    for (unsigned i = 0;
         i < count && g->scores[ranked[i]->index] > g->scores[ranked[count - 1]->index]; i++)
        add_unique(im, &names, ranked[i]->name);
    put_unless_empty(im, table, "preferred", names);
    EACH(service, s, g->services)
        stickiness = score_add(stickiness, s->stickiness);
    if (count < 2 || names.len == 0 || g->copies != 0 ||
        g->scores[ranked[0]->index] <= score_add(g->scores[ranked[count - 1]->index], stickiness))
        return;
    /* No failback for a primary: Pacemaker also weighs promotion scores, which are unknown here. */
    if (g->moves_promotion)
        report(im, g->xml, FATE_CHANGED,
               "%s does not fail back to %s, because that would demote a healthy primary", g->name,
               ranked[0]->name);
    else if (g->scores[ranked[0]->index] <= score_add(g->scores[ranked[1]->index], stickiness))
        report(im, g->xml, FATE_CHANGED,
               "%s does not fail back from %s, because it would then also leave %s for %s", g->name,
               ranked[count - 1]->name, ranked[1]->name, ranked[0]->name);
    else
        table_set(im, table, "AutoFailbackType", "on");
}

static void put_dependencies(struct import *im, struct value *table, const struct new_group *g)
{
    struct value anywhere = TREE_ARRAY, here = TREE_ARRAY, after = TREE_ARRAY;

    EACH(link, l, g->dependencies)
        if (l->kind != LINK_COPY)
            add_unique(im,
                       l->is_same_node              ? &here
                       : constraint_is_mandatory(l) ? &anywhere
                                                    : &after,
                       l->provider->group->name);
    put_unless_empty(im, table, "needs", anywhere);
    put_unless_empty(im, table, "needs-here", here);
    put_unless_empty(im, table, "starts-after", after);
}

static void put_failover_period(struct import *im, struct value *table, const struct new_group *g)
{
    uint32_t hours = 0;

    EACH(service, s, g->services)
        if (s->expiry_hours > 0 && (hours == 0 || s->expiry_hours < hours))
            hours = s->expiry_hours;
    if (hours > 0 && g->copies == 0)
        table_set(im, table, "FailoverPeriod", TEXT(im, "%" PRIu32 "h", hours));
}

static struct value build_resource_definition(struct import *im, struct service *s)
{
    struct value needs = TREE_ARRAY;

    EACH(service, p, s->needs)
        add_unique(im, &needs, p->name);
    put_unless_empty(im, &s->table, "needs", needs);
    if (s->group->allowed != im->all_nodes)
        table_put(im, &s->table, "possible", node_names(im, s->group->allowed));
    if (s->is_stopped) {
        add_unique(im, &im->result.stopped, s->name);
        report_todo(im, TEXT(im, "Pacemaker keeps %s stopped: leave it offline", s->name));
    }
    return s->table;
}

static struct value build_group_definition(struct import *im, struct new_group *g)
{
    struct value table = TREE_MAP, resources = TREE_MAP;
    uint64_t needs[QUANTITIES_MAX] = {0};

    if (g->required.len > CONDITIONS_MAX || g->preferred.len > CONDITIONS_MAX)
        import_refuse(
            im, g->xml,
            TEXT(im, "the rules of %s are too large: over %d conditions", g->name, CONDITIONS_MAX));
    if (g->allowed == 0 && im->all_nodes != 0)
        report_todo(
            im, TEXT(im, "the CIB allows %s on no cluster node: give it possible owners", g->name));
    if (g->copies != 0)
        table_put(im, &table, "copies", g->copies > 0 ? tree_number(g->copies) : tree_text("all"));
    description_copy(im, g->xml, &table);
    write_preferred_nodes(im, &table, g);
    put_dependencies(im, &table, g);
    put_unless_empty(im, &table, "Requires", g->required);
    dampening_write(im, g, &table);
    put_unless_empty(im, &table, "Prefers", g->preferred);
    put_unless_empty(im, &table, "AffinityClassNames", g->together);
    put_unless_empty(im, &table, "AntiAffinityClassNames", g->apart);
    if (g->gives_way)
        table_set(im, &table, "GivesWay", "on");
    if (g->priority != PRIORITY_USUAL)
        table_put(im, &table, "Priority", tree_number(g->priority));
    put_failover_period(im, &table, g);
    EACH(service, s, g->services) {
        sum_utilization(im, &s->utilization, needs);
        tree_put(im->arena, &resources, s->name, build_resource_definition(im, s));
    }
    put_unless_empty(im, &table, "Needs", format_utilization_list(im, needs, false));
    put_unless_empty(im, &table, "resource", resources);
    return table;
}

void definition_write(struct import *im)
{
    struct value nodes = TREE_MAP, groups = TREE_MAP, *root = &im->result.definition;

    EACH(new_group, g, im->groups)
        if (g->services.count > 0)
            tree_put(im->arena, &groups, g->name, build_group_definition(im, g));
    EACH(cib_node, node, im->nodes) {
        uint64_t capacities[QUANTITIES_MAX] = {0};

        /* A capacity that a node does not list is 0 in Pacemaker, but unlimited in Holdfast. */
        sum_utilization(im, &node->capacities, capacities);
        put_unless_empty(im, &node->table, "Capacities",
                         format_utilization_list(im, capacities, true));
        description_copy(im, node->xml, &node->table);
        put_unless_empty(im, &nodes, node->name, node->table);
    }
    put_unless_empty(im, root, "cluster", im->cluster);
    put_unless_empty(im, root, "fence", im->fences);
    put_unless_empty(im, root, "node", nodes);
    table_put(im, root, "group", groups); /* Always written: `plan` refuses an empty file. */
    if (groups.len == 0)
        report_todo(im, "no service was imported: define the groups manually");
}
