/* Validates a guest's XML against libvirt's schema, as `virsh edit` does. Without that, libvirt
 * silently drops an element that is misspelt. Does not need libvirtd. */
#ifndef HOLDFAST_RESOURCES_VM_CHECKS_SCHEMA_H
#define HOLDFAST_RESOURCES_VM_CHECKS_SCHEMA_H

#include "base/format/xml.h"

/* Get the element of `domain` that violates the schema; NULL if none does, or if that is unknown.
 */
const struct xml *schema_find_violation(const struct xml *domain);

#endif
