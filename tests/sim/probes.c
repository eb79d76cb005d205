/* Simulated nodes probe nothing (node/checks/unmanaged/probes.h). Once in each incarnation, a node
 * reports the stop of an unmanaged instance of a resource with UnmanagedAction=stop, if it may stop
 * one. */
#include "node/checks/unmanaged/probes.h"

#include <stdlib.h>

#include "groupmgr/state/resources/unmanaged.h"
#include "node/peers/relay/relay.h"
#include "node/replica/replica.h"
#include "node/services/executor/executor.h"
#include "tests/sim/redirect.h"
#include "tests/sim/sim.h"

enum { DELAY_MS = 300, REPORT_MS = 10000 };

struct probes {
    struct standby_config config;
    uv_timer_t timer;
    uint64_t incarnation;
    bool closing;
};

static void report_stop(const struct probes *p, const struct resource *r, const struct node *self)
{
    const struct report report = {.resource = r->id,
                                  .event = REPORT_UNMANAGED_STOP,
                                  .code = (uint32_t)(self->incarnation % 2),
                                  .text = "it ran outside the cluster's control"};

    if (r->group->owner == self->id && r->state != RESOURCE_OFFLINE)
        fail("node %u may stop its own instance of %s", (unsigned)self->id, r->name);
    relay_change(p->config.relay,
                 &(struct command){.kind = COMMAND_REPORT,
                                   .report = {.node = self->id,
                                              .incarnation = self->incarnation,
                                              .reports = {&report, 1}}},
                 REPORT_MS, NULL, NULL);
}

static void stop_instances(uv_timer_t *timer)
{
    const struct probes *p = timer->data;
    const struct cluster *c = replica_cluster(p->config.replica);
    const struct node *self = cluster_node(c, p->config.self);

    for (const struct group *g = NULL; self != NULL && (g = cluster_next_group(c, g)) != NULL;)
        for (unsigned i = 0; i < g->resource_count; i++)
            if (g->resources[i]->unmanaged_action == UNMANAGED_STOP &&
                unmanaged_judge_instance(c, g->resources[i], self) != UNMANAGED_STAYS) {
                report_stop(p, g->resources[i], self);
                return;
            }
}

static bool any_resource_wants_stops(const struct cluster *c)
{
    for (const struct group *g = NULL; (g = cluster_next_group(c, g)) != NULL;)
        for (unsigned i = 0; i < g->resource_count; i++)
            if (g->resources[i]->unmanaged_action == UNMANAGED_STOP)
                return true;
    return false;
}

void standby_on_state_change(struct standby *, const struct command *)
{
    struct probes *p = sim.current->probes;

    if (p == NULL || p->closing || p->incarnation == executor_incarnation(p->config.executor) ||
        !any_resource_wants_stops(replica_cluster(p->config.replica)))
        return;
    p->incarnation = executor_incarnation(p->config.executor);
    uv_timer_start(&p->timer, stop_instances, DELAY_MS, 0);
}

bool standby_find_unmanaged(struct standby *, const struct value *, standby_found_unmanaged, void *)
{
    return false;
}

/* The views take a daemon without a struct standby for one that needs no checks. */
struct standby *standby_open(const struct standby_config *config)
{
    struct probes *p = sim.current->probes = calloc(1, sizeof *p);

    p->config = *config;
    uv_timer_init(config->loop, &p->timer);
    p->timer.data = p;
    return NULL;
}

void standby_close(struct standby *)
{
    sim.current->probes->closing = true;
    uv_close((uv_handle_t *)&sim.current->probes->timer, NULL);
}

void standby_free(struct standby *)
{
    free(sim.current->probes);
    sim.current->probes = NULL;
}
