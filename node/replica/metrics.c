#include "node/replica/metrics.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <uthash.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/counters.h"
#include "base/histogram.h"
#include "base/memory.h"
#include "net/rpc/rpc.h"

#define MS(ms) ((uint64_t)(ms) * 1000)
#define PERCENT(percent) ((uint64_t)(percent) * 10000)

/* Buckets for the lease time left at renewal. The fine steps cover the timing profiles `fast` and
 * `default`; [timing] allows leases of up to ten minutes. */
static const struct histogram_scale margin_scale = {
    {MS(25), MS(50), MS(100), MS(250), MS(400), MS(500), MS(600), MS(750), MS(1000), MS(1250),
     MS(1500), MS(1750), MS(2500), MS(5000), MS(10000), MS(20000), MS(60000), MS(180000),
     MS(600000)}};
/* Buckets for the fraction of the lease left at renewal: one alert rule fits all lengths. */
static const struct histogram_scale share_scale = {
    {PERCENT(5), PERCENT(10), PERCENT(25), PERCENT(50), PERCENT(75), PERCENT(90)}};

/* Buckets for a group's downtime: from the move of a floating IP to a database's crash recovery. */
static const struct histogram_scale away_scale = {{MS(100), MS(500), MS(1000), MS(2500), MS(5000),
                                                   MS(10000), MS(30000), MS(60000), MS(300000),
                                                   MS(1800000)}};

/* Causes of group downtime. Each has a histogram from the start, even if empty, or Prometheus would
 * miss its first increase. */
enum away { AWAY_OTHER, AWAY_NODE, AWAY_FAILURE, AWAY_MOVE, AWAY_RESTART, AWAY_COUNT };
static const char *const away_names[AWAY_COUNT] = {"other", "node", "failure", "move", "restart"};

/* ------------------------------------------------------------------- counts */

struct group_counts {
    uint64_t id;
    uint32_t owner; /* The group's node at its last event; 0: no event yet. */
    uint64_t failovers;
    struct counters moves; /* Number of the group's moves, for each cause. */
    UT_hash_handle hh;
};

struct resource_counts {
    uint64_t id;
    uint64_t restarts;
    UT_hash_handle hh;
};

struct method_counts {
    const char *name;
    struct counters answers; /* Number of answers, for each result code. */
    UT_hash_handle hh;
};

struct metrics {
    uint32_t self;
    uint64_t started_ms; /* Wall-clock time. */
    struct histogram margin, share, away[AWAY_COUNT];
    uint64_t expiries[CAUSE_COUNT];
    unsigned suspended;
    uint64_t suspensions, suspended_ms, suspended_since_ms;
    enum cause suspension_cause;
    uint64_t expired_ms; /* When the lease last expired. */
    uint32_t leader;     /* The last known Raft leader. */
    uint64_t term;       /* The Raft term of the last known leader. */
    uint64_t leader_changes;
    struct group_counts *groups;
    struct resource_counts *resources;
    struct method_counts *methods;
};

struct metrics *metrics_new(uint32_t self)
{
    struct metrics *m = xcalloc(1, sizeof *m);

    m->self = self;
    m->started_ms = clock_wall_ms();
    m->margin.scale = &margin_scale;
    m->share.scale = &share_scale;
    for (unsigned i = 0; i < AWAY_COUNT; i++)
        m->away[i].scale = &away_scale;
    return m;
}

/* Free `item` and its successors in a uthash table. `handle` is the offset of their `hh`. */
static void free_items(void *item, size_t handle)
{
    while (item != NULL) {
        void *next = ((UT_hash_handle *)((char *)item + handle))->next;

        free(item);
        item = next;
    }
}

void metrics_free(struct metrics *m)
{
    if (m == NULL)
        return;
    struct metrics was = *m;
    HASH_CLEAR(hh, m->groups);
    HASH_CLEAR(hh, m->resources);
    HASH_CLEAR(hh, m->methods);
    free_items(was.groups, offsetof(struct group_counts, hh));
    free_items(was.resources, offsetof(struct resource_counts, hh));
    free_items(was.methods, offsetof(struct method_counts, hh));
    free(m);
}

/* ---------------------------------------------------------------- this node */

void metrics_on_renewal(struct metrics *m, uint64_t left_ms, uint32_t lease_ms)
{
    histogram_add(&m->margin, MS(left_ms));
    histogram_add(&m->share, PERCENT(100) * left_ms / lease_ms);
}

void metrics_on_lease_expiry(struct metrics *m, enum cause cause)
{
    assert(cause_is_lapse(cause));
    m->expiries[cause]++;
    m->suspension_cause = cause;
    m->expired_ms = clock_boot_ms();
}

