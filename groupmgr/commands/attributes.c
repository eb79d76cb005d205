#include "groupmgr/commands/attributes.h"

#include <stdio.h>
#include <string.h>

#include "groupmgr/commands/handlers.h"
#include "groupmgr/commands/nodes/node_life.h"
#include "groupmgr/rules/placement/requirements.h"
#include "groupmgr/rules/placement/tracking.h"
#include "groupmgr/rules/sets/election.h"
#include "groupmgr/rules/sets/last_primary.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/refuse.h"
#include "groupmgr/state/resources/job_runs.h"
#include "groupmgr/state/resources/promotion.h"
#include "groupmgr/state/settings/attribute_store.h"
#include "groupmgr/state/transition.h"

void attributes_on_node_properties_set(struct cluster *c, struct node_record *n,
                                       const struct property_list *properties)
{
    for (unsigned i = 0; i < properties->count; i++) {
        if (!name_equal(properties->items[i].name, "Attributes"))
            continue;
        drop_attributes_hiding_property(n);
        election_on_attribute_change(c, NULL);
        return;
    }
}

/* Takes `was_met`, the results of the requirements before the change. */
static void on_node_attribute_changed(struct cluster *c, struct node_record *n, const char *name,
                                      bool *was_met)
{
    requirements_apply_changes(c, n, was_met);
    tracking_on_attribute_change(c, name);
    election_on_attribute_change(c, name);
}

void attributes_on_stop_held_up(struct cluster *c, const struct resource *r)
{
    struct node_record *n = group_record(r->group)->owner;
    char name[sizeof SCORE_PREFIX + NAME_BYTES_MAX];

    if (!resource_fences_old_primary(r->original))
        return;
    snprintf(name, sizeof name, SCORE_PREFIX "%s", r->original->name);
    if (attribute_find(c, n, name, ATTRIBUTE_REBOOT) == nullptr)
        return;
    bool *was_met = save_requirement_results(c, n);

    attribute_remove(c, n, name, ATTRIBUTE_REBOOT);
    on_node_attribute_changed(c, n, name, was_met);
}

static const struct attribute *find_attribute_of_command(const struct cluster *c,
                                                         const struct command *cmd)
{
    return attribute_find(c, find_node_by_name(c, cmd->attribute.node), cmd->name,
                          cmd->attribute.lifetime);
}

/* Return whether a node whose own data is marked as outdated tries to mark node `n` so. Refusing
 * that keeps one node promotable when two nodes mark each other. */
static bool writer_has_outdated_data(const struct cluster *c, const struct node_record *n,
                                     const struct command *cmd)
{
    const struct node_record *writer = find_node(c, cmd->attribute.writer);

    return writer != NULL && n != NULL && writer != n &&
           strncmp(cmd->name, OUTDATED_PREFIX, strlen(OUTDATED_PREFIX)) == 0 &&
           attribute_find(c, writer, cmd->name, ATTRIBUTE_FOREVER) != NULL;
}

static uint32_t attribute_set_check(const struct cluster *c, const struct node_record *n,
                                    const struct command *cmd, struct reply *reply)
{
    if (!attribute_value_is_valid(cmd->attribute.value))
        return refuse(reply, ERROR_INVALID_PARAMETER,
                      "the value of an attribute must be UTF-8 of at most %d bytes",
                      ATTRIBUTE_VALUE_BYTES_MAX);
    if (n != NULL && cmd->attribute.lifetime == ATTRIBUTE_REBOOT && !node_is_up(n))
        return refuse(reply, ERROR_CLUSTER_NODE_DOWN,
                      "%s is down, and can have only permanent attributes", n->node.name);
    if (writer_has_outdated_data(c, n, cmd))
        return refuse(reply, ERROR_INVALID_DATA, "a node that has %s cannot set it for %s",
                      cmd->name, n->node.name);
    if (cmd->attribute.if_value != NULL &&
        strcmp(find_attribute_of_command(c, cmd) != NULL ? find_attribute_of_command(c, cmd)->value
                                                         : "",
               cmd->attribute.if_value) != 0)
        return refuse(reply, ERROR_INVALID_DATA,
                      "%s does not have the value in `if_value`: read it again", cmd->name);
    if (find_attribute_of_command(c, cmd) == NULL &&
        (n != NULL ? n->attributes : c->attributes).count == ATTRIBUTES_MAX)
        return refuse(reply, ERROR_NOT_ENOUGH_QUOTA,
                      "%s has %d attributes: remove some with `holdfast attribute delete`",
                      n != NULL ? n->node.name : "the cluster", ATTRIBUTES_MAX);
    return 0;
}

