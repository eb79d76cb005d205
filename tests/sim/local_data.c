#include "tests/sim/local_data.h"

#include "groupmgr/state/nodes/networks.h"
#include "groupmgr/state/resources/data_places.h"
#include "tests/sim/excuse.h"

static bool writes_locally(const struct resource *r)
{
    return r != nullptr && text_starts_with(resource_text_property(r, "CommandLine"), "/local/");
}

static void on_reported(const struct resource *r, const struct monitor_resource *m, void *executor)
{
    if (writes_locally(r) && m->state == MONITOR_ONLINE && r->state == RESOURCE_ONLINE_PENDING)
        executor_note_data(executor, r->id, "/var/lib/local");
}

void local_data_observe(struct executor *executor)
{
    executor_set_observer(executor,
                          (struct executor_observer){.reported = on_reported, .data = executor});
}

void local_data_follow(const struct cluster *c)
{
    for (unsigned i = 0; i < cluster_change_count(c); i++) {
        const struct event *e = cluster_change(c, i);

        if (cluster_level(c) < DATA_PLACES_LEVEL || e->object != OBJECT_RESOURCE ||
            !writes_locally(cluster_resource(c, e->id)))
            continue;
        /* A report that was sent before the level was raised has no data. */
        bool is_raised = sim.profile.level < DATA_PLACES_LEVEL;
        bool has_started = e->from == RESOURCE_ONLINE_PENDING && e->to == RESOURCE_ONLINE &&
                           e->command == COMMAND_REPORT && !is_raised;
        struct run *r = runs_newest();

        while (r != nullptr && (r->resource != e->id || r->machine != host_of(e->node)))
            r = r->earlier;
        if (r != nullptr && (has_started || e->cause == CAUSE_DATA_FOUND))
            r->has_left_data = true;
    }
}

static const struct machine *find_machine_with_data(uint64_t resource)
{
    for (const struct run *r = runs_newest(); r != nullptr; r = r->earlier)
        if (r->resource == resource && r->has_left_data)
            return r->machine;
    return nullptr;
}

void local_data_judge_start(const struct run *r)
{
    const struct machine *m = find_machine_with_data(r->resource);

    if (m != nullptr && is_unexcused(EXCUSE_LOST_CHANGES, m != r->machine, oracle_epoch() > 1))
        fail("%s starts on %s without its data, which is on %s", r->name, r->machine->name,
             m->name);
}

bool local_data_is_elsewhere(const struct group *g, const struct node *n)
{
    for (unsigned i = 0; i < g->resource_count; i++) {
        const struct machine *m = find_machine_with_data(g->resources[i]->id);

        if (m != nullptr && m != host_of(n->id))
            return true;
    }
    return false;
}
