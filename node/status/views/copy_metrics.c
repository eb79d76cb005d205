#include "node/status/views/copy_metrics.h"

#include "base/array.h"
#include "groupmgr/state/placement/attributes.h"
#include "groupmgr/state/placement/group_dependencies.h"
#include "groupmgr/state/resources/locks.h"
#include "groupmgr/state/resources/set_state.h"
#include "node/status/views/view_role.h"

/* A metric with more samples than this is omitted: each would be a time series on each node. */
enum { SAMPLES_MAX = 2000 };

struct samples {
    const char *key, *labels[2];
    void (*gather)(const struct cluster *c, struct samples *to);
    const char *report_key; /* Replication status field to sample; NULL: call holds() instead. */
    bool (*holds)(const struct resource *copy);
    struct sink *sink; /* NULL: only count. */
    uint32_t count;
};

static void add_sample(struct samples *to, const char *first, const char *second, int64_t value)
{
    to->count++;
    if (to->sink == NULL)
        return;
    sink_map_begin(to->sink);
    sink_kv_str(to->sink, to->labels[0], first);
    if (second != NULL)
        sink_kv_str(to->sink, to->labels[1], second);
    sink_kv_int(to->sink, "value", value);
    sink_end(to->sink);
}

static void sample_online_instance_counts(const struct cluster *c, struct samples *to)
{
    for (const struct group *set = NULL; (set = cluster_next_set(c, set)) != NULL;)
        add_sample(to, set->name, NULL, set_state_summary(set).online);
}

static void sample_expected_instance_counts(const struct cluster *c, struct samples *to)
{
    for (const struct group *set = NULL; (set = cluster_next_set(c, set)) != NULL;)
        add_sample(to, set->name, NULL,
                   set->persistent_online ? set_state_summary(set).expected : 0);
}

static void sample_promotable_instances(const struct cluster *c, struct samples *to)
{
    for (const struct group *set = NULL; (set = cluster_next_set(c, set)) != NULL;)
        for (unsigned i = 0; i < set->resource_count * set->member_count; i++) {
            const struct resource *r =
                set->members[i % set->member_count]->resources[i / set->member_count];

            if (resource_promotion(r) != NULL &&
                (to->holds != NULL || instance_has_replication_status(c, r)))
                add_sample(to, cluster_node_name(c, r->group->owner), r->original->name,
                           to->holds != NULL ? to->holds(r)
                                             : get_replication_status_number(c, r, to->report_key));
        }
}

static void sample_dependencies_of_group(struct samples *to, const struct group *g)
{
    for (unsigned i = 0; i < g->provider_count && to->count <= SAMPLES_MAX; i++)
        add_sample(to, g->name, g->providers[i].group->name,
                   group_dependency_is_met(g, &g->providers[i]));
}

static void sample_dependencies(const struct cluster *c, struct samples *to)
{
    for (const struct group *set = NULL; (set = cluster_next_set(c, set)) != NULL;)
        sample_dependencies_of_group(to, set);
    for (const struct group *g = NULL; (g = cluster_next_group(c, g)) != NULL;)
        sample_dependencies_of_group(to, g);
}

static void sample_lock_counts(const struct cluster *c, struct samples *to)
{
    for (const struct group *g = NULL; (g = cluster_next_group(c, g)) != NULL;)
        for (unsigned i = 0; i < g->resource_count; i++)
            if (resource_is_locked(g->resources[i]))
                add_sample(to, g->name, g->resources[i]->name, g->resources[i]->lock_count);
}

static void sample_attributes(const struct cluster *c, struct samples *to)
{
    const struct attribute *a = NULL;
    int64_t number = 0;

    for (const struct node *n = NULL; (n = cluster_next_node(c, n)) != NULL;)
        for (unsigned i = 0; (a = cluster_attribute_at(c, n->id, i)) != NULL; i++)
            if (attribute_number(a->value, &number) &&
                cluster_attribute(c, n->id, a->name) == a->value)
                add_sample(to, a->name, n->name, number);
}

void view_group_metrics(const struct view *v, struct sink *s)
{
    static const struct samples lists[] = {
        {"copies_online", {"group"}, .gather = sample_online_instance_counts},
        {"copies_expected", {"group"}, .gather = sample_expected_instance_counts},
        {"promoted",
         {"node", "resource"},
         sample_promotable_instances,
         .holds = instance_is_promoted},
        {"can_take_over",
         {"node", "resource"},
         sample_promotable_instances,
         .holds = standby_can_be_promoted},
        {"timelines", {"node", "resource"}, sample_promotable_instances, .report_key = "timeline"},
        {"lags", {"node", "resource"}, sample_promotable_instances, .report_key = "lag_bytes"},
        {"dependencies", {"group", "provider"}, .gather = sample_dependencies},
        {"locks", {"group", "resource"}, .gather = sample_lock_counts},
        {"attributes", {"attribute", "node"}, .gather = sample_attributes},
    };

    for (size_t i = 0; i < COUNT(lists); i++) {
        struct samples counted = lists[i], written = lists[i];

        counted.gather(v->cluster, &counted);
        sink_kv_array(s, counted.key, counted.count <= SAMPLES_MAX ? counted.count : 0);
        written.sink = s;
        if (counted.count > 0 && counted.count <= SAMPLES_MAX)
            written.gather(v->cluster, &written);
    }
}
