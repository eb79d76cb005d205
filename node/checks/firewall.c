#include "node/checks/firewall.h"

#include <net/if.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/memory.h"
#include "base/text.h"
#include "net/rpc/rpc.h"
#include "node/checks/files/recorder.h"
#include "node/checks/port_probe.h"
#include "node/checks/ports.h"
#include "node/checks/standby_private.h"
#include "node/peers/peers.h"
#include "node/replica/replica.h"

enum {
    SERVED_MAX = 32,
    REMEMBER_MS = 600000,
};

static bool group_may_change_firewall(const struct group *g)
{
    for (unsigned i = 0; i < g->resource_count; i++)
        if (name_equal(g->resources[i]->type, "Generic Script") ||
            name_equal(g->resources[i]->type, "ocf:heartbeat:portblock"))
            return true;
    return false;
}

/* Get why the owner of `r` cannot test the firewall of the node `standby`; NULL: it can. */
static const char *why_ports_cannot_be_probed(const struct cluster *c, const struct resource *r,
                                              uint32_t standby)
{
    const struct net_interface *from = client_interface(c, r->group, r->group->owner),
                               *to = client_interface(c, r->group, standby);
    uint16_t ports[CLIENT_PORTS_MAX];

    if (list_client_ports(r, ports) == 0)
        return "no property such as ReadyTcp names a port";
    if (group_may_change_firewall(r->group))
        return "a resource of the group may open the port";
    if (from == NULL || to == NULL || from->network != to->network || from->facts.is_unnumbered ||
        to->facts.is_unnumbered ||
        memcmp(&from->facts.address, &to->facts.address, sizeof to->facts.address) == 0)
        return "the node and the owner have no addresses of their own in the clients' network";
    return NULL;
}

/* ---------------------------------------------------------------- on the owner */

struct served_test {
    struct standby *standby;
    struct rpc_request *request;
};

static const struct resource *find_resource_online_on(const struct standby *s, uint64_t id,
                                                      uint32_t node)
{
    const struct resource *r =
        s->closing ? NULL : cluster_resource(replica_cluster(s->config.replica), id);

    return r != NULL && r->state == RESOURCE_ONLINE && r->group->owner == node &&
                   r->group->operation.kind == OPERATION_NONE
               ? r
               : NULL;
}

static void on_standby_scanned(const struct port_scan *scan, void *data)
{
    struct served_test *k = data;
    struct message result;
    struct sink *out = message_begin_map(&result);
    uint16_t filtered_port = 0;

    for (unsigned i = scan->count; i-- > 0;)
        if (scan->probes[i].state == PORT_SILENT || scan->probes[i].state == PORT_REJECTED)
            filtered_port = scan->probes[i].port;
    sink_kv_bool(out, "has_probed", scan->count > 0);
    sink_kv_uint(out, "filtered_port", k->standby->closing ? 0 : filtered_port);
    message_reply(k->request, &result);
    k->standby->served_firewall_tests--;
    free(k);
}

/* A unit or command may start a container. The engine's rules for its published ports bypass the
 * firewall, but exist only while the container runs. */
static bool port_may_be_published(const struct resource *r)
{
    return resource_text_property(r, "Image")[0] == '\0' &&
           (if_nametoindex("docker0") != 0 || if_nametoindex("podman0") != 0 ||
            if_nametoindex("cni-podman0") != 0);
}

void firewall_serve(struct standby *s, uint32_t caller, const struct value *params,
                    struct rpc_request *request)
{
    const struct resource *r =
        s != NULL ? find_resource_online_on(s, value_number(params, "resource"), s->config.self)
                  : NULL;
    uint16_t ports[CLIENT_PORTS_MAX];

    if (r == NULL || s->served_firewall_tests >= SERVED_MAX) {
        rpc_reply_error(request, RPC_S_SERVER_TOO_BUSY, NULL);
        return;
    }
    const struct cluster *c = replica_cluster(s->config.replica);
    struct served_test *k = xmalloc(sizeof *k);
    struct port_scan *scan = port_scan_start(s->config.loop, &s->closing, on_standby_scanned, k);

    *k = (struct served_test){s, request};
    s->served_firewall_tests++;
    if (why_ports_cannot_be_probed(c, r, caller) != NULL || port_may_be_published(r))
        return;
    for (unsigned i = 0, count = list_client_ports(r, ports); i < count; i++)
        port_scan_add(scan, &client_interface(c, r->group, caller)->facts.address, ports[i]);
}

/* -------------------------------------------------------------- on the standby */

static struct firewall_state *state_of(struct check_job *job)
{
    return (void *)job->state;
}

static uint64_t identify_run(const struct resource *r)
{
    return r->group->owner + r->group->changed_index + r->since_ms;
}

