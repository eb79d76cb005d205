/* The handlers of the commands. apply.c calls them.
 *
 * A handler checks everything before it changes anything. So nothing has changed if it returns a
 * code other than 0, ERROR_IO_PENDING, ERROR_CLUSTER_GROUP_QUEUED and
 * ERROR_RESOURCE_PROPERTIES_STORED. `reply` receives the detail of a refusal. */
#ifndef HOLDFAST_GROUPMGR_COMMANDS_HANDLERS_H
#define HOLDFAST_GROUPMGR_COMMANDS_HANDLERS_H

#include "groupmgr/state/record.h"

typedef uint32_t command_handler(struct cluster *c, const struct command *cmd, struct reply *reply);

/* access.c */
command_handler apply_access_set, apply_cluster_secure, apply_node_keys;
/* cancel.c */
command_handler apply_group_cancel;
/* cluster_settings.c */
command_handler apply_cluster_init, apply_cluster_set;
/* dependencies.c */
command_handler apply_resource_depend, apply_resource_dependencies, apply_resource_undepend;
/* evict.c */
command_handler apply_node_evict;
/* fence_node.c */
command_handler apply_fence_attempt, apply_fence_confirm, apply_fence_node, apply_fence_result;
/* fence_settings.c */
command_handler apply_fence_create, apply_fence_delete, apply_fence_level;
/* former_life.c */
command_handler apply_node_life;
/* group.c */
command_handler apply_group_create, apply_group_delete, apply_group_set;
/* invitation.c */
command_handler apply_invitation_create, apply_invitation_revoke, apply_user_join;
/* leaving.c */
command_handler apply_node_leaving;
/* maintenance.c */
command_handler apply_resource_maintenance;
/* membership.c */
command_handler apply_node_join, apply_node_removed;
/* network_settings.c */
command_handler apply_network_rename, apply_network_set;
/* node_interfaces.c */
command_handler apply_node_interfaces;
/* node_life.c */
command_handler apply_node_down, apply_node_ended, apply_node_up, apply_pulse;
/* node_settings.c */
command_handler apply_node_set;
/* node_types.c */
command_handler apply_node_types;
/* operate_group.c */
command_handler apply_group_move, apply_group_offline, apply_group_online;
/* operate_resource.c */
command_handler apply_resource_offline, apply_resource_online, apply_resource_restart;
/* pause.c */
command_handler apply_node_pause, apply_node_resume;
/* possible_owners.c */
command_handler apply_resource_add_owner, apply_resource_remove_owner;
/* raise_level.c */
command_handler apply_cluster_level;
/* recover.c */
command_handler apply_cluster_recover;
/* registry_write.c */
command_handler apply_registry_write;
/* regroup.c */
command_handler apply_resource_move;
/* rename.c */
command_handler apply_group_rename, apply_resource_rename;
/* report.c */
command_handler apply_report;
/* resource.c */
command_handler apply_resource_create, apply_resource_delete, apply_resource_fail,
    apply_resource_set;

#endif
