/* Orders of the executor to the monitor. */
#include <string.h>

#include "base/bytes.h"
#include "groupmgr/state/management.h"
#include "groupmgr/state/next_stop.h"
#include "groupmgr/state/placement/group_dependencies.h"
#include "groupmgr/state/resources/disk_fencing.h"
#include "groupmgr/state/resources/guard.h"
#include "groupmgr/state/resources/held_guest.h"
#include "groupmgr/state/snapshot/state_paths.h"
#include "net/address.h"
#include "net/message.h"
#include "node/services/executor/executor_private.h"
#include "node/services/executor/guest_move.h"
#include "node/services/executor/stop_timeouts.h"

static const struct bytes *write_properties(const struct resource *r, struct message *m)
{
    struct sink *s = message_begin_map(m);

    for (unsigned i = 0; i < r->property_count; i++) {
        const struct property *p = &r->properties[i];
        if (strcmp(p->name, "ConfigTestCommand") == 0) /* Only the standby checks read it. */
            continue;
        if (p->type == PROPERTY_DWORD) {
            sink_kv_uint(s, p->name, p->dword);
        } else if (p->type == PROPERTY_SZ) {
            sink_kv_str(s, p->name, p->text);
        } else {
            sink_kv_array_begin(s, p->name);
            for (size_t at = 0; at < p->text_len; at += strlen(p->text + at) + 1)
                sink_str(s, p->text + at);
            sink_end(s);
        }
    }
    return message_bytes(m);
}

/* Note that the monitor gets the present StopTimeout of `r`, and the other properties for its stop.
 * Returns whether the monitor may have had different values until now. */
static bool note_stop_timeout(struct local *l, const struct resource *r)
{
    const struct type *t = type_find(r->type);
    bool has_timeout = t != NULL && type_find_property(t, "StopTimeout") != NULL;
    uint32_t ms = has_timeout ? resource_timeout_property_ms(t, r, "StopTimeout") : 0;
    bool known =
        l->stop_timeout_told && l->stop_timeout_ms == ms && l->configured == r->changed_index;

    l->configured = r->changed_index;
    l->stop_timeout_told = true;
    l->stop_timeout_ms = ms;
    return !known;
}

void executor_tell_stop_timeout(struct executor *x, struct local *l, const struct resource *r)
{
    struct message properties;

    if (!note_stop_timeout(l, r))
        return;
    monitor_configure(x->monitor, r->id, write_properties(r, &properties), r->looks_alive_ms,
                      r->is_alive_ms);
    message_release(&properties);
}

void executor_tell_instructions(struct executor *x, struct local *l, const struct resource *r)
{
    if (r->budget_ms == 0)
        return;
    struct stop_instructions next = resource_next_stop_instructions(r);

    if (l->instructions_told && l->instructions_of == next.call)
        return;
    const struct monitor_instructions order = {.data = next.data,
                                               .len = next.len,
                                               .index = cluster_index(executor_state(x)),
                                               .is_unjoined = x->incarnation == 0};

    l->instructions_told = !order.is_unjoined; /* The monitor may ignore an unjoined daemon. */
    l->instructions_of = next.call;
    monitor_instruct(x->monitor, r->id, &order);
}

