/* Watches every command that a replica applies: closed_level.c has the wrappers that call this
 * file. The first node that applies an index makes history: what it did is judged, and every other
 * node must do the same.
 *
 * The files oracle_*.c state the checks of leases, outcomes, operations, locks, permissions, keys
 * and levels. The other checks require:
 * - overlap, claim, begun, token: no group or VM runs on two nodes, no run begins twice, and
 *   tokens never decrease.
 * - death, in time, ended: a node is declared down only after its lease expires, budgets are
 *   kept, and a resource reported stopped is stopped.
 * - noticed, healthy: a dead node is declared down within a pulse and 0.3 s of lease expiry or
 *   an election; a healthy one never is.
 * - fenced, held: a fenced node was off, and its groups waited.
 * - disk: no disk accepts a write from a stale cache, or from a former owner after its
 *   successor.
 * - promoted: no more copies run or are promoted than allowed, and none is promoted without a
 *   score, a notification or a promotion.
 * - equal, acknowledged: replicas agree, and reads see all acknowledged writes.
 * - once, refusal: calls apply once, and refusals change nothing.
 * - instruction, memory: instructions arrive, and no VM silently loses its memory.
 * - wanted, owner, stays, leaving: resources start only when and where allowed; refused stops
 *   and node shutdowns are genuine.
 * - data: no service starts on a machine that lacks its data.
 * - released: while the services are released, nothing starts and no lost node is fenced.
 * - check, alive: `cluster_check()` holds, and no daemon gives up unless its disk fails.
 * - awake: waking every rule after a command changes nothing.
 * - led: a healthy majority elects a leader within 8 s.
 * - rest, retried, wish: everything settles within 180 s of the last fault, and what should be
 *   online then is.
 *
 * A frozen process counts as stopped unless it has SelfFencing or writes to a file server. excuse.c
 * lists the exemptions. */
#include "tests/sim/oracle.h"
#include "groupmgr/check.h"
#include "groupmgr/rules/clock.h"
#include "groupmgr/state/management.h"
#include "groupmgr/state/resources/promotion.h"
#include "groupmgr/state/resources/sets.h"
#include "tests/sim/at_switch.h"
#include "tests/sim/attributes.h"
#include "tests/sim/dependencies.h"
#include "tests/sim/excuse.h"
#include "tests/sim/file_server.h"
#include "tests/sim/keys.h"

#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "node/daemon.h"
#include "tests/sim/command.h"
#include "tests/sim/history.h"
#include "tests/sim/planned_stops.h"
#include "tests/sim/promoted.h"
#include "tests/sim/truth.h"

typeof(cluster_apply) __real_cluster_apply;

struct record {
    uint64_t digest;
    uint64_t client, seq;
    enum command_kind kind;
    uint32_t code;
    uint64_t reply_index;
};

/* What the cluster has done in one epoch. An operator who recovers it begins another, with what
 * his node has in its log: from the first command on that the former epoch has not, or has
 * otherwise, they have nothing to do with each other. */
static struct annals {
    struct record *records; /* By index. */
    size_t room;
    uint64_t last, acknowledged;
    uint64_t taken_over_digest; /* 0: no node has taken over from the sealed rules. */
    bool inherits;              /* So far it is the same as in the former one. */
    uint64_t kept;              /* Up to here it was all in the log of the node that goes on. */
} annals[EPOCHS_MAX + 1];       /* By epoch. */
static uint32_t newest;

/* Groups that somebody took offline and nobody has asked to come back since:
 * known from the calls alone, whatever the state says. */
struct told_offline {
    uint64_t group, index;
    struct told_offline *next;
};
static struct told_offline *told_offline;

/* ------------------------------------------------------------------- messages */

void trace(int level, const char *format, ...)
{
    va_list args;

    if (sim.trace < level)
        return;
    printf("%8.3f ", (double)sim.now_ns / 1e6);
    va_start(args, format);
    vprintf(format, args);
    va_end(args);
    putchar('\n');
}

