/* The steps that guest.define and guest.adopt share. */
#ifndef HOLDFAST_NODE_CALLS_GUESTS_NEW_VERSION_H
#define HOLDFAST_NODE_CALLS_GUESTS_NEW_VERSION_H

#include "node/calls/guests/call.h"

/* Complete `xml`, have the possible owners check it, and submit it as the next version of `r`. With
 * the parameter `check_only`, answer as guest.define does instead of submitting it. */
void guest_call_store_version(struct guest_call *call, const struct resource *r, const char *xml);

#endif
