/* Converts replies to the API call node.metrics into Prometheus samples
 * (docs/reference/metrics.md). A field that a reply lacks gives no sample. */
#include <inttypes.h>
#include <stdio.h>

#include "clients/web/metrics/exposition.h"
#include "groupmgr/state/objects.h"

static const double MS_A_SECOND = 1000;

/* ------------------------------------------------------------------ reading */

/* Get the pair at `index` of `map`, which may be NULL. Returns NULL after the last one. */
static const struct value_pair *map_pair_at(const struct value *map, uint32_t index)
{
    bool has = map != NULL && map->type == VALUE_MAP && index < map->len;

    return has && map->pairs[index].key.type == VALUE_STR ? &map->pairs[index] : NULL;
}

/* Add a sample with the number or boolean that `map` has under `key`; divide a number by `unit`. */
static void add_sample(struct exposition *e, enum metric m, const char *const *labels,
                       const struct value *map, const char *key, double unit)
{
    const struct value *v = value_get(map, key);

    if (v != NULL && v->type == VALUE_BOOL)
        exposition_add(e, m, labels, v->boolean);
    else if (v != NULL && v->type == VALUE_UINT)
        exposition_add(e, m, labels, (double)v->uint / unit);
    else if (v != NULL && v->type == VALUE_INT)
        exposition_add(e, m, labels, (double)v->integer / unit);
}

/* Add a Prometheus sample for each entry of the map `counts`, with the entry's key as the label
 * `name`. Unless NULL, the label `outer_name`=`outer` comes first. */
static void add_count_samples(struct exposition *e, enum metric m, const char *outer_name,
                              const char *outer, const char *name, const struct value *counts)
{
    const struct value_pair *p;

    for (uint32_t i = 0; (p = map_pair_at(counts, i)) != NULL; i++) {
        const char *const *labels = LABELS(outer_name, outer, name, p->key.str);

        exposition_add(e, m, outer_name != NULL ? labels : labels + 2, (double)p->value.uint);
    }
}

/* Add a Prometheus sample for each count in a map of maps; its two keys become labels. */
static void add_nested_counts(struct exposition *e, enum metric m, const char *outer_name,
                              const char *name, const struct value *maps)
{
    const struct value_pair *p;

    for (uint32_t i = 0; (p = map_pair_at(maps, i)) != NULL; i++)
        add_count_samples(e, m, outer_name, p->key.str, name, &p->value);
}

/* ---------------------------------------------------------------- this node */

static void add_build_and_cluster_info(struct exposition *e, const struct value *answer)
{
    char level[24], epoch[24];

    snprintf(level, sizeof level, "%" PRIu64, value_number(answer, "level"));
    snprintf(epoch, sizeof epoch, "%" PRIu64, value_number(answer, "epoch"));
    exposition_add(e, METRIC_BUILD_INFO,
                   LABELS("version", value_text(answer, "version"), "level", level), 1);
    exposition_add(e, METRIC_CLUSTER_INFO,
                   LABELS("cluster", value_text(answer, "cluster"), "node",
                          value_text(answer, "node"), "epoch", epoch),
                   1);
}

static void add_raft_samples(struct exposition *e, const struct value *raft)
{
    add_sample(e, METRIC_LEADER, NULL, raft, "leads", 1);
    add_sample(e, METRIC_TERM, NULL, raft, "term", 1);
    add_sample(e, METRIC_COMMIT_INDEX, NULL, raft, "commit_index", 1);
    add_sample(e, METRIC_APPLIED_INDEX, NULL, raft, "applied_index", 1);
    add_sample(e, METRIC_SNAPSHOT_BYTES, NULL, raft, "snapshot_bytes", 1);
    add_sample(e, METRIC_FREE_BYTES, NULL, raft, "free_bytes", 1);
    exposition_add_histogram(e, METRIC_FSYNC, NULL, value_get(raft, "write_time"));
}

static void add_check_ages(struct exposition *e, const struct value *ages)
{
    const struct value_pair *p;

    for (uint32_t i = 0; (p = map_pair_at(ages, i)) != NULL; i++)
        if (p->value.type != VALUE_NIL)
            exposition_add(e, METRIC_CHECK_AGE, LABELS("check", p->key.str),
                           (double)p->value.uint / MS_A_SECOND);
}

