/* Translates fence devices, their hosts and the fencing topology. */
#include "clients/definition/import/private.h"
#include "groupmgr/state/nodes/fence_device.h"

/* Fence agents whose IP address selects the machine, so that they ignore a plug number. */
#define ONE_MACHINE_AGENTS                                                                \
    "fence_ipmi* fence_ilo fence_ilo2 fence_ilo3* fence_ilo4* fence_ilo5* fence_ilo_ssh " \
    "fence_idrac fence_imm fence_redfish fence_amt* fence_rsa fence_rsb"

/* Agents that select a machine by its name, and fail if there is none. */
#define BY_NAME_AGENTS                                                                    \
    "fence_virsh fence_virt fence_xvm fence_vbox fence_vmware* fence_rhevm fence_xenapi " \
    "fence_kubevirt fence_azure_arm fence_gce"

struct device {
    const char *name;
    uint64_t hosts;
    const char *outlets[NODES_MAX]; /* By pcmk_host_map. */
    bool takes_outlet, is_in_topology;
};

static const struct report_rule rules[] = {
    {"pcmk_delay_*", "*", FATE_NOT_NEEDED, FENCE_DELAY_TEXT},
    {"pcmk_host_check pcmk_action_limit pcmk_monitor_* pcmk_list_* pcmk_status_*", "*",
     FATE_NOT_NEEDED, "tunes Pacemaker's fencer"},
    {"action pcmk_reboot_action", "reboot", FATE_CARRIED, "is the default"},
    {"action pcmk_reboot_action", "off", FATE_CHANGED,
     "is a node property in Holdfast: set FencingStaysOff"},
    {"*", "*", FATE_DROPPED, "cannot be set for a fence device"},
};

static const char *why_agent_unsupported(struct import *im, const char *agent)
{
    if (sbd_is_agent(agent))
        return "fencing is disabled, so nothing replaces SBD";
    if (word_in(agent, "fence_scsi fence_mpath"))
        return "Holdfast takes reservations itself. Make the services depend on a resource of the "
               "type disk";
    if (word_in(agent, "fence_kdump fence_heuristics_* fence_compute fence_evacuate"))
        return "the agent cannot report that a node is off";
    if (!word_in(agent, "fence_*") || !is_plain_word(agent))
        return TEXT(im, "%s is a plugin of cluster-glue. Use an agent of the package fence-agents",
                    agent);
    return NULL;
}

static struct list split_words(struct import *im, const char *text, const char *separators)
{
    struct list words = {0};

    for (size_t len; *(text += strspn(text, separators)) != '\0'; text += len) {
        len = strcspn(text, separators);
        list_add(im, &words, arena_strndup(im->arena, text, len));
    }
    return words;
}

/* Read pcmk_host_list or pcmk_host_map into a fence device. Returns whether it names any host. */
static bool read_pcmk_hosts(struct import *im, struct device *d, struct setting *s,
                            const char *separators)
{
    struct list words = split_words(im, s != NULL ? s->value : "", separators);

    for (unsigned i = 0; s != NULL && i < words.count; i++) {
        char *name = words.items[i], *outlets = strpbrk(name, ":=");

        if (outlets != NULL)
            *outlets++ = '\0';
        struct cib_node *node = find_cib_node(im, name);
        if (outlets != NULL && strchr(outlets, '\\') != NULL) {
            report(im, s->xml, FATE_DROPPED, "the outlet of %s has an escaped character", name);
        } else if (node == NULL) {
            report(im, s->xml, FATE_CHANGED, "it names hosts that are not cluster nodes");
        } else {
            d->hosts |= node->bit;
            d->outlets[node->index] = outlets;
        }
    }
    return words.count > 0;
}

/* Drop missing_as_off from a fence device without a host list. Pacemaker asks such a device which
 * machines it controls, but Holdfast just tries it. So the device must fail for an unknown node, or
 * that node would count as fenced while it runs. */
