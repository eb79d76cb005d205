/* Applies the commands for groups and resources to group sets and their members. A command for a
 * set is checked for all members first. Then its ordinary handler runs for each of them. */
#ifndef HOLDFAST_GROUPMGR_COMMANDS_SET_COMMANDS_H
#define HOLDFAST_GROUPMGR_COMMANDS_SET_COMMANDS_H

#include "groupmgr/commands/handlers.h"

/* Apply a command through its `handler`, with the checks and forwarding that group sets need. */
[[nodiscard]] uint32_t apply_command_to_group_or_set(struct cluster *c, const struct command *cmd,
                                                     command_handler *handler, struct reply *reply);
/* Get the value of Copies that `list` sets; `otherwise` if it sets none, or an invalid value. */
uint32_t clone_count_from_properties(const struct cluster *c, const struct property_list *list,
                                     uint32_t otherwise);

/* The declarations below are only for the files set_*.c. */

struct set_call {
    struct cluster *c;
    const struct command *cmd;
    command_handler *handler;
    struct reply *reply;
    struct group_record *g; /* The named group, or the named resource's group; or NULL. */
    struct resource_record *r;
};

/* Return whether `cmd` is an online, offline or restart, and so begins an operation of a set. */
bool command_begins_operation(const struct command *cmd);
/* Return whether `cmd` is a forced offline, which no running operation prevents. */
bool command_is_forced_offline(const struct command *cmd);
/* Refuse a command that would break a group set, or does not apply to sets. Changes nothing. */
[[nodiscard]] uint32_t check_group_set_command(const struct set_call *call);
/* Run the command's handler for one member of the set, or for the member's clone instance of the
 * resource. */
[[nodiscard]] uint32_t run_handler_for_member(const struct set_call *call,
                                              const struct group *member);
/* Apply an online, offline, restart or maintenance command to a group set or its resource. */
[[nodiscard]] uint32_t start_or_stop_group_set(const struct set_call *call);
/* Apply an online command to a spare member of a set, or to one of its resources. */
[[nodiscard]] uint32_t bring_spare_member_online(const struct set_call *call);
/* Copy the numeric common property `name` from `list`, if valid, into the scratch object
 * `trial`. */
void apply_property_to_scratch(const struct cluster *c, const struct property_list *list,
                               enum object_kind object, const char *name, void *trial);

#endif
