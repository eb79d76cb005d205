#include "node/quorum/fencing/shared_outlets.h"

#include <string.h>

#include "base/array.h"
#include "base/digest.h"

static bool is_outlet_parameter(const char *name)
{
    return name_equal(name, "plug") || name_equal(name, "port");
}

bool fence_device_is_controller(const struct fence_device *d)
{
    static const char *const agents[] = {"fence_amt", "fence_idrac",   "fence_ilo",
                                         "fence_imm", "fence_ipmilan", "fence_redfish"};
    const char *agent = fence_device_agent(d), *slash = strrchr(agent, '/');

    for (unsigned i = 0; i < COUNT(agents); i++)
        if (strncmp(slash != NULL ? slash + 1 : agent, agents[i], strlen(agents[i])) == 0)
            return true;
    return false;
}

static uint64_t digest_text(const char *text)
{
    return digest_bytes(text, strlen(text));
}

/* Get a digest of all that tells the agent which machine to switch; 0: the node's name does. */
static uint64_t identify_outlet(const struct cluster *c, const struct fence_item *item)
{
    const struct fence_device *d = cluster_fence_device(c, item->device);
    const char *plug = item->plug;
    uint64_t digest = 0;

    for (unsigned i = 0; d != NULL && i < d->value_count; i++) {
        const struct fence_value *v = &d->values[i];

        if (is_outlet_parameter(v->name) && item->plug[0] == '\0')
            plug = v->value;
        else if (!is_outlet_parameter(v->name) && !fence_value_is_for_cluster(v->name))
            digest += (digest_text(v->name) | 1) * digest_text(v->value);
    }
    /* Without an outlet, other agents look the machine up by its node's name. */
    if (d == NULL || (plug[0] == '\0' && !fence_device_is_controller(d)))
        return 0;
    return digest + digest_text(plug);
}

static bool node_uses_outlet(const struct cluster *c, const struct node *n, uint64_t outlet)
{
    struct fence_item items[FENCE_ITEMS_MAX];
    unsigned count;

    for (unsigned level = 0; (level = fence_level_next(n, level)) != 0;)
        for (unsigned i = 0; fence_level_items(n, level, items, &count) && i < count; i++)
            if (identify_outlet(c, &items[i]) == outlet)
                return true;
    return false;
}

static const struct node *find_other_user(const struct cluster *c, const struct node *n,
                                          const struct fence_item *item)
{
    uint64_t outlet = identify_outlet(c, item);

    for (const struct node *other = NULL;
         outlet != 0 && (other = cluster_next_node(c, other)) != NULL;)
        if (other != n && node_uses_outlet(c, other, outlet))
            return other;
    return NULL;
}

struct shared_outlet find_shared_outlet(const struct cluster *c, const struct node *n)
{
    struct fence_item items[FENCE_ITEMS_MAX];
    unsigned count;

    for (unsigned level = 0; (level = fence_level_next(n, level)) != 0;) {
        for (unsigned i = 0; fence_level_items(n, level, items, &count) && i < count; i++) {
            const struct node *other = find_other_user(c, n, &items[i]);

            if (other != NULL)
                return (struct shared_outlet){other, items[i], level != fence_level_next(n, 0)};
        }
    }
    return (struct shared_outlet){0};
}
