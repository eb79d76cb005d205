#include "base/log/file.h"

#include <errno.h>
#include <stdarg.h>
#include <string.h>
#include <unistd.h>

#include "base/log/journald.h"
#include "base/log/line.h"

/* Write `text` to the log file, and return whether all of it was written. If not, record in `loss`
 * the errno, and whether the file now ends in the middle of a line. */
static bool write_or_record_loss(int fd, struct log_loss *loss, const char *text, size_t len,
                                 size_t *ret_written)
{
    size_t done = 0;

    while (done < len) {
        ssize_t n = write(fd, text + done, len - done);
        if (n < 0 && errno == EINTR)
            continue;
        if (n <= 0)
            break;
        done += (size_t)n;
    }
    *ret_written = done;
    if (done == len)
        return true;
    loss->error = errno;
    if (done > 0)
        loss->cut = text[done - 1] != '\n';
    return false;
}

static size_t format_line(char line[LOG_LINE_BYTES], const char *who, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
static size_t format_line(char line[LOG_LINE_BYTES], const char *who, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    size_t len =
        log_line_format(line, &(struct log_head){LOG_WARN_, who, "log", NULL}, format, args);
    va_end(args);
    return len;
}

bool log_file_report_loss(int fd, const char *who, struct log_loss *loss)
{
    char text[1 + LOG_LINE_BYTES] = "\n"; /* The newline ends a partly written line. */
    size_t written;

    if (loss->lines == 0)
        return true;
    size_t len =
        format_line(text + 1, who, "%lu %s missing here: %s", loss->lines,
                    loss->lines == 1 ? "log line is" : "log lines are", strerror(loss->error));
    len = log_strip_journal_fields(text + 1, len); /* The notice goes to the file, not journald. */
    bool reported = loss->cut ? write_or_record_loss(fd, loss, text, len + 1, &written)
                              : write_or_record_loss(fd, loss, text + 1, len, &written);
    if (reported)
        *loss = (struct log_loss){0};
    return reported;
}

static void write_lines(int fd, const char *who, struct log_loss *loss, const char *lines,
                        size_t len)
{
    size_t written = 0;

    if (len == 0 || (log_file_report_loss(fd, who, loss) &&
                     write_or_record_loss(fd, loss, lines, len, &written)))
        return;
    /* Also count as missing a line that was written only in part, and a last line without a
     * newline. */
    loss->lines += log_line_count(lines + written, len - written) + (lines[len - 1] != '\n');
}

void log_file_write(int fd, const char *who, struct log_loss *loss, const char *lines, size_t len,
                    bool may_wait)
{
    char text[LOG_LINE_BYTES];

    if (log_line_format_in_use != LOG_FORMAT_JOURNAL) {
        write_lines(fd, who, loss, lines, len);
        return;
    }
    while (len > 0) {
        size_t most = len < sizeof text ? len : sizeof text;
        const char *newline = memchr(lines, '\n', most);
        size_t one = newline != NULL ? (size_t)(newline - lines) + 1 : most;

        if (!log_journal_send(lines, one, may_wait)) {
            memcpy(text, lines, one);
            write_lines(fd, who, loss, text, log_strip_journal_fields(text, one));
        }
        lines += one;
        len -= one;
    }
}
