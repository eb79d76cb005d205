/* Finds the resource types that are installed on this machine: those built into the monitor
 * process, those whose driver exists and can load its shared libraries, and the agents of each
 * class (such as OCF), as its driver lists them.
 *
 * Every few seconds a thread of the pool checks whether any of the files have changed. Only then is
 * a driver run, since starting a program from a large daemon holds up its loop. Listing agents runs
 * none of them. Loop thread. */
#ifndef HOLDFAST_NODE_SERVICES_INSTALLED_TYPES_H
#define HOLDFAST_NODE_SERVICES_INSTALLED_TYPES_H

#include <uv.h>

#include "groupmgr/groupmgr.h"
#include "node/services/driver_query.h"

struct installed;

/* Begin to scan. `scanned` is called after each scan, never from inside these functions. */
struct installed *installed_types_open(uv_loop_t *loop, void (*scanned)(void *data), void *data);
void installed_types_close(struct installed *i);
void installed_types_free(struct installed *i); /* Call after the event loop has exited. */

/* Get the types, borrowed until the next scan finishes; NULL: they are not known. */
const struct type_set *installed_types(const struct installed *i);
/* Request a scan for installed types. Returns the value that installed_types_scan_count() will have
 * once a scan that began after this call has finished. */
uint64_t installed_types_request_scan(struct installed *i);
uint64_t installed_types_scan_count(const struct installed *i);

/* Get the metadata of agent `name` from its class's driver, in the format of type_write(). `done`
 * is called exactly once, maybe before this returns. */
void installed_types_fetch_metadata(struct installed *i, const char *name, driver_answer done,
                                    void *data);

#endif
