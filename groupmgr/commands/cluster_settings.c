/* Founds the cluster, names it, and sets its properties. */
#include <stdio.h>
#include <string.h>

#include "groupmgr/commands/handlers.h"
#include "groupmgr/commands/network_settings.h"
#include "groupmgr/commands/raise_level.h"
#include "groupmgr/rules/failback.h"
#include "groupmgr/rules/rescue.h"
#include "groupmgr/state/access_list.h"
#include "groupmgr/state/changed.h"
#include "groupmgr/state/event.h"
#include "groupmgr/state/property.h"
#include "groupmgr/state/record.h"
#include "groupmgr/state/refuse.h"
#include "groupmgr/state/settings_text.h"

/* Give the cluster the new name from the leader's configuration file. The files of all nodes have
 * that name, because a node speaks only to nodes whose files have the same cluster name. */
static uint32_t cluster_rename(struct cluster *c, const char *name, struct reply *reply)
{
    struct event e = {.object = OBJECT_CLUSTER, .cause = CAUSE_CONFIGURED};
    char text[NAME_BYTES_MAX + 32];

    if (c->level < CLUSTER_RENAME_LEVEL || strcmp(c->name, name) == 0)
        return refuse(reply, ERROR_ALREADY_EXISTS, "%s", c->name);
    snprintf(text, sizeof text, "its name was %s", c->name);
    event_name_free(&c->events, c->name);
    c->name = xstrdup(name);
    changed_cluster(c);
    e.name = c->name;
    e.text = text;
    event_record(c, &e);
    return 0;
}

uint32_t apply_cluster_init(struct cluster *c, const struct command *cmd, struct reply *reply)
{
    uint32_t level = cmd->cluster.level; /* 0: founded by a build older than levels. */

    if (!name_is_valid(cmd->name))
        return refuse(reply, ERROR_INVALID_NAME, "name of the cluster");
    if (c->name[0] != '\0')
        return cluster_rename(c, cmd->name, reply);
    event_name_free(&c->events, c->name);
    c->name = xstrdup(cmd->name);
    if (c->node_count > 0 && cluster_level_possible(c) < level)
        level = cluster_level_possible(c); /* Members may know only lower levels. */
    if (level > c->level)
        level_enter(c, level);
    if (cmd->cluster.secured && c->level >= ACCESS_LEVEL) {
        c->access.secured = true;
        access_event(c, CAUSE_ACCESS_CHANGED, "the cluster begins secured");
        access_changed(c);
    }
    return 0;
}

uint32_t apply_cluster_set(struct cluster *c, const struct command *cmd, struct reply *reply)
{
    struct event e = {.object = OBJECT_CLUSTER, .name = c->name, .cause = CAUSE_CONFIGURED};
    struct phrase set;
    uint32_t offset_min = c->settings.utc_offset_min;
    uint32_t code = commons_check(c, OBJECT_CLUSTER, &cmd->settings.properties, reply);

    if (code == 0)
        code = cluster_networks_check(c, &cmd->settings.properties, reply);
    if (code != 0)
        return code;
    commons_set(c, OBJECT_CLUSTER, &c->settings, &cmd->settings.properties);
    changed_cluster(c);
    if (c->settings.utc_offset_min != offset_min && c->level >= REPLAN_LEVEL)
        failbacks_replan(c);
    if (c->forming_until_ms == 0)
        rescue_stranded(c); /* Groups may have waited for a fencing that is no longer required. */
    room_freed(c);          /* Rules of anti-affinity or preemption may have been relaxed. */
    e.text = (char *)(uintptr_t)settings_text(c, cmd, &set);
    event_record(c, &e);
    return 0;
}
