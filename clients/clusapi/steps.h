/* A change that takes several calls. The cluster applies each call on its own, so the calls are
 * first made in a dry run: then a refusal comes before anything has changed. Only another client's
 * change in between can still interrupt them. Any thread. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_STEPS_H
#define HOLDFAST_CLIENTS_CLUSAPI_STEPS_H

#include "clients/clusapi/call_encode.h"
#include "clients/clusapi/object.h"

enum { STEPS_MAX = 1024 }; /* The most API calls in one dry run. */

/* In a dry run, this step lets the starts and stops of the earlier steps finish. */
#define STEP_WAIT ((struct call){.method = "wait"})

/* Simulate 1 to STEPS_MAX API calls, whose object names must be set. Returns the first result that
 * is neither 0 nor ERROR_IO_PENDING, or else the last call's result. */
[[nodiscard]] uint32_t dry_run_calls(struct session *s, const struct call *steps, unsigned count);
/* Send the changes in order until one returns a nonzero code, and return that code. *ret_done (NULL
 * is fine) is the number of calls that succeeded. */
[[nodiscard]] uint32_t send_changes(struct session *s, const struct call *steps, unsigned count,
                                    unsigned *ret_done);

#endif