static void drop_missing_as_off_param(struct import *im, struct list *parameters)
{
    struct list kept = {0};

    EACH(setting, p, *parameters) {
        if (word_in(p->name, "missing_as_off"))
            report(im, p->xml, FATE_CHANGED,
                   "missing_as_off is omitted, because the device lists no hosts: a node that it "
                   "does not know would count as off. To keep it, set pcmk_host_list");
        else
            list_add(im, &kept, p);
    }
    *parameters = kept;
}

static void find_fence_device_targets(struct import *im, struct device *d, struct cib_resource *r,
                                      struct list *parameters)
{
    struct setting *plug = setting_consume(im, parameters, "plug port");
    struct setting *argument = setting_consume(im, parameters, "pcmk_host_argument");
    bool has_list =
        read_pcmk_hosts(im, d, setting_consume(im, parameters, "pcmk_host_list"), " \t,;");
    bool has_map = read_pcmk_hosts(im, d, setting_consume(im, parameters, "pcmk_host_map"), " \t;");

    if (argument != NULL && !word_in(argument->value, "none port plug"))
        report(im, argument->xml, FATE_DROPPED, "the outlet is always passed as port and plug");
    d->takes_outlet = plug == NULL && (argument == NULL || !word_in(argument->value, "none")) &&
                      !(word_in(r->type, ONE_MACHINE_AGENTS) &&
                        setting_consume(im, parameters, "ip ipaddr") != NULL);
    if (has_list || has_map)
        return;
    drop_missing_as_off_param(im, parameters);
    /* Without a host list, match nodes only by name: a wrong guess leaves a lost node running. */
    if (d->takes_outlet && word_in(r->type, BY_NAME_AGENTS) &&
        setting_consume(im, parameters, "uuid domain") == NULL) {
        d->hosts = im->all_nodes;
        report(im, r->xml, FATE_CHANGED,
               "it lists no hosts, so each node's name is taken as its outlet");
    } else if (plug != NULL && find_cib_node(im, plug->value) != NULL) {
        d->hosts = find_cib_node(im, plug->value)->bit;
        report(im, r->xml, FATE_CHANGED,
               "it lists no hosts, so it fences only the node %s, which its outlet is named after",
               plug->value);
    } else {
        report(im, r->xml, FATE_CHANGED,
               "the device lists no hosts, so it is used only in explicit fence levels");
    }
}

static void set_fence_number_if_valid(struct import *im, struct value *table, const char *name,
                                      uint32_t number, struct xml *e)
{
    if (validate_fence_value(name, TEXT(im, "%u", number)) == NULL)
        table_put(im, table, name, tree_uint(number));
    else
        report(im, e, FATE_CHANGED, "%u is out of range for %s, which keeps its default", number,
               name);
}

static struct value build_fence_device_table(struct import *im, struct cib_resource *r,
                                             struct list *parameters)
{
    struct value table = tree_map_of(im->arena, "agent", tree_text(r->type));

    setting_add_option(im, parameters, "stonith-timeout fencing-timeout", "stonith-timeout");
    uint32_t timeout_ms =
        setting_consume_ms(im, parameters, "pcmk_reboot_timeout pcmk_off_timeout stonith-timeout");
    int attempts = setting_score(im, parameters, "pcmk_reboot_retries pcmk_off_retries", 0);

    defaults_apply(im, OF_DEVICE, parameters, NULL, &table);
    if (timeout_ms > 0)
        set_fence_number_if_valid(im, &table, "FenceTimeout", timeout_ms, r->xml);
    if (attempts > 0)
        set_fence_number_if_valid(im, &table, "FenceRetries", (uint32_t)attempts - 1, r->xml);
    EACH(setting, p, *parameters) {
        if (word_in(p->name, "pcmk_* stonith-timeout priority state parameters") ||
            validate_fence_value(p->name, p->value) != NULL || table.len == FENCE_VALUES_MAX ||
            tree_find(&table, p->name).type != VALUE_NIL)
            continue;
        p->is_taken = true;
        report_carried_over(im, p->xml);
        table_set(im, &table, p->name, setting_value_or_mask(im, p, r->xml->id));
    }
    settings_report_unused(im, parameters, rules);
    return table;
}