/* Get the resource if it still runs as it did when the test began. */
static const struct resource *find_tested_resource(struct check_job *job)
{
    const struct resource *r = check_job_resource(job);

    return r != NULL && identify_run(r) == state_of(job)->run &&
                   why_ports_cannot_be_probed(check_job_cluster(job), r,
                                              check_job_config(job)->self) == NULL
               ? find_resource_online_on(job->standby, r->id, r->group->owner)
               : NULL;
}

static void finish_with_filtered_port(struct check_job *job, const struct resource *r)
{
    const struct cluster *c = check_job_cluster(job);
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    if (!state_of(job)->owner_serves_it) {
        check_job_note(job, RESULT_NOT_POSSIBLE,
                       "the port is filtered, and does not answer on the owner either");
        check_job_finish_with_period(job, REMEMBER_MS);
        return;
    }
    check_job_note(
        job, RESULT_UNFIT,
        arena_printf(&a, "unlike on %s, a firewall blocks TCP port %u on interface %s",
                     cluster_node_name(c, r->group->owner), (unsigned)state_of(job)->filtered_port,
                     client_interface(c, r->group, check_job_config(job)->self)->facts.adapter));
    check_job_finish(job);
}

/* The first probe went to the owner's own address, where a rule for just the floating IP would
 * filter the port as it does here. The second, if any, went to the floating IP. */
static void on_owner_scanned(const struct port_scan *scan, void *data)
{
    struct check_job *job = data;
    const struct resource *r = find_tested_resource(job);
    enum port_state state = scan->probes[0].state;

    if (r == NULL) {
        check_job_finish(job);
        return;
    }
    state_of(job)->filtered_port = scan->probes[0].port;
    state_of(job)->owner_serves_it =
        state == PORT_OPEN || (state == PORT_CLOSED && scan->probes[1].state == PORT_OPEN);
    state_of(job)->known_until_ms = job->began_ms + REMEMBER_MS;
    finish_with_filtered_port(job, r);
}

static void try_port_on_owner(struct check_job *job, const struct resource *r, uint16_t port)
{
    const struct net_interface *owners =
        client_interface(check_job_cluster(job), r->group, r->group->owner);
    const struct resource *ip = find_floating_ip(r->group);
    struct port_scan *scan =
        port_scan_start(check_job_config(job)->loop, &job->standby->closing, on_owner_scanned, job);
    struct ip_address floating;

    port_scan_add(scan, &owners->facts.address, port);
    if (ip != NULL && ip_parse(resource_text_property(ip, "Address"), &floating))
        port_scan_add(scan, &floating, port);
}

static void on_owner_answer(uint32_t code, const char *, const struct value *result, void *data)
{
    struct check_job *job = data;
    const struct firewall_state *state = state_of(job);
    const struct resource *r = code == 0 ? find_tested_resource(job) : NULL;
    uint16_t port = (uint16_t)value_number(result, "filtered_port");
    bool has_probed = value_is_true(result, "has_probed");

    if (r != NULL && port == 0)
        check_job_note(job, has_probed ? RESULT_PASSED : RESULT_NOT_POSSIBLE,
                       has_probed ? "" : "the owner has a container bridge");
    if (r == NULL || port == 0)
        check_job_finish(job);
    else if (port == state->filtered_port && job->began_ms < state->known_until_ms)
        finish_with_filtered_port(job, r);
    else
        try_port_on_owner(job, r, port);
}

enum check_need firewall_need(struct check_job *job, const struct resource *r)
{
    bool is_online = r->state == RESOURCE_ONLINE;

    if (r->group->owner == check_job_config(job)->self)
        return is_online && job->has_fault ? NEED_NOTHING : NEED_WAIT;
    return is_online && r->group->operation.kind == OPERATION_NONE ? NEED_RUN : NEED_WAIT;
}

void firewall_run(struct check_job *job, const struct resource *r)
{
    const struct standby_config *config = check_job_config(job);
    const char *obstacle = why_ports_cannot_be_probed(check_job_cluster(job), r, config->self);
    struct rpc_conn *conn = obstacle == NULL ? peers_get(config->peers, r->group->owner) : NULL;
    struct message params;

    if (state_of(job)->run != identify_run(r))
        *state_of(job) = (struct firewall_state){.run = identify_run(r)};
    if (obstacle != NULL)
        check_job_note(job, recorder_observes_type(r) ? RESULT_NOT_POSSIBLE : RESULT_NOT_NEEDED,
                       obstacle);
    if (conn == NULL) {
        check_job_finish(job);
        return;
    }
    sink_kv_uint(message_begin_map(&params), "resource", r->id);
    message_call(conn, "peer.firewall", &params, check_table[job->check].limit_ms, on_owner_answer,
                 job);
}
