/* Reads what systemd knows about units. `shown` is the output of `systemctl show` for one unit. */
#ifndef HOLDFAST_RESOURCES_INSPECT_DISCOVERY_UNIT_H
#define HOLDFAST_RESOURCES_INSPECT_DISCOVERY_UNIT_H

#include "resources/inspect/discovery/subject.h"

/* Get the words of the properties `keys`, which are separated by spaces. */
struct text_set unit_words(const char *shown, const char *keys, struct arena *a);
/* Write `properties` and the other fields that each unit has in the answer (protocol.h). */
void unit_write(struct subject *s, struct subject *unit);

#endif