void executor_order_online(struct executor *x, struct local *l, const struct resource *r)
{
    const struct operation *op = &r->group->operation;
    /* A queued operation's instructions do not apply yet, and a failover has them only for stops.
     */
    bool runs =
        operation_runs(op) && op->kind != OPERATION_FAILOVER && !resource_is_being_probed(r);
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const struct value state_paths = guest_list_state_paths(r, &a);
    struct message properties;

    struct monitor_order order = {
        .id = r->id,
        .operation = r->operation,
        .token = r->group->token,
        .name = r->name,
        .group = r->group->name,
        .type = r->type,
        .pending_timeout_ms = r->pending_timeout_ms,
        .looks_alive_ms = r->looks_alive_ms,
        .is_alive_ms = r->is_alive_ms,
        .budget_ms = r->budget_ms,
        .self_fencing = r->fenced_by_self,
        .properties = write_properties(r, &properties),
        .state_paths = state_paths.len > 0 ? &state_paths : NULL,
        .last_run = resource_last_run_number(r),
        .only_if_running = resource_is_being_probed(r),
        .instructions = runs ? op->instructions : NULL,
        .instructions_len = runs ? op->instructions_len : 0,
    };
    /* Even with `none`, the driver needs the tag to recognize a reservation that is left over. */
    if (resource_has_disk(r)) {
        order.disk = (struct disk_order){.fencing = r->disk.fencing,
                                         .must_reserve = r->disk.presumed == DISK_GUARD_RESERVATION,
                                         .key_tag = r->disk.tag};
        order.watchdog_budget_ms = r->disk.watchdog_ms;
    } else if (cluster_level(executor_state(x)) >= SERVICE_GUARDS_LEVEL) {
        order.disk.fencing = service_fencing_for_start(r);
    }
    executor_add_suspension_settings(x, l, r, &order);
    executor_add_clone_settings(x, r, &a, &order);
    l->ordered = r->operation;
    l->ordered_online = true;
    l->idle = false;
    l->instructions_told = true;
    l->instructions_of = 0;
    (void)note_stop_timeout(l, r);
    if (x->observer.starting != NULL)
        x->observer.starting(r, x->observer.data);
    monitor_online(x->monitor, &order);
    message_release(&properties);
}

/* Order the monitor to take `r` offline. `stop` has what the resource itself does not give. */
static void order_stop(struct executor *x, struct local *l, const struct resource *r,
                       struct monitor_stop stop)
{
    struct message properties;

    stop.id = r->id;
    stop.pending_timeout_ms = r->pending_timeout_ms;
    stop.properties = write_properties(r, &properties);
    stop.releases = cluster_is_released(executor_state(x)) || resource_is_released_guest(r);
    l->ordered = stop.next;
    monitor_offline(x->monitor, &stop);
    message_release(&properties);
}

/* Get the node that `g` is moving to; NULL: it does not move, or that node is gone. */
static const struct node *destination_of(const struct executor *x, const struct group *g)
{
    const struct operation *op = &g->operation;
    const struct node *n = cluster_node(executor_state(x), op->target);

    if (!operation_runs(op) || op->kind != OPERATION_MOVE || op->target == g->owner)
        return NULL;
    return n != NULL && n->state != NODE_DOWN ? n : NULL;
}

void executor_order_offline(struct executor *x, struct local *l, const struct resource *r)
{
    const struct stop_instructions given = resource_stop_instructions(r);
    const struct node *to = destination_of(x, r->group);
    struct monitor_stop stop = {.next = r->operation,
                                .may_stay = resource_may_refuse_stop(r),
                                .heeds_locks = resource_stop_heeds_locks(r),
                                .ignores_locks = resource_stop_ignores_locks(r),
                                .instructions = given.data,
                                .instructions_len = given.len};
    struct address address;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    if (to != NULL) {
        bool has_host = address_parse(to->address, 1, &address) == 0 && !address.is_unix;

        stop.destination = to->name;
        stop.destination_host = has_host ? address.host : to->name;
    }
    stop.is_inherited = given.len > 0 && given.data != r->group->operation.instructions;
    stop.insists = l->operation == r->operation;
    l->ordered_online = false;
    executor_tell_instructions(x, l, r);
    l->instructions_told = false; /* To be withdrawn if the resource stays online. */
    stop.lists = executor_format_notify_lists(x, r, &a);
    order_stop(x, l, r, stop);
}

void executor_withdraw_stop(struct executor *x, struct local *l, const struct resource *r)
{
    const struct operation *op = &r->group->operation;

    if (op->kind != OPERATION_MOVE || !(op->cancelled || op->stayed) ||
        l->withdrawn == r->operation)
        return;
    l->withdrawn = r->operation;
    monitor_withdraw(x->monitor, r->id, r->operation);
}

/* ---------------------------------------------------------------- winding down */

static bool has_running_dependent(const struct executor *x, const struct resource *r)
{
    for (unsigned i = 0; i < r->group->resource_count; i++) {
        const struct resource *other = r->group->resources[i];
        const struct local *l = executor_local(x, other->id);
        for (unsigned p = 0; l != NULL && local_runs(l) && p < other->provider_count; p++)
            if (other->providers[p] == r)
                return true;
    }
    return false;
}

/* The order names no destination: without the cluster no move is completed, so nothing may be
 * handed to another node. */
