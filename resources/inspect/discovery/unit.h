/* Reads what systemd knows about units. `shown` is the output of `systemctl show` for one unit. */
#ifndef HOLDFAST_RESOURCES_INSPECT_DISCOVERY_UNIT_H
#define HOLDFAST_RESOURCES_INSPECT_DISCOVERY_UNIT_H

#include "resources/inspect/discovery/subject.h"

/* Get the `shown` of each service that runs, except for the machine's infrastructure. */
struct text_set unit_list_running(struct arena *a);
/* Return whether a unit such as dbus serves the machine itself, and so runs on every node. */
bool unit_is_infrastructure(const char *shown, struct arena *a);
/* Get the words of the properties `keys`, which are separated by spaces. */
struct text_set unit_words(const char *shown, const char *keys, struct arena *a);

#endif
