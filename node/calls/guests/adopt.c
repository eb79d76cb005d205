/* Answers guest.adopt: asks all nodes for their copy of a guest's definition, and makes the right
 * one the first version. */
#include "base/error.h"
#include "node/calls/guests/domain_xml.h"
#include "node/calls/guests/new_version.h"
#include "node/calls/handlers.h"

enum { EXPORT_MS = 12000 };

struct copy {
    const struct node_answer *answer;
    const char *xml;   /* NULL: the node has none, or has not said. */
    const char *fault; /* Why the node has not said; NULL: it has. */
    bool is_running;
};

struct copies {
    struct copy items[NODES_MAX];
    unsigned count;
};

static struct copy read_copy(struct guest_call *call, const struct node_answer *answer)
{
    struct copy copy = {.answer = answer, .fault = answer->failure};
    const char *output = answer->output;

    if (output == NULL || text_starts_with(output, "none"))
        return copy;
    copy.is_running = text_starts_with(output, "running\n");
    if (copy.is_running || text_starts_with(output, "defined\n"))
        copy.xml = strchr(output, '\n') + 1;
    else if (text_starts_with(output, "error "))
        copy.fault = guest_call_line(call, output + strlen("error "));
    else
        copy.fault = "its driver for guests has not understood the request";
    return copy;
}

static const struct copy *find_copy(const struct copies *all, uint32_t node)
{
    for (unsigned i = 0; i < all->count; i++)
        if (all->items[i].answer->node == node)
            return &all->items[i];
    return NULL;
}

/* A function that chooses a copy refuses the call and returns NULL if it cannot. */

static const struct copy *take_copy_of(struct guest_call *call, const struct copies *all,
                                       const struct node *n)
{
    const struct copy *copy = find_copy(all, n->id);

    if (copy != NULL && copy->xml != NULL)
        return copy;
    if (copy != NULL && copy->fault != NULL)
        guest_call_refuse(call, ERROR_HOST_NODE_NOT_AVAILABLE,
                          "cannot get the definition from %s: %s", n->name, copy->fault);
    else
        guest_call_refuse(call, ERROR_NOT_FOUND, "%s has no definition of the guest", n->name);
    return NULL;
}

/* A node that has not answered may have the only copy that is up to date. */
static const struct copy *take_common_copy(struct guest_call *call, const struct copies *all,
                                           const struct resource *r)
{
    const struct copy *chosen = NULL;

    for (const struct copy *copy = all->items; copy < all->items + all->count; copy++) {
        if (copy->fault != NULL && resource_possible_on(r, copy->answer->node)) {
            guest_call_refuse(call, ERROR_HOST_NODE_NOT_AVAILABLE,
                              "cannot get the definition from %s: %s. Name the node whose copy "
                              "counts with --node",
                              copy->answer->name, copy->fault);
            return NULL;
        }
        if (copy->xml == NULL)
            continue;
        if (chosen != NULL && !domain_xml_is_equivalent(chosen->xml, copy->xml)) {
            guest_call_refuse(call, ERROR_INVALID_STATE,
                              "%s and %s have different definitions of the guest. Name the node "
                              "whose copy counts with --node",
                              chosen->answer->name, copy->answer->name);
            return NULL;
        }
        if (chosen == NULL || copy->answer->node == r->group->owner)
            chosen = copy;
    }
    if (chosen == NULL)
        guest_call_refuse(call, ERROR_NOT_FOUND,
                          "no node has a definition of %s: give one with `holdfast guest apply`",
                          resource_text_property(r, "Domain"));
    return chosen;
}

