/* After the last fault: within a bounded time everything comes to rest, and
 * what should run runs. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/bytes.h"
#include "base/error.h"
#include "groupmgr/state/management.h"
#include "groupmgr/state/placement/tracked_check.h"
#include "groupmgr/state/resources/locks.h"
#include "groupmgr/state/resources/promotion.h"
#include "groupmgr/state/resources/sets.h"
#include "net/msgpack.h"
#include "node/daemon.h"
#include "node/services/executor/suspension.h"
#include "tests/sim/disk.h"
#include "tests/sim/excuse.h"
#include "tests/sim/keys.h"
#include "tests/sim/member.h"
#include "tests/sim/oracle.h"
#include "tests/sim/pair.h"
#include "tests/sim/promoted.h"
#include "tests/sim/schedule.h"
#include "tests/sim/switches.h"
#include "tests/sim/truth.h"

enum { LIMIT_S = 180, REST_S = 3 };

static struct cluster *copy_of(const struct machine *m)
{
    return m->daemon != NULL && m->daemon->started ? replica_cluster(m->daemon->daemon->replica)
                                                   : NULL;
}

static struct machine *leader(void)
{
    for (uint32_t id = 1; id <= sim.profile.machines; id++) {
        struct machine *m = &sim.machines[id];
        if (m->daemon != NULL && m->daemon->started && m->daemon->daemon->consensus != NULL &&
            consensus_is_settled(m->daemon->daemon->consensus) && oracle_is_current(m))
            return m;
    }
    return NULL;
}

/* Its operation waits for something that is not in its way any more. What waits in a maintenance is
 * judged by the rest that follows its end. */
static bool waits_in_vain(const struct cluster *c, const struct group *g)
{
    return g->operation.queued && !oracle_explains_wait(c, g) && group_stop_locked_by(g) == NULL &&
           !cluster_in_maintenance(c);
}

static bool has_true_links(const struct node *n)
{
    const struct machine *m = host_of(n->id);

    for (unsigned k = 0; k < n->interface_count; k++) {
        bool is_cut = m != NULL && switch_isolates(n->interfaces[k]->facts.address.bytes[1], m->id);

        if (n->interfaces[k]->state != (is_cut ? INTERFACE_UNREACHABLE : INTERFACE_UP))
            return false;
    }
    return n->interface_count == 2;
}

/* Return whether `r` is still Failed for lack of a device, although its settings allow a retry and
 * no other group can be in its way. All devices are back, so that must end without a client. */
static bool owes_retry(const struct resource *r)
{
    const struct group *g = r->group;

    return r->why.cause == CAUSE_CANNOT_ONLINE_HERE && r->status_code == ERROR_FILE_NOT_FOUND &&
           r->retry_at_ms != 0 && r->restart_action != 0 && resource_possible_on(r, g->owner) &&
           g->needs.len == 0 && g->anti_affinity.len == 0 && g->requirements.len == 0 &&
           !group_requires_tracked_check(g);
}

