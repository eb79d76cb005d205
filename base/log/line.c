#include "base/log/line.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/text.h"

enum { PRIORITY_BYTES = 3 }; /* "<6>" */

enum log_format log_line_format_in_use;

static const struct {
    const char *in_text, *in_json;
    const char *priority; /* The syslog(3) priority of the level. */
} levels[] = {[LOG_DEBUG_] = {" DEBUG ", "debug", "7"},
              [LOG_INFO_] = {" INFO ", "info", "6"},
              [LOG_WARN_] = {" WARN ", "warn", "4"},
              [LOG_ERROR_] = {" ERROR ", "error", "3"}};

static size_t write_timestamp(char *out, size_t size)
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
static void blank_control_characters(char *text, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        unsigned char c = (unsigned char)text[i];
        if (c < 0x20 || c == 0x7F)
            text[i] = ' ';
    }
}

static size_t clamp_snprintf_result(int answer, size_t size)
{
    if (answer < 0)
        return 0;
    return (size_t)answer < size ? (size_t)answer : size - 1;
}

/* A log line that is being built. Text beyond `capacity` is dropped. */
struct line {
    char *text;
    size_t len, capacity;
};

static void line_append(struct line *l, const char *text)
{
    size_t len = strnlen(text, l->capacity - l->len);

    memcpy(l->text + l->len, text, len);
    l->len += len;
}

static void append_without_controls(struct line *l, const char *text)
{
    size_t start = l->len;

    line_append(l, text);
    blank_control_characters(l->text + start, l->len - start);
}

/* Append `text` as whole UTF-8 characters, with `?` for each invalid byte: JSON parsers and
 * journalctl refuse invalid UTF-8. `quoted`: escape the text for a JSON string. */
static void append_valid_utf8(struct line *l, const char *text, bool quoted)
{
    size_t start = l->len, left = strlen(text);
    uint32_t code;

    while (left > 0) {
        size_t len = utf8_decode(text, left, &code);
        const char *character = len != 0 ? text : "?";
        bool escaped = quoted && (*text == '"' || *text == '\\');

        len += len == 0;
        if (len + escaped > l->capacity - l->len)
            break;
        if (escaped)
            l->text[l->len++] = '\\';
        memcpy(l->text + l->len, character, len);
        l->len += len;
        text += len;
        left -= len;
    }
    blank_control_characters(l->text + start, l->len - start);
}

static void append_time_level_and_node(struct line *l, const struct log_head *head)
{
    l->len += write_timestamp(l->text + l->len, l->capacity - l->len);
    line_append(l, levels[head->level].in_text);
    append_without_controls(l, head->who == NULL ? "-" : head->who);
    line_append(l, " ");
}

static void format_text_line(struct line *l, const struct log_head *head, const char *message)
{
    append_time_level_and_node(l, head);
    append_without_controls(l, head->area);
    line_append(l, ": ");
    append_without_controls(l, message);
}

/* Add a field, unless `value` is NULL. `name` includes the separator from the previous field. */
static void add_field(struct line *l, const char *name, const char *value, bool quoted)
{
    if (value == NULL)
        return;
    line_append(l, name);
    append_valid_utf8(l, value, quoted);
    line_append(l, quoted ? "\"" : "");
}

static void append_index_field(struct line *l, const char *name, uint64_t index)
{
    char number[24];

    snprintf(number, sizeof number, "%" PRIu64, index);
    add_field(l, name, index != 0 ? number : NULL, false);
}

static void format_json_line(struct line *l, const struct log_head *head, const char *message)
{
    line_append(l, "{\"time\":\"");
    l->len += write_timestamp(l->text + l->len, l->capacity - l->len);
    add_field(l, "\",\"level\":\"", levels[head->level].in_json, true);
    add_field(l, ",\"program\":\"", program_invocation_short_name, true);
    add_field(l, ",\"source\":\"", head->who, true);
    add_field(l, ",\"area\":\"", head->area, true);
    if (head->about != NULL) {
        add_field(l, ",\"group\":\"", head->about->group, true);
        add_field(l, ",\"resource\":\"", head->about->resource, true);
        add_field(l, ",\"node\":\"", head->about->node, true);
        append_index_field(l, ",\"index\":", head->about->index);
    }
    line_append(l, ",\"message\":\"");
    /* Reserve space for the closing brace, and for the prefix of log_line_add_priority(). */
    size_t kept = strlen("\"}") + PRIORITY_BYTES;
    l->capacity -= kept;
    append_valid_utf8(l, message, true);
    l->capacity += kept;
    line_append(l, "\"}");
}

#define FIELD(name) "\x1F" name "="
_Static_assert(LOG_LINE_SEPARATOR == '\x1F', "FIELD() begins with the mark");

static void format_journald_line(struct line *l, const struct log_head *head, const char *message)
{
    char text[LOG_LINE_BYTES / 2];
    struct line fields = {text, 0, sizeof text - 1};

    add_field(&fields, FIELD("PRIORITY"), levels[head->level].priority, false);
    add_field(&fields, FIELD("SYSLOG_IDENTIFIER"), program_invocation_short_name, false);
    add_field(&fields, FIELD("HOLDFAST_SOURCE"), head->who, false);
    add_field(&fields, FIELD("HOLDFAST_AREA"), head->area, false);
    if (head->about != NULL) {
        add_field(&fields, FIELD("HOLDFAST_GROUP"), head->about->group, false);
        add_field(&fields, FIELD("HOLDFAST_RESOURCE"), head->about->resource, false);
        add_field(&fields, FIELD("HOLDFAST_NODE"), head->about->node, false);
        append_index_field(&fields, FIELD("HOLDFAST_INDEX"), head->about->index);
    }
    text[fields.len] = '\0';
    l->capacity -= fields.len;
    append_time_level_and_node(l, head);
    add_field(l, (char[]){LOG_LINE_SEPARATOR, '\0'}, head->area, false);
    add_field(l, ": ", message, false);
    l->capacity += fields.len;
    line_append(l, text);
}

size_t log_line_format(char line[LOG_LINE_BYTES], const struct log_head *head, const char *format,
                       va_list args)
{
    struct line l = {line, 0, LOG_LINE_BYTES - 2};
    char message[LOG_LINE_BYTES];
    size_t len =
        clamp_snprintf_result(vsnprintf(message, sizeof message, format, args), sizeof message);

    blank_control_characters(message, len); /* This also blanks a NUL written by %c. */
    message[len] = '\0';
    if (log_line_format_in_use == LOG_FORMAT_JSON)
        format_json_line(&l, head, message);
    else if (log_line_format_in_use == LOG_FORMAT_JOURNAL)
        format_journald_line(&l, head, message);
    else
        format_text_line(&l, head, message);
    line[l.len] = '\n';
    return l.len + 1;
}

size_t log_line_add_priority(char line[LOG_LINE_BYTES], size_t len, enum log_level level)
{
    const char prefix[PRIORITY_BYTES] = {'<', levels[level].priority[0], '>'};

    len = len + PRIORITY_BYTES < LOG_LINE_BYTES ? len + PRIORITY_BYTES : LOG_LINE_BYTES;
    memmove(line + PRIORITY_BYTES, line, len - PRIORITY_BYTES);
    memcpy(line, prefix, PRIORITY_BYTES);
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
