/* Sends lines of the log to systemd's journal as entries with fields, by its native protocol
 * (systemd.io/JOURNAL_NATIVE_PROTOCOL). Keeps no descriptor open, so a journal that is started
 * later or restarted is found. Any thread. */
#ifndef HOLDFAST_BASE_LOG_JOURNALD_H
#define HOLDFAST_BASE_LOG_JOURNALD_H

#include <stddef.h>

/* Send a log line to journald; `len` includes the newline. Returns false if journald has not
 * accepted it, or if the line does not have the format `journal` of line.h. Unless `may_wait`, a
 * full journald socket fails the call at once. */
bool log_journal_send(const char *line, size_t len, bool may_wait);
/* Convert a log line in journald format to plain text, in place. Returns the new length. */
size_t log_strip_journal_fields(char *line, size_t len);

#endif
