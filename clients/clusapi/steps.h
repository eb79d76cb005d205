/* A change that takes several calls. The cluster applies each call on its own, so the calls are
 * first made in a dry run: then a refusal comes before anything has changed. Only another client's
 * change in between can still interrupt them. Any thread. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_STEPS_H
#define HOLDFAST_CLIENTS_CLUSAPI_STEPS_H

#include "clients/clusapi/call_encode.h"
#include "clients/clusapi/object.h"

enum { STEPS_MAX = 1024 }; /* Of one dry run. */

/* In a dry run, this step lets the starts and stops of the earlier steps finish. */
#define STEP_WAIT ((struct call){.method = "wait"})

/* Make 1 to STEPS_MAX calls, whose names are filled in, in a dry run. Returns the code of the first
 * call that gives neither 0 nor ERROR_IO_PENDING, or else that of the last call. */
uint32_t steps_dry_run(struct session *s, const struct call *steps, unsigned count);
/* Make the changing calls in order, up to the first that does not give 0, and return its code.
 * *ret_done (NULL is fine) is the number of calls before it. */
uint32_t steps_send(struct session *s, const struct call *steps, unsigned count,
                    unsigned *ret_done);

#endif