static const struct copy *choose_copy(struct guest_call *call, const struct copies *all,
                                      const struct resource *r)
{
    const struct cluster *c = api_cluster(call->api);
    const struct node *named = cluster_node_by_name(c, value_text(call->params, "node"));
    const struct node *runs_on =
        r->state == RESOURCE_ONLINE ? cluster_node(c, r->group->owner) : NULL;

    for (const struct copy *copy = all->items; copy < all->items + all->count; copy++) {
        if (copy->is_running && runs_on != NULL && runs_on->id != copy->answer->node) {
            guest_call_refuse(call, ERROR_INVALID_STATE,
                              "the guest runs on both %s and %s: stop one of the two",
                              runs_on->name, copy->answer->name);
            return NULL;
        }
        if (copy->is_running)
            runs_on = cluster_node(c, copy->answer->node);
    }
    if (runs_on != NULL && named != NULL && named != runs_on)
        guest_call_warn(call, "the guest runs on %s, so the copy of that node was taken",
                        runs_on->name);
    if (runs_on != NULL || named != NULL)
        return take_copy_of(call, all, runs_on != NULL ? runs_on : named);
    return take_common_copy(call, all, r);
}

static void on_exported(struct guest_call *call, const struct resource *r)
{
    struct copies all = {.count = call->answers.count};

    for (unsigned i = 0; i < all.count; i++)
        all.items[i] = read_copy(call, &call->answers.items[i]);
    const struct copy *chosen = choose_copy(call, &all, r);

    if (chosen == NULL)
        return;
    for (const struct copy *copy = all.items; copy < all.items + all.count; copy++)
        if (!chosen->is_running && copy->xml != NULL &&
            !domain_xml_is_equivalent(chosen->xml, copy->xml))
            guest_call_warn(call, "%s has a different definition, which no longer counts",
                            copy->answer->name);
    call->is_running = chosen->is_running;
    call->cmd.guest.node = chosen->answer->node;
    guest_call_store_version(call, r, chosen->xml);
}

static void begin_adopt(struct guest_call *call, const struct resource *r)
{
    const struct cluster *c = api_cluster(call->api);
    const char *named = value_text(call->params, "node");

    if (resource_held_guest(r) != NULL) {
        guest_call_refuse(call, ERROR_ALREADY_EXISTS,
                          "the cluster holds the definition of %s already", r->name);
        return;
    }
    if (named[0] != '\0' && cluster_node_by_name(c, named) == NULL) {
        guest_call_refuse(call, ERROR_CLUSTER_NODE_NOT_FOUND, "%s: %s",
                          error_text(ERROR_CLUSTER_NODE_NOT_FOUND), named);
        return;
    }
    call->cmd.expect = r->changed_index; /* The copies are those of the present Domain. */
    for (const struct node *n = NULL; (n = cluster_next_node(c, n)) != NULL;)
        if (!n->witness && node_has_type_of(n, r))
            node_answers_add(&call->answers, n, call->arena);
    guest_call_ask(call, &(struct guest_question){.resource = r->id, .task = GUEST_TASK_EXPORT},
                   EXPORT_MS, on_exported);
}

/* A repeated call has asked no node, and answers from the state. */
static void answer_adopt(struct guest_call *call, const struct resource *r)
{
    const struct held_guest *h = r != NULL ? resource_held_guest(r) : NULL;
    uint32_t id = call->cmd.guest.node == 0 && h != NULL ? h->defined_on : call->cmd.guest.node;
    const struct node *n = cluster_node(api_cluster(call->api), id);
    struct message result;
    struct sink *s = message_begin_map(&result);

    sink_kv_uint(s, "version", guest_call_new_version(call));
    sink_kv_str(s, "node", n != NULL ? n->name : "");
    sink_kv_bool(s, "running", call->is_running || (r != NULL && r->state == RESOURCE_ONLINE));
    guest_call_write_warnings(call, s);
    guest_call_answer(call, &result);
}

void serve_guest_adopt(const struct request *r)
{
    guest_call_begin(r, &(struct guest_call_plan){.first = begin_adopt,
                                                  .kind = COMMAND_GUEST_DEFINE,
                                                  .after_reply = answer_adopt});
}
