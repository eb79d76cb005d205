/* Sends lines of the log to systemd's journal as entries with fields, by its native protocol
 * (systemd.io/JOURNAL_NATIVE_PROTOCOL). Keeps no descriptor open, so a journal that is started
 * later or restarted is found. Any thread. */
#ifndef HOLDFAST_BASE_LOG_JOURNALD_H
#define HOLDFAST_BASE_LOG_JOURNALD_H

#include <stdbool.h>
#include <stddef.h>

/* Send `line`, which has `len` bytes with its newline. Returns false if the journal has not taken
 * it, or if it does not have the format `journal` of line.h. Unless `may_wait`, a journal
 * without space takes nothing. */
bool log_journal_send(const char *line, size_t len, bool may_wait);
/* Convert a `journal` line to plain text, in place; others stay. Returns the new length. */
size_t log_journal_strip(char *line, size_t len);

#endif
