/* Reads a guest's XML. Trees are allocated in the arena, and are NULL on failure. Any thread. */
#ifndef HOLDFAST_RESOURCES_VM_DEFINITION_H
#define HOLDFAST_RESOURCES_VM_DEFINITION_H

#include "base/format/xml.h"
#include "resources/types/vm/connection.h"

/* Parse and free an answer of libvirt, which may be NULL. */
struct xml *definition_parse(char *text, struct arena *a);
/* Get the guest's XML as the administrator has defined it. `given` is the property Domain. */
const char *definition_read_text(const char *given, virDomainPtr domain, struct arena *a);
struct xml *definition_read(const char *given, virDomainPtr domain, struct arena *a);
/* Get the running guest's XML, without the parts specific to this node or QEMU process. */
struct xml *definition_read_live(virDomainPtr domain, struct arena *a);
/* Get the running guest's XML as it is. */
struct xml *definition_read_detailed(virDomainPtr domain, struct arena *a);
/* Identify a guest definition: by its file if that is on StatePath's storage, else by the node. */
const char *definition_location_id(const char *given, const char *state_path, const char *node);

#endif
