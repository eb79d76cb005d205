/* The `fault` of each property of a guest: see struct type_property. Pure. */
#ifndef HOLDFAST_RESOURCES_TYPES_VM_GIVEN_H
#define HOLDFAST_RESOURCES_TYPES_VM_GIVEN_H

#include "base/value.h"

const char *given_domain_fault(const char *text, struct arena *a);
const char *given_local_uri_fault(const char *text, struct arena *a);
/* For MigrationUri and MigrationDataUri. */
const char *given_migration_uri_fault(const char *text, struct arena *a);

#endif
