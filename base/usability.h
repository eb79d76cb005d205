/* A resource can be Online before clients can use it: a DNS name must not hold up its dependents
 * while DNS is down. Its driver then says so in a notice, and calls that start the resource wait
 * for that notice to go, or fail with it. Shared by drivers, the state machine and clients.
 *
 * The fact travels as the beginning of a notice, since monitors of all releases pass that on.
 * Outcomes are replicated, so other words would need a new functional level. */
#ifndef HOLDFAST_BASE_USABILITY_H
#define HOLDFAST_BASE_USABILITY_H

#include <string.h>

/* The driver reports this notice before online() returns, and drops or replaces it in bounded
 * time. */
#define NOTICE_NOT_USABLE_YET "not usable yet: "
/* This notice continues with the cause and the remedy. */
#define NOTICE_NOT_USABLE "not usable: "
/* Before `cluster update-level`, the node of a service that needs more than the lease says so. */
#define NOTICE_WILL_WAIT "after update-level, its failover waits for fencing"
/* The notice of a service that has written data to its node's own disk below level 8. */
#define NOTICE_WILL_STAY "after update-level, it stays on this node, whose own disk has its data"

/* Find the notice that begins with `prefix` in a resource's joined `notices`, which may be NULL.
 * Returns all that follows the prefix, or NULL. */
static inline const char *notice_find(const char *notices, const char *prefix)
{
    for (const char *at = notices; at != NULL; at = strstr(at, "; ")) {
        at += strspn(at, "; ");
        if (strncmp(at, prefix, strlen(prefix)) == 0)
            return at + strlen(prefix);
    }
    return NULL;
}

#endif
