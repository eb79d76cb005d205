/* Digests of the parts of a guest's definition, by which nodes compare their copies. Pure. */
#ifndef HOLDFAST_RESOURCES_VM_CHECKS_DIGESTS_H
#define HOLDFAST_RESOURCES_VM_CHECKS_DIGESTS_H

#include "base/format/xml.h"
#include "resources/driver/guest_summary.h"

/* Nodes of different releases compare these, so the digest of a given XML must never change. */
void digests_of_definition(const struct xml *domain, uint64_t ret[GUEST_PARTS]);

#endif
