#include "node/checks/standby_compare.h"

#include <net/if.h>
#include <stdlib.h>
#include <string.h>

#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/text.h"
#include "groupmgr/state/nodes/network.h"
#include "net/rpc/rpc.h"
#include "node/checks/files/recorder.h"
#include "node/checks/observations.h"
#include "node/checks/port_probe.h"
#include "node/checks/ports.h"
#include "node/checks/standby_private.h"
#include "node/peers/peers.h"
#include "node/replica/replica.h"
#include "resources/os/foreign_text.h"

enum {
    ANSWER_MS = 8000,
    REMEMBER_MS = 600000,
};

/* ---------------------------------------------------------------- probing ports */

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

static bool may_probe_ports(const struct cluster *c, const struct resource *r, uint32_t standby)
{
    return why_ports_cannot_be_probed(c, r, standby) == NULL;
}

/* ---------------------------------------------------------------- on the owner */

struct served_comparison {
    struct standby *standby;
    struct rpc_request *request;
    uint64_t resource;
    bool wants_files;
    bool has_probed;
    uint16_t filtered_port;
    struct standby_check *check;
    struct served_comparison *next;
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

/* `seen` is NULL if the observations were wanted, and could not be made. */
static void answer_standby(struct served_comparison *k, const char *seen)
{
    struct served_comparison **link = &k->standby->served;
    struct message result;

    if (seen == NULL) {
        rpc_reply_error(k->request, ERROR_TIMEOUT, NULL);
    } else {
        struct sink *out = message_begin_map(&result);

        sink_kv_str(out, "seen", seen);
        sink_kv_bool(out, "has_probed", k->has_probed);
        sink_kv_uint(out, "filtered_port", k->filtered_port);
        message_reply(k->request, &result);
    }
    while (*link != k)
        link = &(*link)->next;
    *link = k->next;
    free(k);
}

static void on_owner_observed(const char *lack, const struct disk_report *, void *data)
{
    struct served_comparison *k = data;

    answer_standby(k, lack != NULL ? standby_check_observations(k->check) : NULL);
}

static void on_standby_scanned(const struct port_scan *scan, void *data)
{
    struct served_comparison *k = data;
    const struct standby *s = k->standby;
    const struct resource *r = find_resource_online_on(s, k->resource, s->config.self);

    k->has_probed = scan->count > 0;
    for (unsigned i = scan->count; i-- > 0;)
        if (scan->probes[i].state == PORT_SILENT || scan->probes[i].state == PORT_REJECTED)
            k->filtered_port = scan->probes[i].port;
    if (r != NULL && k->wants_files && standby_check_has_program(r))
        k->check = standby_check_start(&s->config, r, STANDBY_OBSERVE, on_owner_observed, k);
    else
        answer_standby(k, r != NULL ? "" : NULL);
}

/* A unit or command may start a container. The engine's rules for its published ports bypass the
 * firewall, but exist only while the container runs. */
static bool port_may_be_published(const struct resource *r)
{
    return resource_text_property(r, "Image")[0] == '\0' &&
           (if_nametoindex("docker0") != 0 || if_nametoindex("podman0") != 0 ||
            if_nametoindex("cni-podman0") != 0);
}

void standby_serve_comparison(struct standby *s, uint32_t caller, const struct value *params,
                              struct rpc_request *request)
{
    const struct resource *r =
        s != NULL ? find_resource_online_on(s, value_number(params, "resource"), s->config.self)
                  : NULL;
    uint16_t ports[CLIENT_PORTS_MAX];
    unsigned count = 0;

    for (struct served_comparison *k = r != NULL ? s->served : NULL; k != NULL; k = k->next)
        count++;
    if (r == NULL || count >= SERVED_COMPARISONS_MAX) {
        rpc_reply_error(request, RPC_S_SERVER_TOO_BUSY, NULL);
        return;
    }
    const struct cluster *c = replica_cluster(s->config.replica);
    struct served_comparison *k = xmalloc(sizeof *k);
    struct port_scan *scan = port_scan_start(s->config.loop, &s->closing, on_standby_scanned, k);