void metrics_on_resources_suspended(struct metrics *m, unsigned count)
{
    /* A lease expiry at most this long ago counts as the cause of the resources' suspension. A
     * daemon that was frozen learns of the suspension late. */
    enum { SAME_EXPIRY_MS = 2000 };

    if (m->suspended == 0 && count > 0) {
        m->suspensions++;
        m->suspended_since_ms = clock_boot_ms();
        if (m->suspended_since_ms - m->expired_ms > SAME_EXPIRY_MS)
            m->suspension_cause = CAUSE_NONE;
    } else if (m->suspended > 0 && count == 0) {
        m->suspended_ms += clock_boot_ms() - m->suspended_since_ms;
    }
    m->suspended = count;
}

enum cause metrics_get_suspension_cause(const struct metrics *m)
{
    return m->suspension_cause;
}

void metrics_on_leadership(struct metrics *m, uint32_t leader, uint64_t term)
{
    if (leader == 0)
        return;
    m->leader_changes += m->leader != 0 && (leader != m->leader || term != m->term);
    m->leader = leader;
    m->term = term;
}

static void count_answer_code(uint32_t code, void *data)
{
    counters_add(data, code);
}

void metrics_on_request(struct metrics *m, const char *method, struct rpc_request *request)
{
    struct method_counts *counts;

    HASH_FIND_PTR(m->methods, &method, counts);
    if (counts == NULL) {
        counts = xcalloc(1, sizeof *counts);
        counts->name = method;
        HASH_ADD_PTR(m->methods, name, counts);
    }
    rpc_request_watch(request, count_answer_code, &counts->answers);
}

/* ----------------------------------------------------- groups and resources */

static struct group_counts *group_find(const struct metrics *m, uint64_t id)
{
    struct group_counts *g;

    HASH_FIND(hh, m->groups, &id, sizeof id, g);
    return g;
}

static struct group_counts *group_find_or_add(struct metrics *m, uint64_t id)
{
    struct group_counts *g = group_find(m, id);

    if (g == NULL) {
        g = xcalloc(1, sizeof *g);
        g->id = id;
        HASH_ADD(hh, m->groups, id, sizeof id, g);
    }
    return g;
}

static void remove_group_counters(struct metrics *m, struct group_counts *g)
{
    /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): it does not follow uthash's links. */
    HASH_DEL(m->groups, g);
    free(g);
}

static void remove_resource_counters(struct metrics *m, struct resource_counts *r)
{
    /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): it does not follow uthash's links. */
    HASH_DEL(m->resources, r);
    free(r);
}

static bool move_cause_is_failover(enum cause cause)
{
    switch (cause) {
    case CAUSE_FAILOVER:
    case CAUSE_SCORE_LOST:
    case CAUSE_DEAD_PORT:
    case CAUSE_CHECK_FAILED:
    case CAUSE_CANNOT_ONLINE_HERE:
    case CAUSE_NODE_LEASE_EXPIRED:
    case CAUSE_NODE_RESTARTED:
    case CAUSE_QUARANTINED:
    case CAUSE_RESILIENCY_ENDED:
    case CAUSE_FENCED:
    case CAUSE_FENCING_CONFIRMED:
    case CAUSE_ENDED:
        return true;
    default:
        return false;
    }
}

static void on_group_event(struct metrics *m, const struct cluster *c, const struct event *e,
                           bool live)
{
    struct group_counts *g = group_find_or_add(m, e->id);
    const struct group *now = cluster_group(c, e->id);

    if (now == NULL) {
        remove_group_counters(m, g);
        return;
    }
    if (live && g->owner != 0 && g->owner != e->node) {
        counters_add(&g->moves, e->cause);
        g->failovers += move_cause_is_failover(e->cause) && now->persistent_online;
    }
    g->owner = e->node;
}

static void on_resource_event(struct metrics *m, const struct event *e, bool live)
{
    bool restarts =
        live && e->to == RESOURCE_ONLINE_PENDING && e->from != e->to &&
        (e->cause == CAUSE_RESTART || e->cause == CAUSE_RETRY || e->cause == CAUSE_EARLY_RETRY);
    struct resource_counts *r;

    if (!restarts && e->cause != CAUSE_DELETED)
        return;
    HASH_FIND(hh, m->resources, &e->id, sizeof e->id, r);
    if (r == NULL && restarts && HASH_COUNT(m->resources) < METRICS_RESTARTED_MAX) {
        r = xcalloc(1, sizeof *r);
        r->id = e->id;
        HASH_ADD(hh, m->resources, id, sizeof r->id, r);
    }
    if (r != NULL && restarts)
        r->restarts++;
    else if (r != NULL)
        remove_resource_counters(m, r);
}

