/* Reads from the CIB's status where services run, and reports the state that blocks starts in
 * Pacemaker. A definition has no such state, so only a resource that is blocked on all its nodes
 * stays stopped. */
#include <limits.h>
#include <stdlib.h>

#include "clients/definition/import/private.h"

static long get_operation_call_id(struct xml *e)
{
    long id = strtol(xml_value(e, "call-id", "0"), NULL, 10);

    return id < 0 ? LONG_MAX : id; /* The operation is pending. */
}

/* Order history entries. A recurring monitor's success and failure share one call id. */
static bool is_later_operation(struct xml *e, struct xml *other)
{
    long long changed = strtoll(xml_value(e, "last-rc-change", "0"), NULL, 10),
              other_changed = strtoll(xml_value(other, "last-rc-change", "0"), NULL, 10);

    if (get_operation_call_id(e) != get_operation_call_id(other))
        return get_operation_call_id(e) > get_operation_call_id(other);
    return changed != other_changed ? changed > other_changed : word_in(e->id, "*_last_failure_0");
}

static struct xml *last_operation(struct xml *history)
{
    struct xml *last = NULL;

    XML_EACH(e, history, "lrm_rsc_op")
        if (!word_in(xml_value(e, "operation", ""), "notify reload*") &&
            (last == NULL || is_later_operation(e, last)))
            last = e;
    return last;
}

/* Find the primitive for a name in the CIB's status, ignoring :INSTANCE or #OPERATION; or NULL. */
static struct xml *find_primitive_by_status_name(struct import *im, const char *name)
{
    struct xml *e =
        element_find(im, "primitive", arena_strndup(im->arena, name, strcspn(name, ":#")));

    return e != NULL && e->notes->resource != NULL && e->notes->resource->services.count > 0 ? e
                                                                                             : NULL;
}

/* Return whether the resource of an lrm_resource entry, with the primitive `e`, was not imported.
 * Fence devices do not count: they run nothing. */
static bool resource_was_not_imported(struct import *im, struct xml *history, const struct xml *e)
{
    if (e != NULL)
        return ((const struct service *)e->notes->resource->services.items[0])->is_left_out;
    const struct xml *other = element_find(
        im, "primitive", arena_strndup(im->arena, history->id, strcspn(history->id, ":")));

    return !word_in(other != NULL && other->notes->resource != NULL
                        ? other->notes->resource->class
                        : xml_value(history, "class", ""),
                    "stonith");
}

/* Pacemaker bans a resource from the node after an agent's hard error, and from all nodes after
 * "not configured". A failed probe does that without a fail count. */
static void read_hard_errors(struct import *im, struct xml *history, const struct cib_node *node)
{
    const struct xml *primitive = find_primitive_by_status_name(im, history->id);

    if (primitive == NULL)
        return;
    struct service *s = primitive->notes->resource->services.items[0];

    XML_EACH(e, history, "lrm_rsc_op") {
        const char *code = xml_value(e, "rc-code", "");

        if (word_in(code, "2 4 5 6") && !word_in(xml_value(e, "operation", ""), "notify"))
            s->given_up |= word_in(code, "6") ? im->all_nodes : node->bit;
    }
}

static void read_operation_history(struct import *im, struct xml *history,
                                   const struct cib_node *node)
{
    struct xml *e = find_primitive_by_status_name(im, history->id);
    struct xml *last = last_operation(history);

    if (last == NULL)
        return;
    const char *action = xml_value(last, "operation", ""), *code = xml_value(last, "rc-code", "");
    bool is_monitor = word_in(action, "monitor");
    bool is_promoted = is_monitor ? word_in(code, "8 191") : word_in(action, "promote");
    bool is_known = get_operation_call_id(last) != LONG_MAX && !word_in(action, "migrate_to") &&
                    word_in(code, is_monitor ? "0 5 7 8 190 191" : "0");

    if (e != NULL && !is_known && get_operation_call_id(last) != LONG_MAX && !word_in(code, "0"))
        report_todo(im, TEXT(im,
                             "the %s of %s failed on %s. Make sure that it is stopped there before "
                             "Holdfast starts it on another node",
                             action, e->id, node->name));
    if (is_known && (word_in(action, "stop") || word_in(code, "5 7")))
        return;
    if (resource_was_not_imported(im, history, e))
        report_adoption_impossible(
            im, history->id,
            TEXT(im, "it is left out, but still runs on %s, and must be stopped", node->name));
    if (e == NULL)
        return;
    EACH(service, s, e->notes->resource->services)
        *(is_known ? &s->running : &s->failed) |= node->bit;
    EACH(service, s, e->notes->resource->promotions)
        s->running |= is_promoted ? node->bit : 0;
}

