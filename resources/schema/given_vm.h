/* Validates the properties of a virtual machine. Pure. Functions return an error or NULL. */
#ifndef HOLDFAST_RESOURCES_SCHEMA_GIVEN_VM_H
#define HOLDFAST_RESOURCES_SCHEMA_GIVEN_VM_H

#include "base/value.h"

const char *given_check_domain(const char *text, struct arena *a);
const char *given_check_local_uri(const char *text, struct arena *a);
const char *given_check_migration_uri(const char *text, struct arena *a);

/* The numbers of OfflineAction and of the instruction "Virtual Machine". Programs written for
 * Windows know them as VM_RESDLL_CONTEXT. */
enum action {
    ACTION_TURN_OFF,
    ACTION_SAVE,
    ACTION_SHUT_DOWN,
    ACTION_SHUT_DOWN_FORCE,
    ACTION_MIGRATE, /* Live migration; valid only when the group moves. */
};

/* The instruction for a start: boot the guest, and delete its saved state. Windows lacks it. */
enum { ACTION_DISCARD_STATE = ACTION_MIGRATE + 1 };

#endif