/* Get a fence device's parameters, without plug=dynamic: the target's outlet is the default. */
static struct list read_fence_device_parameters(struct import *im, struct cib_resource *r)
{
    struct list all = gather_nvpairs(im, r, "instance_attributes"), kept = {0};

    EACH(setting, p, all) {
        if (word_in(p->name, "plug port") && word_in(p->value, "dynamic"))
            report_carried_over(im, p->xml);
        else
            list_add(im, &kept, p);
    }
    return kept;
}

static void read_device(struct import *im, struct cib_resource *r, struct list *devices)
{
    struct list parameters = read_fence_device_parameters(im, r);
    struct setting *role = setting_consume(im, &r->meta, "target-role");
    const char *obstacle = why_agent_unsupported(im, r->type);
    struct device *d = arena_alloc(im->arena, sizeof *d);

    d->name = r->xml->id;
    if (role != NULL && word_in(role->value, "Stopped")) {
        obstacle = "the device is disabled";
    } else if (sbd_is_agent(r->type) && im->is_fencing_enabled) {
        sbd_read_device(im, r, &parameters);
        return;
    }
    if (devices->count == FENCE_DEVICES_MAX || !fence_name_is_valid(d->name) ||
        tree_find(&im->fences, d->name).type != VALUE_NIL)
        obstacle = "its name is invalid or taken, or there are too many fence devices";
    if (obstacle != NULL) {
        report(im, r->xml, FATE_LEFT_OUT, "%s", obstacle);
        return;
    }
    report_children_not_needed(im, r->xml, "a fence device is not started or monitored");
    find_fence_device_targets(im, d, r, &parameters);
    tree_put(im->arena, &im->fences, d->name, build_fence_device_table(im, r, &parameters));
    list_add(im, devices, d);
}

/* Add a fence device to one of the node's fencing levels. Returns false if it does not fit. */
static bool add_device_to_fence_level(struct import *im, struct value *level,
                                      const struct device *d, const struct cib_node *node)
{
    const char *mapped = d->outlets[node->index];
    struct list outlets = split_words(im, mapped != NULL ? mapped : node->name, ",");
    struct fence_item parsed;

    for (unsigned i = 0; i < outlets.count; i++) {
        const char *item =
            d->takes_outlet ? TEXT(im, "%s:%s", d->name, (char *)outlets.items[i]) : d->name;

        if (!fence_item_parse(item, strlen(item), &parsed))
            return false;
        add_unique(im, level, item);
    }
    return outlets.count > 0 && level->len <= FENCE_ITEMS_MAX;
}

static bool level_targets_node(struct import *im, struct xml *e, const struct cib_node *node)
{
    const char *pattern = xml_value(e, "target-pattern", NULL),
               *wanted = xml_value(e, "target-value", "");
    const char *value = node_attribute_value(im, node, xml_value(e, "target-attribute", ""));

    return name_equal(xml_value(e, "target", ""), node->name) ||
           (value != NULL && strcmp(value, wanted) == 0) ||
           (pattern != NULL && pattern_matches(im, e, pattern, node->name));
}

static bool is_sbd_device(struct import *im, const char *name)
{
    const struct xml *e = element_find(im, "primitive", name);

    if (e == NULL || e->notes->resource == NULL)
        return im->sbd_wait_ms > 0 && word_in(name, "watchdog");
    return im->sbd_wait_ms > 0 && sbd_is_agent(e->notes->resource->type);
}

