#include "groupmgr/state/placement/capacity.h"

#include <stdlib.h>
#include <string.h>

#include "groupmgr/state/placement/guest_memory.h"
#include "groupmgr/state/placement/promise.h"
#include "groupmgr/state/settings/common_property.h"

/* ------------------------------------------------------------- quantities */

/* Find or create the quantity that `text` names: "memory" for "Memory=5". */
static struct quantity *quantity_intern(struct cluster *c, const char *text, size_t name_len)
{
    char *folded = name_fold(text);
    struct quantity *quantity = NULL;

    folded[name_len] = '\0';
    HASH_FIND(by_name, c->quantities, folded, name_len, quantity);
    if (quantity == NULL) {
        quantity = xcalloc(1, sizeof *quantity);
        quantity->name = folded;
        HASH_ADD_KEYPTR(by_name, c->quantities, quantity->name, name_len, quantity);
    } else {
        free(folded);
    }
    quantity->users++;
    return quantity;
}

static void quantity_drop(struct cluster *c, struct quantity *quantity)
{
    assert(quantity->users > 0);
    if (--quantity->users > 0)
        return;
    HASH_DELETE(by_name, c->quantities, quantity);
    free(quantity->name);
    free(quantity);
}

void quantities_release(struct cluster *c)
{
    struct quantity *quantity, *next;

    HASH_ITER(by_name, c->quantities, quantity, next)
    {
        HASH_DELETE(by_name, c->quantities, quantity);
        free(quantity->name);
        free(quantity);
    }
}

/* Read a checked list of "name=number". The caller frees *ret. */
static unsigned quantities_read(struct cluster *c, const struct strings *list, struct need **ret)
{
    unsigned count = 0;
    size_t name_len = 0;

    *ret = list->len > 0 ? xcalloc(QUANTITIES_MAX, sizeof **ret) : NULL;
    for (size_t at = 0; at < list->len; at += strlen(list->text + at) + 1) {
        struct need *need = &(*ret)[count++];

        assert(count <= QUANTITIES_MAX);
        if (!quantity_parse(list->text + at, &name_len, &need->amount))
            assert(false); /* Lists are checked before they are stored. */
        need->quantity = quantity_intern(c, list->text + at, name_len);
    }
    if (count > 0)
        *ret = xrealloc(*ret, count * sizeof **ret);
    return count;
}

/* -------------------------------------------------------- needs and offers */

/* Like quantities_read(), and append the memory of guests. */
static unsigned needs_read(struct cluster *c, const struct strings *list, uint64_t guests_mib,
                           struct need **ret)
{
    unsigned count = quantities_read(c, list, ret);

    for (unsigned i = 0; guests_mib != 0 && i < count; i++)
        if (strcmp((*ret)[i].quantity->name, GUEST_MEMORY_QUANTITY) == 0)
            return count;
    if (guests_mib == 0 || count == QUANTITIES_MAX)
        return count;
    *ret = xrealloc(*ret, (count + 1) * sizeof **ret);
    (*ret)[count] = (struct need){
        quantity_intern(c, GUEST_MEMORY_QUANTITY, strlen(GUEST_MEMORY_QUANTITY)), guests_mib};
    return count + 1;
}

void needs_set(struct cluster *c, struct group_record *g, const struct strings *list,
               uint64_t guests_mib)
{
    struct need *last = g->needs;
    unsigned last_count = g->need_count;

    INVARIANT(g->share.at == NULL && g->share.toward == NULL);
    g->need_count = needs_read(c, list, guests_mib, &g->needs);
    for (unsigned i = 0; i < last_count; i++)
        quantity_drop(c, last[i].quantity);
    free(last);
}

bool needs_equal(struct cluster *c, const struct group_record *g, const struct strings *list,
                 uint64_t guests_mib)
{
    struct need *needs;
    unsigned count = needs_read(c, list, guests_mib, &needs);
    bool equal = count == g->need_count;

    for (unsigned i = 0; i < count; i++) {
        equal = equal && needs[i].quantity == g->needs[i].quantity &&
                needs[i].amount == g->needs[i].amount;
        quantity_drop(c, needs[i].quantity);
    }
    free(needs);
    return equal;
}

uint64_t capacity_needed_by(const struct group_record *g, const struct quantity *quantity)
{
    for (unsigned i = 0; i < g->need_count; i++)
        if (g->needs[i].quantity == quantity)
            return g->needs[i].amount;
    return 0;
}

