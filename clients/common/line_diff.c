#include "clients/common/line_diff.h"

#include <stdlib.h>

#include "base/bytes.h"
#include "base/memory.h"

enum { CONTEXT_LINES = 3, TABLE_CELLS_MAX = 4 << 20 };

struct line {
    const char *text;
    size_t len;   /* With the line break, which the last line may lack. */
    bool is_lone; /* The line has no partner in the other text: it is removed, or added. */
};

struct lines {
    struct line *items;
    size_t count;
};

/* A place in both texts. */
struct position {
    size_t from, to;
};

static struct lines split_lines(struct arena *a, const char *text)
{
    struct lines all = {0};
    size_t most = 1;

    for (const char *at = text; *at != '\0'; at++)
        most += *at == '\n';
    all.items = arena_alloc(a, most * sizeof *all.items);
    for (size_t len; *text != '\0'; text += len) {
        len = strcspn(text, "\n");
        len += text[len] == '\n';
        all.items[all.count++] = (struct line){.text = text, .len = len};
    }
    return all;
}

static bool line_equal(const struct line *a, const struct line *b)
{
    return a->len == b->len && memcmp(a->text, b->text, a->len) == 0;
}

/* Find the partners of a longest common subsequence. A cell has the length of that subsequence for
 * the rest of both texts; the limit on cells keeps it within 16 bits. */
static void pair_common_lines(struct lines from, struct lines to)
{
    size_t width = to.count + 1, bytes = (from.count + 1) * width * sizeof(uint16_t);
    uint16_t *table = memset(xmalloc(bytes), 0, bytes);

    for (size_t i = from.count; i-- > 0;) {
        uint16_t *row = &table[i * width], *below = row + width;

        for (size_t k = to.count; k-- > 0;) {
            if (line_equal(&from.items[i], &to.items[k]))
                row[k] = (uint16_t)(below[k + 1] + 1);
            else
                row[k] = below[k] > row[k + 1] ? below[k] : row[k + 1];
        }
    }
    for (size_t i = 0, k = 0; i < from.count && k < to.count;) {
        if (line_equal(&from.items[i], &to.items[k]))
            from.items[i++].is_lone = to.items[k++].is_lone = false;
        else if (table[(i + 1) * width + k] >= table[i * width + k + 1])
            i++;
        else
            k++;
    }
    free(table);
}

static void mark_lone_lines(struct lines from, struct lines to)
{
    while (from.count > 0 && to.count > 0 && line_equal(from.items, to.items)) {
        from = (struct lines){from.items + 1, from.count - 1};
        to = (struct lines){to.items + 1, to.count - 1};
    }
    while (from.count > 0 && to.count > 0 &&
           line_equal(&from.items[from.count - 1], &to.items[to.count - 1])) {
        from.count--;
        to.count--;
    }
    for (size_t i = 0; i < from.count; i++)
        from.items[i].is_lone = true;
    for (size_t i = 0; i < to.count; i++)
        to.items[i].is_lone = true;
    if (from.count + 1 <= TABLE_CELLS_MAX / (to.count + 1))
        pair_common_lines(from, to);
}

/* Advance `at` by one line of the diff, and return that line's sign; 0 at the end of both texts. */
static char take_line(const struct lines *from, const struct lines *to, struct position *at)
{
    if (at->from < from->count && from->items[at->from].is_lone) {
        at->from++;
        return '-';
    }
    if (at->to == to->count)
        return 0;
    if (to->items[at->to++].is_lone)
        return '+';
    at->from++;
    return ' ';
}

/* Find the end of the hunk whose first change ends at `at`. Changes whose contexts touch share a
 * hunk. */
static struct position find_hunk_end(const struct lines *from, const struct lines *to,
                                     struct position at)
{
    struct position end = at;
    unsigned equal = 0;

    for (char sign; equal <= 2 * CONTEXT_LINES && (sign = take_line(from, to, &at)) != 0;) {
        equal = sign == ' ' ? equal + 1 : 0;
        if (equal <= CONTEXT_LINES)
            end = at;
    }
    return end;
}

static void write_range(struct bytes *out, char sign, size_t begin, size_t end)
{
    bytes_printf(out, " %c%zu", sign, begin + (end > begin));
    if (end - begin != 1)
        bytes_printf(out, ",%zu", end - begin);
}

static void write_hunk(const struct lines *from, const struct lines *to, struct position at,
                       struct position end, struct bytes *out)
{
    bytes_append_text(out, "@@");
    write_range(out, '-', at.from, end.from);
    write_range(out, '+', at.to, end.to);
    bytes_append_text(out, " @@\n");
    while (at.from < end.from || at.to < end.to) {
        char sign = take_line(from, to, &at);
        const struct line *line = sign == '-' ? &from->items[at.from - 1] : &to->items[at.to - 1];

        bytes_append(out, &sign, 1);
        bytes_append(out, line->text, line->len);
        if (line->text[line->len - 1] != '\n')
            bytes_append_text(out, "\n\\ No newline at end of file\n");
    }
}

const char *line_diff(struct arena *a, const char *from_text, const char *to_text)
{
    [[gnu::cleanup(arena_release)]] struct arena scratch = {0};
    struct lines from = split_lines(&scratch, from_text), to = split_lines(&scratch, to_text);
    struct position at = {0}, before = {0};
    [[gnu::cleanup(bytes_release)]] struct bytes out = BYTES_INIT;

    mark_lone_lines(from, to);
    for (char sign; (sign = take_line(&from, &to, &at)) != 0; before = at) {
        if (sign == ' ')
            continue;
        size_t context = before.from < CONTEXT_LINES ? before.from : CONTEXT_LINES;

        at = find_hunk_end(&from, &to, at);
        write_hunk(&from, &to, (struct position){before.from - context, before.to - context}, at,
                   &out);
    }
    return out.len > 0 ? arena_strndup(a, (const char *)out.data, out.len) : "";
}
