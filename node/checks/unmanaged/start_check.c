#include "node/checks/unmanaged/start_check.h"

#include <stdlib.h>

#include "base/error.h"
#include "base/memory.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/resources/claim.h"
#include "node/checks/holders.h"
#include "node/checks/unmanaged/search.h"
#include "node/checks/unmanaged/unmanaged.h"
#include "node/replica/replica.h"
#include "node/services/executor/executor.h"

/* Starts that are checked together, so that a large failover needs few searches. */
struct batch {
    struct start_check *check;
    struct start {
        uint64_t resource, operation;
    } *starts;
    unsigned count;
};

struct start_check {
    struct standby_config config;
    struct standby *standby;
    struct executor *executor;
    uv_timer_t timer;
    struct batch waiting;
    bool is_closing;
};

/* The call has searched, and has checked the nodes that were lost then, unless its caller has taken
 * the risk. It has not checked a retry or restart that falls into its operation. */
static bool is_started_by_call(const struct resource *r)
{
    const struct operation *op = &r->group->operation;

    return operation_runs(op) && r->why.cause == op->cause &&
           (op->cause == CAUSE_REQUESTED_ONLINE || op->cause == CAUSE_REQUESTED_MOVE);
}

/* A guest that is being moved may be paused until this start, and libvirt refuses other starts. */
static bool needs_fresh_search(const struct resource *r)
{
    return type_is_storage(r->type) || r->why.cause == CAUSE_RETRY ||
           r->why.cause == CAUSE_EARLY_RETRY ||
           (type_is_virtual_machine(r->type) && r->group->operation.kind != OPERATION_MOVE);
}

/* A node of this machine sees the very instance that the start would take over. A node that is
 * shutting down may be gone before it answers. */
static bool node_must_be_asked(const struct start_check *k, const struct resource *r,
                               const struct node *n)
{
    const struct cluster *c = replica_cluster(k->config.replica);
    const struct check_results *periodic = check_record_list(k->config.record, CHECK_UNMANAGED);

    if (k->standby == nullptr || is_started_by_call(r) || !unmanaged_is_sought_on(r, n) ||
        n->life.boot == cluster_node(c, k->config.self)->life.boot)
        return false;
    /* If the service runs here, too, as after a boot of all nodes, the start makes no further
     * instance, and lets the other nodes stop theirs. They stop no disk or guest. */
    if (check_results_find(periodic, k->config.self, r->id) != nullptr &&
        !type_is_storage(r->type) && !type_is_virtual_machine(r->type))
        return false;
    return check_results_find(periodic, n->id, r->id) != nullptr ||
           (needs_fresh_search(r) && !n->leaving);
}

/* Returns NULL if the start has been called off. */
static const struct resource *find_resource_of(const struct start_check *k, struct start s)
{
    const struct resource *r = cluster_resource(replica_cluster(k->config.replica), s.resource);

    return r != nullptr && r->operation == s.operation && r->state == RESOURCE_ONLINE_PENDING
               ? r
               : nullptr;
}

static void on_searched(const struct check_results *findings, void *data)
{
    struct batch *b = data;
    const struct start_check *k = b->check;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    for (unsigned i = 0; i < b->count && !k->is_closing; i++) {
        const struct resource *r = find_resource_of(k, b->starts[i]);
        struct unmanaged_places places;

        if (r == nullptr)
            continue;
        unmanaged_find_places(replica_cluster(k->config.replica), findings, r, 0, &places);
        executor_finish_start_check(
            k->executor, r, REPORT_CANNOT_ONLINE_HERE,
            places.count == 0
                ? nullptr
                : arena_printf(&a,
                               "it runs on %s outside the cluster's control, so a start here would "
                               "make it run twice: stop it there",
                               places.nodes[0]->name));
    }
    free(b->starts);
    free(b);
}

/* Add the nodes that must be asked for `r` to `order`, and return whether there is one. */
static bool add_nodes(const struct start_check *k, const struct resource *r,
                      struct search_order *order)
{
    const struct cluster *c = replica_cluster(k->config.replica);
    bool has_any = false;

    for (const struct node *n = nullptr; (n = cluster_next_node(c, n)) != nullptr;) {
        if (!node_must_be_asked(k, r, n))
            continue;
        has_any = true;
        if (!node_list_contains(n->id, order->nodes, order->node_count))
            order->nodes[order->node_count++] = n->id;
    }
    return has_any;
}

static void check_waiting_starts(uv_timer_t *timer)
{
    struct start_check *k = timer->data;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const struct holders *holders = holders_list(replica_cluster(k->config.replica), &a);
    const struct resource **sought = arena_alloc(&a, k->waiting.count * sizeof(struct resource *));
    struct search_order order = {.peers = k->config.peers,
                                 .periodic = check_record_list(k->config.record, CHECK_UNMANAGED),
                                 .resources = sought,
                                 .limit_ms = SEARCH_PATIENCE_MS};
    struct batch *b = xmalloc(sizeof *b);

    *b = k->waiting;
    k->waiting = (struct batch){.check = k};
    for (unsigned i = 0; i < b->count; i++) {
        const struct resource *r = find_resource_of(k, b->starts[i]);

        if (r == nullptr)
            continue;
        const char *holder =
            holders_find(holders, r, is_started_by_call(r) ? r->group->operation.id : 0, &a);
        if (holder == nullptr && add_nodes(k, r, &order)) {
            b->starts[order.resource_count] = b->starts[i];
            sought[order.resource_count++] = r;
            continue;
        }
        executor_finish_start_check(k->executor, r, REPORT_CANNOT_ONLINE_ANYWHERE, holder);
    }
    b->count = order.resource_count;
    if (b->count > 0)
        search_on_nodes(&order, on_searched, b);
    else
        on_searched(nullptr, b);
}

static bool begin_check(const struct resource *r, void *data)
{
    struct start_check *k = data;
    struct batch *b = &k->waiting;

    if (claim_property(r->type) == nullptr && !add_nodes(k, r, &(struct search_order){0}))
        return false;
    b->starts = xrealloc(b->starts, (b->count + 1) * sizeof *b->starts);
    b->starts[b->count++] = (struct start){r->id, r->operation};
    if (!k->is_closing)
        uv_timer_start(&k->timer, check_waiting_starts, 0, 0);
    return true;
}

struct start_check *start_check_open(const struct standby_config *config, struct standby *standby,
                                     struct executor *executor)
{
    struct start_check *k = xmalloc(sizeof *k);

    *k = (struct start_check){
        .config = *config, .standby = standby, .executor = executor, .waiting.check = k};
    uv_timer_init(config->loop, &k->timer);
    k->timer.data = k;
    executor_set_start_check(executor, begin_check, k);
    return k;
}

void start_check_close(struct start_check *k)
{
    k->is_closing = true;
    uv_close((uv_handle_t *)&k->timer, nullptr);
}

void start_check_free(struct start_check *k)
{
    free(k->waiting.starts);
    free(k);
}