void fail(const char *format, ...)
{
    va_list args;

    if (sim.failed)
        return;
    sim.failed = true;
    va_start(args, format);
    vsnprintf(sim.failure, sizeof sim.failure, format, args);
    va_end(args);
    trace(1, "FAILED: %s", sim.failure);
}

/* -------------------------------------------------------------------- judging */

static bool is_refusal(uint32_t code)
{
    return code != 0 && code != ERROR_IO_PENDING && code != ERROR_CLUSTER_GROUP_QUEUED &&
           code != ERROR_RESOURCE_PROPERTIES_STORED;
}

static bool is_wanted(const struct resource *r)
{
    return r->persistent < 0 ? r->group->persistent_online : r->persistent == 1;
}

static struct told_offline **find_told(uint64_t group)
{
    struct told_offline **at = &told_offline;

    while (*at != NULL && (*at)->group != group)
        at = &(*at)->next;
    return at;
}

static void forget_told(uint64_t group)
{
    struct told_offline **at = find_told(group), *t = *at;

    if (t == NULL)
        return;
    *at = t->next;
    free(t);
}

/* Follow what clients were promised. Flag 1 of an offline call ignores locks;
 * others may mean that nothing is to be remembered. */
static void note_promise_for(const struct cluster *c, const struct command *cmd, const char *name)
{
    const struct group *g = cluster_group_by_name(c, name);
    const struct resource *r = cluster_resource_by_name(c, name);
    struct told_offline *t;

    if (cmd->kind == COMMAND_RESOURCE_ONLINE && r != NULL)
        forget_told(r->group->id);
    if (cmd->kind == COMMAND_RESOURCE_MOVE && r != NULL)
        forget_told(r->group->id);
    if (cmd->kind == COMMAND_RESOURCE_SET && cmd->settings.persistent == PERSISTENT_ONLINE &&
        r != NULL)
        forget_told(r->group->id);
    if (cmd->kind == COMMAND_GROUP_SET && cmd->settings.persistent == PERSISTENT_ONLINE &&
        g != NULL)
        forget_told(g->id);
    /* To cancel an offline takes back what it said. */
    if ((cmd->kind == COMMAND_GROUP_ONLINE || cmd->kind == COMMAND_GROUP_CANCEL) && g != NULL)
        forget_told(g->id);
    if (cmd->kind != COMMAND_GROUP_OFFLINE || g == NULL || (cmd->operate.flags & ~1u) != 0)
        return;
    forget_told(g->id);
    t = malloc(sizeof *t);
    *t = (struct told_offline){g->id, cluster_index(c), told_offline};
    told_offline = t;
}

/* A call for a set is a call for each member. */
static void note_promise(const struct cluster *c, const struct command *cmd)
{
    const struct group *g = cluster_group_by_name(c, cmd->name);
    const struct resource *r = cluster_resource_by_name(c, cmd->name);

    note_promise_for(c, cmd, cmd->name);
    for (unsigned i = 0; g != NULL && i < g->member_count; i++)
        note_promise_for(c, cmd, g->members[i]->name);
    for (unsigned i = 0; r != NULL && i < r->group->member_count; i++)
        note_promise_for(c, cmd, clone_instance_in_member(r, r->group->members[i])->name);
}

/* The operation of a set has failed or was cancelled, which takes back what it said to members. */
static void note_undone_set(const struct group *set)
{
    for (unsigned i = 0; set != NULL && i < set->member_count; i++)
        forget_told(set->members[i]->id);
}

static void judge_promise(const struct resource *r, const struct event *e)
{
    const struct told_offline *t = *find_told(r->group->id);

    if (t != NULL && e->to == RESOURCE_ONLINE_PENDING)
        fail("[%" PRIu64 "] %s is started, and its group was taken offline by [%" PRIu64 "]",
             e->index, r->name, t->index);
}

