/* Validates the properties of a guest: see `fault` in struct type_property. Pure. */
#ifndef HOLDFAST_RESOURCES_TYPES_VM_GIVEN_H
#define HOLDFAST_RESOURCES_TYPES_VM_GIVEN_H

#include "base/value.h"

const char *given_domain_fault(const char *text, struct arena *a);
const char *given_local_uri_fault(const char *text, struct arena *a);
/* Validate MigrationUri or MigrationDataUri. */
const char *given_migration_uri_fault(const char *text, struct arena *a);

/* The numbers of OfflineAction and of the instruction "Virtual Machine". Programs written for
 * Windows know them as VM_RESDLL_CONTEXT. */
enum action {
    ACTION_TURN_OFF,
    ACTION_SAVE,
    ACTION_SHUT_DOWN,
    ACTION_SHUT_DOWN_FORCE,
    ACTION_MIGRATE, /* Only in a move. */
};

#endif
