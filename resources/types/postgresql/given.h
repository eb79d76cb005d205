/* The values of the type "PostgreSQL" that both its description and its driver must know. Pure. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_GIVEN_H
#define HOLDFAST_RESOURCES_POSTGRESQL_GIVEN_H

#include "base/value.h"

enum replication { REPLICATION_SYNCHRONOUS, REPLICATION_STRICT, REPLICATION_ASYNCHRONOUS };
enum shutdown_mode { SHUTDOWN_FAST, SHUTDOWN_SMART, SHUTDOWN_IMMEDIATE };

size_t given_setting_name_length(const char *text);
/* Return whether only Holdfast may set the setting whose name is the first `len` bytes. */
bool given_setting_is_managed(const char *name, size_t len);

/* Validate an item of Settings, an item of Access, and a path. Each returns an error, or NULL. */
const char *given_check_setting(const char *text, struct arena *a);
const char *given_check_single_line(const char *text, struct arena *a);
const char *given_check_database_path(const char *text, struct arena *a);

#endif