/* The monitor has refused a stop, because the handler had locked the resource or its copy. */
static void judge_late_lock(const struct resource *r, const struct event *e)
{
    const struct resource *holder = resource_is_promotion(r) ? promotion_target_instance(r) : r;

    if (!truth_has_locked(holder->id, e->node))
        fail("[%" PRIu64 "] %s stays for a lock that its handler has not taken", e->index, r->name);
}

/* A resource has stayed online, or has ended by itself. */
static void judge_outcome(const struct cluster *c, const struct resource *r, const struct event *e)
{
    bool stays = e->cause == CAUSE_STAYED_ONLINE;

    if (stays && e->code == ERROR_CLUSTER_RESOURCE_LOCKED_STATUS)
        judge_late_lock(r, e);
    else if (!truth_has_said(r->id, e->node, stays ? HANDLER_STAYS_ONLINE : HANDLER_ENDED))
        fail("[%" PRIu64 "] %s: %s, without its handler's word", e->index, r->name,
             cause_name(e->cause));
    if (stays && cluster_node(c, e->node)->leaving)
        fail("[%" PRIu64 "] %s stays on n%u, which is about to stop", e->index, r->name, e->node);
    if (stays) /* The offline has failed, and what it said is taken back. */
        forget_told(r->group->id);
}

/* A resource starts only on a possible owner that has its type. */
static void judge_owner(const struct cluster *c, const struct command *cmd, const struct event *e)
{
    const struct resource *r = cluster_resource(c, e->id);

    if (r == NULL || e->from == e->to || e->to != RESOURCE_ONLINE_PENDING ||
        r->state != RESOURCE_ONLINE_PENDING || r->group->owner != e->node)
        return;
    bool may_own = r->possible == NULL;
    for (unsigned i = 0; !may_own && i < r->possible_count; i++)
        may_own = r->possible[i] == e->node;
    /* A start may have fallen due just before the node said that the type is gone. */
    if (!may_own ||
        (cmd->kind != COMMAND_NODE_TYPES && !node_has_type(cluster_node(c, e->node), r->type)))
        fail("[%" PRIu64 "] %s is started on n%u, which may not own it", e->index, r->name,
             e->node);
}

static void judge_maintenance(const struct cluster *c, const struct command *cmd,
                              const struct event *e)
{
    const struct resource *r = cluster_resource(c, e->id);

    if (r == NULL || !cluster_maintenance(c)->on || cmd->kind == COMMAND_CLUSTER_MAINTENANCE)
        return;
    if (r->verdict.index == e->index && r->verdict.cause == e->cause && e->from == e->to &&
        is_unexcused(EXCUSE_RESTART_AFTER_LEASE,
                     e->cause == CAUSE_FAILOVER || e->cause == CAUSE_RESTART,
                     e->cause == CAUSE_RESTART && e->code == ERROR_CLUSTER_NODE_DOWN))
        fail("[%" PRIu64 "] %s is recovered in maintenance", e->index, e->name);
    if (e->command == COMMAND_NODE_DOWN && e->cause == cmd->node_down.cause &&
        e->to == RESOURCE_ONLINE_PENDING && r->group->operation.id == e->index)
        fail("[%" PRIu64 "] %s fails over in maintenance", e->index, e->name);
}

