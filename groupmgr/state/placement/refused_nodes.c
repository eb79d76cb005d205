#include "groupmgr/state/placement/refused_nodes.h"

#include <stdlib.h>
#include <string.h>

#include "groupmgr/state/digest.h"
#include "groupmgr/state/placement/tried_nodes.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/resources/alternatives.h"
#include "groupmgr/state/resources/data_places.h"

enum { REFUSAL_MS = 10 * 60 * 1000 };

void refusing_list_add(struct cluster *c, struct resource_record *r)
{
    assert(r->resource.refused_count > 0 && r->prev_refusing == NULL);
    DL_APPEND2(c->refusing, r, prev_refusing, next_refusing);
}

void refusing_list_remove(struct cluster *c, struct resource_record *r)
{
    DL_DELETE2(c->refusing, r, prev_refusing, next_refusing);
    r->prev_refusing = r->next_refusing = NULL;
}

void refusal_add(struct cluster *c, struct resource_record *r, uint32_t node)
{
    struct resource *res = &r->resource;
    unsigned at = 0;

    while (at < res->refused_count && res->refused[at] < node)
        at++;
    if (at < res->refused_count && res->refused[at] == node)
        return;
    res->refused = xrealloc(res->refused, (res->refused_count + 1) * sizeof *res->refused);
    memmove(&res->refused[at + 1], &res->refused[at],
            (res->refused_count - at) * sizeof *res->refused);
    res->refused[at] = node;
    if (res->refused_count++ == 0)
        refusing_list_add(c, r);
    digest_touch(c, &r->tracked);
}

static bool group_has_refusals(const struct group *g)
{
    for (unsigned i = 0; i < g->resource_count; i++)
        if (g->resources[i]->refused_count > 0)
            return true;
    return false;
}

void refusals_clear(struct cluster *c, struct resource_record *r)
{
    assert((r->resource.refused_count > 0) == (r->prev_refusing != NULL));
    if (r->resource.refused_count == 0)
        return;
    free(r->resource.refused);
    r->resource.refused = NULL;
    r->resource.refused_count = 0;
    refusing_list_remove(c, r);
    if (r->resource.group->refusals_until_ms != 0 && !group_has_refusals(r->resource.group))
        timer_set(c, &group_record(r->resource.group)->refusals, 0);
    digest_touch(c, &r->tracked);
}

void refusal_remove(struct cluster *c, struct resource_record *r, uint32_t node)
{
    struct resource *res = &r->resource;
    unsigned at = 0;

    while (at < res->refused_count && res->refused[at] != node)
        at++;
    if (at == res->refused_count)
        return;
    if (res->refused_count == 1) {
        refusals_clear(c, r);
        return;
    }
    res->refused_count--;
    memmove(&res->refused[at], &res->refused[at + 1],
            (res->refused_count - at) * sizeof *res->refused);
    digest_touch(c, &r->tracked);
}

void refusals_forget(struct cluster *c, const struct node_record *n)
{
    struct resource_record *r = c->refusing, *next;

    for (; r != NULL; r = next) {
        next = r->next_refusing;
        refusal_remove(c, r, n->node.id);
    }
}

unsigned first_resource_refused_on(const struct group *g, uint32_t node)
{
    unsigned i = 0;

    while (i < g->resource_count &&
           !node_list_contains(node, g->resources[i]->refused, g->resources[i]->refused_count))
        i++;
    return i;
}

void refusal_lift(struct cluster *c, struct resource_record *r, uint32_t node)
{
    struct group *g = r->resource.group;

    if (!node_list_contains(node, r->resource.refused, r->resource.refused_count))
        return;
    refusal_remove(c, r, node);
    if (first_resource_refused_on(g, node) < g->resource_count)
        return;
    /* The default FailoverThreshold allows one try of each node. This node deserves another. */
    if (g->failover_threshold == UINT32_MAX && g->failovers > 0)
        g->failovers--;
    tried_nodes_remove(c, group_record(g), node);
}

