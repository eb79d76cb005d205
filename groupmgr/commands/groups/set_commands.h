/* Applies the commands for groups and resources to group sets and their members. A command for a
 * set is checked for all members first. Then its ordinary handler runs for each of them. */
#ifndef HOLDFAST_GROUPMGR_COMMANDS_SET_COMMANDS_H
#define HOLDFAST_GROUPMGR_COMMANDS_SET_COMMANDS_H

#include "groupmgr/commands/handlers.h"

/* Apply any command through its `handler`, with all that sets add to it. */
uint32_t apply_with_sets(struct cluster *c, const struct command *cmd, command_handler *handler,
                         struct reply *reply);
/* Get the value of Copies that `list` sets; `otherwise` if it sets none, or an invalid value. */
uint32_t copies_from_properties(const struct cluster *c, const struct property_list *list,
                                uint32_t otherwise);

/* The rest is for the files set_*.c. */

/* A command with the objects that it names. */
struct set_call {
    struct cluster *c;
    const struct command *cmd;
    command_handler *handler;
    struct reply *reply;
    struct group_record *g;    /* The group, or that of the resource; NULL: none. */
    struct resource_record *r; /* NULL: none. */
};

/* Return whether `cmd` is an online, offline or restart, and so begins an operation of a set. */
bool command_begins_operation(const struct command *cmd);
/* Return whether `cmd` is a forced offline, which no running operation prevents. */
bool command_terminates(const struct command *cmd);
/* Refuse what would break a set, or makes no sense for a set or a member. Changes nothing. */
uint32_t set_call_check(const struct set_call *call);
/* Run the handler for a member of the call's set, or for its copy of the call's resource. */
uint32_t set_call_forward(const struct set_call *call, const struct group *member);
/* Apply an online, offline, restart or maintenance to a set or an original. */
uint32_t set_operate(const struct set_call *call);
/* Apply an online to a spare or a resource of it. */
uint32_t spare_online(const struct set_call *call);
/* Set the numeric common property `name` in `trial`, an object, if `list` has a valid value for it.
 */
void property_apply_to_trial(const struct cluster *c, const struct property_list *list,
                             enum object_kind object, const char *name, void *trial);

#endif
