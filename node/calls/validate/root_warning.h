/* Warns a caller who configures a program or file of root that another user can change. The called
 * node examines its own files, outside the state machine, so the warning never decides whether a
 * change is made. `cluster validate` examines those of all nodes. Loop thread. */
#ifndef HOLDFAST_NODE_CALLS_VALIDATE_ROOT_WARNING_H
#define HOLDFAST_NODE_CALLS_VALIDATE_ROOT_WARNING_H

#include "node/calls/server/server.h"
#include "node/checks/root_risks/inputs.h"

/* `examined` is borrowed during the call. It is NULL if the files did not answer in time. */
typedef void (*root_inputs_examined)(const struct root_inputs *examined, void *data);

/* Examine `inputs`, which are taken, and may be NULL. Returns false if there are none, or if too
 * many earlier examinations hang. Otherwise `done` is called once, later: within a second, even if
 * the files' storage hangs. */
bool root_warning_start(struct api *a, struct root_inputs *inputs, root_inputs_examined done,
                        void *data);
/* Append the risks of `step` to the owned text *warning, which may be NULL, as may `examined`. */
void root_warning_append(const struct api *a, const struct root_inputs *examined, unsigned step,
                         char **warning);

#endif
