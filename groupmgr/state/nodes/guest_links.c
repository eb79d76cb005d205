#include "groupmgr/state/nodes/guest_links.h"

#include <stdio.h>
#include <string.h>

#include "groupmgr/state/nodes/network.h"
#include "groupmgr/state/resources/guest_use.h"
#include "groupmgr/state/settings/attribute_store.h"

bool guest_next_link(const struct resource *r, size_t *at, struct guest_link *ret)
{
    const struct guest_use *use = resource_guest_use(r);

    while (use != NULL && use->links[*at] != '\0') {
        const char *name = use->links + *at;
        size_t len = strcspn(name, " ");

        *at += len + (name[len] == ' ');
        if (len > 0 && len <= ADAPTER_BYTES_MAX && attribute_name_length(name) == len) {
            snprintf(ret->name, sizeof ret->name, "%.*s", (int)len, name);
            return true;
        }
    }
    return false;
}

/* Get the value that `n` has reported for `link`; "": none. */
static const char *link_value(const struct node *n, const struct guest_link *link)
{
    char name[sizeof LINK_ATTRIBUTE_PREFIX + sizeof link->name];

    snprintf(name, sizeof name, LINK_ATTRIBUTE_PREFIX "%s", link->name);
    const struct attribute *a =
        attribute_find(node_record(n)->cluster, node_record(n), name, ATTRIBUTE_REBOOT);

    return a != NULL ? a->value : "";
}

/* The probes of the node's own address on a bridge also show a dead port behind a carrier. */
static bool link_is_dead_port(const struct node *n, const struct guest_link *link)
{
    for (unsigned k = 0; k < n->interface_count; k++)
        if (strcmp(n->interfaces[k]->facts.adapter, link->name) == 0 &&
            interface_is_proven_dead(n->interfaces[k]))
            return true;
    return false;
}

const char *guest_dead_link(const struct resource *r, const struct node *n, struct guest_link *ret)
{
    for (size_t at = 0; guest_next_link(r, &at, ret);) {
        const char *value = link_value(n, ret);

        if (text_starts_with(value, LINK_VALUE_DOWN))
            return value + strlen(LINK_VALUE_DOWN);
        /* Where the guest does not run, a resource that it depends on may yet create the device. */
        if (strcmp(value, LINK_VALUE_MISSING) == 0 && r->group->owner == n->id &&
            r->state == RESOURCE_ONLINE)
            return "it does not exist any more";
        if (link_is_dead_port(n, ret))
            return "it reaches no other node";
    }
    return NULL;
}

const struct resource *group_guest_with_dead_link(const struct group *g, const struct node *n)
{
    struct guest_link link;

    for (unsigned i = 0; cluster_has_guest_links(node_record(n)->cluster) && i < g->resource_count;
         i++)
        if (guest_dead_link(g->resources[i], n, &link) != NULL)
            return g->resources[i];
    return NULL;
}

static bool all_links_pass(const struct group *g, const struct node *n,
                           bool (*passes)(const struct group *g, const struct node *n,
                                          const struct guest_link *link))
{
    struct guest_link link;

    for (unsigned i = 0; cluster_has_guest_links(node_record(n)->cluster) && i < g->resource_count;
         i++)
        for (size_t at = 0; guest_next_link(g->resources[i], &at, &link);)
            if (!passes(g, n, &link))
                return false;
    return true;
}

static bool has_uplink(const struct node *n, const struct guest_link *link)
{
    const char *value = link_value(n, link);

    return strcmp(value, LINK_VALUE_UP) == 0 || text_starts_with(value, LINK_VALUE_DOWN);
}

/* The owner shows whether a link is meant to have an uplink. A lost owner has no attributes. */
static bool needs_uplink(const struct group_record *g, const struct guest_link *link)
{
    if (g->owner != NULL && link_value(&g->owner->node, link)[0] != '\0')
        return has_uplink(&g->owner->node, link);
    for (unsigned i = 0; i < g->cluster->node_count; i++)
        if (has_uplink(&g->cluster->nodes[i]->node, link))
            return true;
    return false;
}

static bool link_works(const struct group *g, const struct node *n, const struct guest_link *link)
{
    const char *value = link_value(n, link);

    return strcmp(value, LINK_VALUE_UP) == 0 ||
           (strcmp(value, LINK_VALUE_ISOLATED) == 0 && !needs_uplink(group_record(g), link));
}

bool group_guest_links_work_on(const struct group *g, const struct node *n)
{
    return all_links_pass(g, n, link_works);
}

static bool link_is_reported(const struct group *, const struct node *n,
                             const struct guest_link *link)
{
    return link_value(n, link)[0] != '\0';
}

bool group_guest_links_are_unreported(const struct group *g, const struct node *n)
{
    return !all_links_pass(g, n, link_is_reported);
}

bool node_reports_dead_guest_link(const struct cluster *c, const struct node *n)
{
    const struct attribute_store *store = &node_record(n)->attributes;

    for (unsigned i = 0; cluster_has_guest_links(c) && i < store->count; i++)
        if (text_starts_with(store->items[i].name, LINK_ATTRIBUTE_PREFIX) &&
            (text_starts_with(store->items[i].value, LINK_VALUE_DOWN) ||
             strcmp(store->items[i].value, LINK_VALUE_MISSING) == 0))
            return true;
    return false;
}
