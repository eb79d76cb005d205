/* Arbitrary steps for the registry, over so few names that they meet. */
#ifndef HOLDFAST_TESTS_LIB_DRAFT_REGISTRY_H
#define HOLDFAST_TESTS_LIB_DRAFT_REGISTRY_H

#include <stdio.h>

#include "base/guid.h"
#include "tests/lib/draft_access.h"

enum { DRAFT_STEPS_MAX = 4 };

/* What the steps of a draft point to. */
struct draft_steps {
    struct registry_step items[DRAFT_STEPS_MAX];
    char of_group[64], of_resource[64], of_network[64];
};

static inline void draft_any_steps(const struct chooser *c, const struct cluster *cluster,
                                   struct draft_steps *room, struct draft *d)
{
    static const char *const values[] = {"", "v", "V", "w"};
    const struct group *g = cluster_next_group(cluster, NULL);
    const char *const keys[] = {"",
                                "a",
                                "A\\b",
                                "a\\B\\c",
                                "d",
                                "a\\",
                                "Nodes\\2",
                                "nodes\\4\\x",
                                room->of_group,
                                room->of_resource,
                                room->of_network};

    snprintf(room->of_group, sizeof room->of_group, "Groups\\%s",
             guid_format(GUID_GROUP, g != NULL ? g->id : 0).text);
    snprintf(room->of_resource, sizeof room->of_resource, "Resources\\%s\\p",
             guid_format(GUID_RESOURCE, g && g->resource_count ? g->resources[0]->id : 0).text);
    const struct network *n =
        cluster_network_count(cluster) > 0 ? cluster_network_at(cluster, 0) : NULL;
    if (n != NULL && choose(c, 2) == 0)
        snprintf(room->of_network, sizeof room->of_network, "NetworkInterfaces\\%s",
                 guid_format(GUID_INTERFACE, n->interfaces[0]->id).text);
    else
        snprintf(room->of_network, sizeof room->of_network, "Networks\\%s",
                 guid_format(GUID_NETWORK, n != NULL ? n->id : 0).text);
    d->kind = COMMAND_REGISTRY_WRITE;
    d->steps = (struct registry_steps){room->items, 1 + choose(c, DRAFT_STEPS_MAX)};
    for (unsigned i = 0; i < d->steps.count; i++) {
        struct registry_step *s = &room->items[i];

        s->verb = choose(c, 2) ? REGISTRY_SET : (enum registry_verb)choose(c, REGISTRY_VERB_END);
        s->key = keys[choose(c, sizeof keys / sizeof keys[0])];
        s->value = values[choose(c, 4)];
        s->type = choose(c, 3);
        s->data = (const uint8_t *)"0123456789" + choose(c, 2);
        s->len = (size_t)4 * choose(c, 3);
    }
}

#endif