void refusals_update_expiry(struct cluster *c, struct group_record *g)
{
    const struct group *group = &g->group;

    if (c->refusing == NULL && group->tried_count == 0 && group->refusals_until_ms == 0)
        return;
    bool is_well = !group_has_resource_to_start(g);

    if (is_well)
        mark_all_failures_outdated(c, g);
    /* A start that has succeeded disproves the refusal of the owner. */
    for (unsigned i = 0; i < group->resource_count; i++)
        if (group->resources[i]->state == RESOURCE_ONLINE)
            refusal_remove(c, resource_record(group->resources[i]), group->owner);
    if (!is_well || !group_has_refusals(group))
        timer_set(c, &g->refusals, 0);
    else if (group->refusals_until_ms == 0)
        timer_set_in(c, &g->refusals, REFUSAL_MS);
}

void refusals_expire(struct cluster *c, struct group_record *g)
{
    for (unsigned i = 0; i < g->group.resource_count; i++) {
        struct resource *res = g->group.resources[i];

        while (res->refused_count > 0)
            refusal_lift(c, resource_record(res), res->refused[0]);
    }
}

/* ---------------------------------------------------------------- fitness */

struct unfit_node {
    uint32_t node;
    enum fitness fitness;
    uint64_t incarnation;
};

static void append_unfit_node(struct resource_record *r, struct unfit_node unfit)
{
    r->unfit = xrealloc(r->unfit, (r->unfit_count + 1) * sizeof *r->unfit);
    r->unfit[r->unfit_count++] = unfit;
}

void fitness_set(struct cluster *c, struct resource_record *r, const struct node *n,
                 enum fitness fitness)
{
    unsigned kept = 0;

    for (unsigned i = 0; i < r->unfit_count; i++)
        if (r->unfit[i].node != n->id && find_node(c, r->unfit[i].node) != nullptr)
            r->unfit[kept++] = r->unfit[i];
    r->unfit_count = kept;
    if (fitness != FITNESS_FIT)
        append_unfit_node(r, (struct unfit_node){n->id, fitness, n->incarnation});
    digest_touch(c, &r->tracked);
}

enum fitness resource_fitness_on(const struct resource *r, const struct node *n)
{
    const struct resource_record *record = resource_record(r);

    for (unsigned i = 0; i < record->unfit_count; i++)
        if (record->unfit[i].node == n->id && record->unfit[i].incarnation == n->incarnation)
            return record->unfit[i].fitness;
    return FITNESS_FIT;
}

enum fitness group_fitness_on(const struct group *g, const struct node *n)
{
    enum fitness worst = FITNESS_FIT;

    for (unsigned i = 0; i < g->resource_count; i++) {
        const struct resource *r = g->resources[i];
        enum fitness fitness = resource_fitness_on(r, n);

        if (fitness <= worst || !resource_should_run_somewhere(resource_record(r)) ||
            resource_is_unused_on(r, n))
            continue;
        /* The node may not have seen yet that the places no longer count. */
        if (fitness == FITNESS_DEFECT || resource_next_data_place(r, nullptr) != nullptr)
            worst = fitness;
    }
    return worst;
}

constexpr unsigned UNFIT_NODE_NUMBERS = 3;

void fitness_write(const struct resource_record *r, struct field_writer *w)
{
    if (!field_array(w, "unfit", UNFIT_NODE_NUMBERS * r->unfit_count))
        return;
    for (unsigned i = 0; i < r->unfit_count; i++) {
        sink_uint(w->s, r->unfit[i].node);
        sink_uint(w->s, r->unfit[i].fitness);
        sink_uint(w->s, r->unfit[i].incarnation);
    }
}

void fitness_read(struct field_reader *reader, struct resource_record *r)
{
    uint32_t count;
    const struct value *v = read_array(reader, "unfit", &count);

    reader->bad |= count % UNFIT_NODE_NUMBERS != 0 || count / UNFIT_NODE_NUMBERS > NODES_MAX;
    for (unsigned i = 0; !reader->bad && i < count; i++)
        reader->bad = v[i].type != VALUE_UINT;
    for (unsigned i = 0; !reader->bad && i < count; i += UNFIT_NODE_NUMBERS) {
        reader->bad = v[i].uint > UINT32_MAX || v[i + 1].uint >= FITNESS_COUNT;
        append_unfit_node(r, (struct unfit_node){(uint32_t)v[i].uint, (enum fitness)v[i + 1].uint,
                                                 v[i + 2].uint});
    }
}
