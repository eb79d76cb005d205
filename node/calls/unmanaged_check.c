#include "node/calls/unmanaged_check.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/error.h"
#include "base/format/shell_quote.h"
#include "base/memory.h"
#include "groupmgr/state/cluster_stop.h"
#include "groupmgr/state/management.h"
#include "groupmgr/state/resources/sets.h"
#include "net/message.h"
#include "node/calls/handlers.h"
#include "node/calls/server/deferred.h"
#include "node/calls/server/server.h"
#include "node/checks/standby.h"
#include "node/checks/unmanaged/probes.h"
#include "node/checks/unmanaged/search.h"
#include "node/checks/unmanaged/unmanaged.h"
#include "node/replica/replica.h"

enum { FIRST_START_PATIENCE_MS = 10000 };

/* ------------------------------------------------------ the resources of a call */

struct scope {
    const struct resource **resources; /* Owned array. */
    unsigned count;
};

static bool is_offline(const struct command *cmd)
{
    return cmd->kind == COMMAND_GROUP_OFFLINE || cmd->kind == COMMAND_RESOURCE_OFFLINE;
}

/* A lock without a purpose keeps its resource stopped if the cluster does not run it. */
static bool may_keep_stopped(const struct command *cmd)
{
    return cmd->kind == COMMAND_RESOURCE_LOCK && cmd->lock.id == 0 && !cmd->lock.by_service &&
           cmd->lock.keep != LOCK_KEEP_RUNNING;
}

static void scope_add(struct scope *s, const struct resource *r)
{
    s->resources = xrealloc(s->resources, (s->count + 1) * sizeof(const struct resource *));
    s->resources[s->count++] = r;
}

static void scope_add_group(struct scope *s, const struct group *g)
{
    for (unsigned i = 0; i < g->resource_count; i++)
        scope_add(s, g->resources[i]);
}

static void scope_add_with_providers(struct scope *s, const struct resource *r)
{
    scope_add(s, r);
    for (unsigned next = 0; next < s->count; next++)
        for (unsigned i = 0; i < s->resources[next]->provider_count; i++) {
            const struct resource *provider = s->resources[next]->providers[i];
            unsigned at = 0;

            while (at < s->count && s->resources[at] != provider)
                at++;
            if (at == s->count)
                scope_add(s, provider);
        }
}

static struct scope resources_to_stop(const struct cluster *c, const struct command *cmd)
{
    const struct resource *r =
        cmd->kind != COMMAND_GROUP_OFFLINE ? cluster_resource_by_name(c, cmd->name) : NULL;
    const struct group *g =
        cmd->kind == COMMAND_GROUP_OFFLINE ? cluster_group_by_name(c, cmd->name) : NULL;
    struct scope s = {0};

    if (g != NULL && !group_is_set(g))
        scope_add_group(&s, g);
    for (unsigned i = 0; g != NULL && i < g->member_count; i++)
        scope_add_group(&s, g->members[i]);
    if (r != NULL && !group_is_set(r->group))
        scope_add(&s, r);
    for (unsigned i = 0; r != NULL && i < r->group->member_count; i++)
        scope_add(&s, clone_instance_in_member(r, r->group->members[i]));
    return s;
}

static struct scope resources_to_keep_stopped(const struct cluster *c, const struct command *cmd)
{
    struct scope s = resources_to_stop(c, cmd);

    for (unsigned i = 0; i < s.count; i++)
        if (resource_is_active(s.resources[i]))
            s.count = 0;
    return s;
}

/* A copy of a set starts only on its own node, whose driver sees what runs there. */
static struct scope resources_to_start(const struct cluster *c, const struct command *cmd)
{
    const struct resource *r =
        cmd->kind == COMMAND_RESOURCE_ONLINE ? cluster_resource_by_name(c, cmd->name) : NULL;
    const struct group *g = r != NULL ? r->group : NULL;
    struct scope s = {0};

    if (cmd->kind != COMMAND_RESOURCE_ONLINE)
        g = cluster_group_by_name(c, cmd->name);
    if (g == NULL || group_is_set(g) || g->set != NULL)
        return s;
    if (r != NULL)
        scope_add_with_providers(&s, r);
    for (unsigned i = 0; r == NULL && i < g->resource_count; i++)
        if (cmd->kind == COMMAND_GROUP_ONLINE || resource_is_desired(g->resources[i]) ||
            resource_is_active(g->resources[i]))
            scope_add(&s, g->resources[i]);
    return s;
}

