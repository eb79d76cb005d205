/* Reads the property ServiceName. Pure. */
#ifndef HOLDFAST_RESOURCES_SCHEMA_GIVEN_SYSTEMD_H
#define HOLDFAST_RESOURCES_SCHEMA_GIVEN_SYSTEMD_H

#include "base/value.h"

/* Get the unit name with its suffix, as systemctl completes it: `text`, or a copy in the arena. */
const char *given_unit_name(const char *text, struct arena *a);
/* Validate ServiceName. systemd.unit(5) has the rules for names. */
const char *given_check_unit_name(const char *text, struct arena *a);

#endif
