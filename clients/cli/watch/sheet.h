/* Lines of styled text with a maximum width. All text for the terminal passes through here, and is
 * sanitized here (base/format/sanitize.h). Pure. */
#ifndef HOLDFAST_CLIENTS_CLI_WATCH_SHEET_H
#define HOLDFAST_CLIENTS_CLI_WATCH_SHEET_H

#include "base/bytes.h"
#include "base/value.h"

enum ink { INK_PLAIN, INK_FAINT, INK_STRONG, INK_GOOD, INK_BUSY, INK_WARNING, INK_BAD };

/* Something that the user can select. */
struct target {
    const char *id;   /* Unique within a page, and stable across redraws. */
    const char *kind; /* "group", "node" or "resource"; NULL: `why` does not apply. */
    const char *name;
    const char *hint; /* Shown in the footer while the item is selected. */
};

struct span {
    const char *text;
    unsigned column, width;
    enum ink ink;
    const struct target *target; /* The selectable item that this text belongs to, or NULL. */
};

struct line {
    struct span *spans; /* The line's pieces of text, from left to right; gaps are spaces. */
    unsigned count;
    unsigned width; /* The column at which the next text begins. */
};

/* A buffer of styled lines. To initialize it, set the first three members. */
struct sheet {
    struct arena *arena; /* Borrowed; holds lines and texts. */
    unsigned width;
    bool ascii;                  /* Symbols become ASCII, other non-ASCII characters `?`. */
    const struct target *target; /* The selectable item that newly added text belongs to. */
    struct line *lines;
    unsigned count;
};

/* Get an empty text buffer of another width, with the arena and character set of `s`. */
struct sheet sheet_new_with_width(const struct sheet *s, unsigned width);
/* Begin a line at `indent`. The functions below add to the last line. */
void sheet_new_line(struct sheet *s, unsigned indent);
/* Pad the last line up to `column`, unless the line is longer already. */
void sheet_pad_to_column(struct sheet *s, unsigned column);
unsigned sheet_columns_left(const struct sheet *s);
unsigned sheet_text_width(const struct sheet *s, const char *text);
/* Add `text`, cut with an ellipsis if it exceeds the space left, or `most` columns. */
void sheet_append_text(struct sheet *s, enum ink ink, const char *text);
void sheet_append_truncated(struct sheet *s, enum ink ink, const char *text, unsigned most);
/* Add `text` at the right edge, and at least one space before it. */
void sheet_append_right_aligned(struct sheet *s, enum ink ink, const char *text);
/* Add all of `text`, breaking it at spaces into further lines, which begin at `indent`. */
void sheet_wrap(struct sheet *s, unsigned indent, enum ink ink, const char *text);
/* Paste the lines of `part` into `s`, from `row` on and at `column`. The lines of `s` must not
 * reach that column yet, and `part` must fit. Lines are added to `s` as needed. */
void sheet_paste(struct sheet *s, unsigned row, unsigned column, const struct sheet *part);

enum paint { PAINT_NONE, PAINT_NO_COLOUR, PAINT_COLOUR }; /* Which escape sequences may be used. */

/* Append the line to `out`, without a line break. Highlights the item with the id `selected`. */
void line_write(const struct line *l, enum paint paint, const char *selected, struct bytes *out);

#endif
