#include "base/log/log.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"
#include "base/log/file.h"
#include "base/log/line.h"
#include "base/log/writer.h"
#include "base/memory.h"

#define LOG_HELD_BYTES 16384
#define LOG_EXIT_MS 1000

/* The log of this process. It is global because a process writes to one log, and all its parts use
 * it. */
static struct {
    pthread_mutex_t lock;
    int fd;     /* -1: only the writer process has the file open. */
    char *path; /* NULL for standard error. */
    char *who;
    enum log_level level_min;
    bool to_journal; /* Lines begin with their priority, as in sd-daemon(3). */
    struct log_writer writer;
    unsigned long lost;   /* Lines that the writer had no room for. */
    char lost_error[LOG_LINE_BYTES]; /* The last error among them: it may say why the process ends.
                                      */
    size_t lost_error_len;
    struct log_loss loss; /* Lines that could not be written without a writer. */
} process_log = {.lock = PTHREAD_MUTEX_INITIALIZER,
                 .fd = STDERR_FILENO,
                 .level_min = LOG_INFO_,
                 .writer = {.pipe = -1}};

volatile sig_atomic_t log_reopen_soon;

/* Lines that log_hold() keeps back. */
static _Thread_local struct {
    bool on;
    size_t len;
    char text[LOG_HELD_BYTES];
} held;

static int log_open_file(const char *path)
{
    return open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0640);
}

static bool is_same_file(int a, int b)
{
    struct stat x, y;

    return fstat(a, &x) == 0 && fstat(b, &y) == 0 && x.st_dev == y.st_dev && x.st_ino == y.st_ino;
}

/* Return whether `fd` leads to systemd's journal: see JOURNAL_STREAM in systemd.exec(5). */
static bool is_journal(int fd)
{
    const char *stream = getenv("JOURNAL_STREAM");
    struct stat st;
    char own[48];

    if (stream == NULL || fstat(fd, &st) != 0)
        return false;
    snprintf(own, sizeof own, "%llu:%llu", (unsigned long long)st.st_dev,
             (unsigned long long)st.st_ino);
    return strcmp(own, stream) == 0;
}

/* Replace the descriptor of the log. Lock held. */
static void log_use(int fd)
{
    if (process_log.fd >= 0 && process_log.fd != STDERR_FILENO)
        close(process_log.fd);
    process_log.fd = fd;
}

static const char *const format_names[] = {
    [LOG_FORMAT_TEXT] = "text", [LOG_FORMAT_JSON] = "json", [LOG_FORMAT_JOURNAL] = "journal"};

bool log_format_parse(const char *name, enum log_format *ret)
{
    for (enum log_format format = LOG_FORMAT_TEXT; format <= LOG_FORMAT_JOURNAL; format++)
        if (strcmp(name, format_names[format]) == 0) {
            *ret = format;
            return true;
        }
    return false;
}

void log_set_format(enum log_format format)
{
    log_line_format_in_use = format;
}

unsigned log_open(const char *path, const char *who, enum log_level level_min)
{
    int fd = path == NULL ? STDERR_FILENO : log_open_file(path);

    if (fd < 0)
        return error_from_errno(errno);
    /* If standard error already goes to this file, one descriptor is enough. */
    if (fd != STDERR_FILENO && is_same_file(fd, STDERR_FILENO)) {
        dup2(fd, STDERR_FILENO); /* The old descriptor may lack O_APPEND. */
        close(fd);
        fd = STDERR_FILENO;
    }
    pthread_mutex_lock(&process_log.lock);
    log_use(fd);
    free(process_log.path);
    free(process_log.who);
    process_log.path = xstrdup(path);
    process_log.who = xstrdup(who);
    process_log.level_min = level_min;
    process_log.to_journal = log_line_format_in_use != LOG_FORMAT_JOURNAL && is_journal(fd);
    pthread_mutex_unlock(&process_log.lock);
    return 0;
}

