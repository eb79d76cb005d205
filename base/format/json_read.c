#include <ctype.h>
#include <errno.h>
#include <math.h>
#include <stdlib.h>

#include "base/error.h"
#include "base/format/json.h"
#include "base/text.h"

enum { NUMBER_BYTES_MAX = 63 };

struct reader {
    const char *at, *end;
    struct arena *arena;
    struct bytes open; /* The values read so far of all containers that are still open. */
    struct bytes text;
    size_t values;
    const char *fault;
};

/* Record the syntax error `fault`, or a better message for a common mistake such as a comment. */
static bool record_syntax_error(struct reader *r, const char *fault)
{
    uint32_t code = 0;

    utf8_decode(r->at, (size_t)(r->end - r->at), &code);
    if (code == 0xA0 || code == 0x202F)
        fault = "a no-break space must be replaced by a plain one";
    else if (code >= 0x2018 && code <= 0x201E)
        fault = "a curly quotation mark must be replaced by a straight one";
    else if (code == '/' || code == '#' || code == '`')
        fault = "JSON has no comments and no backquotes";
    r->fault = r->at == r->end ? "unexpected end of input" : fault;
    return false;
}

static bool consume_literal(struct reader *r, const char *word)
{
    size_t len = strlen(word);

    if ((size_t)(r->end - r->at) < len || memcmp(r->at, word, len) != 0)
        return false;
    r->at += len;
    return true;
}

static void skip_whitespace(struct reader *r)
{
    while (r->at < r->end && (*r->at == ' ' || *r->at == '\n' || *r->at == '\t' || *r->at == '\r'))
        r->at++;
}

static bool consume_punctuation(struct reader *r, const char *mark)
{
    skip_whitespace(r);
    return consume_literal(r, mark);
}

/* ------------------------------------------------------------------ strings */

static bool consume_four_hex_digits(struct reader *r, uint32_t *ret)
{
    char digits[5] = "";

    for (unsigned i = 0; i < 4; i++) {
        if (r->at == r->end || !isxdigit((unsigned char)*r->at))
            return false;
        digits[i] = *r->at++;
    }
    *ret = (uint32_t)strtoul(digits, NULL, 16);
    return true;
}

static bool read_escape(struct reader *r)
{
    static const char letters[] = "\"\\/bfnrt", meanings[] = "\"\\/\b\f\n\r\t";
    const char *letter = r->at < r->end ? memchr(letters, *r->at, sizeof letters - 1) : NULL;
    uint32_t code, low;
    char utf8[4];

    if (letter != NULL) {
        bytes_append(&r->text, &meanings[letter - letters], 1);
        r->at++;
        return true;
    }
    if (!consume_literal(r, "u") || !consume_four_hex_digits(r, &code))
        return record_syntax_error(r, "invalid escape sequence");
    if (code >= 0xD800 && code <= 0xDFFF) {
        if (code >= 0xDC00 || !consume_literal(r, "\\u") || !consume_four_hex_digits(r, &low) ||
            low < 0xDC00 || low > 0xDFFF)
            return record_syntax_error(r, "unpaired UTF-16 surrogate");
        code = 0x10000 + ((code - 0xD800) << 10) + (low - 0xDC00);
    }
    bytes_append(&r->text, utf8, utf8_encode_one(code, utf8));
    return true;
}

static bool read_string(struct reader *r, struct value *ret)
{
    bytes_clear(&r->text);
    while (!consume_literal(r, "\"")) {
        uint32_t code = 0;
        size_t len = utf8_decode(r->at, (size_t)(r->end - r->at), &code);

        if (len == 0 || code < ' ')
            return record_syntax_error(r, "a string has a control character, or is not UTF-8");
        r->at += len;
        if (code != '\\')
            bytes_append(&r->text, r->at - len, len);
        else if (!read_escape(r))
            return false;
    }
    *ret = (struct value){.type = VALUE_STR, .len = (uint32_t)r->text.len};
    ret->str = arena_strndup(r->arena, (const char *)r->text.data, r->text.len);
    return true;
}

/* ------------------------------------------------------------------ numbers */

static bool skip_digit_run(struct reader *r)
{
    const char *first = r->at;

    while (r->at < r->end && isdigit((unsigned char)*r->at))
        r->at++;
    return r->at > first;
}

static bool read_number(struct reader *r, struct value *ret)
{
    const char *first = r->at;
    char digits[NUMBER_BYTES_MAX + 1] = "";
    bool negative = consume_literal(r, "-");

    if (!consume_literal(r, "0") && !skip_digit_run(r))
        return record_syntax_error(r, "a value is expected");
    const char *integer_end = r->at;
    if (consume_literal(r, ".") && !skip_digit_run(r))
        return record_syntax_error(r, "a digit is expected");
    if (consume_literal(r, "e") || consume_literal(r, "E")) {
        if (!consume_literal(r, "+"))
            consume_literal(r, "-");
        if (!skip_digit_run(r))
            return record_syntax_error(r, "a digit is expected");
    }
    if (r->at - first > NUMBER_BYTES_MAX)
        return record_syntax_error(r, "a number is too long");
    memcpy(digits, first, (size_t)(r->at - first));
    errno = 0;
    if (r->at != integer_end)
        *ret = (struct value){.type = VALUE_REAL, .real = strtod(digits, NULL)};
    else if (negative && strcmp(digits, "-0") != 0)
        *ret = (struct value){.type = VALUE_INT, .integer = strtoll(digits, NULL, 10)};
    else
        *ret = (struct value){.type = VALUE_UINT, .uint = strtoull(digits, NULL, 10)};
    if (ret->type == VALUE_REAL ? isfinite(ret->real) : errno == 0)
        return true;
    r->at = first;
    return record_syntax_error(r, "a number is out of range");
}