    *k = (struct served_comparison){.standby = s,
                                    .request = request,
                                    .resource = r->id,
                                    .wants_files = value_is_true(params, "files"),
                                    .next = s->served};
    s->served = k;
    if (!value_is_true(params, "ports") || !may_probe_ports(c, r, caller) ||
        port_may_be_published(r))
        return;
    for (unsigned i = 0, ports_count = list_client_ports(r, ports); i < ports_count; i++)
        port_scan_add(scan, &client_interface(c, r->group, caller)->facts.address, ports[i]);
}

void standby_kill_checks_for_comparisons(struct standby *s)
{
    for (const struct served_comparison *k = s->served; k != NULL; k = k->next)
        if (k->check != NULL)
            standby_check_kill(k->check);
}

/* -------------------------------------------------------------- on the standby */

struct comparison {
    struct standby *standby;
    uint64_t resource;
    struct comparison_memory *memory;
    const char *seen; /* In `a`; NULL: the files need no comparison. */
    bool wants_ports;
    standby_compared done;
    void *data;
    struct arena a;
};

static void finish_comparison(struct comparison *k, const char *lack)
{
    k->done(lack, k->data);
    arena_release(&k->a);
    free(k);
}

static void note_firewall(const struct comparison *k, enum coverage_outcome outcome,
                          const char *text)
{
    coverage_note(k->standby->config.coverage, k->resource, COVERAGE_FIREWALL, outcome, text);
}

static void report_difference(struct comparison *k, const char *fault)
{
    const struct cluster *c = replica_cluster(k->standby->config.replica);
    char *lack = lack_is_about_image(fault)
                     ? arena_strdup(&k->a, fault)
                     : arena_printf(&k->a, LACK_UNLIKE_OWNER "%s, %s",
                                    cluster_node_name(c, k->memory->owner), fault);

    foreign_text_sanitize(lack, strnlen(lack, LACK_BYTES_MAX) + 1);
    finish_comparison(k, lack);
}

static void report_blocked_port(struct comparison *k, const struct resource *r)
{
    const struct standby *s = k->standby;
    const struct net_interface *own =
        client_interface(replica_cluster(s->config.replica), r->group, s->config.self);

    if (own == NULL) {
        finish_comparison(k, "");
        return;
    }
    const char *fault = arena_printf(&k->a, "a firewall blocks TCP port %u on interface %s",
                                     (unsigned)k->memory->blocked_port, own->facts.adapter);

    note_firewall(k, COVERAGE_FAULT, fault);
    report_difference(k, fault);
}

/* The first probe went to the owner's own address, where a rule for just the floating IP would
 * filter the port as it does here. The second, if any, went to the floating IP. */
static void on_owner_scanned(const struct port_scan *scan, void *data)
{
    struct comparison *k = data;
    const struct resource *r = find_resource_online_on(k->standby, k->resource, k->memory->owner);
    enum port_state state = scan->probes[0].state;

    if (r == NULL) {
        finish_comparison(k, NULL);
    } else if (state == PORT_OPEN || (state == PORT_CLOSED && scan->probes[1].state == PORT_OPEN)) {
        k->memory->blocked_port = scan->probes[0].port;
        k->memory->blocked_until_ms = uv_now(k->standby->config.loop) + REMEMBER_MS;
        report_blocked_port(k, r);
    } else {
        note_firewall(k, COVERAGE_NOT_POSSIBLE,
                      "the port is filtered, and does not answer on the owner either");
        k->memory->ports_paused_until_ms = uv_now(k->standby->config.loop) + REMEMBER_MS;
        finish_comparison(k, "");
    }
}

/* Only a port that is filtered here costs the running service a connection, in REMEMBER_MS. */
static void judge_filtered_port(struct comparison *k, const struct resource *r, uint16_t port)
{
    const struct cluster *c = replica_cluster(k->standby->config.replica);
    const struct net_interface *owners = client_interface(c, r->group, r->group->owner);
    const struct resource *ip = find_floating_ip(r->group);
    struct ip_address floating;

    if (port != 0 && port == k->memory->blocked_port &&
        uv_now(k->standby->config.loop) < k->memory->blocked_until_ms) {
        report_blocked_port(k, r);
        return;
    }
    k->memory->blocked_port = 0;
    if (port == 0 || owners == NULL) {
        finish_comparison(k, "");
        return;
    }
    struct port_scan *scan =
        port_scan_start(k->standby->config.loop, &k->standby->closing, on_owner_scanned, k);

    port_scan_add(scan, &owners->facts.address, port);
    if (ip != NULL && ip_parse(resource_text_property(ip, "Address"), &floating))
        port_scan_add(scan, &floating, port);
}

static void on_owner_answer(uint32_t code, const char *, const struct value *result, void *data)
{
    struct comparison *k = data;
    const struct resource *r = find_resource_online_on(k->standby, k->resource, k->memory->owner);
    const char *fault = NULL;

    if (r == NULL || code != 0) {
        bool may_answer_later = r == NULL || code == ERROR_TIMEOUT ||
                                code == ERROR_CONNECTION_ABORTED || code == RPC_S_SERVER_TOO_BUSY;

        finish_comparison(k, may_answer_later ? NULL : "");
        return;
    }
    if (k->wants_ports && value_number(result, "filtered_port") == 0)
        note_firewall(
            k, value_is_true(result, "has_probed") ? COVERAGE_PASSED : COVERAGE_NOT_POSSIBLE,
            value_is_true(result, "has_probed") ? "" : "the owner has a container bridge");
    if (k->seen != NULL)
        fault = observations_find_fault(k->seen, value_text(result, "seen"), &k->a);
    if (fault != NULL) {
        report_difference(k, fault);
        return;
    }
    if (k->seen != NULL) {
        k->memory->harmless_digest = digest_bytes(k->seen, strlen(k->seen));
        k->memory->harmless_until_ms = uv_now(k->standby->config.loop) + REMEMBER_MS;
    }
    judge_filtered_port(k, r, (uint16_t)value_number(result, "filtered_port"));
}

void standby_compare_with_owner(struct standby *s, const struct resource *r, const char *seen,
                                struct comparison_memory *memory, standby_compared done, void *data)
{
    const struct group *g = r->group;
    uint64_t now_ms = uv_now(s->config.loop);

