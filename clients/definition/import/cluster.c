/* Translates the cluster's options and its nodes. */
#include "clients/definition/import/private.h"
#include "groupmgr/state/placement/attributes.h"

static const struct report_rule option_rules[] = {
    {"dc-version cluster-infrastructure last-lrm-refresh have-watchdog expected-quorum-votes "
     "probe_complete",
     "*", FATE_NOT_NEEDED, "is Pacemaker's own record"},
    {"pe-* batch-limit cluster-delay network-delay dc-deadtime election-timeout "
     "shutdown-escalation "
     "cluster-recheck-interval crmd-* join-* transition-* load-threshold node-action-limit "
     "cluster-ipc-limit node-pending-timeout remove-after-stop *-orphan-actions *-removed-actions "
     "concurrent-fencing migration-limit",
     "*", FATE_NOT_NEEDED, "tunes Pacemaker's daemons"},
    {"cluster-name", "*", FATE_NOT_NEEDED, "is given when the cluster is created"},
    {"no-quorum-policy", "*", FATE_CHANGED, "is always stop: a node without quorum runs nothing"},
    {"maintenance-mode", "*", FATE_CHANGED,
     "ends with the hand-over; `holdfast cluster maintenance on` begins it again"},
    {"enable-acl", "*", FATE_DROPPED, "has no equivalent in a definition. See `holdfast access`"},
    {"shutdown-lock", "*", FATE_DROPPED, "has no equivalent. Groups leave a node that shuts down"},
    {"*-watchdog-timeout", "*", FATE_NOT_NEEDED, "has no effect"},
    {"node-health-strategy", "*", FATE_DROPPED,
     "has no equivalent. Give groups a condition, such as Requires=#health-cpu!=red"},
    {"node-health-* shutdown-lock-limit", "*", FATE_NOT_NEEDED, "has no effect on its own"},
    {"priority-fencing-delay", "*", FATE_NOT_NEEDED, FENCE_DELAY_TEXT},
    {"enable-startup-probes", "*", FATE_CHANGED,
     "is fixed: each node that joins is probed, but automatic starts do not wait for that"},
    {"startup-fencing fence-reaction fencing-reaction *-max-attempts", "*", FATE_CHANGED,
     "is fixed: a lost node is fenced until that succeeds, or the node returns"},
    {"stop-orphan-resources stop-removed-resources", "*", FATE_NOT_NEEDED,
     "does not apply: only stopped resources can be deleted"},
    {"default-resource-stickiness default-action-timeout is-managed-default stop-all-resources "
     "start-failure-is-fatal",
     "*", FATE_NOT_NEEDED, "applies to no resource"},
    {"*", "*", FATE_DROPPED, "is an option that the importer does not know"},
};

/* Report the values of rsc_defaults or op_defaults as unused, until a resource uses them. */
static void report_defaults_unused(struct import *im, const char *section)
{
    XML_EACH(set, xml_child(im->configuration, section), "meta_attributes") {
        xml_value(set, "score", xml_value(set, "id-ref", NULL));
        report_children_not_needed(im, set, "this default applies to nothing");
    }
}

void read_cluster_options(struct import *im)
{
    settings_collect(im, &im->options, xml_child(im->configuration, "crm_config"),
                     "cluster_property_set", (struct subject){0});
    struct setting *strategy = setting_consume(im, &im->options, "placement-strategy");

    im->is_opt_in = !setting_flag(im, &im->options, "symmetric-cluster", true);
    im->is_fencing_enabled =
        setting_flag(im, &im->options, "stonith-enabled fencing-enabled", true);
    im->uses_capacity = strategy != NULL && !name_equal(strategy->value, "default");
    if (im->uses_capacity && !name_equal(strategy->value, "utilization"))
        report(im, strategy->xml, FATE_CHANGED,
               "capacities are limits only: groups are balanced by count per node");
    report_defaults_unused(im, "rsc_defaults");
    report_defaults_unused(im, "op_defaults");
    XML_EACH(alert, xml_child(im->configuration, "alerts"), "alert")
        report(im, alert, FATE_DROPPED,
               "alert agents are not run. Set up the alerts of holdfast-web");
}

bool attribute_is_importable(const struct setting *s)
{
    return s->name[0] != '-' && attribute_name_is_valid(s->name) &&
           attribute_value_is_valid(s->value);
}

