#include "node/checks/firewall.h"

#include <net/if.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/text.h"
#include "net/rpc/rpc.h"
#include "node/checks/files/describer.h"
#include "node/checks/files/recorder.h"
#include "node/checks/port_probe.h"
#include "node/checks/ports.h"
#include "node/checks/standby_state.h"
#include "node/peers/peers.h"
#include "node/replica/replica.h"

enum {
    SERVED_MAX = 32,
    REMEMBER_MS = 600000,
    UNDESCRIBED_MS = 15000, /* A run that is younger may have ports that are not known yet. */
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

    if (!recorder_observes_type(r) && list_client_ports(r).count == 0)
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
    const char *why_not; /* NULL: the ports are probed. */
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

    sink_kv_str(out, "why_not", k->why_not);
    sink_kv_uint(out, "probed", scan->count);
    sink_kv_array_begin(out, "filtered");
    for (unsigned i = 0; i < scan->count && !k->standby->closing; i++)
        if (scan->probes[i].state == PORT_SILENT || scan->probes[i].state == PORT_REJECTED)
            sink_uint(out, scan->probes[i].port);
    sink_end(out);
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

static struct client_ports list_ports_to_probe(struct standby *s, const struct resource *r)
{
    const struct check_job *job = queue_find(s, CHECK_DESCRIPTION, r->id);
    const struct described *described = job != nullptr ? (const void *)job->state : nullptr;
    struct client_ports all = list_client_ports(r);

    for (unsigned i = 0; described != nullptr && i < described->ports.count; i++)
        client_ports_add(&all, described->ports.items[i]);
    return all;
}

void firewall_serve(struct standby *s, uint32_t caller, const struct value *params,
                    struct rpc_request *request)
{
    const struct resource *r =
        s != NULL ? find_resource_online_on(s, value_number(params, "resource"), s->config.self)
                  : NULL;
    const struct client_ports ports =
        r != NULL ? list_ports_to_probe(s, r) : (struct client_ports){};

    if (r == NULL || s->served_firewall_tests >= SERVED_MAX ||
        (ports.count == 0 && clock_wall_ms() < r->since_ms + UNDESCRIBED_MS)) {
        rpc_reply_error(request, RPC_S_SERVER_TOO_BUSY, NULL);
        return;
    }
    const struct cluster *c = replica_cluster(s->config.replica);
    struct served_test *k = xmalloc(sizeof *k);
    struct port_scan *scan = port_scan_start(s->config.loop, &s->closing, on_standby_scanned, k);

    *k = (struct served_test){s, request, why_ports_cannot_be_probed(c, r, caller)};
    s->served_firewall_tests++;
    if (ports.count == 0)
        k->why_not = "the service was not seen to offer a TCP port";
    else if (port_may_be_published(r))
        k->why_not = "the owner has a container bridge";
    for (unsigned i = 0; k->why_not == nullptr && i < ports.count; i++)
        port_scan_add(scan, &client_interface(c, r->group, caller)->facts.address, ports.items[i]);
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

    if (state_of(job)->blocked_port == 0) {
        if (state_of(job)->has_passing_port)
            check_job_note(job, RESULT_PASSED, "");
        else
            check_job_note(job, RESULT_NOT_POSSIBLE,
                           "its ports are filtered, and do not answer on the owner either");
        check_job_finish(job);
        return;
    }
    check_job_note(
        job, RESULT_UNFIT,
        arena_printf(&a, "unlike on %s, a firewall blocks TCP port %u on interface %s",
                     cluster_node_name(c, r->group->owner), (unsigned)state_of(job)->blocked_port,
                     client_interface(c, r->group, check_job_config(job)->self)->facts.adapter));
    check_job_finish(job);
}

/* Each port has two probes. The first went to the owner's own address, where a rule for just the
 * floating IP would filter the port as it does here. The second went to the clients' address. */
static void on_owner_scanned(const struct port_scan *scan, void *data)
{
    struct check_job *job = data;
    const struct resource *r = find_tested_resource(job);

    if (r == NULL) {
        check_job_finish(job);
        return;
    }
    for (const struct port_probe *p = scan->probes; p < scan->probes + scan->count; p += 2)
        if (state_of(job)->blocked_port == 0 &&
            (p[0].state == PORT_OPEN || (p[0].state == PORT_CLOSED && p[1].state == PORT_OPEN)))
            state_of(job)->blocked_port = p->port;
    state_of(job)->known_until_ms = job->began_ms + REMEMBER_MS;
    finish_with_filtered_port(job, r);
}

static void try_ports_on_owner(struct check_job *job, const struct resource *r,
                               const struct client_ports *filtered)
{
    const struct net_interface *owners =
        client_interface(check_job_cluster(job), r->group, r->group->owner);
    const struct resource *ip = find_floating_ip(r->group);
    struct port_scan *scan =
        port_scan_start(check_job_config(job)->loop, &job->standby->closing, on_owner_scanned, job);
    struct ip_address floating;

    if (ip == NULL || !ip_parse(resource_text_property(ip, "Address"), &floating))
        floating = owners->facts.address;
    state_of(job)->blocked_port = 0;
    state_of(job)->known_until_ms = 0;
    for (unsigned i = 0; i < filtered->count; i++) {
        port_scan_add(scan, &owners->facts.address, filtered->items[i]);
        port_scan_add(scan, &floating, filtered->items[i]);
    }
}

static void on_owner_answer(uint32_t code, const char *, const struct value *result, void *data)
{
    struct check_job *job = data;
    struct firewall_state *state = state_of(job);
    const struct resource *r = code == 0 ? find_tested_resource(job) : NULL;
    const char *why_not = value_text(result, "why_not");
    struct client_ports filtered = {};

    VALUE_EACH (port, value_get(result, "filtered"))
        client_ports_add(&filtered, (uint16_t)port->uint);
    uint64_t digest = digest_bytes(filtered.items, sizeof filtered.items);

    state->has_passing_port = filtered.count < value_number(result, "probed");
    if (r != NULL && filtered.count == 0)
        check_job_note(job, why_not[0] == '\0' ? RESULT_PASSED : RESULT_NOT_POSSIBLE, why_not);
    if (code != 0) {
        check_job_finish_with_period(job, check_table[job->check].fault_period_ms);
    } else if (r == NULL || filtered.count == 0) {
        check_job_finish(job);
    } else if (digest == state->tried && job->began_ms < state->known_until_ms) {
        finish_with_filtered_port(job, r);
    } else {
        state->tried = digest;
        try_ports_on_owner(job, r, &filtered);
    }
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