/* --------------------------------------------------------------- containers */

static bool read_value(struct reader *r, unsigned depth, struct value *ret);

/* Read one item of an array, or one pair of a map, onto `r->open`. */
static bool read_member(struct reader *r, unsigned depth, bool is_map)
{
    struct value v;

    if (is_map) {
        skip_whitespace(r);
        if (r->at < r->end && *r->at == '}')
            return record_syntax_error(r, "a trailing comma is not allowed");
        if (r->at == r->end || *r->at != '"')
            return record_syntax_error(r, "a key in quotation marks is expected");
        if (!read_value(r, depth, &v))
            return false;
        bytes_append(&r->open, &v, sizeof v);
        if (!consume_punctuation(r, ":"))
            return record_syntax_error(r, "a colon is expected");
    }
    if (!read_value(r, depth, &v))
        return false;
    bytes_append(&r->open, &v, sizeof v);
    return true;
}

static int compare_keys(const void *first, const void *second)
{
    const struct value *a = first, *b = second;

    if (a->len != b->len)
        return a->len < b->len ? -1 : 1;
    return memcmp(a->str, b->str, a->len);
}

/* Refuse a key that occurs twice: programs disagree on which value counts. Sorts `pairs`. */
static bool check_keys_are_unique(struct reader *r, struct value_pair *pairs, size_t count)
{
    qsort(pairs, count, sizeof *pairs, compare_keys);
    for (size_t i = 1; i < count && r->fault == NULL; i++)
        if (compare_keys(&pairs[i - 1].key, &pairs[i].key) == 0)
            r->fault = arena_printf(r->arena, "the key `%.80s` is given twice", pairs[i].key.str);
    return r->fault == NULL;
}

static bool read_container(struct reader *r, unsigned depth, bool is_map, struct value *ret)
{
    _Static_assert(sizeof(struct value_pair) == 2 * sizeof(struct value), "a pair is two values");
    const char *closing = is_map ? "}" : "]";
    size_t first = r->open.len;

    if (depth > JSON_READ_DEPTH_MAX)
        return record_syntax_error(r, "the values are nested too deep");
    *ret = (struct value){.type = is_map ? VALUE_MAP : VALUE_ARRAY};
    if (consume_punctuation(r, closing))
        return true;
    do {
        if (!read_member(r, depth, is_map))
            return false;
        ret->len++;
    } while (consume_punctuation(r, ","));
    if (!consume_literal(r, closing))
        return record_syntax_error(r, "a comma or a closing bracket is expected");

    size_t size = r->open.len - first;
    void *members = memcpy(arena_alloc(r->arena, size), r->open.data + first, size);
    if (is_map)
        ret->pairs = members;
    else
        ret->items = members;
    r->open.len = first;
    return !is_map || check_keys_are_unique(r, (void *)(r->open.data + first), ret->len);
}

static bool read_value(struct reader *r, unsigned depth, struct value *ret)
{
    skip_whitespace(r);
    if (++r->values > JSON_READ_VALUES_MAX)
        return record_syntax_error(r, "there are too many values");
    if (consume_literal(r, "\""))
        return read_string(r, ret);
    if (consume_literal(r, "{") || consume_literal(r, "["))
        return read_container(r, depth + 1, r->at[-1] == '{', ret);
    if (consume_literal(r, "null"))
        *ret = (struct value){.type = VALUE_NIL};
    else if (consume_literal(r, "true"))
        *ret = (struct value){.type = VALUE_BOOL, .boolean = true};
    else if (consume_literal(r, "false"))
        *ret = (struct value){.type = VALUE_BOOL, .boolean = false};
    else
        return read_number(r, ret);
    return true;
}

uint32_t json_read(const char *text, size_t len, struct arena *a, const struct value **ret,
                   const char **ret_why)
{
    struct reader r = {.at = text, .end = text + len, .arena = a};
    struct value *v = arena_alloc(a, sizeof *v);

    consume_literal(&r, "\xEF\xBB\xBF"); /* A byte order mark, as Windows writes it. */
    if (consume_literal(&r, "\xFF\xFE") || consume_literal(&r, "\xFE\xFF")) {
        r.fault = "the text is UTF-16, and must be saved as UTF-8";
    } else if (read_value(&r, 0, v)) {
        skip_whitespace(&r);
        if (r.at != r.end)
            record_syntax_error(&r, "unexpected data after the value");
    }
    bytes_release(&r.open);
    bytes_release(&r.text);
    if (r.fault != NULL) {
        *ret_why = arena_printf(a, "%s, at byte %zu", r.fault, (size_t)(r.at - text));
        return ERROR_INVALID_DATA;
    }
    *ret = v;
    return 0;
}