void update_capacity_usage(const struct group_record *g, struct node_record *n, bool add)
{
    for (unsigned i = 0; i < g->need_count; i++) {
        struct offer *offer = find_node_capacity(n, g->needs[i].quantity);

        if (offer == NULL)
            continue;
        INVARIANT(add || offer->used >= g->needs[i].amount);
        offer->used += add ? g->needs[i].amount : -g->needs[i].amount;
        if (g->share.gives_way && g->share.at == n)
            offer->leaving += add ? g->needs[i].amount : -g->needs[i].amount;
    }
}

/* Recount how much of each new offer of `n` is used by the groups that have a place on `n`. */
static void offers_recount(const struct cluster *c, struct node_record *n)
{
    const struct group_record *g;

    for (unsigned i = 0; i < n->group_count; i++)
        if (n->groups[i]->share.at == n)
            update_capacity_usage(n->groups[i], n, true);
    if (n->arriving == 0)
        return;
    DL_FOREACH(c->groups, g)
    {
        if (g->share.toward == n)
            update_capacity_usage(g, n, true);
    }
}

void node_set_capacities(struct cluster *c, struct node_record *n, const struct strings *list)
{
    struct offer *last = n->offers;
    unsigned last_count = n->offer_count;
    struct need *amounts;

    capacity_promises_clear(c);
    n->offer_count = quantities_read(c, list, &amounts);
    n->offers = xcalloc(n->offer_count + 1, sizeof *n->offers);
    for (unsigned i = 0; i < n->offer_count; i++)
        n->offers[i] = (struct offer){.quantity = amounts[i].quantity, .amount = amounts[i].amount};
    for (unsigned i = 0; i < last_count; i++) {
        quantity_drop(c, last[i].quantity);
        free_priority_sums(&last[i]);
    }
    free(amounts);
    free(last);
    offers_recount(c, n);
    recount_preemptible_capacity(n);
    queue_on_capacity_changed(c, n);
}

void free_node_capacities(struct node_record *n)
{
    for (unsigned i = 0; i < n->offer_count; i++)
        free_priority_sums(&n->offers[i]);
    free(n->offers);
}

/* --------------------------------------------------------------- capacity */

/* While groups on `n` go offline for a group of higher priority, `n` has no capacity for any other
 * group: once the capacity is free, the queue hands it out by priority. */
static inline unsigned first_lacking(const struct need *needs, unsigned count,
                                     const struct node_record *n, bool counts)
{
    for (unsigned i = 0; i < count; i++) {
        const struct offer *offer = find_node_capacity(n, needs[i].quantity);
        uint64_t amount = needs[i].amount, others;

        if (offer == NULL || amount == 0)
            continue;
        others = offer->used - (counts ? amount : 0);
        INVARIANT(others <= offer->used);
        if (others + amount > offer->amount || (!counts && n->giving_way > 0))
            return i;
    }
    return count;
}

unsigned first_unmet_need(const struct group_record *g, const struct node_record *n)
{
    return first_lacking(g->needs, g->need_count, n, g->share.at == n || g->share.toward == n);
}

bool needs_fit(const struct need *needs, unsigned count, const struct node_record *n)
{
    return first_lacking(needs, count, n, false) == count;
}

uint64_t free_capacity_on(const struct quantity *quantity, const struct node_record *n)
{
    const struct offer *offer = find_node_capacity(n, quantity);

    if (offer == NULL)
        return UINT64_MAX;
    return n->giving_way > 0 || offer->used > offer->amount ? 0 : offer->amount - offer->used;
}

/* ---------------------------------------------------------------- recount */

static const char *offers_fault(const struct cluster *c, const struct node_record *n)
{
    for (unsigned i = 0; i < n->offer_count; i++) {
        const struct group_record *g;
        uint64_t used = 0, leaving = 0;

        DL_FOREACH(c->groups, g)
        {
            for (unsigned j = 0; j < g->need_count; j++)
                if (g->needs[j].quantity == n->offers[i].quantity &&
                    (g->share.at == n || g->share.toward == n))
                    used += g->needs[j].amount;
            if (g->share.at == n && g->share.gives_way)
                leaving += capacity_needed_by(g, n->offers[i].quantity);
        }
        if (used != n->offers[i].used || leaving != n->offers[i].leaving)
            return "a node knows how much of its capacities is used";
    }
    return NULL;
}

const char *verify_capacity_usage(const struct cluster *c)
{
    const char *fault = NULL;

    for (unsigned i = 0; fault == NULL && i < c->node_count; i++)
        fault = offers_fault(c, c->nodes[i]);
    return fault;
}