static void judge_resource(const struct cluster *c, const struct event *e)
{
    const struct resource *r = cluster_resource(c, e->id);

    if (r == NULL || e->from == e->to || e->cause == CAUSE_PROBE) /* A probe starts nothing. */
        return;
    if ((e->cause == CAUSE_STAYED_ONLINE && e->to == RESOURCE_ONLINE) ||
        e->cause == CAUSE_ENDED_ITSELF)
        judge_outcome(c, r, e);
    judge_promise(r, e);
    /* One that was started without being wanted from now on (flag 2) comes back
     * after its provider has failed: it is not started anew. */
    if (e->to == RESOURCE_ONLINE_PENDING && e->cause != CAUSE_REQUESTED_ONLINE &&
        is_unexcused(EXCUSE_TEMPORARY_DEPENDENT, !is_wanted(r),
                     e->cause == CAUSE_PROVIDER_FAILED || e->cause == CAUSE_PROVIDER_ENDED))
        fail("[%" PRIu64 "] %s is started though it is wanted offline, cause %s", e->index, r->name,
             cause_name(e->cause));
    if ((e->to == RESOURCE_OFFLINE || e->to == RESOURCE_FAILED) &&
        (e->cause == CAUSE_REPORTED || e->cause == CAUSE_FAILED || e->cause == CAUSE_ENDED_ITSELF ||
         e->cause == CAUSE_NOT_RUNNING) &&
        truth_runs(r->id, r->group->owner))
        fail("[%" PRIu64 "] %s is reported as ended on n%u, and runs there", e->index, r->name,
             r->group->owner);
}

/* A node is declared dead: on its own clock, too, its lease must be over. */
static void judge_death(const struct command *cmd)
{
    const struct machine *m = host_of(cmd->node_down.node);

    if (cmd->node_down.cause == CAUSE_NODE_STOPPED) {
        if (truth_runs_anything(cmd->node_down.node))
            fail("n%u says that it has stopped, and something still runs there",
                 cmd->node_down.node);
        return;
    }
    if (m != NULL)
        oracle_note_expiry(m, cmd->node_down.incarnation);
    if (m == NULL || m->monitor == NULL || m->lease_incarnation != cmd->node_down.incarnation)
        return;
    uint64_t now_ms = machine_boot_ns(m) / MS;
    if (now_ms < m->lease_deadline_ms)
        fail("n%u is declared down %" PRIu64 " ms before its lease ends", cmd->node_down.node,
             m->lease_deadline_ms - now_ms);
}

static void judge_life(const struct command *cmd)
{
    if (truth_runs_under_lease(cmd->node_up.node))
        fail("n%u begins a new life while something of an old one runs", cmd->node_up.node);
}

/* After it less may be wanted than before. */
static bool takes_back(enum command_kind kind)
{
    return kind == COMMAND_GROUP_OFFLINE || kind == COMMAND_GROUP_CANCEL ||
           kind == COMMAND_RESOURCE_OFFLINE || kind == COMMAND_RESOURCE_MOVE ||
           kind == COMMAND_GROUP_SET || kind == COMMAND_RESOURCE_SET;
}

/* Which machine each node is on, and whose folder is of no use any more. */
static void follow_members(const struct cluster *c, const struct command *cmd)
{
    const struct node *n;

    /* A leader evicts a displaced founder by its id: that machine has a new folder by then. */
    if (cmd->kind == COMMAND_NODE_EVICT && (cmd->evict.founder == 0 || cmd->name != NULL)) {
        struct machine *m = cmd->name == NULL ? NULL : machine_of((uint32_t)atoi(cmd->name + 1));
        if (m == NULL) {
            fail("%s is evicted, and there is no such machine", cmd->name);
            return;
        }
        m->evicted = true;
        m->evicted_ns = sim.now_ns;
    }
    if (cmd->kind != COMMAND_NODE_JOIN)
        return;
    n = cluster_node_by_name(c, cmd->name);
    if (n->id >= NODE_IDS_MAX)
        fail("more nodes have joined than the simulation has room for");
    else
        sim.hosts[n->id] = (uint8_t)atoi(n->name + 1);
    /* Its folder was new when the node before it was evicted, which had never come up. */
    machine_of((uint32_t)atoi(n->name + 1))->evicted = false;
}

