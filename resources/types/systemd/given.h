/* Reads the property ServiceName. Pure. */
#ifndef HOLDFAST_RESOURCES_TYPES_SYSTEMD_GIVEN_H
#define HOLDFAST_RESOURCES_TYPES_SYSTEMD_GIVEN_H

#include "base/value.h"

/* Get the name with its suffix, as systemctl would complete it: `text` itself, or a text in `a`. */
const char *given_unit_name(const char *text, struct arena *a);
/* Validate ServiceName. systemd.unit(5) has the rules for names. */
const char *given_unit_fault(const char *text, struct arena *a);

#endif