static const char *unrest_of(const struct cluster *c)
{
    static char text[160];

    for (const struct node *n = cluster_next_node(c, NULL); n != NULL; n = cluster_next_node(c, n))
        if (n->state == NODE_DOWN || n->leaving) {
            snprintf(text, sizeof text, "node %s is %s", n->name, n->leaving ? "leaving" : "down");
            return text;
        }
    for (const struct node *n = cluster_next_node(c, NULL); n != NULL; n = cluster_next_node(c, n))
        if (n->fencing.state == FENCING_UNDER_WAY) {
            snprintf(text, sizeof text, "node %s is being fenced", n->name);
            return text;
        }
    for (const struct node *n = cluster_next_node(c, NULL); n != NULL; n = cluster_next_node(c, n))
        if (sim.profile.typed != 0 && (n->types == NULL || !node_has_type(n, "Dummy"))) {
            snprintf(text, sizeof text, "node %s has not said that it has the type", n->name);
            return text;
        }
    for (const struct node *n = cluster_next_node(c, NULL); n != NULL; n = cluster_next_node(c, n))
        if (sim.profile.linked != 0 && !has_true_links(n)) {
            snprintf(text, sizeof text, "node %s has not said that it has both links", n->name);
            return text;
        }
    for (const struct group *g = cluster_next_group(c, NULL); g != NULL;
         g = cluster_next_group(c, g)) {
        /* What waits for room or for a node may do so until somebody cancels it. */
        if (waits_in_vain(c, g) || operation_runs(&g->operation) || g->state == GROUP_PENDING ||
            g->start_at_ms != 0) {
            snprintf(text, sizeof text, "group %s: %s under way since %" PRIu64, g->name,
                     operation_kind_name(g->operation.kind), g->operation.id);
            return text;
        }
        for (unsigned i = 0; i < g->resource_count; i++) {
            const struct resource *r = g->resources[i];
            if (r->restart_at_ms != 0 || r->state == RESOURCE_ONLINE_PENDING ||
                r->state == RESOURCE_OFFLINE_PENDING || r->fail_requested || owes_retry(r)) {
                snprintf(text, sizeof text,
                         "resource %s is %s%s, restart at %" PRIu64 ", it is %" PRIu64, r->name,
                         resource_state_name(r->state), r->fail_requested ? " and to fail" : "",
                         r->restart_at_ms, cluster_now_ms(c));
                return text;
            }
        }
    }
    if (oracle_open_call(c) == 0)
        return NULL;
    snprintf(text, sizeof text, "the call [%" PRIu64 "] has no outcome", oracle_open_call(c));
    return text;
}

/* What is still going on; NULL: nothing. */
static const char *unrest(void)
{
    struct machine *boss = leader();
    static char text[128];

    if (boss == NULL)
        return "nobody leads";
    if (!member_restore(boss))
        return "not all machines are voters yet";
    for (uint32_t id = 1; id <= sim.profile.machines; id++) {
        const struct machine *m = &sim.machines[id];
        if (copy_of(m) == NULL || m->daemon->daemon->incarnation == 0) {
            snprintf(text, sizeof text, "%s is no member", m->name);
            return text;
        }
        if (m->daemon->daemon->stranded) {
            snprintf(text, sizeof text, "%s waits for the reset that ends what runs there",
                     m->name);
            return text;
        }
        if (fence_devices_owe(m)) {
            snprintf(text, sizeof text, "a fence device has yet to act on %s", m->name);
            return text;
        }
        if (truth_is_under_way(id)) {
            snprintf(text, sizeof text, "something begins or ends on %s", m->name);
            return text;
        }
        if (cluster_index(copy_of(m)) + 20 < oracle_index()) {
            snprintf(text, sizeof text, "%s lags behind", m->name);
            return text;
        }
    }
    if (oracle_level() != LEVEL_MAX)
        return "the functional level is not raised";
    if (!clients_idle())
        return "a call is not answered";
    if (pair_unrest(copy_of(boss)) != NULL)
        return pair_unrest(copy_of(boss));
    const char *keys = oracle_keys_unrest(copy_of(boss));
    return keys != NULL ? keys : unrest_of(copy_of(boss));
}

/* Who switches it on now would only see it switched off again. */
static bool is_being_fenced(uint32_t id)
{
    const struct cluster *c = leader() != NULL ? copy_of(leader()) : NULL;
    const struct node *n = c != NULL ? cluster_node_by_name(c, machine_of(id)->name) : NULL;

    return n != NULL && n->fencing.state == FENCING_UNDER_WAY;
}

/* An evicted voter that the others still need: the leader's log says so, and that its daemon is to
 * run on (node/quorum/membership/members.c). */
static bool still_votes(const struct machine *m)
{
    const struct machine *boss = leader();
    enum consensus_role role;

    return boss != NULL && m->daemon != NULL && m->daemon->daemon != NULL &&
           consensus_role_of(boss->daemon->daemon->consensus, m->daemon->daemon->self, &role) &&
           role == CONSENSUS_VOTER;
}