static void add_witness_samples(struct exposition *e, const struct value *answer)
{
    const struct value *tiebreaker = value_get_map(answer, "tiebreaker");

    if (tiebreaker == NULL)
        return;
    exposition_add(
        e, METRIC_WITNESS_PHASE,
        LABELS("kind", value_text(tiebreaker, "kind"), "phase", value_text(tiebreaker, "phase")),
        1);
    VALUE_EACH (side, value_get(tiebreaker, "nodes")) {
        if (!value_is_str(value_get(side, "name"), value_text(answer, "node")) ||
            !value_is_true(side, "known"))
            continue;
        exposition_add(e, METRIC_WITNESS_USABLE, NULL, value_text(side, "problem")[0] == '\0');
        if (value_number(side, "delay_ms") != 0)
            add_sample(e, METRIC_WITNESS_DELAY, NULL, side, "delay_ms", MS_A_SECOND);
    }
}

static void add_local_node_samples(struct exposition *e, const struct value *answer)
{
    add_build_and_cluster_info(e, answer);
    add_sample(e, METRIC_QUORUM, NULL, answer, "quorum", 1);
    add_nested_counts(e, METRIC_ATTENTION, "kind", "severity", value_get(answer, "attention"));
    add_check_ages(e, value_get(answer, "check_ages_ms"));
    add_witness_samples(e, answer);
    add_sample(e, METRIC_LEASE, NULL, answer, "lease_ms", MS_A_SECOND);
    exposition_add_histogram(e, METRIC_MARGIN, NULL, value_get(answer, "lease_margin"));
    exposition_add_histogram(e, METRIC_MARGIN_RATIO, NULL, value_get(answer, "lease_share"));
    add_count_samples(e, METRIC_LAPSES, NULL, NULL, "cause", value_get(answer, "lapses"));
    add_count_samples(e, METRIC_DATAGRAMS, NULL, NULL, "kind", value_get(answer, "datagrams"));
    add_sample(e, METRIC_SUSPENDED, NULL, answer, "suspended", 1);
    add_sample(e, METRIC_SUSPENSIONS, NULL, answer, "suspensions", 1);
    add_sample(e, METRIC_SUSPENDED_TIME, NULL, answer, "suspended_ms", MS_A_SECOND);
    add_raft_samples(e, value_get(answer, "raft"));
    add_sample(e, METRIC_LEADER_CHANGES, NULL, answer, "leader_changes", 1);
    add_nested_counts(e, METRIC_REQUESTS, "method", "code", value_get(answer, "requests"));
    add_sample(e, METRIC_DAEMON_CPU, NULL, answer, "cpu_ms", MS_A_SECOND);
    add_sample(e, METRIC_DAEMON_START, NULL, answer, "started_ms", MS_A_SECOND);
}

/* -------------------------------------------------------------- the cluster */

static void add_node_samples(struct exposition *e, const struct value *answer)
{
    const struct value *nodes = value_get(answer, "nodes");
    uint64_t voters = value_number(answer, "voters"), up = value_number(answer, "voters_up");
    uint64_t needed = voters / 2 + 1;
    const struct value_pair *p;
    uint32_t count = 0;

    for (; (p = map_pair_at(nodes, count)) != NULL; count++)
        exposition_add(e, METRIC_NODE_UP, LABELS("node", p->key.str),
                       p->value.uint == NODE_UP || p->value.uint == NODE_PAUSED);
    add_count_samples(e, METRIC_NODE_STATE, NULL, NULL, "node", nodes);
    add_count_samples(e, METRIC_NODE_OFF, NULL, NULL, "node", value_get(answer, "maintenance"));
    /* One or two nodes without a witness never tolerate a failure. Report -1, or an alert on 0
     * would never end. */
    bool too_small = count <= 2 && voters <= 2;
    double spare = up > needed ? (double)(up - needed) : 0;
    exposition_add(e, METRIC_TOLERABLE, NULL, too_small ? -1 : spare);
}

