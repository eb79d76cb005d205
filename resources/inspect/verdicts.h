/* Compares a standby's description with the owner's. Pure.
 *
 * A standby is only blamed for what is better on the owner, and each cause is one finding. What
 * would make a start fail is "unfit"; any other difference, and any doubt, is "differs". */
#ifndef HOLDFAST_RESOURCES_INSPECT_VERDICTS_H
#define HOLDFAST_RESOURCES_INSPECT_VERDICTS_H

#include "resources/inspect/description.h"
#include "resources/inspect/findings.h"

/* Arrays of paths, or NULL. A directory stands for all below it. */
struct acceptance {
    const struct value *may_differ;     /* Only "unfit" is reported there. */
    const struct value *may_be_missing; /* Nothing is. */
};

/* Add the findings to `out`, the most telling first. `own` has the same subjects as `owners`, in
 * the same order. `owner` is the name of that node. */
void verdicts_find(const struct description *owners, const struct description *own,
                   const char *owner, const struct acceptance *accepted, struct findings *out);
/* Get the remedy that copies `path` from the node `owner`, in the arena. */
const char *verdicts_format_copying(const char *owner, const char *path, struct arena *a);

#endif