/* Close the log's file here, so that only the writer process has it open. Reopening a renamed file
 * may hang, and so may closing the last descriptor of a deleted file. Only the writer process is
 * allowed to hang. If standard output or standard error goes to the log's file, send it through the
 * writer, too. Lock held. */
static void log_give_away(void)
{
    int fd = process_log.fd, pipe = process_log.writer.pipe;

    for (int output = STDOUT_FILENO; output <= STDERR_FILENO; output++)
        if (output == fd || is_same_file(output, fd))
            dup2(pipe, output);
    if (fd != STDERR_FILENO)
        close(fd);
    process_log.fd = -1;
}

/* Write to the file directly again, because the writer process was killed. Lock held. */
static void log_take_back(void)
{
    int broken = process_log.writer.pipe;

    if (process_log.fd < 0) {
        int fd = log_open_file(process_log.path);
        for (int output = STDOUT_FILENO; fd >= 0 && output <= STDERR_FILENO; output++)
            if (is_same_file(output, broken))
                dup2(fd, output);
        process_log.fd = fd >= 0 ? fd : STDERR_FILENO;
    }
    log_writer_close(&process_log.writer);
}

/* Open the log's file anew, or have the writer process do it. Lock held. */
static unsigned log_reopen_now(void)
{
    log_reopen_soon = 0;
    if (process_log.path == NULL)
        return 0;
    if (process_log.writer.pipe >= 0) {
        log_writer_reopen(&process_log.writer);
        return 0;
    }
    int fd = log_open_file(process_log.path);
    if (fd < 0)
        return error_from_errno(errno);
    for (int output = STDOUT_FILENO; output <= STDERR_FILENO; output++)
        if (output != process_log.fd && is_same_file(output, process_log.fd))
            dup2(fd, output);
    if (process_log.fd == STDERR_FILENO) {
        dup2(fd, STDERR_FILENO);
        close(fd);
    } else {
        log_use(fd);
    }
    process_log.loss.cut = false;
    return 0;
}

unsigned log_reopen(void)
{
    pthread_mutex_lock(&process_log.lock);
    unsigned code = log_reopen_now();
    pthread_mutex_unlock(&process_log.lock);
    return code;
}

/* Pass lines to the writer process. If there is no writer process, write them directly. Returns how
 * many lines the writer had no room for. Lock held. */
static unsigned long log_pass(const char *lines, size_t len)
{
    struct log_writer *w = &process_log.writer;
    size_t passed = w->pipe >= 0 ? log_writer_send(w, lines, len) : 0;

    if (passed == len)
        return 0;
    if (w->pipe >= 0 && errno != EPIPE)
        return log_line_count(lines + passed, len - passed);
    if (w->pipe >= 0)
        log_take_back();
    log_file_write(process_log.fd, process_log.who, &process_log.loss, lines + passed, len - passed,
                   false);
    return 0;
}

/* Log a line about lost lines. Returns how many lines were lost again. Lock held. */
static unsigned long log_pass_loss(const char *format, ...) __attribute__((format(printf, 1, 2)));
static unsigned long log_pass_loss(const char *format, ...)
{
    const struct log_head head = {LOG_WARN_, process_log.who, "log", NULL};
    char line[LOG_LINE_BYTES];
    va_list args;

    va_start(args, format);
    size_t len = log_line_format(line, &head, format, args);
    va_end(args);
    return log_pass(line, len);
}

/* Write lines, or count them as lost. First log how many were lost before. Lock held. */
static void log_out(const char *lines, size_t len)
{
    if (process_log.lost > 0 &&
        log_pass_loss("%lu %s missing here: the log's disk, or the program that reads the log, was "
                      "too slow or hung",
                      process_log.lost,
                      process_log.lost == 1 ? "log line is" : "log lines are") == 0)
        process_log.lost = 0;
    process_log.lost += process_log.lost > 0 ? log_line_count(lines, len) : log_pass(lines, len);
}