    if (memory->owner != g->owner || memory->settings != g->changed_index ||
        memory->since_ms != r->since_ms)
        *memory = (struct comparison_memory){
            .owner = g->owner, .settings = g->changed_index, .since_ms = r->since_ms};
    bool files = observations_suggest_fault(seen) &&
                 (now_ms >= memory->harmless_until_ms ||
                  digest_bytes(seen, strlen(seen)) != memory->harmless_digest);
    const char *obstacle =
        why_ports_cannot_be_probed(replica_cluster(s->config.replica), r, s->config.self);
    bool ports = now_ms >= memory->ports_paused_until_ms && obstacle == NULL;
    struct rpc_conn *conn = files || ports ? peers_get(s->config.peers, g->owner) : NULL;

    if (obstacle != NULL)
        coverage_note(s->config.coverage, r->id, COVERAGE_FIREWALL,
                      recorder_observes_type(r) ? COVERAGE_NOT_POSSIBLE : COVERAGE_NOT_NEEDED,
                      obstacle);
    if (conn == NULL) {
        done(files || ports ? NULL : "", data);
        return;
    }
    struct comparison *k = xmalloc(sizeof *k);
    struct message params;
    struct sink *out = message_begin_map(&params);

    *k = (struct comparison){
        .standby = s, .resource = r->id, .memory = memory, .done = done, .data = data};
    k->wants_ports = ports;
    k->seen = files ? arena_strdup(&k->a, seen) : NULL;
    sink_kv_uint(out, "resource", r->id);
    sink_kv_bool(out, "files", files);
    sink_kv_bool(out, "ports", ports);
    message_call(conn, "peer.compare", &params, ANSWER_MS, on_owner_answer, k);
}
