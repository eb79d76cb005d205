#include "clients/definition/toml_scan.h"

#include <ctype.h>

#include "base/text.h"

static const char quote_remedy[] = "put a string in quotes, as in \"30s\"";

/* Characters that word processors and web pages put in place of those of TOML. */
static const struct look_alike {
    uint32_t first, last;
    const char *name, *remedy;
} look_alikes[] = {
    {0x00A0, 0x00A0, "a no-break space", "replace the character with a plain space"},
    {0x202F, 0x202F, "a no-break space", "replace the character with a plain space"},
    {0x2000, 0x200A, "a typographic space", "replace the character with a plain space"},
    {0x3000, 0x3000, "a typographic space", "replace the character with a plain space"},
    {0x200B, 0x200F, "an invisible character", "type the line again"},
    {0xFEFF, 0xFEFF, "a byte order mark", "type the line again"},
    {0x2010, 0x2015, "a typographic dash", "replace it by -"},
    {0x2212, 0x2212, "a typographic dash", "replace it by -"},
    {0x2018, 0x201F, "a curly quote", "use straight quotes, as in \"text\""},
};

/* If parsing stopped at a Unicode look-alike, such as a curly quote, report that character. */
static void report_lookalike_character(struct toml_scanner *s)
{
    uint32_t code = 0;

    utf8_decode(s->at, strnlen(s->at, 4), &code);
    for (size_t i = 0; i < sizeof look_alikes / sizeof look_alikes[0]; i++) {
        const struct look_alike *l = &look_alikes[i];

        if (code < l->first || code > l->last)
            continue;
        s->error->cause = arena_printf(s->arena, "the line has %s (U+%04X)", l->name, code);
        s->error->remedy = l->remedy;
    }
}

bool toml_fail(struct toml_scanner *s, const char *cause, const char *remedy)
{
    *s->error = (struct toml_error){.line = s->line, .cause = cause, .remedy = remedy};
    report_lookalike_character(s);
    return false;
}

/* TOML forbids control characters, and allows CR only before LF; both are checked up front. */
bool toml_scanner_init(struct toml_scanner *s, const char *text, size_t len, struct arena *a,
                       struct toml_error *error)
{
    char *start = arena_alloc(a, len + 1), *copy = start;
    size_t at = len >= 3 && memcmp(text, "\xEF\xBB\xBF", 3) == 0 ? 3 : 0;

    *s = (struct toml_scanner){.at = "", .line = 1, .arena = a, .error = error};
    for (size_t size; at < len; at += size) {
        uint32_t code = 0;

        size = utf8_decode(text + at, len - at, &code);
        if (size == 0 || code == 0)
            return toml_fail(s, "the text is not UTF-8", "save the file as UTF-8");
        if (code == '\r' && at + 1 < len && text[at + 1] == '\n')
            continue;
        if (code == '\r')
            return toml_fail(s, "the line ends with a carriage return alone",
                             "save the file with the line endings of Unix or Windows");
        if ((code < ' ' && code != '\t' && code != '\n') || code == 0x7f)
            return toml_fail(s, arena_printf(a, "the line has the control character %u", code),
                             "remove the character, or write it as \\u00XX in double quotes");
        s->line += code == '\n';
        memcpy(copy, text + at, size);
        copy += size;
    }
    s->at = start;
    s->line = 1;
    return true;
}

bool toml_accept(struct toml_scanner *s, const char *word)
{
    if (strncmp(s->at, word, strlen(word)) != 0)
        return false;
    s->at += strlen(word);
    s->line += word[0] == '\n';
    return true;
}

void toml_skip_spaces(struct toml_scanner *s)
{
    while (*s->at == ' ' || *s->at == '\t')
        s->at++;
}

void toml_skip_comment(struct toml_scanner *s)
{
    toml_skip_spaces(s);
    if (*s->at != '#')
        return;
    while (*s->at != '\n' && *s->at != '\0')
        s->at++;
}

void toml_skip_lines(struct toml_scanner *s)
{
    do
        toml_skip_comment(s);
    while (toml_accept(s, "\n"));
}

/* ---------------------------------------------------------------- strings */

/* Get the value of a hexadecimal digit; 16 for any other character. */
static unsigned hex_digit_to_number(char c)
{
    int lower = ascii_lower(c);

    if (c >= '0' && c <= '9')
        return (unsigned)(c - '0');
    return lower >= 'a' && lower <= 'f' ? (unsigned)(lower - 'a' + 10) : 16;
}

static bool scan_code_point(struct toml_scanner *s, unsigned digits, struct bytes *text)
{
    uint32_t code = 0;
    char encoded[4];

    for (; digits > 0 && hex_digit_to_number(*s->at) < 16; digits--)
        code = code << 4 | hex_digit_to_number(*s->at++);
    if (digits > 0 || code == 0 || code > 0x10FFFF || (code >= 0xD800 && code <= 0xDFFF))
        return toml_fail(s, "the digits after \\u or \\U are not a valid Unicode code point",
                         "write the character itself, or \\\\ for a backslash");
    bytes_append(text, encoded, utf8_encode_one(code, encoded));
    return true;
}

