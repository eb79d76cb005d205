#include "node/checks/gaps.h"

#include <sys/param.h>

#include "groupmgr/state/cluster_stop.h"
#include "groupmgr/state/resources/disk_fencing.h"
#include "node/checks/files/recorder.h"
#include "node/checks/ports.h"
#include "node/checks/standby_check.h"
#include "node/checks/unmanaged/unmanaged.h"

unsigned gaps_listed(const struct gaps *g)
{
    return MIN(g->total, GAPS_LISTED_MAX);
}

bool check_is_expected(const struct node *n, const struct resource *r, enum coverage_topic topic)
{
    bool runs_once = r->state == RESOURCE_ONLINE && r->original == NULL;
    uint16_t ports[CLIENT_PORTS_MAX];

    if (!resource_is_desired(r) || !standby_check_applies(r))
        return false;
    switch (topic) {
    case COVERAGE_PREREQUISITES:
        return true;
    case COVERAGE_PROBE:
        return unmanaged_is_sought_on(r, n);
    case COVERAGE_FIREWALL:
        return runs_once && standby_check_has_program(r) && !resource_has_disk(r) &&
               list_client_ports(r, ports) > 0;
    default:
        return runs_once && recorder_observes_type(r);
    }
}

/* Get the kind of gap that one topic leaves; GAP_KIND_COUNT: none. */
static enum gap_kind classify(const struct coverage *c, const struct node *n,
                              const struct resource *r, enum coverage_topic topic)
{
    const struct coverage_entry *note = coverage_find(c, r->id, topic);

    if (note == NULL)
        return check_is_expected(n, r, topic) ? GAP_PENDING : GAP_KIND_COUNT;
    /* Most services name no port. That limit is the rule, so only cluster.readiness shows it. */
    if (note->outcome == COVERAGE_NOT_POSSIBLE &&
        (topic != COVERAGE_FIREWALL || check_is_expected(n, r, topic)))
        return GAP_NOT_POSSIBLE;
    return note->outcome == COVERAGE_FAULT ? GAP_FAULT : GAP_KIND_COUNT;
}

static void insert_gap(struct gaps *g, struct standby_gap gap)
{
    unsigned at = gaps_listed(g);

    for (; at > 0 && g->first[at - 1].kind > gap.kind; at--)
        if (at < GAPS_LISTED_MAX)
            g->first[at] = g->first[at - 1];
    if (at < GAPS_LISTED_MAX)
        g->first[at] = gap;
    g->total++;
}

void gaps_add_resource(struct gaps *g, const struct coverage *c, const struct node *n,
                       const struct resource *r)
{
    struct standby_gap worst = {.resource = r->id, .kind = GAP_KIND_COUNT};

    for (enum coverage_topic topic = 0; topic < COVERAGE_TOPIC_COUNT; topic++) {
        enum gap_kind kind = classify(c, n, r, topic);

        if (kind < worst.kind)
            worst = (struct standby_gap){r->id, kind, topic};
    }
    if (worst.kind != GAP_KIND_COUNT)
        insert_gap(g, worst);
}

bool gaps_have_changed(const struct gaps *before, const struct gaps *after)
{
    bool is_crowded = before->total > GAPS_LISTED_MAX && after->total > GAPS_LISTED_MAX;

    if (before->is_reported != after->is_reported || (!is_crowded && before->total != after->total))
        return true;
    for (unsigned i = 0; i < gaps_listed(after); i++) {
        const struct standby_gap *a = &before->first[i], *b = &after->first[i];

        if (is_crowded && a->kind == GAP_PENDING && b->kind == GAP_PENDING)
            return false;
        if (a->resource != b->resource || a->kind != b->kind || a->topic != b->topic)
            return true;
    }
    return false;
}

void gaps_write(const struct gaps *g, struct sink *s)
{
    sink_kv_map(s, "gaps", 2);
    sink_kv_uint(s, "total", g->total);
    sink_kv_array(s, "first", gaps_listed(g));
    for (unsigned i = 0; i < gaps_listed(g); i++) {
        sink_map(s, 3);
        sink_kv_uint(s, "resource", g->first[i].resource);
        sink_kv_uint(s, "kind", g->first[i].kind);
        sink_kv_uint(s, "topic", g->first[i].topic);
    }
}

struct gaps gaps_read(const struct value *map)
{
    const struct value *given = value_get_map(map, "gaps");
    struct gaps g = {.is_reported = given != NULL};

    VALUE_EACH (item, value_get(given, "first")) {
        uint64_t kind = value_number(item, "kind"), topic = value_number(item, "topic");

        if (kind < GAP_KIND_COUNT && topic < COVERAGE_TOPIC_COUNT)
            insert_gap(&g, (struct standby_gap){value_number(item, "resource"), (enum gap_kind)kind,
                                                (enum coverage_topic)topic});
    }
    if (g.total == GAPS_LISTED_MAX)
        g.total = (unsigned)MAX(g.total, MIN(value_number(given, "total"), RESOURCES_MAX));
    return g;
}
