/* Fetches the metadata of the resource types, such as OCF agents, that a dry run uses for new
 * resources and that the cluster state lacks, as resource.create does. Loop thread. A zeroed struct
 * is empty. */
#ifndef HOLDFAST_NODE_CALLS_WHATIF_TYPES_H
#define HOLDFAST_NODE_CALLS_WHATIF_TYPES_H

#include "base/value.h"
#include "node/calls/type_search.h"

enum { STEP_TYPES_MAX = 32 }; /* A dry run simulates further agents without their metadata. */

struct step_types {
    /* The caller sets the next five members. `steps` is the dry run's array of calls, borrowed. */
    struct api *api;
    const struct value *steps;
    uint64_t until_ms; /* Deadline of all searches, by clock_boot_ms(). */
    void (*done)(void *data);
    void *data;

    struct {
        const char *asked;
        struct type_found found;
    } of[STEP_TYPES_MAX];
    unsigned count;
    struct arena arena; /* The caller releases it. */
};

/* Fetch the missing type metadata, and call `done` exactly once; at once if none is missing. */
void fetch_type_metadata_for_dry_run(struct step_types *t);
/* Get the type metadata that was fetched for the dry run's `step`; NULL: none was requested. */
const struct type_found *get_type_metadata_for_step(const struct step_types *t,
                                                    const struct value *step);

#endif