static bool scan_escape(struct toml_scanner *s, bool multiline, struct bytes *text)
{
    static const char letters[] = "btnfr\"\\", meanings[] = "\b\t\n\f\r\"\\";
    const char *letter = *s->at != '\0' ? strchr(letters, *s->at) : NULL;

    if (letter != NULL) {
        bytes_append(text, &meanings[letter - letters], 1);
        s->at++;
        return true;
    }
    if (toml_accept(s, "u"))
        return scan_code_point(s, 4, text);
    if (toml_accept(s, "U"))
        return scan_code_point(s, 8, text);
    toml_skip_spaces(s);
    if (!multiline || *s->at != '\n')
        return toml_fail(s, "invalid escape sequence after a backslash",
                         "write \\\\ for a backslash, or put the text in single quotes");
    while (toml_accept(s, "\n"))
        toml_skip_spaces(s);
    return true;
}

static bool scan_to_closing_quotes(struct toml_scanner *s, const char *end, struct bytes *text)
{
    bool multiline = end[1] != '\0';
    unsigned first_line = s->line;

    if (multiline)
        toml_accept(s, "\n");
    while (!toml_accept(s, end)) {
        if (*s->at == '\0' || (*s->at == '\n' && !multiline)) {
            s->line = first_line;
            return toml_fail(
                s, "a quoted string is not closed",
                arena_printf(s->arena, "close the string with %s, a straight quote", end));
        }
        if (end[0] == '"' && toml_accept(s, "\\")) {
            if (!scan_escape(s, multiline, text))
                return false;
            continue;
        }
        s->line += *s->at == '\n';
        bytes_append(text, s->at++, 1);
    }
    /* Up to two quotes before the closing three belong to the text. */
    for (unsigned i = 0; multiline && i < 2 && *s->at == end[0]; i++)
        bytes_append(text, s->at++, 1);
    return true;
}

static bool scan_string(struct toml_scanner *s, const char *end, struct value *ret)
{
    [[gnu::cleanup(bytes_release)]] struct bytes text = BYTES_INIT;
    bool ok = scan_to_closing_quotes(s, end, &text);

    if (ok)
        *ret = (struct value){
            .type = VALUE_STR,
            .len = (uint32_t)text.len,
            .str = arena_strndup(s->arena, text.len > 0 ? (const char *)text.data : "", text.len)};
    return ok;
}

/* Consume the quotes that begin a string, and return them; NULL if none come next. */
static const char *scan_opening_quotes(struct toml_scanner *s, bool multiline_too)
{
    static const char *const quotes[] = {"\"\"\"", "'''", "\"", "'"};

    for (unsigned i = multiline_too ? 0 : 2; i < 4; i++)
        if (toml_accept(s, quotes[i]))
            return quotes[i];
    return NULL;
}

size_t toml_bare_key_length(const char *text)
{
    size_t len = 0;

    while (isascii(text[len]) && (isalnum(text[len]) || text[len] == '_' || text[len] == '-'))
        len++;
    return len;
}

bool toml_scan_key(struct toml_scanner *s, const char **ret)
{
    const char *quotes = scan_opening_quotes(s, false);
    size_t len = quotes == NULL ? toml_bare_key_length(s->at) : 0;
    struct value quoted;

    if (len > 0) {
        *ret = arena_strndup(s->arena, s->at, len);
        s->at += len;
        return true;
    }
    if (quotes == NULL)
        return toml_fail(s, "a name is expected",
                         "put a name in quotes if it has more than A-Z, a-z, 0-9, _ and -");
    if (!scan_string(s, quotes, &quoted))
        return false;
    *ret = quoted.str;
    return true;
}

/* ---------------------------------------------------------------- numbers */

static bool scan_integer(struct toml_scanner *s, struct value *ret)
{
    unsigned base = toml_accept(s, "0x") ? 16 : 10;
    bool negative = base == 10 && *s->at == '-';
    uint64_t number = 0, most = (uint64_t)INT64_MAX + negative;

    s->at += base == 10 && (*s->at == '-' || *s->at == '+');
    if (hex_digit_to_number(*s->at) >= base)
        return toml_fail(s, "a value is expected", quote_remedy);
    bool is_zero = base == 10 && toml_accept(s, "0"); /* Only zero may begin with the digit 0. */
    while (!is_zero && hex_digit_to_number(*s->at) < base) {
        unsigned digit = hex_digit_to_number(*s->at++);

        if (number > (most - digit) / base)
            return toml_fail(s, "the number is too large", quote_remedy);
        number = number * base + digit;
        s->at += s->at[0] == '_' && hex_digit_to_number(s->at[1]) < base;
    }
    if (toml_bare_key_length(s->at) > 0 || *s->at == '.' || *s->at == ':')
        return toml_fail(s, "the value is not an integer", quote_remedy);
    if (negative && number > 0)
        *ret = (struct value){.type = VALUE_INT, .integer = -(int64_t)(number - 1) - 1};
    else
        *ret = (struct value){.type = VALUE_UINT, .uint = number};
    return true;
}

bool toml_scan_scalar(struct toml_scanner *s, struct value *ret)
{
    const char *quotes = scan_opening_quotes(s, true);

    if (quotes != NULL)
        return scan_string(s, quotes, ret);
    bool is_true = toml_accept(s, "true");
    if (!is_true && !toml_accept(s, "false"))
        return scan_integer(s, ret);
    *ret = (struct value){.type = VALUE_BOOL, .boolean = is_true};
    return true;
}
