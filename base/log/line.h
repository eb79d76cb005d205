/* One line of the log, in each of the formats of log.h. No I/O but the clock.
 *
 *   text      2026-01-31T12:00:00.123Z INFO n1 state: text
 *   json      {"time":"2026-01-31T12:00:00.123Z","level":"info","source":"n1",...}
 *   journal   2026-01-31T12:00:00.123Z INFO n1 |state: text|PRIORITY=6|HOLDFAST_GROUP=web
 *
 * `|` stands for LOG_LINE_SEPARATOR. journald.h makes an entry of the journal from such a line,
 * or else a line of text. */
#ifndef HOLDFAST_BASE_LOG_LINE_H
#define HOLDFAST_BASE_LOG_LINE_H

#include <stdarg.h>
#include <stddef.h>

#include "base/log/log.h"

#define LOG_LINE_BYTES 4096
/* Separates a log line's fields. It cannot occur in a message: control characters are replaced. */
#define LOG_LINE_SEPARATOR '\x1F'

/* The log format of this process and its forked children; set by log_set_format(). */
extern enum log_format log_line_format_in_use;

/* The fields of a log line, except its time and its message. */
struct log_head {
    enum log_level level;
    const char *who; /* The node that writes the line, or NULL. */
    const char *area;
    const struct log_about *about; /* The objects that the line refers to; may be NULL. */
};

/* Write a line of the log into `line`, and cut its text if that is too long. Returns the line's
 * length with its newline. */
size_t log_line_format(char line[LOG_LINE_BYTES], const struct log_head *head, const char *format,
                       va_list args) __attribute__((format(printf, 3, 0)));
/* Prefix a log line of `len` bytes with its syslog priority, like `<3>`. Returns the new length. */
size_t log_line_add_priority(char line[LOG_LINE_BYTES], size_t len, enum log_level level);
unsigned long log_line_count(const char *text, size_t len);

#endif
