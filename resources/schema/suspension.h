/* Whether a resource may be suspended, instead of stopped, when its node's lease expires. The type
 * rates the properties, and the driver what it finds on the node; the lower rating counts.
 * resources/monitor/suspension.h has the mechanism. Pure. */
#ifndef HOLDFAST_RESOURCES_SCHEMA_SUSPENSION_H
#define HOLDFAST_RESOURCES_SCHEMA_SUSPENSION_H

#include <stdint.h>

struct type;
struct value;

enum suspend_rating {
    SUSPEND_NEVER,      /* Freezing is impossible or unsafe, whatever LeaseLossAction says. */
    SUSPEND_ON_REQUEST, /* Freezing has a drawback, so it needs LeaseLossAction=suspend. */
    SUSPEND_BY_DEFAULT,
};

struct suspendability {
    enum suspend_rating rating;
    const char *why; /* Why the resource is not frozen by default: "it has a StopCommand". */
};

/* A callback for type.suspension: the type can be suspended, whatever its properties. */
struct suspendability type_always_suspends(const struct type *t, const struct value *properties,
                                           uint32_t budget_ms);
/* A callback for type.suspension: a TerminateBudget means that the user wants a graceful stop. */
struct suspendability type_suspends_unless_budget_set(const struct type *t,
                                                      const struct value *properties,
                                                      uint32_t budget_ms);
/* Get `s.why` if `s` forbids freezing the resource at lease expiry, else NULL. `requested`: the
 * resource has LeaseLossAction=suspend. */
const char *why_rating_forbids_suspension(struct suspendability s, bool requested);
/* Like why_rating_forbids_suspension(), for the rating of type `t` (may be NULL). Static text. */
const char *why_type_forbids_suspension(const struct type *t, const struct value *properties,
                                        uint32_t budget_ms, bool requested);

#endif
