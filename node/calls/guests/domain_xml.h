/* Reads from libvirt's XML of a domain what the state machine needs, and adds what libvirt would
 * otherwise choose differently on each node. A fault quotes no more than a line number or a unit.
 * All results are in the arena. Any thread. */
#ifndef HOLDFAST_NODE_CALLS_GUESTS_DOMAIN_XML_H
#define HOLDFAST_NODE_CALLS_GUESTS_DOMAIN_XML_H

#include "groupmgr/groupmgr.h"

/* Get the facts of `xml`. Returns NULL, or what is wrong. A missing name or UUID is "". */
const char *domain_xml_read(const char *xml, struct arena *a, struct guest_facts *ret);
/* Insert the UUID and the MAC addresses that `xml` lacks: those of the guest's `former` version,
 * which may be NULL, or else random ones. The rest of the text stays as it is. Returns NULL, or
 * what is wrong. */
const char *domain_xml_complete(const char *xml, const char *former, struct arena *a,
                                const char **ret);
/* Return whether two documents differ at most in white space, comments and order of attributes. */
bool domain_xml_is_equivalent(const char *one, const char *other);

#endif
