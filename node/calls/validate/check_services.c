/* The part of cluster.probe on one node: finds out which services run here. Nodes that may not own
 * a resource are probed too, since another manager has other rules. */
#include <string.h>
#include <sys/stat.h>

#include "groupmgr/state/management.h"
#include "groupmgr/state/resources/promotion.h"
#include "groupmgr/state/resources/sets.h"
#include "node/calls/validate/inspection.h"
#include "node/checks/standby_state.h"
#include "node/services/executor/executor.h"
#include "resources/schema/types.h"

enum { RUNNING_MAX = 4 };

struct services_check {
    struct inspection *in;
    uint64_t *ids;
    unsigned count, next;
    struct slot {
        struct services_check *of;
        struct standby_check *check; /* NULL: this slot is free. */
        uint64_t id;
    } slots[RUNNING_MAX];
};

/* `answer` is the service's state, a space, and what prevents its handover, if anything. */
static void record_probe_result(struct inspection *in, uint64_t id, const char *answer)
{
    check_results_add(&in->probes, in->config->self, id, answer);
}

static void on_service_probed(const struct standby_answer *said, void *data)
{
    const char *answer = said->lack;
    struct slot *slot = data;
    struct inspection *in = slot->of->in;
    const struct resource *r = cluster_resource(inspection_get_cluster_state(in), slot->id);
    const char *lack =
        r != NULL ? find_missing_type_or_setting(&said->standby->config, r, in->a) : NULL;

    slot->check = NULL;
    if (lack != NULL && answer != NULL &&
        (strcmp(answer, "running ") == 0 || strcmp(answer, "promoted ") == 0))
        answer = arena_printf(in->a, "%s%s", answer, lack);
    if (answer == NULL && r != NULL && type_find(r->type) == type_find("systemd") &&
        cluster_is_released(inspection_get_cluster_state(in)))
        /* Report "unreleased": the failed probe may not have removed Holdfast's drop-ins. */
        answer = "unreleased its driver failed or timed out";
    record_probe_result(in, slot->id,
                        answer != NULL ? answer : "unknown its driver failed or timed out");
    inspection_unref(in);
}

static void probe_resource(struct services_check *k, const struct resource *r, struct slot *slot)
{
    const struct type *t = type_find(r->type);
    bool is_managed = resource_is_active_on_node(r, k->in->config->self);

    if (is_managed && !executor_has_monitor(k->in->config->executor)) {
        record_probe_result(k->in, r->id, "managed the node's monitor does not answer");
    } else if (t != NULL && t->driver != NULL) {
        k->in->holds++;
        *slot = (struct slot){.of = k, .id = r->id};
        slot->check =
            standby_check_start(k->in->config->standby, r, STANDBY_PROBE, on_service_probed, slot);
    } else if (resource_promoted_by(r) != NULL && !is_managed &&
               executor_runs_promoted(
                   k->in->config->executor,
                   clone_instance_on_node(resource_promoted_by(r), k->in->config->self))) {
        /* An interrupted `cluster release` has left the instance promoted. */
        record_probe_result(k->in, r->id, "running ");
    } else if (t == type_find("process")) {
        record_probe_result(k->in, r->id,
                            is_managed ? "managed it is a child process of Holdfast" : "stopped ");
    } else {
        record_probe_result(k->in, r->id, is_managed ? "managed " : "stateless ");
    }
}

/* Each node probes one member of a group set: the member on that node, or else the first. */
static bool resource_is_probed_on(const struct node *n, const struct resource *r)
{
    const struct group *g = r->group;

    for (unsigned i = 0; g->set != NULL && i < g->set->member_count; i++)
        if (g->set->members[i]->owner == n->id)
            return g->set->members[i] == g;
    return g->set == NULL || g->set->members[0] == g;
}

static void report_if_pacemaker_runs(struct inspection *in)
{
    const struct validation_finding f = {
        "pacemaker-runs", SEVERITY_NOTICE,
        in->node,         "node",
        in->node,         .fix = "Put Pacemaker in maintenance mode, then stop it on every node."};
    struct stat link;

    if (lstat("/run/systemd/units/invocation:pacemaker.service", &link) == 0)
        findings_add(&in->findings, f, "Pacemaker runs on %s.", in->node);
}

static void *services_check_start(struct inspection *in)
{
    struct services_check *k = arena_alloc(in->a, sizeof *k);

    k->in = in;
    k->ids = inspection_list_resources(in, resource_is_probed_on, &k->count);
    report_if_pacemaker_runs(in);
    return k;
}

/* Start at most one probe process per call, so that the event loop is not blocked. */
static bool services_check_poll(void *state, uint64_t)
{
    struct services_check *k = state;
    struct slot *idle = NULL;
    bool is_done = k->next == k->count;

    for (struct slot *slot = k->slots; slot < k->slots + RUNNING_MAX; slot++) {
        is_done &= slot->check == NULL;
        idle = slot->check == NULL ? slot : idle;
    }
    if (idle == NULL || k->next == k->count)
        return is_done;
    const struct resource *r =
        cluster_resource(inspection_get_cluster_state(k->in), k->ids[k->next++]);
    if (r != NULL)
        probe_resource(k, r, idle);
    return false;
}

static void services_check_finish(void *state)
{
    struct services_check *k = state;
    struct inspection *in = k->in;
    unsigned missing = k->count - k->next;

    for (struct slot *slot = k->slots; slot < k->slots + RUNNING_MAX; slot++) {
        missing += slot->check != NULL;
        if (slot->check != NULL)
            standby_check_kill(slot->check);
    }
    if (missing > 0)
        findings_add(&in->findings, make_not_checked_finding(in->node, "node", in->node),
                     "Node %s had no time to probe %u of %u resources.", in->node, missing,
                     k->count);
}

const struct check check_services = {services_check_start, services_check_poll,
                                     services_check_finish};