static void judge(const struct cluster *c, const struct command *cmd, const struct reply *reply,
                  bool may_change, bool changed)
{
    const char *fault = verify_cluster_and_caches(c);
    uint64_t index = cluster_index(c);

    if (fault != NULL) /* Unlike an abort, this lets the trace show the command's events. */
        fail("[%" PRIu64 "] this must hold: %s", index, fault);
    oracle_judge_awake(c, changed);
    dependencies_judge(c);
    truth_judge_continuing(c);
    file_server_follow(c);
    if (reply->code == 0 && reply->index == index)
        follow_members(c, cmd);
    if (is_refusal(reply->code) && !may_change && changed)
        fail("[%" PRIu64 "] %s was refused with %u and changed something", index,
             command_kind_name(cmd->kind), reply->code);
    oracle_judge_once(index, cmd, reply, changed && !may_change);
    if (!is_refusal(reply->code) && reply->index == index)
        note_promise(c, cmd);
    if ((cmd->kind == COMMAND_RESOURCE_MOVE || cmd->kind == COMMAND_GROUP_RENAME) &&
        reply->code == 0)
        truth_regroup(c);
    if (cmd->kind == COMMAND_GROUP_DELETE && reply->code == 0 && reply->index == index)
        truth_on_group_deleted(cmd->name);
    for (const struct group *set = NULL; (set = cluster_next_set(c, set)) != NULL;)
        if (set->operation.stayed || set->operation.cancelled)
            note_undone_set(set);
    /* A command that also ends the set's operation has the set's event after those of members. */
    for (unsigned i = 0; i < cluster_change_count(c); i++) {
        const struct event *e = cluster_change(c, i);

        if (e->object == OBJECT_GROUP &&
            (e->cause == CAUSE_STAYED_ONLINE || e->code == ERROR_CANCELLED))
            note_undone_set(cluster_group(c, e->id));
    }
    for (unsigned i = 0; i < cluster_change_count(c); i++) {
        const struct event *e = cluster_change(c, i);
        /* What fell due just before the call was still wanted then. */
        if (takes_back(cmd->kind) && e->command == COMMAND_TICK)
            continue;
        /* A provider's offline fails, too, if a dependent refuses to stop. */
        if (e->object == OBJECT_GROUP && e->cause == CAUSE_STAYED_ONLINE && e->code != 0)
            forget_told(e->id);
        if (e->cause == CAUSE_FENCING_BEGUN && cmd->kind == COMMAND_NODE_DOWN &&
            cluster_is_released(c))
            fail("[%" PRIu64 "] %s is fenced although the services are released", e->index,
                 e->name);
        if (e->object == OBJECT_RESOURCE) {
            judge_resource(c, e);
            judge_maintenance(c, cmd, e);
            judge_owner(c, cmd, e);
        }
    }
    if (cmd->kind == COMMAND_NODE_DOWN && reply->code == 0) {
        truth_on_node_down(cmd->node_down.node, index);
        judge_death(cmd);
    }
    if (cmd->kind == COMMAND_NODE_UP && reply->code == 0 && reply->index == index)
        judge_life(cmd);
}

static void remember(struct annals *a, uint64_t index, const struct record *r)
{
    if (index >= a->room) {
        a->room = a->room == 0 ? 4096 : 2 * a->room;
        a->records = realloc(a->records, a->room * sizeof *a->records);
    }
    a->records[index] = *r;
    a->last = index;
}

static void compare(const struct annals *a, const struct cluster *c, const struct command *cmd,
                    const struct reply *reply, uint64_t digest)
{
    uint64_t index = cluster_index(c);
    const struct record *r = &a->records[index];

    if (cmd->kind != r->kind || cmd->client != r->client || cmd->seq != r->seq)
        fail("[%" PRIu64 "] %s applies %s of c%" PRIu64 ", elsewhere it is %s of c%" PRIu64, index,
             sim.current->machine->name, command_kind_name(cmd->kind), cmd->client,
             command_kind_name(r->kind), r->client);
    else if (reply->code != r->code || digest != r->digest)
        fail("[%" PRIu64 "] %s on %s: code %u, digest %" PRIx64 "; elsewhere %u, %" PRIx64, index,
             command_kind_name(cmd->kind), sim.current->machine->name, reply->code, digest, r->code,
             r->digest);
}