/* Import a fencing level only with all its devices: a subset could succeed with the power on. */
static void read_fencing_level(struct import *im, struct xml *e, const struct list *devices,
                               const struct cib_node *node, struct value *levels)
{
    struct list names = split_words(im, xml_value(e, "devices", ""), ", ");
    const char *index = xml_value(e, "index", "");
    struct value level = TREE_ARRAY;
    unsigned found = 0;

    import_count_work(im, (uint64_t)names.count * devices->count);
    for (unsigned i = 0; i < names.count; i++)
        EACH(device, d, *devices) {
            if (strcmp(d->name, names.items[i]) != 0)
                continue;
            d->is_in_topology = true;
            found += (d->hosts == 0 || (d->hosts & node->bit) != 0) &&
                     add_device_to_fence_level(im, &level, d, node);
        }
    report_carried_over(im, e);
    if (names.count == 1 && is_sbd_device(im, names.items[0]))
        report(im, e, FATE_CHANGED, "SelfFencing replaces it, and applies if no level succeeds");
    else if (found == 0 || found < names.count)
        report(im, e, FATE_DROPPED, "one of its devices is left out, or cannot fence %s",
               node->name);
    else if (!word_in(index, "1 2 3 4 5 6 7 8 9") || value_get(levels, index) != NULL)
        report(im, e, FATE_DROPPED, "the fence level's index is taken, or not from 1 to 9");
    else
        tree_put(im->arena, levels, index, level);
}

static struct value build_node_fence_levels(struct import *im, const struct cib_node *node,
                                            const struct list *devices)
{
    struct value levels = TREE_MAP;
    bool has_topology = false;

    XML_EACH(e, xml_child(im->configuration, "fencing-topology"), "fencing-level") {
        report(im, e, FATE_NOT_NEEDED, "it targets no cluster node");
        if (level_targets_node(im, e, node)) {
            has_topology = true;
            read_fencing_level(im, e, devices, node, &levels);
        }
    }
    EACH(device, d, *devices) {
        struct value level = TREE_ARRAY;

        if (has_topology || (d->hosts & node->bit) == 0)
            continue;
        if (levels.len < FENCE_LEVELS_MAX && add_device_to_fence_level(im, &level, d, node))
            tree_put(im->arena, &levels, TEXT(im, "%u", levels.len + 1), level);
        else
            report(im, element_find(im, "primitive", d->name), FATE_DROPPED,
                   "the device cannot be added to a fence level of %s", node->name);
    }
    return levels;
}

void fencing_read(struct import *im)
{
    struct setting *action = setting_consume(im, &im->options, "stonith-action fencing-action");
    struct setting *option = setting_find(im, &im->options, "stonith-enabled fencing-enabled");
    struct list devices = {0};
    uint64_t fenced = 0;

    setting_consume(im, &im->options, "stonith-timeout fencing-timeout");
    EACH(cib_resource, r, im->devices)
        read_device(im, r, &devices);
    if (!im->is_fencing_enabled) {
        XML_EACH(e, xml_child(im->configuration, "fencing-topology"), "fencing-level")
            report(im, e, FATE_NOT_NEEDED, "fencing is disabled");
        if (devices.count > 0)
            report_todo(
                im,
                "fencing is disabled, so no node has fence levels. Add them to use the devices");
        return;
    }
    sbd_read_option(im);
    EACH(cib_node, node, im->nodes) {
        struct value levels = build_node_fence_levels(im, node, &devices);

        if (action != NULL && word_in(action->value, "off poweroff"))
            table_set(im, &node->table, "FencingStaysOff", "on");
        if (levels.len > 0) {
            fenced |= node->bit;
            tree_put(im->arena, &node->table, "fence", levels);
        }
    }
    im->fenced_nodes = fenced;
    EACH(device, d, devices)
        if (d->hosts == 0 && !d->is_in_topology)
            report(im, element_find(im, "primitive", d->name), FATE_DROPPED,
                   "the device lists no cluster node, so no node uses it. Set pcmk_host_list or "
                   "pcmk_host_map, and import again");
    if (fenced != 0)
        report_todo(im, "check the fence devices with `holdfast fence test NODE`");
    if (im->sbd_wait_ms > 0) /* With SBD, a watchdog reset allows failover if devices fail. */
        return;
    if (fenced != 0 && fenced == im->all_nodes) {
        table_set(im, &im->cluster, "FencingRequired", "on");
        return;
    }
    EACH(cib_node, node, im->nodes)
        if ((fenced & node->bit) != 0)
            table_set(im, &node->table, "FencingRequired", "on");
    if (option != NULL)
        report(im, option->xml, FATE_CHANGED,
               "a node without a fence device fails over when its lease expires");
    report_todo(im, "give every node a fence device, and set FencingRequired");
}
