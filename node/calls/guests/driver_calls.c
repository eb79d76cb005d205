/* Answers the calls with which the driver of a guest reads its definition, and hands in what was
 * edited in this node's libvirt: guest.local, guest.claim and guest.hand_in. */
#include "base/error.h"
#include "groupmgr/state/snapshot/state_paths.h"
#include "node/calls/guests/call.h"
#include "node/calls/guests/domain_xml.h"
#include "node/calls/handlers.h"
#include "node/peers/relay/relay.h"

static const char *node_name_or_empty(const struct cluster *c, uint32_t id)
{
    const struct node *n = cluster_node(c, id);

    return n != NULL ? n->name : "";
}

static void answer_local(struct guest_call *call, const struct resource *r)
{
    if (r == NULL) {
        guest_call_refuse(call, ERROR_RESOURCE_NOT_FOUND, "the resource has been deleted");
        return;
    }
    const struct cluster *c = api_cluster(call->api);
    const struct held_guest *h = resource_held_guest(r);
    struct message result;
    struct sink *s = message_begin_map(&result);

    sink_kv_bool(s, "held", h != NULL);
    sink_kv_uint(s, "version", resource_definition_version(r));
    if (h != NULL && held_guest_newest(h)->number != value_number(call->params, "known"))
        sink_kv_str(s, "xml", held_guest_newest(h)->xml);
    sink_kv_str(s, "defined_on", node_name_or_empty(c, h != NULL ? h->defined_on : 0));
    sink_kv_str(s, "owner", node_name_or_empty(c, r->group->owner));
    sink_kv_bool(s, "released", resource_is_released_guest(r));
    sink_kv_uint(s, "files", resource_guest_files(r));
    if (h != nullptr && cluster_level(c) >= GUEST_FILES_LEVEL)
        sink_kv_str(s, "storage", h->storage != nullptr ? h->storage : "");
    guest_call_answer(call, &result);
}

/* A daemon that has just started may lack versions that its driver has seen already. */
void serve_guest_local(const struct request *r)
{
    bool stale = true;

    value_get_bool(r->params, "stale", &stale);
    stale = stale && relay_has_caught_up(r->api->config.relay);
    guest_call_begin(r, &(struct guest_call_plan){.first = answer_local, .may_be_stale = stale});
}

static void submit_claim(struct guest_call *call, const struct resource *)
{
    struct command *cmd = &call->cmd;

    cmd->guest.node = call->api->config.self;
    cmd->guest.force = value_is_true(call->params, "force");
    cmd->guest.gives_up = value_is_true(call->params, "give_up");
    if (cluster_level(api_cluster(call->api)) >= GUEST_FILES_LEVEL) {
        value_get_u32(call->params, "files", &cmd->guest.files);
        cmd->guest.storage = value_text_or(call->params, "storage", GUEST_XML_BYTES_MAX, nullptr);
    }
    cmd->guest.base = cmd->guest.gives_up ? cluster_index(api_cluster(call->api)) : 0;
    guest_call_submit(call);
}

/* A claim is a part of each start, so it does not wait for a barrier before its command. */
void serve_guest_claim(const struct request *r)
{
    bool may_be_stale =
        !value_is_true(r->params, "give_up") && relay_has_caught_up(r->api->config.relay);

    guest_call_begin(r, &(struct guest_call_plan){submit_claim, may_be_stale, COMMAND_GUEST_CLAIM,
                                                  answer_local});
}

static void answer_hand_in(struct guest_call *call, const struct resource *)
{
    struct message result;

    sink_kv_uint(message_begin_map(&result), "version", guest_call_new_version(call));
    guest_call_answer(call, &result);
}

static void submit_hand_in(struct guest_call *call, const struct resource *)
{
    struct command *cmd = &call->cmd;

    cmd->guest.node = call->api->config.self;
    cmd->guest.base = value_number(call->params, "base");
    cmd->guest.xml = value_text(call->params, "xml");
    const char *fault = domain_xml_read(cmd->guest.xml, call->arena, &cmd->guest.facts);

    if (fault != NULL)
        guest_call_refuse(call, ERROR_INVALID_PARAMETER, "%s", fault);
    else
        guest_call_submit(call);
}

void serve_guest_hand_in(const struct request *r)
{
    guest_call_begin(r, &(struct guest_call_plan){.first = submit_hand_in,
                                                  .kind = COMMAND_GUEST_HAND_IN,
                                                  .after_reply = answer_hand_in});
}