/* --------------------------------------------------------------------- epochs */

/* The calls of clients that this epoch knows of. */
static void recall_calls(const struct annals *a)
{
    oracle_forget_calls();
    oracle_forget_keys();
    for (uint64_t i = 1; i <= a->last; i++) {
        const struct record *r = &a->records[i];
        struct command cmd = {.client = r->client, .seq = r->seq};
        struct reply reply = {.code = r->code, .index = r->reply_index};
        oracle_judge_once(i, &cmd, &reply, false);
    }
}

/* What was done in the former epoch from `index` on is lost: nobody is held to it. */
static void forget_since(const struct annals *a, uint64_t index)
{
    for (struct told_offline **at = &told_offline; *at != NULL;) {
        struct told_offline *t = *at;
        if (t->index < index) {
            at = &t->next;
            continue;
        }
        *at = t->next;
        free(t);
    }
    recall_calls(a);
    oracle_forget_fencing();
    oracle_forget_level();
    oracle_forget_leaving();
    oracle_forget_keys();
}

/* The first command of this epoch that stands in the log after a snapshot, or at the beginning:
 * what is before it can only be what was. */
static void inherit_before(struct annals *a, uint64_t index)
{
    const struct annals *former = a - 1;

    if (index > former->last + 1)
        fail("epoch %u begins after [%" PRIu64 "], which nobody has seen", newest, index - 1);
    for (uint64_t i = a->last + 1; i < index && i <= former->last; i++)
        remember(a, i, &former->records[i]);
}

/* True if the former epoch has done the very same. */
static bool is_inherited(struct annals *a, uint64_t index, const struct record *r)
{
    const struct annals *former = a - 1;

    if (!a->inherits)
        return false;
    if (index <= former->last) {
        const struct record *theirs = &former->records[index];
        if (theirs->digest == r->digest && theirs->client == r->client && theirs->seq == r->seq &&
            theirs->code == r->code)
            return true;
    }
    a->inherits = false;
    a->acknowledged = former->acknowledged < index ? former->acknowledged : index - 1;
    trace(1,
          "---- epoch %u parts from the former one at [%" PRIu64 "], which went to [%" PRIu64 "]",
          newest, index, former->last);
    if (excuse(EXCUSE_LOST_CHANGES, index <= former->last))
        forget_since(a, index);
    return false;
}

void oracle_on_confirm(uint64_t index)
{
    annals[newest + 1].kept = index;
}

void oracle_on_alone(const struct machine *survivor, uint32_t epoch)
{
    if (epoch <= newest)
        return; /* Begun again after a crash. */
    if (epoch != newest + 1 || epoch > EPOCHS_MAX) {
        fail("%s begins epoch %u after %u", survivor->name, epoch, newest);
        return;
    }
    newest = epoch;
    oracle_forget_outcomes();
    oracle_forget_operations();
    planned_stops_forget();
    annals[epoch].inherits = true;
    for (uint32_t id = 1; id <= sim.profile.machines; id++) {
        struct machine *m = &sim.machines[id];
        m->left_behind = m->evicted = m != survivor && !machine_asks_to_join(m);
        m->evicted_ns = sim.now_ns;
    }
}

/* What the node had that goes on is in the new epoch. */
static void judge_recovery(const struct annals *a, uint64_t index, const struct command *cmd)
{
    if (cmd->kind != COMMAND_CLUSTER_RECOVER)
        return;
    if (index <= a->kept)
        fail("[%" PRIu64 "] begins epoch %u, and the log had gone to [%" PRIu64 "]", index, newest,
             a->kept);
    oracle_forget_fencing();
}

uint32_t oracle_epoch(void)
{
    return newest;
}

bool oracle_is_current(const struct machine *m)
{
    return m->daemon != NULL && m->daemon->daemon != NULL &&
           m->daemon->daemon->recovery.epoch == newest;
}

/* ------------------------------------------------------------------- commands */