static uint32_t attribute_write_check(const struct cluster *c, const struct command *cmd,
                                      struct reply *reply)
{
    const struct node_record *n = find_node_by_name(c, cmd->attribute.node);
    uint32_t writer = cmd->attribute.writer, code = 0;

    if (writer != 0)
        code =
            node_incarnation_check(find_node(c, writer), writer, cmd->attribute.incarnation, reply);
    if (code != 0)
        return code;
    if (n == NULL && cmd->attribute.node != NULL)
        return refuse(reply, ERROR_CLUSTER_NODE_NOT_FOUND, "%s", cmd->attribute.node);
    if (!attribute_name_is_valid(cmd->name))
        return refuse(reply, ERROR_INVALID_NAME,
                      "the name of an attribute must have no space and none of = ! < > ,");
    if (cmd->attribute.lifetime > (n != NULL ? ATTRIBUTE_REBOOT : ATTRIBUTE_FOREVER))
        return refuse(reply, ERROR_INVALID_PARAMETER,
                      "the lifetime must be `forever`, or for a node's attribute `reboot`");
    if (cmd->kind == COMMAND_ATTRIBUTE_SET)
        return attribute_set_check(c, n, cmd, reply);
    if (n != NULL && cmd->attribute.lifetime == ATTRIBUTE_FOREVER &&
        find_attribute_of_command(c, cmd) == NULL &&
        attribute_from_node_property(n, cmd->name) != NULL)
        return refuse(reply, ERROR_INVALID_PARAMETER,
                      "%s is in the property Attributes of %s: change it with `holdfast node set`",
                      cmd->name, n->node.name);
    return 0;
}

bool attribute_write_is_noop(const struct cluster *c, const struct command *cmd)
{
    if (attribute_write_check(c, cmd, &(struct reply){0}) != 0)
        return false;
    const struct attribute *a = find_attribute_of_command(c, cmd);
    if (cmd->kind == COMMAND_ATTRIBUTE_DELETE)
        return a == NULL ||
               (cmd->attribute.value != NULL && strcmp(a->value, cmd->attribute.value) != 0);
    return a != NULL && strcmp(a->value, cmd->attribute.value) == 0;
}

uint32_t apply_attribute_write(struct cluster *c, const struct command *cmd, struct reply *reply)
{
    struct node_record *n = find_node_by_name(c, cmd->attribute.node);
    uint32_t code = attribute_write_check(c, cmd, reply);

    /* Do this even if the value is unchanged: by setting a promotion score, an operator confirms
     * that the clone instance has current data. */
    if (code == 0 && cmd->kind == COMMAND_ATTRIBUTE_SET)
        last_primary_on_attribute_set(c, n, cmd->name, cmd->attribute.writer);
    if (code != 0 || attribute_write_is_noop(c, cmd))
        return code;
    if (n == NULL && cmd->kind == COMMAND_ATTRIBUTE_SET && cmd->attribute.writer != 0)
        job_before_attribute_write(c, cmd->name, cmd->attribute.value);
    bool *was_met = n != NULL ? save_requirement_results(c, n) : NULL;
    if (cmd->kind == COMMAND_ATTRIBUTE_DELETE)
        attribute_remove(c, n, cmd->name, cmd->attribute.lifetime);
    else
        attribute_put(c, n,
                      &(struct attribute){.name = (char *)cmd->name,
                                          .value = (char *)cmd->attribute.value,
                                          .lifetime = cmd->attribute.lifetime,
                                          .writer = cmd->attribute.writer,
                                          .since_ms = c->now_ms});
    if (n == NULL)
        return 0;
    /* Record no event for agents: some write at every health check, and would flood the events. */
    if (cmd->attribute.writer == 0)
        node_note(c, n, CAUSE_CONFIGURED, cmd->name);
    on_node_attribute_changed(c, n, cmd->name, was_met);
    return 0;
}
