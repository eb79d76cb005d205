#include "base/log_line.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

static size_t write_stamp(char *out, size_t size)
{
    struct timespec now;
    struct tm utc;
    size_t len;

    clock_gettime(CLOCK_REALTIME, &now);
    gmtime_r(&now.tv_sec, &utc);
    len = strftime(out, size, "%Y-%m-%dT%H:%M:%S", &utc);
    return len + (size_t)snprintf(out + len, size - len, ".%03ldZ", now.tv_nsec / 1000000);
}

/* Replace control characters. Texts also come from clients and scripts, and must not begin a line
 * of their own or steer a terminal. */
static void clean(char *text, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        unsigned char c = (unsigned char)text[i];
        if (c < 0x20 || c == 0x7F)
            text[i] = ' ';
    }
}

/* Convert the result of snprintf() into the number of characters actually written. */
static size_t printed(int answer, size_t size)
{
    if (answer < 0)
        return 0;
    return (size_t)answer < size ? (size_t)answer : size - 1;
}

size_t log_line_format(char line[LOG_LINE_BYTES], enum log_level level, const char *who,
                       const char *area, const char *format, va_list args)
{
    static const char *const names[] = {"DEBUG", "INFO", "WARN", "ERROR"};
    const size_t room = LOG_LINE_BYTES - 1; /* Leaves room for the newline. */
    size_t len = write_stamp(line, room);

    len += printed(snprintf(line + len, room - len, " %s %s %s: ", names[level],
                            who == NULL ? "-" : who, area),
                   room - len);
    len += printed(vsnprintf(line + len, room - len, format, args), room - len);
    clean(line, len);
    line[len++] = '\n';
    return len;
}

size_t log_line_add_priority(char line[LOG_LINE_BYTES], size_t len, enum log_level level)
{
    enum { PREFIX_BYTES = 3 };
    static const char *const prefixes[] = {"<7>", "<6>", "<4>", "<3>"};

    len = len + PREFIX_BYTES < LOG_LINE_BYTES ? len + PREFIX_BYTES : LOG_LINE_BYTES;
    memmove(line + PREFIX_BYTES, line, len - PREFIX_BYTES);
    memcpy(line, prefixes[level], PREFIX_BYTES);
    line[len - 1] = '\n';
    return len;
}

unsigned long log_line_count(const char *text, size_t len)
{
    unsigned long lines = 0;

    for (size_t i = 0; i < len; i++)
        lines += text[i] == '\n';
    return lines;
}
