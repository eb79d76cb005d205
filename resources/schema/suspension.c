#include "resources/schema/suspension.h"

#include "resources/schema/types.h"

struct suspendability type_always_suspends(const struct type *, const struct value *, uint32_t)
{
    return (struct suspendability){SUSPEND_BY_DEFAULT, NULL};
}

struct suspendability type_suspends_unless_budget_set(const struct type *t,
                                                      const struct value *properties,
                                                      uint32_t budget_ms)
{
    if (budget_ms == 0)
        return type_always_suspends(t, properties, budget_ms);
    return (struct suspendability){SUSPEND_ON_REQUEST,
                                   "the resource's TerminateBudget asks for a graceful stop"};
}

const char *why_rating_forbids_suspension(struct suspendability s, bool requested)
{
    if (s.rating == SUSPEND_BY_DEFAULT || (s.rating == SUSPEND_ON_REQUEST && requested))
        return NULL;
    return s.why != NULL ? s.why : "its type cannot be suspended";
}

const char *why_type_forbids_suspension(const struct type *t, const struct value *properties,
                                        uint32_t budget_ms, bool requested)
{
    struct suspendability s = {SUSPEND_NEVER, NULL};

    if (t != NULL && t->suspension != NULL)
        s = t->suspension(t, properties, budget_ms);
    return why_rating_forbids_suspension(s, requested);
}