/* Apply a command that no node has applied yet, after the oracles have seen the state. */
static void apply_first(struct cluster *c, uint64_t stamp_ms, const struct command *cmd,
                        bool is_due, struct reply *ret, rules_apply *apply)
{
    struct cluster *unlocked = oracle_copy_without_locks(c, cmd, is_due);

    oracle_before_fencing(c);
    planned_stops_prepare(c);
    oracle_before_locks(c);
    oracle_before_operations(c, cmd);
    if (unlocked != NULL)
        __real_cluster_apply(unlocked, stamp_ms, cmd, ret);
    if (apply(c, stamp_ms, cmd, ret) && unlocked != NULL)
        oracle_compare_without_locks(c, unlocked);
    cluster_free(unlocked);
}

static void first_applied(struct annals *a, const struct cluster *c, const struct command *cmd,
                          const struct reply *reply, bool is_due, bool changed)
{
    uint64_t index = cluster_index(c);
    bool is_accepted = reply->index == index && !is_refusal(reply->code);

    if (cmd->kind == COMMAND_PULSE)
        moment_on_pulse(sim.current->machine);
    judge_recovery(a, index, cmd);
    judge(c, cmd, reply, is_due, changed);
    oracle_judge_level(c, cmd, reply->code);
    oracle_judge_leaving(c);
    oracle_judge_promotions(c, is_due);
    planned_stops_follow(c, cmd, is_accepted);
    oracle_judge_locks(c, cmd, is_accepted);
    oracle_follow_wanted(c, cmd, is_accepted);
    oracle_judge_operations(c, cmd, reply, is_accepted);
    oracle_judge_outcomes(c, cmd, reply);
    oracle_note_keys(c);
    oracle_judge_death(c, cmd, reply->code);
    oracle_judge_fencing(c, cmd, reply->index == index ? reply->code : ERROR_ALREADY_EXISTS,
                         is_due);
}

/* One that has lost its majority, and whom the cluster has left behind, may still find another
 * one that has: only its copies are compared. */
void oracle_watch(struct cluster *c, uint64_t stamp_ms, const struct command *cmd,
                  struct reply *ret, rules_apply *apply)
{
    struct annals *a = &annals[sim.current->daemon->recovery.epoch];
    uint64_t index = cluster_index(c) + 1;
    uint64_t stamp = stamp_ms > cluster_now_ms(c) ? stamp_ms : cluster_now_ms(c);
    const char *other = command_other(cmd);
    /* A step back, or a gap that postpones the locks, is no doing of the command's. */
    bool turns = stamp - stamp_ms > CLOCK_SETBACK_MS ||
                 stamp - cluster_now_ms(c) > clock_gap_threshold_ms(c);
    bool is_due = cluster_next_deadline(c) <= stamp || turns;

    if (a->inherits)
        inherit_before(a, index);
    bool first = index > a->last, current = a == &annals[newest];
    uint64_t before = first ? cluster_objects_digest(c) : 0;
    bool may = oracle_may_change(c, cmd);
    uint32_t counter = oracle_counter(c);
    struct edit_watch edit;

    if (first)
        oracle_before_edit(c, cmd, &edit);
    oracle_judge_reader(c);
    if (first && current)
        apply_first(c, stamp_ms, cmd, is_due, ret, apply);
    else
        apply(c, stamp_ms, cmd, ret);
    if (index != cluster_index(c))
        fail("the index went from %" PRIu64 " to %" PRIu64, index - 1, cluster_index(c));
    /* sim-state has no other replica to compare a digest with. */
    const struct record r = {.digest = scenarios_are_played() ? 0 : cluster_digest(c),
                             .client = cmd->client,
                             .seq = cmd->seq,
                             .kind = cmd->kind,
                             .code = ret->code,
                             .reply_index = ret->index};
    if (!first) {
        compare(a, c, cmd, ret, r.digest);
        if (current)
            oracle_compare_outcomes(c);
        return;
    }
    trace(cmd->kind == COMMAND_PULSE || cmd->kind == COMMAND_TICK ? 2 : 1,
          "%s [%" PRIu64 "]%s %s %s%s%s node %u: %u", sim.current->machine->name, index,
          current ? "" : " of a former epoch", command_kind_name(cmd->kind),
          cmd->name != NULL ? cmd->name : "", other != NULL ? " " : "", other != NULL ? other : "",
          command_node(cmd), ret->code);
    if (!current && !sim.divided) {
        sim.divided = true;
        trace(1, "---- a former epoch goes on");
    }
    if (a == &annals[1])
        commands_note(stamp_ms, cmd);
    bool changed = cluster_objects_digest(c) != before;

