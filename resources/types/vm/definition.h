/* Reads the XML of a guest. The trees live in `a`, and are NULL on failure. Any thread. */
#ifndef HOLDFAST_RESOURCES_VM_DEFINITION_H
#define HOLDFAST_RESOURCES_VM_DEFINITION_H

#include "base/format/xml.h"
#include "resources/types/vm/connection.h"

/* Parse and free an answer of libvirt, which may be NULL. */
struct xml *definition_parse(char *text, struct arena *a);
/* Get what the administrator has defined. `given` is the property Domain. */
struct xml *definition_read(const char *given, virDomainPtr domain, struct arena *a);
/* Get the running guest, without what holds only for this node or this process. */
struct xml *definition_read_live(virDomainPtr domain, struct arena *a);
/* Get the `place` of devices.h: the file if it is on the storage of StatePath, else the node. */
const char *definition_place(const char *given, const char *state_path, const char *node);

#endif
