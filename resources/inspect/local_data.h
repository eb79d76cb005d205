/* Finds the data that a service writes to the owner's own disks, where a failover leaves it behind.
 * Logs, pid files, caches and temporary files are no data. Blocks. */
#ifndef HOLDFAST_RESOURCES_INSPECT_LOCAL_DATA_H
#define HOLDFAST_RESOURCES_INSPECT_LOCAL_DATA_H

#include "resources/inspect/findings.h"
#include "resources/inspect/service_view.h"
#include "resources/inspect/verdicts.h"

/* Add one finding for each topmost directory with such data. `d` is the service's specification. */
void local_data_find(const struct service_view *v, const struct description *d,
                     const struct acceptance *accepted, struct findings *out);

/* Get /var/lib/NAME or the like for a path below it, and otherwise `f`. */
const struct found_path *local_data_top_directory(const struct found_path *f);

#endif
