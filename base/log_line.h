/* One line of the log: `2026-01-31T12:00:00.123Z INFO n1 pulse: text`. No I/O but the clock. */
#ifndef HOLDFAST_BASE_LOG_LINE_H
#define HOLDFAST_BASE_LOG_LINE_H

#include <stdarg.h>
#include <stddef.h>

#include "base/log.h"

#define LOG_LINE_BYTES 4096

/* Write a line of the log into `line`, and cut what is too long. `who` is the node, or NULL.
 * Returns the line's length with its newline. */
size_t log_line_format(char line[LOG_LINE_BYTES], enum log_level level, const char *who,
                       const char *area, const char *format, va_list args)
    __attribute__((format(printf, 5, 0)));
/* Put the priority of syslog(3) before a line of `len` bytes, as in `<3>`. Returns the new
 * length. */
size_t log_line_add_priority(char line[LOG_LINE_BYTES], size_t len, enum log_level level);
/* Count the newlines in `text`. */
unsigned long log_line_count(const char *text, size_t len);

#endif