/* Two kinds of evicted nodes never hear of it: one that raft had not added yet knows nobody whom
 * it could ask, and a stand-by goes on believing in the leader that it had. Somebody sees that
 * it is no member, and replaces it. */
static bool waits_in_ignorance(const struct machine *m)
{
    bool must_find_out = m->left_behind && disk_last(m->disk) > 0; /* By calling the others. */

    return m->evicted && m->daemon != NULL && leader() != NULL && leader() != m &&
           !still_votes(m) &&
           excuse(EXCUSE_EVICTED_UNAWARE, !must_find_out &&
                                              sim.now_ns - m->evicted_ns > 20 * SECONDS &&
                                              sim.now_ns - m->daemon_since_ns > 20 * SECONDS);
}

/* What only `m` may own has to be possible somewhere else before `m` is evicted. */
static void find_heirs(const struct machine *m)
{
    const struct cluster *c = leader() != NULL ? copy_of(leader()) : NULL;
    const struct machine *heir = machine_of(m->id % sim.profile.machines + 1);
    char text[STEP_BYTES];

    for (const struct group *g = c != NULL ? cluster_next_group(c, NULL) : NULL; g != NULL;
         g = cluster_next_group(c, g))
        for (unsigned i = 0; i < g->resource_count && host_of(g->owner) == m; i++) {
            snprintf(text, sizeof text, "resource-add-owner name=%s other=%s",
                     g->resources[i]->name, heir->name);
            client_ask(OPERATOR, text);
        }
}

/* It asks to join in vain: when somebody replaced it the last time a request of the folder before
 * was still on its way, and came after he had evicted that one. */
static bool is_taken_for_another(const struct machine *m)
{
    const struct cluster *c = leader() != NULL ? copy_of(leader()) : NULL;

    return c != NULL && m->daemon != NULL && !m->daemon->started &&
           excuse(EXCUSE_NAME_TAKEN, sim.now_ns - m->daemon_since_ns > 20 * SECONDS &&
                                         cluster_node_by_name(c, m->name) != NULL);
}

/* The others have refused a folder that was set back, or is new: its node comes back empty. */
static void replace_refused(void)
{
    char text[STEP_BYTES];

    for (uint32_t id = 1; id <= sim.profile.machines && clients_idle(); id++) {
        const struct machine *m = &sim.machines[id];
        if ((!m->condemned || m->evicted || m->daemon != NULL) && !is_taken_for_another(m))
            continue;
        find_heirs(m);
        snprintf(text, sizeof text, "replace %s", m->name);
        step_run(text);
        return;
    }
}

/* One that was stopping when the faults ended is down by now; so is one that was fenced. */
static void start_stopped(void)
{
    for (uint32_t id = 1; id <= sim.profile.machines; id++) {
        struct machine *m = &sim.machines[id];
        bool ignorant = waits_in_ignorance(m);
        if (ignorant)
            machine_off(m);
        if (m->daemon == NULL && m->restart == NULL && !is_being_fenced(id)) {
            /* Until it knows, the others may need its vote to be rid of it. */
            if (m->evicted && (m->condemned || ignorant))
                machine_replace(m);
            machine_on(m);
        }
    }
}

/* Node by node is started anew with its new programs (a daemon that goes on with its life says
 * nothing new of itself), then the level is raised. A node that is being fenced joins only when
 * that has ended, so each one is given time. */
static void upgrade(void)
{
    const struct cluster *c = leader() != NULL ? copy_of(leader()) : NULL;

    if (c == NULL || cluster_level(c) == LEVEL_MAX)
        return;
    for (const struct node *n = cluster_next_node(c, NULL); n != NULL; n = cluster_next_node(c, n))
        if (n->level_max < LEVEL_MAX) {
            struct machine *m = host_of(n->id);
            if (n->state != NODE_DOWN && sim.now_ns - m->daemon_since_ns > 20 * SECONDS)
                machine_off(m);
            return;
        }
    if (clients_idle())
        client_ask(OPERATOR, "cluster-level level=0");
}