void translate_remaining_options(struct import *im)
{
    EACH(setting, s, im->options)
        if (attribute_is_set_by_agent(s->name) && attribute_is_importable(s)) {
            s->is_taken = true;
            add_attribute_to_adoption(im, s, NULL, false);
        }
    defaults_apply(im, OF_CLUSTER, &im->options, NULL, &im->cluster);
    if (im->fenced_nodes != 0)
        defaults_apply(im, OF_FENCING, &im->options, NULL, NULL);
    settings_report_unused(im, &im->options, option_rules);
}

struct cib_node *find_cib_node(struct import *im, const char *name)
{
    import_count_work(im, im->nodes.count);
    EACH(cib_node, node, im->nodes)
        if (name_equal(node->name, name))
            return node;
    return NULL;
}

static void translate_attributes(struct import *im, struct cib_node *node)
{
    struct value list = TREE_ARRAY;

    EACH(setting, s, node->attributes) {
        report_carried_over(im, s->xml);
        if (word_in(s->name, "standby maintenance") && !is_true(s->value))
            continue;
        if (word_in(s->name, "standby")) {
            report(im, s->xml, FATE_CHANGED,
                   "a definition has no standby: the hand-over pauses %s. Unlike standby, a drain "
                   "stops no group that has nowhere to go",
                   node->name);
            node->is_standby = true;
        } else if (word_in(s->name, "maintenance")) {
            report(im, s->xml, FATE_DROPPED,
                   "a node has no maintenance mode. Resources on %s will be managed", node->name);
        } else if (!attribute_is_importable(s) || list.len == ATTRIBUTES_MAX) {
            report(im, s->xml, FATE_DROPPED,
                   "the attribute has an invalid name or is too long, or the node has too many "
                   "attributes");
        } else if (attribute_is_set_by_agent(s->name)) {
            add_attribute_to_adoption(im, s, node, false);
        } else {
            add_unique(im, &list, TEXT(im, "%s=%s", s->name, s->value));
        }
    }
    if (list.len > 0)
        tree_put(im->arena, &node->table, "Attributes", list);
}

static void read_node(struct import *im, struct xml *e)
{
    struct cib_node *node = arena_alloc(im->arena, sizeof *node);
    const char *name = xml_value(e, "uname", "");

    if (!word_in(xml_value(e, "type", "member"), "member normal")) {
        report(im, e, FATE_LEFT_OUT, "Holdfast has no %s nodes", xml_value(e, "type", ""));
        return;
    }
    if (!name_is_valid(name) || name[0] == '-' || find_cib_node(im, name) != NULL) {
        report(im, e, FATE_LEFT_OUT,
               "the node's name is invalid, or another node has the same name");
        return;
    }
    if (im->nodes.count == NODES_MAX)
        import_refuse(im, e, TEXT(im, "the cluster is too large: over %d nodes", NODES_MAX));
    *node = (struct cib_node){.name = name,
                              .xml = e,
                              .index = im->nodes.count,
                              .bit = UINT64_C(1) << im->nodes.count,
                              .table = TREE_MAP};
    list_add(im, &im->nodes, node);
    im->all_nodes |= node->bit;
    report_carried_over(im, e);
    settings_collect(im, &node->attributes, e, "instance_attributes",
                     (struct subject){.node = node});
    XML_EACH(state, im->status, "node_state")
        if (name_equal(xml_value(state, "uname", ""), name))
            settings_collect(im, &node->capacities, xml_child(state, "transient_attributes"),
                             "utilization", (struct subject){.node = node});
    settings_collect(im, &node->capacities, e, "utilization", (struct subject){.node = node});
    translate_attributes(im, node);
}

void read_cib_nodes(struct import *im)
{
    XML_EACH(state, im->status, "node_state")
        XML_EACH(set, xml_child(state, "transient_attributes"), "instance_attributes")
            XML_EACH(pair, set, "nvpair")
                if (!word_in(xml_value(pair, "name", ""), "fail-count-* last-failure-* standby"))
                    add_unique(im, &im->transients, xml_value(pair, "name", ""));
    XML_EACH(e, xml_child(im->configuration, "nodes"), "node")
        read_node(im, e);
}