static void add_interface_samples(struct exposition *e, const struct value *answer)
{
    VALUE_EACH (one, value_get(answer, "interfaces"))
        add_sample(e, METRIC_INTERFACE_STATE,
                   LABELS("adapter", value_text(one, "adapter"), "network",
                          value_text(one, "network"), "node", value_text(one, "node")),
                   one, "state_code", 1);
}

static void add_resource_samples(struct exposition *e, const struct value *answer)
{
    const struct value *restarts = value_get(answer, "restarts");

    add_count_samples(e, METRIC_RESTARTS, NULL, NULL, "resource", restarts);
    VALUE_EACH (r, value_get(answer, "resources")) {
        const char *name = value_text(r, "name");

        add_sample(e, METRIC_RESOURCE_STATE,
                   LABELS("group", value_text(r, "group"), "resource", name, "type",
                          value_text(r, "type")),
                   r, "state_code", 1);
        if (value_get(restarts, name) == NULL) /* Export 0, so a first restart shows as a rise. */
            exposition_add(e, METRIC_RESTARTS, LABELS("resource", name), 0);
    }
}

/* Add the `value` of each map in `list`, labeled with its fields `first` and `second` (or NULL). */
static void add_samples_from_list(struct exposition *e, enum metric m, const struct value *list,
                                  const char *first, const char *second)
{
    VALUE_EACH (one, list)
        add_sample(e, m,
                   LABELS(first, value_text(one, first), second,
                          second != NULL ? value_text(one, second) : NULL),
                   one, "value", 1);
}

void add_node_metrics(struct exposition *e, const struct value *answer)
{
    const struct value_pair *p;

    add_local_node_samples(e, answer);
    if (!value_is_true(answer, "current"))
        return;
    add_sample(e, METRIC_READ_ONLY, NULL, answer, "read_only", 1);
    add_sample(e, METRIC_WAITING, NULL, answer, "operations_waiting", 1);
    add_sample(e, METRIC_OLDEST, NULL, answer, "operation_oldest_ms", MS_A_SECOND);
    add_node_samples(e, answer);
    add_interface_samples(e, answer);
    add_resource_samples(e, answer);
    add_sample(e, METRIC_MAINTENANCE, NULL, answer, "cluster_maintenance", 1);
    add_samples_from_list(e, METRIC_COPIES_ONLINE, value_get_array(answer, "copies_online"),
                          "group", NULL);
    add_samples_from_list(e, METRIC_COPIES_EXPECTED, value_get_array(answer, "copies_expected"),
                          "group", NULL);
    add_samples_from_list(e, METRIC_PROMOTED, value_get_array(answer, "promoted"), "node",
                          "resource");
    add_samples_from_list(e, METRIC_TAKE_OVER, value_get_array(answer, "can_take_over"), "node",
                          "resource");
    add_samples_from_list(e, METRIC_TIMELINE, value_get_array(answer, "timelines"), "node",
                          "resource");
    add_samples_from_list(e, METRIC_LAG, value_get_array(answer, "lags"), "node", "resource");
    add_samples_from_list(e, METRIC_DEPENDENCY_MET, value_get_array(answer, "dependencies"),
                          "group", "provider");
    add_samples_from_list(e, METRIC_LOCKS, value_get_array(answer, "locks"), "group", "resource");
    add_samples_from_list(e, METRIC_ATTRIBUTE, value_get_array(answer, "attributes"), "attribute",
                          "node");
    for (uint32_t i = 0; (p = map_pair_at(value_get(answer, "away"), i)) != NULL; i++)
        exposition_add_histogram(e, METRIC_AWAY, LABELS("cause", p->key.str), &p->value);
}

void add_group_metrics(struct exposition *e, const struct value *answer)
{
    VALUE_EACH (g, value_get(answer, "groups")) {
        const char *name = value_text(g, "name");

        add_sample(e, METRIC_AS_WANTED, LABELS("group", name), g, "as_wanted", 1);
        add_sample(e, METRIC_GROUP_STATE, LABELS("group", name), g, "state_code", 1);
        exposition_add(e, METRIC_GROUP_OWNER, LABELS("group", name, "node", value_text(g, "owner")),
                       1);
        add_sample(e, METRIC_FAILOVERS, LABELS("group", name), g, "failovers", 1);
        add_count_samples(e, METRIC_MOVES, "group", name, "cause", value_get(g, "moves"));
    }
}