/* In a release or an adoption services run unmanaged on purpose: groupmgr/state/management.h
 * decides. */
static struct scope resources_of_command(const struct cluster *c, const struct command *cmd)
{
    bool starts = cmd->kind == COMMAND_GROUP_ONLINE || cmd->kind == COMMAND_RESOURCE_ONLINE ||
                  cmd->kind == COMMAND_GROUP_MOVE;

    /* A repeated call gets its first reply again. */
    if (!(starts || is_offline(cmd) || may_keep_stopped(cmd)) ||
        cluster_management(c) != MANAGEMENT_MANAGED ||
        (cmd->client != 0 && cluster_knows_call(c, cmd->client, cmd->seq)))
        return (struct scope){0};
    if (is_offline(cmd))
        return resources_to_stop(c, cmd);
    if (!starts)
        return resources_to_keep_stopped(c, cmd);
    return cmd->risk_running_twice ? (struct scope){0} : resources_to_start(c, cmd);
}

/* ------------------------------------------------------------------ the search */

struct call_search {
    struct deferred *call;
    unmanaged_searched done;
};

static void continue_call(const struct check_results *findings, void *data)
{
    struct call_search *k = data;

    if (k->call->request.api->closing)
        rpc_reply_error(k->call->request.rpc, ERROR_CLUSTER_NODE_SHUTTING_DOWN, NULL);
    else
        k->done(&k->call->request, findings);
    deferred_free(k->call);
    free(k);
}

/* The move of a running resource is not slowed down, unless a periodic search has found it. A
 * running agent or script is probed for no call, unless a probe has found it. */
static bool node_must_be_asked(const struct cluster *c, const struct command *cmd,
                               const struct scope *s, const struct check_results *periodic,
                               const struct node *n)
{
    for (unsigned i = 0; i < s->count; i++) {
        const struct resource *r = s->resources[i];

        if (!unmanaged_is_sought_on(r, n) ||
            (unmanaged_is_probed(r) && !unmanaged_node_may_probe(c, n)))
            continue;
        if ((cmd->kind != COMMAND_GROUP_MOVE && !unmanaged_is_probed(r)) ||
            !resource_is_active(r) || check_results_find(periodic, n->id, r->id) != NULL)
            return true;
    }
    return false;
}

/* The service of a new resource often runs already, and an agent's check may be slow. */
static unsigned patience_ms(const struct scope *s)
{
    for (unsigned i = 0; i < s->count; i++)
        if (s->resources[i]->operation == 0 && unmanaged_is_probed(s->resources[i]))
            return FIRST_START_PATIENCE_MS;
    return SEARCH_PATIENCE_MS;
}

bool unmanaged_search_before_call(const struct request *r, const struct command *cmd,
                                  unmanaged_searched done)
{
    const struct api_config *config = &r->api->config;
    const struct cluster *c = replica_cluster(config->replica);
    const struct check_results *periodic =
        check_record_list(standby_record(config->standby), CHECK_UNMANAGED);

    if (config->standby == NULL || r->api->closing)
        return false;
    struct scope s = resources_of_command(c, cmd);
    struct search_order order = {.peers = config->peers,
                                 .standby = config->standby,
                                 .self = config->self,
                                 .periodic = periodic,
                                 .resources = s.resources,
                                 .resource_count = s.count,
                                 .limit_ms = MIN(api_timeout(r->params) / 4 + 1, patience_ms(&s))};

    for (const struct node *n = NULL; s.count > 0 && (n = cluster_next_node(c, n)) != NULL;)
        if (node_must_be_asked(c, cmd, &s, periodic, n))
            order.nodes[order.node_count++] = n->id;
    if (order.node_count > 0) {
        struct call_search *k = xmalloc(sizeof *k);

        *k = (struct call_search){deferred_new(r), done};
        search_on_nodes(&order, continue_call, k);
    }
    free(s.resources);
    return order.node_count > 0;
}

static void reply_to_peer(const struct check_results *found, void *data)
{
    struct message result;

    check_results_write(found, found->count > 0 ? found->items[0].node : 0, "unmanaged",
                        message_begin_map(&result));
    message_reply(data, &result);
}

void serve_unmanaged(const struct request *r)
{
    if (!standby_find_unmanaged(r->api->config.standby, value_get(r->params, "resources"),
                                reply_to_peer, r->rpc))
        rpc_reply_error(r->rpc, RPC_S_SERVER_TOO_BUSY, NULL);
}

