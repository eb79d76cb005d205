#include <assert.h>
#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/format/json.h"
#include "base/text.h"

static struct json_sink *as_json_sink(struct sink *s)
{
    return (struct json_sink *)s;
}

static void put_char(struct json_sink *j, char c)
{
    bytes_append(j->out, &c, 1);
}

static bool next_item_is_key(const struct json_sink *j)
{
    return j->depth > 0 && j->levels[j->depth - 1].is_map && j->levels[j->depth - 1].done % 2 == 0;
}

static void put_newline_and_indent(struct json_sink *j, unsigned depth)
{
    if (j->style == JSON_STYLE_INDENTED)
        bytes_printf(j->out, "\n%*s", 2 * (int)depth, "");
}

static void put_separator(struct json_sink *j, char c)
{
    put_char(j, c);
    if (j->style == JSON_STYLE_SPACED || (j->style == JSON_STYLE_INDENTED && c == ':'))
        put_char(j, ' ');
    else
        put_newline_and_indent(j, j->depth);
}

/* Write what follows a value: a separator, or the ends of the containers that it completes. */
static void put_separator_or_close(struct json_sink *j)
{
    for (; j->depth > 0; j->depth--) {
        struct json_level *level = &j->levels[j->depth - 1];

        if (++level->done < level->count) {
            level->end = j->out->len;
            put_separator(j, level->is_map && level->done % 2 == 1 ? ':' : ',');
            return;
        }
        put_newline_and_indent(j, j->depth - 1);
        put_char(j, level->is_map ? '}' : ']');
    }
}

static size_t count_bytes_without_escape(const char *s, size_t len)
{
    size_t i = 0;

    while (i < len) {
        unsigned char c = (unsigned char)s[i];
        uint32_t code;
        size_t step = c < 0x80 ? (c >= ' ' && c != '"' && c != '\\') : 0;

        if (c >= 0x80)
            step = utf8_decode(s + i, len - i, &code);
        if (step == 0)
            break;
        i += step;
    }
    return i;
}

static void put_escape(struct json_sink *j, unsigned char c)
{
    bool is_wire = j->style == JSON_STYLE_WIRE;
    const char *named = is_wire ? "\"\\\n" : "\"\\\n\b\f\r\t", *letters = "\"\\nbfrt";
    const char *at = c != '\0' ? strchr(named, c) : NULL;

    if (at != NULL)
        bytes_append(j->out, (char[]){'\\', letters[at - named]}, 2);
    else
        bytes_printf(j->out, is_wire ? "\\u%04x" : "\\u%04X", c < ' ' ? c : 0xFFFDU);
}

static void write_str(struct sink *s, const char *text, size_t len)
{
    struct json_sink *j = as_json_sink(s);

    put_char(j, '"');
    for (size_t i = 0; i < len; i++) {
        size_t plain = count_bytes_without_escape(text + i, len - i);

        bytes_append(j->out, text + i, plain);
        i += plain;
        if (i == len)
            break;
        put_escape(j, (unsigned char)text[i]);
    }
    put_char(j, '"');
    put_separator_or_close(j);
}

static void write_literal(struct sink *s, const char *word)
{
    struct json_sink *j = as_json_sink(s);

    if (next_item_is_key(j)) {
        write_str(s, word, strlen(word));
        return;
    }
    bytes_append_text(j->out, word);
    put_separator_or_close(j);
}

static void write_nil(struct sink *s)
{
    write_literal(s, "null");
}

static void write_bool(struct sink *s, bool b)
{
    write_literal(s, b ? "true" : "false");
}

static void write_uint(struct sink *s, uint64_t u)
{
    char digits[24] = "";
    char *first = &digits[sizeof digits - 1];

    for (uint64_t rest = u; rest > 0 || *first == '\0'; rest /= 10)
        *--first = (char)('0' + rest % 10);
    if (u > INT64_MAX)
        write_str(s, first, strlen(first));
    else
        write_literal(s, first);
}

static void write_int(struct sink *s, int64_t i)
{
    char digits[24];

    snprintf(digits, sizeof digits, "%" PRId64, i);
    write_literal(s, digits);
}

static void write_real(struct sink *s, double real)
{
    char digits[32];

    snprintf(digits, sizeof digits, "%.15g", real);
    if (strtod(digits, NULL) != real)
        snprintf(digits, sizeof digits, "%.17g", real);
    write_literal(s, isfinite(real) ? digits : "null");
}

static void write_bin(struct sink *s, const void *data, size_t len)
{
    static const char hex[] = "0123456789abcdef";
    struct json_sink *j = as_json_sink(s);

    put_char(j, '"');
    for (const uint8_t *at = data; len > 0; at++, len--)
        bytes_append(j->out, (char[]){hex[*at >> 4], hex[*at & 15]}, 2);
    put_char(j, '"');
    put_separator_or_close(j);
}

static void open_container(struct json_sink *j, uint64_t count, bool is_map)
{
    assert(j->depth < JSON_WRITE_DEPTH_MAX);
    put_char(j, is_map ? '{' : '[');
    if (count > 0) {
        j->levels[j->depth++] =
            (struct json_level){.count = count, .end = j->out->len, .is_map = is_map};
        put_newline_and_indent(j, j->depth);
        return;
    }
    put_char(j, is_map ? '}' : ']');
    put_separator_or_close(j);
}

static void write_array(struct sink *s, uint32_t items)
{
    open_container(as_json_sink(s), items, false);
}

static void write_map(struct sink *s, uint32_t pairs)
{
    open_container(as_json_sink(s), 2 * (uint64_t)pairs, true);
}

static void write_begin(struct sink *s, bool is_map)
{
    open_container(as_json_sink(s), UINT64_MAX, is_map);
}

/* Take back the separator that was written for a further item, and close the container. */
static void write_end(struct sink *s)
{
    struct json_sink *j = as_json_sink(s);

    assert(j->depth > 0 && j->levels[j->depth - 1].count == UINT64_MAX);
    const struct json_level *level = &j->levels[--j->depth];

    j->out->len = level->end;
    if (level->done > 0)
        put_newline_and_indent(j, j->depth);
    put_char(j, level->is_map ? '}' : ']');
    put_separator_or_close(j);
}

void json_sink_init(struct json_sink *j, struct bytes *out)
{
    static const struct sink_ops ops = {write_nil,  write_bool,  write_uint, write_int,
                                        write_real, write_str,   write_bin,  write_array,
                                        write_map,  write_begin, write_end};

    j->sink.ops = &ops;
    j->out = out;
    j->style = JSON_STYLE_WIRE;
    j->depth = 0;
}

void json_write(struct bytes *out, const struct value *v)
{
    struct json_sink j;

    json_sink_init(&j, out);
    sink_value(&j.sink, v);
}
