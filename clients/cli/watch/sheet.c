#include "clients/cli/watch/sheet.h"

#include <assert.h>

#include "base/text.h"
#include "clients/cli/output/output.h"

static const char *ascii_replacement(uint32_t c)
{
    static const struct {
        uint32_t c;
        const char *text;
    } signs[] = {{U'✓', "+"},  {U'–', "-"},   {U'↻', "~"},  {U'▲', "!"}, {U'✖', "X"},
                 {U'→', "->"}, {U'…', "..."}, {U'·', "-"},  {U'─', "-"}, {U'▪', "o"},
                 {U'↑', "^"},  {U'↓', "v"},   {U'“', "\""}, {U'”', "\""}};

    for (size_t i = 0; i < sizeof signs / sizeof signs[0]; i++)
        if (signs[i].c == c)
            return signs[i].text;
    return "?";
}

/* Strip control characters from `text`, and convert it to ASCII if the terminal needs that. */
static const char *make_printable(const struct sheet *s, const char *text)
{
    const char *clean = sanitize_for_terminal(s->arena, text, strlen(text));
    size_t len = strlen(clean);

    if (!s->ascii)
        return clean;
    char *ascii = arena_alloc(s->arena, len + 1), *end = ascii; /* Conversion never adds bytes. */
    for (size_t i = 0; i < len;) {
        uint32_t c;

        i += utf8_decode(clean + i, len - i, &c);
        if (c < 0x80)
            *end++ = (char)c;
        else
            end = stpcpy(end, ascii_replacement(c));
    }
    return ascii;
}

static struct line *last_line(const struct sheet *s)
{
    assert(s->count > 0);
    return &s->lines[s->count - 1];
}

static void line_append_span(struct arena *a, struct line *l, struct span span)
{
    assert(span.column >= l->width);
    l->spans = tree_grow_array(a, l->spans, l->count, sizeof span);
    l->spans[l->count++] = span;
    l->width = span.column + span.width;
}

/* Append `text` to the last line. The text must be printable, and fit. */
static void append_text(struct sheet *s, enum ink ink, const char *text)
{
    struct line *l = last_line(s);

    if (text[0] != '\0')
        line_append_span(s->arena, l,
                         (struct span){text, l->width, text_width(text), ink, s->target});
}

struct sheet sheet_new_with_width(const struct sheet *s, unsigned width)
{
    return (struct sheet){.arena = s->arena, .width = width, .ascii = s->ascii};
}

void sheet_new_line(struct sheet *s, unsigned indent)
{
    s->lines = tree_grow_array(s->arena, s->lines, s->count, sizeof *s->lines);
    s->lines[s->count++] = (struct line){0};
    sheet_pad_to_column(s, indent);
}

void sheet_pad_to_column(struct sheet *s, unsigned column)
{
    struct line *l = last_line(s);

    if (column > l->width)
        l->width = column < s->width ? column : s->width;
}

unsigned sheet_columns_left(const struct sheet *s)
{
    return s->width - last_line(s)->width;
}

unsigned sheet_text_width(const struct sheet *s, const char *text)
{
    return text_width(make_printable(s, text));
}

/* Cut the printable `text` to at most `most` columns, with an ellipsis. */
static const char *truncate_text(const struct sheet *s, const char *text, unsigned most)
{
    const char *dots = make_printable(s, "…");

    if (text_width(text) <= most)
        return text;
    if (most <= text_width(dots))
        return text_fit(s->arena, text, most);
    return arena_printf(s->arena, "%s%s", text_fit(s->arena, text, most - text_width(dots)), dots);
}

void sheet_append_truncated(struct sheet *s, enum ink ink, const char *text, unsigned most)
{
    append_text(s, ink,
                truncate_text(s, make_printable(s, text),
                              most < sheet_columns_left(s) ? most : sheet_columns_left(s)));
}

void sheet_append_text(struct sheet *s, enum ink ink, const char *text)
{
    sheet_append_truncated(s, ink, text, s->width);
}

void sheet_append_right_aligned(struct sheet *s, enum ink ink, const char *text)
{
    if (sheet_columns_left(s) < 2)
        return;
    text = truncate_text(s, make_printable(s, text), sheet_columns_left(s) - 1);
    sheet_pad_to_column(s, s->width - text_width(text));
    append_text(s, ink, text);
}

/* Returns whether a line may end before `text[at]`. "web → n2" stays together. */
static bool may_break_line(const struct sheet *s, const char *text, size_t at)
{
    const char *arrow = s->ascii ? "->" : "→";
    size_t len = strlen(arrow);

    return text[at] == ' ' && strncmp(text + at + 1, arrow, len) != 0 &&
           (at < len || strncmp(text + at - len, arrow, len) != 0);
}

void sheet_wrap(struct sheet *s, unsigned indent, enum ink ink, const char *text)
{
    const char *rest = make_printable(s, text);

    if (indent + 2 > s->width) { /* Too narrow to wrap: a double-width character would not fit. */
        sheet_append_text(s, ink, text);
        return;
    }
    while (text_width(rest) > sheet_columns_left(s)) {
        size_t fits = strlen(text_fit(s->arena, rest, sheet_columns_left(s))), len = fits;

        while (len > 0 && !may_break_line(s, rest, len))
            len--;
        if (len == 0 && last_line(s)->width <= indent)
            len = fits; /* Split a word that is longer than a line. */
        append_text(s, ink, arena_strndup(s->arena, rest, len));
        rest += len + strspn(rest + len, " ");
        if (rest[0] != '\0')
            sheet_new_line(s, indent);
    }
    append_text(s, ink, rest);
}

void sheet_paste(struct sheet *s, unsigned row, unsigned column, const struct sheet *part)
{
    assert(column + part->width <= s->width);
    while (s->count < row + part->count)
        sheet_new_line(s, 0);
    for (unsigned i = 0; i < part->count; i++) {
        for (unsigned k = 0; k < part->lines[i].count; k++) {
            struct span span = part->lines[i].spans[k];

            span.column += column;
            line_append_span(s->arena, &s->lines[row + i], span);
        }
    }
}

void line_write(const struct line *l, enum paint paint, const char *selected, struct bytes *out)
{
    static const char *const codes[][2] = {
        [INK_PLAIN] = {"", ""},    [INK_FAINT] = {"2", "2"}, [INK_STRONG] = {"1", "1"},
        [INK_GOOD] = {"", "32"},   [INK_BUSY] = {"", "36"},  [INK_WARNING] = {"1", "1;33"},
        [INK_BAD] = {"1", "1;31"},
    };
    unsigned column = 0;

    for (unsigned i = 0; i < l->count; i++) {
        const struct span *span = &l->spans[i];
        const char *code = codes[span->ink][paint == PAINT_COLOUR];

        if (span->target != NULL && strcmp(span->target->id, selected) == 0)
            code = "7";
        bytes_printf(out, "%*s", (int)(span->column - column), "");
        if (paint == PAINT_NONE || code[0] == '\0')
            bytes_printf(out, "%s", span->text);
        else
            bytes_printf(out, "\033[%sm%s\033[m", code, span->text);
        column = span->column + span->width;
    }
}