    oracle_judge_access(c, cmd, ret, may, !is_due && changed);
    oracle_judge_edit(c, cmd, ret, &edit);
    oracle_judge_attributes(c, cmd, ret);
    oracle_judge_registry(c, cmd, ret, counter);
    bool inherited = is_inherited(a, index, &r);
    remember(a, index, &r);
    if (!inherited && current)
        first_applied(a, c, cmd, ret, is_due, changed);
}

void oracle_watch_take_over(struct cluster *c, rules_apply *take_over)
{
    struct annals *a = &annals[sim.current->daemon->recovery.epoch];
    const struct command tick = {.kind = COMMAND_TICK};
    struct reply reply;

    if (a->taken_over_digest == 0 && a == &annals[newest] && !a->inherits) {
        trace(1, "---- %s is the first to take over from the sealed rules",
              sim.current->machine->name);
        apply_first(c, cluster_now_ms(c), &tick, true, &reply, take_over);
        first_applied(a, c, &tick, &reply, true, true);
        oracle_judge_awake_now(c);
        at_switch_fire();
    } else {
        take_over(c, cluster_now_ms(c), &tick, &reply);
    }
    if (a->taken_over_digest != 0 && a->taken_over_digest != cluster_digest(c))
        fail("[%" PRIu64 "] %s has another digest than the others after the take-over",
             cluster_index(c), sim.current->machine->name);
    a->taken_over_digest = cluster_digest(c);
}

/* --------------------------------------------------------------------- clients */

void oracle_on_reply(uint32_t epoch, uint64_t client, uint64_t seq, const struct reply *reply)
{
    struct annals *a = &annals[epoch];
    const struct record *r = &a->records[reply->index];

    if (reply->index > a->acknowledged)
        a->acknowledged = reply->index;
    if (reply->index == 0 && reply->code != 0)
        return; /* Turned away before it was looked at. */
    if (reply->index > a->last || r->client != client || r->seq != seq || r->code != reply->code)
        fail("c%" PRIu64 " was told that its call %" PRIu64 " is index %" PRIu64
             " with code %u, and it is not",
             client, seq, reply->index, reply->code);
}

void oracle_on_read(uint32_t epoch, uint64_t index)
{
    struct annals *a = &annals[epoch];

    if (index > a->acknowledged)
        a->acknowledged = index;
}

uint64_t oracle_acknowledged(uint32_t epoch)
{
    return annals[epoch].acknowledged;
}

uint64_t oracle_index(void)
{
    return annals[newest].last;
}

void oracle_init(void)
{
    memset(annals, 0, sizeof annals);
    newest = 1;
    file_server_init();
    oracle_forget_fencing();
    oracle_forget_level();
    oracle_forget_leaving();
    oracle_forget_keys();
    oracle_forget_calls();
}

void oracle_release(void)
{
    oracle_forget_outcomes();
    oracle_forget_operations();
    planned_stops_forget();
    dependencies_forget();
    oracle_forget_wanted();
    while (told_offline != NULL)
        forget_told(told_offline->group);
    for (uint32_t e = 0; e <= EPOCHS_MAX; e++)
        free(annals[e].records);
    memset(annals, 0, sizeof annals);
    oracle_forget_calls();
}
