/* Answers guest.list and guest.get. */
#include <inttypes.h>

#include "base/error.h"
#include "groupmgr/state/snapshot/state_paths.h"
#include "node/calls/guests/call.h"
#include "node/calls/guests/domain_xml.h"
#include "node/calls/handlers.h"
#include "node/services/guest_secrets.h"

enum { SYNC_MS = 4000 };

static void write_guest(const struct cluster *c, const struct resource *r, uint64_t version,
                        const struct guest_facts *facts, struct sink *s)
{
    const struct node *defined_on = cluster_node(c, resource_held_guest(r)->defined_on);

    sink_kv_str(s, "resource", r->name);
    sink_kv_str(s, "group", r->group->name);
    sink_kv_str(s, "state", resource_state_name(resource_visible_state(r)));
    sink_kv_bool(s, "saved", resource_is_saved(r));
    sink_kv_str(s, "domain", facts->domain);
    sink_kv_str(s, "uuid", facts->uuid);
    sink_kv_uint(s, "version", version);
    sink_kv_uint(s, "memory_mib", facts->memory_mib);
    sink_kv_str(s, "defined_on", defined_on != NULL ? defined_on->name : NULL);
}

static struct guest_facts newest_facts(const struct held_guest *h)
{
    return (struct guest_facts){.domain = h->domain, .uuid = h->uuid, .memory_mib = h->memory_mib};
}

void view_guests(const struct view *v, struct sink *s)
{
    sink_map_begin(s);
    sink_kv_array_begin(s, "guests");
    for (const struct resource *r = NULL; (r = cluster_next_held_guest(v->cluster, r)) != NULL;) {
        const struct guest_facts facts = newest_facts(resource_held_guest(r));

        sink_map_begin(s);
        write_guest(v->cluster, r, resource_definition_version(r), &facts, s);
        sink_end(s);
    }
    sink_end(s);
    sink_end(s);
}

static void write_versions(const struct held_guest *h, struct sink *s)
{
    sink_kv_array(s, "versions", h->version_count);
    for (const struct guest_version *v = h->versions; v < h->versions + h->version_count; v++) {
        sink_map(s, 3);
        sink_kv_uint(s, "version", v->number);
        sink_kv_uint(s, "time_ms", v->time_ms);
        sink_kv_str(s, "by", v->by);
    }
}

static void answer_get(struct guest_call *call, const struct resource *r)
{
    const struct held_guest *h = resource_held_guest(r);
    uint64_t newest = held_guest_newest(h)->number, number = newest;
    struct guest_facts facts = newest_facts(h);
    struct message result;

    value_get_uint(call->params, "version", &number);
    const struct guest_version *version = held_guest_version(h, number);

    if (version == NULL) {
        guest_call_refuse(call, ERROR_NOT_FOUND,
                          "%s has no version %" PRIu64 ": the cluster has the versions %" PRIu64
                          " to %" PRIu64,
                          r->name, number, h->versions[0].number, newest);
        return;
    }
    if (number != newest)
        domain_xml_read(version->xml, call->arena, &facts);
    struct sink *s = message_begin_map(&result);

    write_guest(api_cluster(call->api), r, number, &facts, s);
    sink_kv_uint(s, "newest", newest);
    sink_kv_str(s, "xml", guest_secrets_mask(version->xml, call->arena));
    write_versions(h, s);
    guest_call_answer(call, &result);
}

/* The driver of a running guest hands in each edit at once. A stopped guest has no driver. */
static void begin_get(struct guest_call *call, const struct resource *r)
{
    if (guest_call_refuse_unless_held(call, r))
        return;
    uint32_t defined_on = resource_held_guest(r)->defined_on;
    bool is_active = r->state != RESOURCE_OFFLINE && r->state != RESOURCE_FAILED;

    if (defined_on == 0 || is_active || value_is_true(call->params, "stale"))
        answer_get(call, r);
    else
        guest_call_run_task(call, defined_on, GUEST_TASK_SYNC, SYNC_MS, answer_get);
}

void serve_guest_get(const struct request *r)
{
    guest_call_begin(r, &(struct guest_call_plan){
                            .first = begin_get, .may_be_stale = value_is_true(r->params, "stale")});
}