void metrics_on_group_back_online(struct metrics *m, enum story_kind kind, uint64_t away_ms)
{
    static const enum away causes[] = {
        [STORY_DEPARTURE] = AWAY_NODE, [STORY_LEASE_EXPIRY] = AWAY_NODE,
        [STORY_RECOVERY] = AWAY_NODE,  [STORY_FAILURE] = AWAY_FAILURE,
        [STORY_MOVE] = AWAY_MOVE,      [STORY_PAUSE] = AWAY_MOVE,
        [STORY_RESUME] = AWAY_MOVE,    [STORY_FAILBACK] = AWAY_MOVE,
        [STORY_GIVE_WAY] = AWAY_MOVE,  [STORY_RESTART] = AWAY_RESTART,
        [STORY_OUTAGE] = AWAY_NODE};

    histogram_add(&m->away[kind < COUNT(causes) ? causes[kind] : AWAY_OTHER], MS(away_ms));
}

void metrics_on_command(struct metrics *m, const struct cluster *c, bool live)
{
    unsigned count = cluster_change_count(c);

    for (unsigned i = 0; i < count; i++) {
        const struct event *e = cluster_change(c, i);

        if (e->object == OBJECT_GROUP)
            on_group_event(m, c, e, live);
        else if (e->object == OBJECT_RESOURCE)
            on_resource_event(m, e, live);
        else if (e->object == OBJECT_NODE && e->id == m->self && live && cause_is_lapse(e->cause))
            metrics_on_lease_expiry(m, e->cause);
    }
}

void metrics_on_snapshot_restored(struct metrics *m, const struct cluster *c)
{
    struct group_counts *g, *next_group;
    struct resource_counts *r, *next_resource;

    HASH_ITER(hh, m->groups, g, next_group)
    {
        if (cluster_group(c, g->id) == NULL)
            remove_group_counters(m, g);
    }
    HASH_ITER(hh, m->resources, r, next_resource)
    {
        if (cluster_resource(c, r->id) == NULL)
            remove_resource_counters(m, r);
    }
    for (const struct group *now = NULL; (now = cluster_next_group(c, now)) != NULL;)
        group_find_or_add(m, now->id)->owner = now->owner;
}

/* ------------------------------------------------------------------ writing */

static void write_cause(uint32_t cause, struct sink *s)
{
    sink_str(s, cause_name((enum cause)cause));
}

static void write_code(uint32_t code, struct sink *s)
{
    char text[16];

    snprintf(text, sizeof text, "%u", (unsigned)code);
    sink_str(s, text);
}

/* Write the lease expiry count of every cause, even 0, so that Prometheus sees the first rise. */
static void write_lease_expiries(const struct metrics *m, struct sink *s)
{
    sink_kv_map_begin(s, "lapses");
    for (enum cause cause = 0; cause < CAUSE_COUNT; cause++)
        if (cause_is_lapse(cause))
            sink_kv_uint(s, cause_name(cause), m->expiries[cause]);
    sink_end(s);
}

void metrics_write_node(const struct metrics *m, struct sink *s)
{
    sink_kv_uint(s, "started_ms", m->started_ms);
    sink_kv_uint(s, "cpu_ms", clock_cpu_ms());
    sink_str(s, "lease_margin");
    histogram_write(&m->margin, s);
    sink_str(s, "lease_share");
    histogram_write(&m->share, s);
    write_lease_expiries(m, s);
    sink_kv_uint(s, "suspended", m->suspended);
    sink_kv_uint(s, "suspensions", m->suspensions);
    sink_kv_uint(s, "suspended_ms", m->suspended_ms);
    sink_kv_map(s, "away", AWAY_COUNT);
    for (unsigned i = 0; i < AWAY_COUNT; i++) {
        sink_str(s, away_names[i]);
        histogram_write(&m->away[i], s);
    }
    sink_kv_uint(s, "leader_changes", m->leader_changes);
    sink_kv_map(s, "requests", HASH_COUNT(m->methods));
    for (const struct method_counts *c = m->methods; c != NULL; c = c->hh.next) {
        sink_str(s, c->name);
        counters_write(&c->answers, write_code, s);
    }
}

void metrics_write_group(const struct metrics *m, uint64_t id, struct sink *s)
{
    const struct group_counts *g = group_find(m, id);

    assert(g != NULL); /* An event or a snapshot has created each group's counters. */
    sink_kv_uint(s, "failovers", g->failovers);
    sink_str(s, "moves");
    counters_write(&g->moves, write_cause, s);
}

void metrics_write_restarts(const struct metrics *m, const struct cluster *c, struct sink *s)
{
    sink_map(s, HASH_COUNT(m->resources));
    for (const struct resource_counts *r = m->resources; r != NULL; r = r->hh.next)
        sink_kv_uint(s, cluster_resource(c, r->id)->name, r->restarts);
}
