/* Checks whether the agent of a fence device that is created or set can be used at all.
 *
 * Each node has its own agents, which are programs, so the replicated state has no rule about them.
 * The node that is called looks for the program and reads its metadata. If the program is missing
 * or unusable, the node asks all other nodes that it can reach. One node that can use the agent is
 * enough. If no node has the agent, the call is refused unless it has `force`, which allows
 * installing the agent later. If some nodes have the agent but none can use it, the call is refused
 * even with `force`. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/format/reason.h"
#include "base/memory.h"
#include "base/text.h"
#include "groupmgr/state/nodes/fence_device.h"
#include "groupmgr/state/nodes/tiebreaker.h"
#include "node/calls/handlers.h"
#include "node/calls/server/deferred.h"
#include "node/calls/server/permissions.h"
#include "node/calls/server/server.h"
#include "node/peers/inquiry.h"
#include "node/peers/relay/relay.h"
#include "node/quorum/fencing/agent_metadata.h"
#include "node/quorum/fencing/agents.h"
#include "node/quorum/fencing/fence.h"
#include "node/replica/replica.h"

enum { PEER_MS = 16000, DIAL_MS = 2000, POLL_MS = 20, NAMES_BYTES = 200 };

struct agent_search {
    struct api *api;
    struct deferred *call; /* The API call that waits for this search. */
    char *agent;
    bool force;
    struct inquiry inquiry;
    bool found;      /* At least one node can use the fence agent. */
    char unfit[300]; /* Why a node cannot use its installed fence agent; "": no such node. */
    char names[NAMES_BYTES]; /* Nodes that do not have the agent. */
};

static bool is_valid_agent_name(const char *agent)
{
    return agent[0] != '\0' && strpbrk(agent, " \t") == NULL &&
           strlen(agent) <= FENCE_VALUE_BYTES_MAX &&
           (agent[0] == '/' || strchr(agent, '/') == NULL);
}

/* Get the fence device's property `agent`. Returns NULL if it is missing or cannot name a program;
 * the state machine then validates the call. */
static const char *get_fence_agent_param(const struct value *params)
{
    const struct value *map = value_get_map(params, "properties");
    const char *agent = NULL;

    for (uint32_t i = 0; map != NULL && i < map->len; i++)
        if (map->pairs[i].key.type == VALUE_STR && name_equal(map->pairs[i].key.str, "agent") &&
            map->pairs[i].value.type == VALUE_STR)
            agent = map->pairs[i].value.str;
    return agent != NULL && is_valid_agent_name(agent) ? agent : NULL;
}

static void agent_search_free(struct agent_search *s)
{
    deferred_free(s->call);
    free(s->agent);
    free(s);
}

static void submit_fence_device_change(struct agent_search *s)
{
    if (s->api->closing)
        rpc_reply_error(s->call->request.rpc, ERROR_CLUSTER_NODE_SHUTTING_DOWN, NULL);
    else
        serve_change(&s->call->request);
    agent_search_free(s);
}

static void refuse_device_change(struct agent_search *s, uint32_t code, const char *why)
{
    rpc_reply_error(s->call->request.rpc, code, why);
    agent_search_free(s);
}

static void add_node_without_agent(struct agent_search *s, uint32_t id)
{
    const struct node *n = cluster_node(replica_cluster(s->api->config.replica), id);
    size_t len = strlen(s->names);

    if (n != NULL)
        snprintf(s->names + len, sizeof s->names - len, "%s%s", len > 0 ? ", " : "", n->name);
}

/* Record whether node `id` can use the fence agent; `code` is from fence_agents_check(). */
static void record_agent_result(struct agent_search *s, uint32_t id, uint32_t code, const char *why)
{
    s->found |= code == 0;
    if (code == ERROR_NOT_SUPPORTED)
        snprintf(s->unfit, sizeof s->unfit, "%s", why);
    if (code == ERROR_FILE_NOT_FOUND)
        add_node_without_agent(s, id);
}