/* Write the lines that log_hold() kept back. Lock held. */
static void log_put_held(void)
{
    log_out(held.text, held.len);
    held.len = 0;
}

/* Write a line, or keep it back after log_hold(). Lock held. */
static void log_put_line(const char *line, size_t len)
{
    if (!held.on) {
        log_out(line, len);
        return;
    }
    if (held.len + len > sizeof held.text)
        log_put_held();
    memcpy(held.text + held.len, line, len);
    held.len += len;
}

void log_hold(void)
{
    held.on = true;
}

void log_release(void)
{
    int saved_errno = errno;

    pthread_mutex_lock(&process_log.lock);
    log_put_held();
    pthread_mutex_unlock(&process_log.lock);
    held.on = false;
    errno = saved_errno;
}

static void log_put(enum log_level level, const char *area, const struct log_about *about,
                    const char *format, va_list args) __attribute__((format(printf, 4, 0)));
static void log_put(enum log_level level, const char *area, const struct log_about *about,
                    const char *format, va_list args)
{
    char line[LOG_LINE_BYTES];
    int saved_errno = errno; /* Logging an error must not change errno. */

    pthread_mutex_lock(&process_log.lock);
    if (level < process_log.level_min)
        goto unlock;
    if (log_reopen_soon)
        log_reopen_now();
    const struct log_head head = {level, process_log.who, area, about};
    size_t len = log_line_format(line, &head, format, args);
    if (process_log.to_journal)
        len = log_line_add_priority(line, len, level);
    log_put_line(line, len);
    if (process_log.lost == 0) {
        process_log.lost_error_len = 0;
    } else if (level == LOG_ERROR_) {
        memcpy(process_log.lost_error, line, len);
        process_log.lost_error_len = len;
    }
unlock:
    pthread_mutex_unlock(&process_log.lock);
    errno = saved_errno;
}

void log_write(enum log_level level, const char *area, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    log_put(level, area, NULL, format, args);
    va_end(args);
}

void log_write_about(enum log_level level, const char *area, const struct log_about *about,
                     const char *format, ...)
{
    va_list args;

    va_start(args, format);
    log_put(level, area, about, format, args);
    va_end(args);
}

/* Tell of lost lines before the end, when no later line will do it. Lock held. */
static void log_tell_last_loss(void)
{
    if (process_log.lost == 0)
        return;
    log_out(process_log.lost_error, process_log.lost_error_len);
    if (process_log.lost == 0 && process_log.writer.pipe >= 0)
        log_writer_wait(&process_log.writer, LOG_EXIT_MS);
}

/* Wait until the writer process has written everything. Does not wait for the lock: the thread that
 * holds it may be gone. */
static void log_wait(void)
{
    if (process_log.writer.pipe < 0)
        return;
    log_writer_wait(&process_log.writer, LOG_EXIT_MS);
    if (pthread_mutex_trylock(&process_log.lock) != 0)
        return;
    log_tell_last_loss();
    pthread_mutex_unlock(&process_log.lock);
}

void log_apart(void)
{
    static bool waits;

    pthread_mutex_lock(&process_log.lock);
    if (log_writer_start(&process_log.writer, process_log.fd, process_log.path, process_log.who) &&
        process_log.path != NULL)
        log_give_away();
    if (!waits)
        atexit(log_wait);
    waits = true;
    pthread_mutex_unlock(&process_log.lock);
}

void log_exit(int status)
{
    log_wait();
    _exit(status);
}

void log_close(void)
{
    pthread_mutex_lock(&process_log.lock);
    if (process_log.writer.pipe >= 0) {
        log_writer_wait(&process_log.writer, LOG_EXIT_MS);
        log_tell_last_loss();
    }
    if (process_log.writer.pipe >= 0)
        log_writer_close(&process_log.writer);
    log_use(STDERR_FILENO);
    free(process_log.path);
    free(process_log.who);
    process_log.path = NULL;
    process_log.who = NULL;
    pthread_mutex_unlock(&process_log.lock);
}
