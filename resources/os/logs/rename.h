/* Lets a log follow its resource to a new name. A link in the directory of logs, `.ID.file`, holds
 * the name of the file to which the resource with that id has last written. The file keeps its
 * name until the resource starts again on this node, or another resource needs that name.
 *
 * Invariant: a link counts only if owner.h confirms that the file belongs to that resource. So a
 * stale link, as an older version leaves it, shows nobody another resource's log.
 *
 * Blocks for as long as the disk takes. Paths are allocated in `a`. */
#ifndef HOLDFAST_RESOURCES_OS_LOGS_RENAME_H
#define HOLDFAST_RESOURCES_OS_LOGS_RENAME_H

#include "base/value.h"

/* Claim the log in `dir` for the resource `id`, which is called `service` now, and get its path.
 * Moves there what the resource has written under a former name. The log of another resource that
 * had this name is set aside. If a move fails, the path has another name, and the next call tries
 * again. Only one process at a time may call it. */
const char *log_claim_for_resource(struct arena *a, const char *dir, const char *service,
                                   uint64_t id);
/* Get the path of the log of the resource `id`, to read it or to record its secrets; `id` 0: not
 * known. The file may be missing, or belong to another resource. */
const char *log_find_for_resource(struct arena *a, const char *dir, const char *service,
                                  uint64_t id);
/* Write the link for the log `file` of the resource `id`, unless the resource has one. It needs no
 * lock: log_claim_for_resource() replaces a link, and never removes it. */
void log_link_add(const char *dir, const char *file, uint64_t id);
/* Remove the link of the resource `id`, which was deleted. */
void log_link_remove(const char *dir, uint64_t id);

#endif