static void finish_fence_agent_search(void *data)
{
    struct agent_search *s = data;
    char why[600];

    if (s->found || (s->force && s->unfit[0] == '\0')) {
        submit_fence_device_change(s);
    } else if (s->unfit[0] != '\0') {
        refuse_device_change(s, ERROR_NOT_SUPPORTED, s->unfit);
    } else {
        snprintf(why, sizeof why,
                 FORMAT_UNKNOWN_FENCE_AGENT "%s: install it first, or set it anyway with --force",
                 s->agent, s->names);
        refuse_device_change(s, ERROR_NOT_FOUND, why);
    }
}

/* ----------------------------------------------------------------- other nodes */

static void on_peer_agent_check_reply(const struct inquiry_answer *answer, void *data)
{
    record_agent_result(data, answer->node, answer->code, answer->message);
}

/* Ask all other nodes that are connected. Returns whether to wait for another connection. */
static bool ask_other_nodes_for_agent(void *data)
{
    struct agent_search *s = data;
    const struct cluster *c = replica_cluster(s->api->config.replica);
    struct message params;
    bool dialling = false;

    if (inquiry_elapsed_ms(&s->inquiry) >= DIAL_MS)
        return false;
    sink_kv_str(message_begin_map(&params), "agent", s->agent);
    for (const struct node *n = NULL; (n = cluster_next_node(c, n)) != NULL;)
        if (n->id != s->api->config.self && n->state != NODE_DOWN &&
            !inquiry_ask_once(&s->inquiry, n->id, "peer.agent", message_bytes(&params), PEER_MS))
            dialling |= peers_is_dialling(s->api->config.peers, n->id);
    message_release(&params);
    return dialling;
}

/* Only a power cut can decide which of two nodes goes on:
 * node/quorum/witness/pair/fence_claim.c. */
static void refuse_fabric_agent(struct rpc_request *rpc, const char *agent)
{
    char why[300];

    snprintf(why, sizeof why,
             "fencing is the witness, which needs devices that cut the power, but %.100s only "
             "closes a port: use another agent, or another kind of witness",
             agent);
    rpc_reply_error(rpc, ERROR_NOT_SUPPORTED, why);
}

static bool describes_fabric_agent(const char *text)
{
    struct fence_metadata metadata;

    fence_metadata_read(text != NULL ? text : "", &metadata);
    return metadata.is_fabric;
}

void serve_fence_level(const struct request *r)
{
    const struct cluster *c = api_cluster(r->api);

    VALUE_EACH (text, value_get_array(r->params, "devices")) {
        struct fence_item item;
        const struct fence_device *d =
            text->type == VALUE_STR && fence_item_parse(text->str, strlen(text->str), &item)
                ? cluster_fence_device(c, item.device)
                : NULL;
        bool is_fabric;

        if (d != NULL && cluster_has_fencing_tiebreaker(c) &&
            fence_agents_get_is_fabric(fence_agents_of(r->api->config.fence), d, &is_fabric) &&
            is_fabric) {
            refuse_fabric_agent(r->rpc, fence_device_agent(d));
            return;
        }
    }
    serve_change(r);
}

static void on_local_agent_check_done(uint32_t code, const char *why, void *data)
{
    static const struct inquiry_plan plan = {.poll_ms = POLL_MS,
                                             .poll = ask_other_nodes_for_agent,
                                             .answered = on_peer_agent_check_reply,
                                             .done = finish_fence_agent_search};
    struct agent_search *s = data;

    if (code == 0 && cluster_has_fencing_tiebreaker(api_cluster(s->api)) &&
        describes_fabric_agent(why)) {
        refuse_fabric_agent(s->call->request.rpc, s->agent);
        agent_search_free(s);
        return;
    }
    /* A node without any fence agents accepts every agent name: it cannot detect a typo. */
    if (code == 0 ||
        (code == ERROR_FILE_NOT_FOUND && s->agent[0] != '/' && !fence_agents_are_installed())) {
        submit_fence_device_change(s);
    } else if (code != ERROR_FILE_NOT_FOUND && code != ERROR_NOT_SUPPORTED) {
        refuse_device_change(s, code, why);
    } else {
        record_agent_result(s, s->api->config.self, code, why);
        inquiry_start(&s->inquiry, &plan, s->api->config.peers, s);
    }
}