/* Of a change of the timing, or an upgrade, that was cut short: the machines that have not been
 * started since. One that is only about to join is among them, and in no state yet. */
static void renew_outdated(void)
{
    for (uint32_t id = 1; id <= sim.profile.machines; id++) {
        struct machine *m = &sim.machines[id];
        if (!machine_is_outdated(m))
            continue;
        machine_off(m);
        return;
    }
}

/* With a budget that is too small for the watchdog a resource starts nowhere, and one that
 * is tried again for ever never rests. */
static void give_up_self_fencing(void)
{
    const struct cluster *c = leader() != NULL ? copy_of(leader()) : NULL;
    char text[STEP_BYTES];

    for (const struct group *g = c != NULL ? cluster_next_group(c, NULL) : NULL; g != NULL;
         g = cluster_next_group(c, g))
        for (unsigned i = 0; i < g->resource_count; i++) {
            if (g->resources[i]->self_fencing == 0)
                continue;
            snprintf(text, sizeof text, "resource-set name=%s SelfFencing:0",
                     resource_definition(g->resources[i])->name);
            client_ask(OPERATOR, text);
        }
}

static void rest(const char *phase)
{
    const char *why = "";
    unsigned quiet = 0;

    for (unsigned s = 0; s < LIMIT_S * 4 && !sim.failed; s++) {
        events_run(sim.now_ns + SECONDS / 4);
        truth_check();
        start_stopped();
        upgrade();
        renew_outdated();
        replace_refused();
        switch_repair_for_join();
        recover_if_stuck();
        pair_repair();
        if (clients_idle())
            give_up_self_fencing();
        why = unrest();
        quiet = why == NULL ? quiet + 1 : 0;
        if (quiet == REST_S * 4)
            return;
    }
    fail("%s: no rest %u s after the last fault: %s", phase, LIMIT_S, why);
}

static void judge_group(const struct group *g)
{
    for (unsigned i = 0; i < g->resource_count; i++) {
        const struct resource *r = g->resources[i];
        bool runs = truth_runs(r->id, g->owner);
        if (resource_promoted_by(r) != NULL)
            oracle_judge_resting_promotion(r);
        else if ((r->state == RESOURCE_ONLINE) != runs)
            fail("at rest %s is %s, and on n%u it %s", r->name, resource_state_name(r->state),
                 g->owner, runs ? "runs" : "does not run");
        if ((resource_driver_lock(r) != NULL) != truth_is_locked(r->id, g->owner))
            fail("at rest the state and the handler of %s disagree about its lock", r->name);
        if (runs && truth_continues(r->id, g->owner) != group_runs_without_lease(g))
            fail("at rest the state and the monitor disagree whether %s needs a lease", r->name);
        if (r->obstacle != NULL)
            fail("at rest the end of %s still %s", r->name, r->obstacle);
    }
}

static void judge_groups(bool was_asked)
{
    const struct cluster *c = copy_of(leader());

    for (const struct group *g = NULL; (g = cluster_next_group(c, g)) != NULL;)
        judge_group(g);
    oracle_judge_wanted(c, was_asked);
}

/* Nodes receive groups again. */
static void resume_all(void)
{
    char text[STEP_BYTES];

    for (uint32_t id = 1; id <= sim.profile.machines; id++) {
        snprintf(text, sizeof text, "node-resume name=n%u", id);
        client_ask(1, text);
        snprintf(text, sizeof text, "node-set name=n%u AvoidPlacement:0", id);
        client_ask(1, text);
    }
}

static void end_maintenance_of_resources(void)
{
    const struct cluster *c = copy_of(leader());
    char text[STEP_BYTES];

    for (const struct group *g = NULL; (g = cluster_next_group(c, g)) != NULL;) {
        for (unsigned i = 0; i < g->resource_count; i++) {
            snprintf(text, sizeof text, "resource-maintenance name=%s flags=0",
                     g->resources[i]->name);
            if (g->resources[i]->maintenance)
                client_ask(2, text);
        }
    }
    if (!clients_idle())
        rest("after the maintenance of resources");
}