static void order_last_stop(struct executor *x, struct local *l, const struct resource *r)
{
    const struct stop_instructions given = resource_next_stop_instructions(r);
    struct monitor_stop stop = {.next = l->operation | WIND_DOWN_LIFE,
                                .instructions = given.data,
                                .instructions_len = given.len};

    if (x->incarnation == 0)
        stop.unjoined_index = cluster_index(executor_state(x));
    order_stop(x, l, r, stop);
}

/* A daemon that was started without quorum may not know the resource, since it cannot tell which
 * entries of its log are committed. The monitor has its settings and stop instructions. */
static void order_stop_of_unknown_copy(struct executor *x, struct local *l)
{
    const struct monitor_stop stop = {.id = l->id,
                                      .next = l->operation | WIND_DOWN_LIFE,
                                      .pending_timeout_ms =
                                          UINT32_MAX, /* node/stop.c has a limit. */
                                      .unjoined_index = 1};

    l->ordered = stop.next;
    monitor_offline(x->monitor, &stop);
}

static void wind_down_local(struct executor *x, struct local *l)
{
    const struct resource *r = cluster_resource(executor_state(x), l->id);

    if (x->spares_copies && l->suspension.continues)
        return;
    if (l->suspension.lasts) { /* A graceful stop would have to wait for the lease. */
        monitor_terminate(x->monitor, l->id);
        return;
    }
    if (!local_runs(l) || l->ordered == (l->operation | WIND_DOWN_LIFE) ||
        (l->operation & WIND_DOWN_LIFE) != 0)
        return;
    if (r == NULL && l->suspension.continues) {
        order_stop_of_unknown_copy(x, l);
    } else if (r == NULL) {
        monitor_terminate(x->monitor, l->id);
    } else if (!has_running_dependent(x, r) && !executor_runs_dependent_group(x, r->group)) {
        order_last_stop(x, l, r);
    }
}

void executor_wind_down_step(struct executor *x)
{
    struct local *l, *next;

    HASH_ITER(hh, x->locals, l, next)
    wind_down_local(x, l);
}

void executor_wind_down_after(struct executor *x, uint64_t id)
{
    const struct resource *r = cluster_resource(executor_state(x), id);
    struct local *l = executor_local(x, id);

    if (r == NULL && l != NULL)
        wind_down_local(x, l);
    struct group_walk w = {.from = r != NULL ? r->group : NULL};
    for (const struct group *g = w.from; g != NULL; g = group_next_provider(&w)) {
        for (unsigned i = 0; i < g->resource_count; i++) {
            l = executor_local(x, g->resources[i]->id);
            if (l != NULL)
                wind_down_local(x, l);
        }
    }
}

static void begin_wind_down(struct executor *x, bool spares_copies)
{
    x->winding_down = true;
    x->spares_copies = spares_copies;
    if (x->monitor != NULL)
        executor_wind_down_step(x);
}

void executor_wind_down(struct executor *x)
{
    begin_wind_down(x, false);
}

void executor_wind_down_leased(struct executor *x)
{
    begin_wind_down(x, true);
}

bool executor_runs_only_continuing_copies(const struct executor *x)
{
    for (const struct local *l = x->locals; l != NULL; l = l->hh.next)
        if (local_runs(l) && !l->suspension.continues)
            return false;
    return true;
}

void executor_end_wind_down(struct executor *x)
{
    x->winding_down = false;
}

static bool stops_here(const struct executor *x, const struct group *g)
{
    for (unsigned i = 0; g->owner == x->self && i < g->resource_count; i++)
        if (resource_stops_for_operation(g->resources[i]))
            return true;
    return false;
}

/* This is asked after each entry, perhaps while thousands of groups stop. To save time, the search
 * begins with the group that it found last time. */
bool executor_serves_a_stop(struct executor *x)
{
    const struct cluster *c = executor_state(x);
    const struct group *g = cluster_group(c, x->stopping);

    if (x->winding_down)
        return false;
    while (g != NULL && !stops_here(x, g))
        g = cluster_next_group(c, g);
    if (g == NULL)
        for (g = cluster_next_group(c, NULL); g != NULL && !stops_here(x, g);)
            g = cluster_next_group(c, g);
    x->stopping = g != NULL ? g->id : 0;
    return g != NULL;
}
