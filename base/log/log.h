/* The log of a process: one line per event, on standard error or in a file.
 *
 * Lines read `2026-01-31T12:00:00.123Z INFO n1 pulse: text`. A function that can act on an error
 * logs it; the functions below it only return the error. Each line is one write(2), so that lines
 * of several processes do not mix. A line is cut at 4 KiB, and control characters in it become
 * blanks. log_set_format() chooses a format for programs instead. Thread-safe. */
#ifndef HOLDFAST_BASE_LOG_LOG_H
#define HOLDFAST_BASE_LOG_LOG_H

#include <signal.h>
#include <stdint.h>

enum log_level { LOG_DEBUG_, LOG_INFO_, LOG_WARN_, LOG_ERROR_ };

enum log_format {
    LOG_FORMAT_TEXT,
    LOG_FORMAT_JSON,    /* One object a line. */
    LOG_FORMAT_JOURNAL, /* Entries for systemd's journal; what it does not take is text in the log.
                         */
};
#define LOG_FORMAT_NAMES "\"text\", \"json\" or \"journal\""
/* Read one of LOG_FORMAT_NAMES; false if `name` is none of them. */
bool log_format_parse(const char *name, enum log_format *ret);
/* Choose the format. Call this before log_open(), while the process has one thread. */
void log_set_format(enum log_format format);

/* The objects of a line. JSON and the journal have these as fields; a line of text lacks them, so
 * its words must name the same. Members that do not apply are NULL or 0. */
struct log_about {
    const char *group, *resource, *node;
    uint64_t index; /* Of the command that caused it. */
};

/* Write the log to `path`, or to standard error if `path` is NULL. Lines are appended to the file,
 * and name `who` as their writer. Both texts are copied. Returns 0 or an error code of
 * base/error.h. */
unsigned log_open(const char *path, const char *who, enum log_level level_min);
/* Open the file of log_open() again, after it was renamed. If standard output or standard error
 * goes to the old file, it switches to the new one, too. On error the old file stays in use. After
 * log_apart() the writer process does all this: the caller does not wait, and the writer logs any
 * error. */
unsigned log_reopen(void);
/* Set this variable to have the file reopened before the next line. A signal handler may set it. */
extern volatile sig_atomic_t log_reopen_soon;
/* Have another process write the lines from now on (writer.h), so that a disk that hangs does
 * not hold up this process. While the disk hangs, lines that do not fit into the pipe are lost; the
 * log later says how many. Call this before opening locks or sockets that must close when this
 * process ends: the other process would keep them open for a moment. */
void log_apart(void);
/* Call _exit() as soon as everything is written, or after a second if writing hangs. */
void log_exit(int status) __attribute__((noreturn));
/* Close the file. Later lines go to standard error. */
void log_close(void);
void log_write(enum log_level level, const char *area, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
void log_write_about(enum log_level level, const char *area, const struct log_about *about,
                     const char *format, ...) __attribute__((format(printf, 4, 5)));

/* Between log_hold() and log_release(), gather the lines of this thread, and write them with one
 * write(2) for each 16 KiB. Use the pair only where a single step logs many lines: a process that
 * ends in between loses them. */
void log_hold(void);
void log_release(void);

#define log_debug(area, ...) log_write(LOG_DEBUG_, area, __VA_ARGS__)
#define log_info(area, ...) log_write(LOG_INFO_, area, __VA_ARGS__)
#define log_warn(area, ...) log_write(LOG_WARN_, area, __VA_ARGS__)
#define log_error(area, ...) log_write(LOG_ERROR_, area, __VA_ARGS__)

#endif
