/* Reads what a service has written, from the files that log_name.h names. Blocks for as long as the
 * disk takes. Any thread. */
#ifndef HOLDFAST_RESOURCES_LOG_TEXT_H
#define HOLDFAST_RESOURCES_LOG_TEXT_H

#include <stdint.h>

#include "base/bytes.h"

/* Limit on the bytes read at once. */
enum { LOG_TEXT_BYTES_MAX = 256 << 10 };

/* Read the last `lines` of the log of `service`; *ret_end is the length of the log. `folder` holds
 * the logs of all services. `id` is the resource's id, or 0 if it is not known. The log of a
 * deleted resource with the same name is not read. Returns 0, also if there is no log yet, or an
 * error code. */
uint32_t log_text_tail(const char *folder, const char *service, uint64_t id, unsigned lines,
                       struct bytes *ret, uint64_t *ret_end);
/* Read the whole lines after position `from`, an earlier *ret_end. Read from the beginning if the
 * log was emptied since. A line longer than LOG_TEXT_BYTES_MAX comes in pieces of whole
 * characters. */
uint32_t log_text_after(const char *folder, const char *service, uint64_t id, uint64_t from,
                        struct bytes *ret, uint64_t *ret_end);
/* Write U+FFFD for each byte that is not part of valid UTF-8, and for each NUL: services may write
 * any bytes, but clients read a text only up to a NUL. */
void log_text_clean(struct bytes *text);

#endif
