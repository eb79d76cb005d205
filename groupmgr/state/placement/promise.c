#include "groupmgr/state/placement/promise.h"

#include "groupmgr/state/placement/capacity.h"
#include "groupmgr/state/placement/waiting.h"

static void promise_book(struct cluster *c, const struct group_record *g, bool add)
{
    for (unsigned i = 0; i < g->need_count; i++) {
        struct offer *offer = offer_find(g->promised_on, g->needs[i].quantity);

        if (offer != NULL)
            offer->promised += add ? g->needs[i].amount : -g->needs[i].amount;
    }
    queue_note_room(c, g->promised_on);
}

void promise_make(struct cluster *c, struct group_record *g, struct node_record *n)
{
    assert(g->promised_on == NULL); /* The only caller has just called promise_end(). */
    g->promised_on = n;
    c->promising |= node_bit(n);
    group_list_insert(&c->promised, c->promised.count, g);
    promise_book(c, g, true);
    queue_note_group(g);
}

void promise_end(struct cluster *c, struct group_record *g)
{
    unsigned at = 0;

    if (g->promised_on == NULL)
        return;
    while (c->promised.groups[at] != g)
        at++;
    group_list_remove(&c->promised, at);
    promise_book(c, g, false);
    g->promised_on = NULL;
    queue_note_group(g);
}

void promises_end(struct cluster *c)
{
    while (c->promised.count > 0)
        promise_end(c, c->promised.groups[0]);
    c->promising = 0;
}

static bool are_rivals(const struct group_record *a, const struct group_record *b)
{
    for (unsigned i = 0; i < a->apart.count; i++)
        for (unsigned j = 0; j < b->apart.count; j++)
            if (a->apart.items[i] == b->apart.items[j])
                return true;
    return false;
}

bool promised_to_rival(const struct cluster *c, const struct group_record *g,
                       const struct node_record *n)
{
    if (g->apart.count == 0 || (c->promising & node_bit(n)) == 0)
        return false;
    for (unsigned i = 0; i < c->promised.count; i++)
        if (c->promised.groups[i]->promised_on == n && are_rivals(g, c->promised.groups[i]))
            return true;
    return false;
}