/* Everybody asks for what is wanted anyway: now nothing is in the way. */
static void ask_for_all(void)
{
    const struct cluster *c = copy_of(leader());
    char text[STEP_BYTES];

    for (const struct group *g = cluster_next_group(c, NULL); g != NULL;
         g = cluster_next_group(c, g))
        if (g->persistent_online) {
            snprintf(text, sizeof text, "group-online name=%s flags=1", g->name);
            client_ask(1, text);
        }
}

static void bytes_of(const struct machine *m, struct bytes *out)
{
    struct msgpack_sink sink;

    msgpack_sink_init(&sink, out);
    cluster_write(copy_of(m), &sink.sink);
}

static bool copies_equal(const struct machine *a, const struct machine *b)
{
    struct bytes x = BYTES_INIT, y = BYTES_INIT;

    bytes_of(a, &x);
    bytes_of(b, &y);
    bool equal = x.len == y.len && memcmp(x.data, y.data, x.len) == 0;
    bytes_release(&x);
    bytes_release(&y);
    return equal;
}

static void compare_copies(void)
{
    const struct machine *first = &sim.machines[1];

    for (uint32_t id = 2; id <= sim.profile.machines; id++) {
        const struct machine *m = &sim.machines[id];
        if (copy_of(m) != copy_of(first) &&
            cluster_index(copy_of(m)) == cluster_index(copy_of(first)) && !copies_equal(first, m))
            fail("%s and %s hold different bytes at index %" PRIu64, first->name, m->name,
                 cluster_index(copy_of(m)));
    }
}

/* A primary that a release has left behind keeps the maintenance from ending. */
static void stop_released_primaries(void)
{
    char call[STEP_BYTES];
    const struct cluster *c = leader() != NULL ? copy_of(leader()) : NULL;
    bool has_asked = false;

    for (const struct group *g = NULL; c != NULL && (g = cluster_next_group(c, g)) != NULL;) {
        for (unsigned i = 0; i < g->resource_count; i++) {
            if (!truth_is_released_primary(g->resources[i]->id) ||
                instance_is_promoted(g->resources[i]) || !excuse(EXCUSE_RELEASED_PRIMARY, true))
                continue;
            snprintf(call, sizeof call, "resource-offline name=%s flags=1", g->resources[i]->name);
            client_ask(1, call);
            has_asked = true;
        }
    }
    if (has_asked)
        rest("after stopping the released primaries");
}

/* A delayed call may turn it on again, so this follows the first rest. */
static void end_maintenance(void)
{
    if (leader() == NULL || !cluster_in_maintenance(copy_of(leader())))
        return;
    if (cluster_management(copy_of(leader())) != MANAGEMENT_MANAGED) {
        client_ask(1, "cluster-maintenance flags=4");
        rest("in the adoption");
        client_ask(1, "cluster-maintenance flags=2");
    }
    stop_released_primaries();
    client_ask(1, "cluster-maintenance flags=0");
    rest("after the maintenance");
    if (sim.failed || leader() == NULL || !cluster_in_maintenance(copy_of(leader())))
        return;
    for (const struct group *g = NULL; (g = cluster_next_group(copy_of(leader()), g)) != NULL;)
        for (unsigned i = 0; i < g->resource_count; i++)
            if (g->resources[i]->owes_probe)
                fail("%s is not checked after the maintenance", g->resources[i]->name);
    fail("the maintenance of the cluster does not end");
}

void finale_run(void)
{
    faults_end();
    resume_all();
    rest("after the faults");
    if (!sim.failed)
        end_maintenance();
    if (!sim.failed)
        end_maintenance_of_resources();
    if (!sim.failed)
        judge_groups(false);
    if (!sim.failed)
        ask_for_all();
    if (!sim.failed)
        rest("after asking");
    if (!sim.failed)
        judge_groups(true);
    if (!sim.failed)
        compare_copies();
}