/* Add up the fail counts of all operations of a primitive, in a node's transient attributes. */
static int sum_fail_counts(struct import *im, struct xml *attributes, const struct xml *primitive)
{
    int sum = 0, count;

    XML_EACH(pair, attributes, "nvpair") {
        const char *name = xml_value(pair, "name", "");
        size_t prefix = strlen("fail-count-"), len = strlen(primitive->id);

        import_count_work(im, 5);
        if (word_in(name, "fail-count-*") && strcspn(name + prefix, ":#") == len &&
            strncmp(name + prefix, primitive->id, len) == 0 &&
            score_parse(xml_value(pair, "value", ""), &count))
            sum = score_add(sum, count);
    }
    return sum;
}

static void read_fail_count(struct import *im, const struct setting *s, const struct cib_node *node)
{
    const struct xml *e = find_primitive_by_status_name(im, s->name + strlen("fail-count-"));
    int count = e != NULL ? sum_fail_counts(im, s->xml->parent, e) : 0;

    if (count <= 0)
        return;
    struct service *service = e->notes->resource->services.items[0];

    if (service->failures_max > 0 && count >= service->failures_max)
        service->given_up |= node->bit;
    if (strstr(s->name, "#monitor") != NULL &&
        word_in(value_text(&service->table, "RestartAction"), "none"))
        service->given_up = im->all_nodes;
    report_todo(im, TEXT(im,
                         "%s has failed on %s. Fail counts are not imported, so Holdfast may "
                         "start it there even if Pacemaker does not. Fix the cause first",
                         e->id, node->name));
}

static void read_transient_attribute(struct import *im, struct xml *pair, struct cib_node *node)
{
    struct setting s = {
        .name = xml_value(pair, "name", ""), .value = xml_value(pair, "value", ""), .xml = pair};

    if (word_in(s.name, "standby") && is_true(s.value)) {
        node->is_standby = true;
        report_todo(im, TEXT(im,
                             "%s is in standby until it reboots, but the hand-over pauses it until "
                             "`holdfast node resume`",
                             node->name));
    } else if (word_in(s.name, "fail-count-*")) {
        read_fail_count(im, &s, node);
    } else if (!word_in(s.name, "last-failure-* #* probe_complete shutdown terminate standby") &&
               attribute_is_importable(&s)) {
        add_attribute_to_adoption(im, &s, node, true);
    }
}

/* Read a node's status in the CIB. Returns whether the node is online, or has left cleanly. */
static bool read_node_state(struct import *im, struct xml *state, struct cib_node *node)
{
    if (word_in(xml_value(state, "in_ccm", "true"), FALSE_WORDS) ||
        word_in(xml_value(state, "crmd", ""), "offline 0"))
        return !word_in(xml_value(state, "expected", ""), "member");
    XML_EACH(history, xml_child(xml_child(state, "lrm"), "lrm_resources"), "lrm_resource") {
        read_operation_history(im, history, node);
        /* Ignore the errors of a node without `crmd`, which Pacemaker considers down. */
        if (xml_value(state, "crmd", NULL) != NULL)
            read_hard_errors(im, history, node);
    }
    /* Carry transient attributes over: an agent may not write its promotion score again. */
    XML_EACH(set, xml_child(state, "transient_attributes"), "instance_attributes")
        XML_EACH(pair, set, "nvpair")
            read_transient_attribute(im, pair, node);
    return true;
}

void status_read(struct import *im)
{
    if (xml_child(im->status, "node_state") != NULL &&
        word_in(xml_value(im->status->parent, "have-quorum", ""), FALSE_WORDS))
        report_todo(im, "Pacemaker has no quorum, so services may run on nodes that it cannot see. "
                        "Check those nodes. Holdfast runs nothing without quorum");
    XML_EACH(state, im->status, "node_state") {
        struct cib_node *node = find_cib_node(im, xml_value(state, "uname", ""));

        if (node != NULL && !read_node_state(im, state, node))
            report_todo(
                im, TEXT(im, "%s is lost but not fenced: make sure that it is off", node->name));
    }
}

void keep_failed_services_stopped(struct import *im)
{
    struct list failed = {0};

    EACH(service, s, im->services)
        if (s->failures_expire || s->is_left_out)
            s->given_up = 0;
        else if (s->given_up != 0)
            list_add(im, &failed, s);
    /* Ban dependents in the same group from the same nodes. Those in other groups simply wait. */
    EACH(service, s, failed) {
        import_count_work(im, s->links.count);
        EACH(link, l, s->links)
            if (constraint_is_mandatory(l) && l->dependent->group == s->group &&
                (s->given_up & ~l->dependent->given_up) != 0) {
                l->dependent->given_up |= s->given_up;
                list_add(im, &failed, l->dependent);
            }
    }
    EACH(service, s, failed)
        if (!s->is_stopped && s->running == 0 && (s->group->allowed & ~s->given_up) == 0) {
            s->is_stopped = true;
            report_todo(im, TEXT(im,
                                 "%s can run on no node after its failures, so the hand-over does "
                                 "not start it. Fix the cause, and then bring it online",
                                 s->name));
        }
}
