/* The file that a service writes its output to: no two services share one.
 *
 * The file is named after the service, with `_` for characters that a file's name cannot have.
 * Names that differ only in such characters give the same file name. So the file belongs to the
 * service that got it first: a symbolic link beside it, `.FILE`, holds the name of that service.
 * For any other service, `~` and a digest of its name are added to the file name. No other file
 * name has a `~`. */
#ifndef HOLDFAST_RESOURCES_OS_LOGS_NAME_H
#define HOLDFAST_RESOURCES_OS_LOGS_NAME_H

#include "base/value.h"

/* Choose and claim the path of the service's log in `dir`; the result is allocated in the arena.
 * Only one process at a time may call it. */
const char *log_claim_path(struct arena *a, const char *dir, const char *service);
/* Like log_claim_path(), for another file of the service, with `ending` in place of ".log". */
const char *log_claim_path_with_suffix(struct arena *a, const char *dir, const char *service,
                                       const char *ending);
/* Get the path of the service's log, for readers. Creates nothing, and the file may be missing.
 * Usable in any process. */
const char *service_log_find_path(struct arena *a, const char *dir, const char *service);
/* Make a file name in `a` from `name`. Each character that is not a letter, digit, '.', '-' or '_'
 * becomes '_', and so does a '.' in front. Names that differ only in such characters get the same
 * file name. A name that would be too long with its suffix is cut, and gets its digest at the end.
 * The result leaves space for the longer names of the related files (owner.h, rotate.h). */
const char *log_file_name(struct arena *a, const char *name, const char *ending);

#endif