/* ----------------------------------------------------------------- the verdict */

/* `consequence` says what is wrong with the call, and `override` how to insist. */
static uint32_t refuse_because_unmanaged(struct building *b, const struct resource *r,
                                         const struct node *n, const char *consequence,
                                         const char *override)
{
    const char *take_over =
        unmanaged_can_be_taken_over(r, n) && !resource_is_active(r)
            ? arena_printf(&b->arena, ", or take it over with `holdfast group online %s`",
                           shell_operand_with(r->group->name, "--node", n->name).text)
            : "";

    return build_refuse(b, ERROR_SERVICE_ALREADY_RUNNING,
                        "%s runs on %s outside the cluster's control, so %s: stop it there%s%s",
                        r->name, n->name, consequence, take_over, override);
}

static uint32_t check_stop(struct building *b, const struct resource *r,
                           const struct check_results *findings)
{
    struct unmanaged_places places;

    unmanaged_find_places(replica_cluster(b->api->config.replica), findings, r, r->group->owner,
                          &places);
    if (places.count == 0)
        return 0;
    if (b->cmd.kind == COMMAND_RESOURCE_LOCK)
        return refuse_because_unmanaged(b, r, places.nodes[0], "no lock can keep it stopped", "");
    if (!resource_is_active(r))
        return refuse_because_unmanaged(b, r, places.nodes[0], "an offline would not stop it", "");
    /* A termination is the last resort, so it must be able to end the cluster's own instance. */
    if (b->cmd.kind != COMMAND_RESOURCE_OFFLINE ||
        (b->cmd.operate.flags & RESOURCE_OFFLINE_FORCE_WITH_TERMINATION) == 0)
        return refuse_because_unmanaged(
            b, r, places.nodes[0], "an offline would stop only one of its instances",
            "; `resource offline --force` terminates the cluster's instance");
    build_warn(b, arena_printf(&b->arena, "%s still runs on %s, outside the cluster's control",
                               r->name, places.nodes[0]->name));
    return 0;
}

static bool group_is_stopped(const struct group *g)
{
    for (unsigned i = 0; i < g->resource_count; i++)
        if (resource_is_active(g->resources[i]))
            return false;
    return true;
}

/* Get the node on which the command starts the resources of `g`; NULL: placement chooses it. */
static const struct node *find_destination(const struct cluster *c, const struct command *cmd,
                                           const struct group *g)
{
    if (cmd->operate.target != NULL)
        return cluster_node_by_name(c, cmd->operate.target);
    bool is_placed = cmd->kind == COMMAND_GROUP_ONLINE ||
                     (cmd->operate.flags & RESOURCE_ONLINE_BEST_POSSIBLE_NODE) != 0;

    if (cmd->kind == COMMAND_GROUP_MOVE || (is_placed && group_is_stopped(g)))
        return NULL;
    return cluster_node(c, g->owner);
}

static uint32_t check_start(struct building *b, const struct resource *r,
                            const struct check_results *findings)
{
    const struct cluster *c = replica_cluster(b->api->config.replica);
    const struct node *to = find_destination(c, &b->cmd, r->group);
    struct unmanaged_places places;

    if (to != NULL && to->id == r->group->owner && resource_is_active(r))
        return 0;
    unmanaged_find_places(c, findings, r, to != NULL ? to->id : r->group->owner, &places);
    if (places.count == 0 || places.nodes[0] == to)
        return 0;
    if (b->cmd.kind == COMMAND_GROUP_ONLINE && to == NULL && b->cmd.operate.target == NULL &&
        places.count == 1 && unmanaged_can_be_taken_over(r, places.nodes[0])) {
        b->cmd.operate.target = arena_strdup(&b->arena, places.nodes[0]->name);
        return 0;
    }
    return refuse_because_unmanaged(b, r, places.nodes[0], "this could make it run twice", "");
}

uint32_t unmanaged_check_command(struct building *b, const struct check_results *findings)
{
    struct scope s = resources_of_command(replica_cluster(b->api->config.replica), &b->cmd);
    bool wants_stop = is_offline(&b->cmd) || may_keep_stopped(&b->cmd);
    uint32_t code = 0;

    for (unsigned i = 0; code == 0 && i < s.count; i++)
        code = (wants_stop ? check_stop : check_start)(b, s.resources[i], findings);
    free(s.resources);
    return code;
}