void serve_fence_create(const struct request *r)
{
    const char *agent = get_fence_agent_param(r->params);
    struct agent_search *s;

    if (agent == NULL) {
        serve_change(r);
        return;
    }
    s = xcalloc(1, sizeof *s);
    s->api = r->api;
    s->call = deferred_new(r);
    s->agent = xstrdup(agent);
    s->force = value_is_true(r->params, "force");
    fence_agents_check(fence_agents_of(s->api->config.fence), s->agent, on_local_agent_check_done,
                       s);
}

static void on_agent_metadata(uint32_t code, const char *text, void *data)
{
    struct message result;

    if (code == ERROR_FILE_NOT_FOUND)
        text = "this node has no such fence agent: check the name, or install it on every node";
    if (code != 0) {
        rpc_reply_error(data, code, text);
        return;
    }
    bool is_metadata = text != NULL && strstr(text, "<resource-agent") != NULL &&
                       utf8_is_valid(text, strlen(text));
    sink_kv_str(message_begin_map(&result), "metadata", is_metadata ? text : NULL);
    message_reply(data, &result);
}

void serve_fence_describe(const struct request *r)
{
    const char *agent;

    if (value_get_str(r->params, "agent", SIZE_MAX, &agent) && is_valid_agent_name(agent))
        fence_agents_check(fence_agents_of(r->api->config.fence), agent, on_agent_metadata, r->rpc);
    else
        rpc_reply_error(r->rpc, ERROR_INVALID_PARAMETER,
                        "the agent must be a program in /usr/sbin, or an absolute path, without "
                        "spaces");
}

struct device_test {
    struct api *api;
    const struct method *method;
    struct rpc_request *rpc;
    char node[NAME_BYTES_MAX + 1];
};

/* Test the fence devices even if the read barrier has failed: they matter most without quorum. */
static void test_fence_devices(uint32_t code, void *data)
{
    struct device_test *t = data;

    if (code == ERROR_CLUSTER_NODE_SHUTTING_DOWN)
        rpc_reply_error(t->rpc, code, NULL);
    else if (!refuse_if_not_permitted(t->api, t->rpc, t->method))
        fence_test(t->api->config.fence, t->rpc, t->node);
    free(t);
}

/* Bring this node's replica up to date first: the devices may just have been set through
 * another node. */
void serve_fence_test(const struct request *r)
{
    enum { READ_MS = 2000 };
    struct device_test *t = xcalloc(1, sizeof *t);
    const char *name = value_text_or(r->params, "name", NAME_BYTES_MAX, "");

    t->api = r->api;
    t->method = r->method;
    t->rpc = r->rpc;
    snprintf(t->node, sizeof t->node, "%s", name);
    relay_read(r->api->config.relay, READ_MS, test_fence_devices, t);
}

/* ------------------------------------------------------- asked by another node */

static void reply_agent_check_to_peer(uint32_t code, const char *why, void *data)
{
    if (code == 0)
        rpc_reply(data, NULL);
    else
        rpc_reply_error(data, code, why);
}

void serve_agent_check(const struct request *r)
{
    const char *agent;

    if (value_get_str(r->params, "agent", FENCE_VALUE_BYTES_MAX, &agent))
        fence_agents_check(fence_agents_of(r->api->config.fence), agent, reply_agent_check_to_peer,
                           r->rpc);
    else
        rpc_reply_error(r->rpc, ERROR_INVALID_PARAMETER, "the parameter `agent` is too long");
}
