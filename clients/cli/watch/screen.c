#include "clients/cli/watch/screen.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#include "clients/cli/watch/keys.h"

/* The screen layout: a fixed header, a body that scrolls, and a last line for hints. */
struct layout {
    struct sheet head, body;
    unsigned rows; /* The screen rows available for the body. */
    unsigned *top; /* The first line that is shown. */
};

/* The position of a selectable item in the page's body. */
struct spot {
    const struct target *target; /* The selectable item; NULL if none was found. */
    unsigned row, column;
};

static bool screen_shows_why_view(const struct screen *s)
{
    return s->why.kind[0] != '\0';
}

/* Add the output of `why`, which is wrapped for 100 columns. If a line must be wrapped again, join
 * it with the rest of its sentence. */
static void draw_why_output(const struct screen *s, struct sheet *body)
{
    const char *text = s->why.text != NULL ? s->why.text : "Asking…";
    bool goes_on = false;

    for (size_t len; text[0] != '\0'; text += len + (text[len] == '\n')) {
        size_t indent = strspn(text, " ");

        len = strcspn(text, "\n");
        goes_on &= len > indent && (text[indent] < 'A' || text[indent] > 'Z');
        if (!goes_on)
            sheet_new_line(body, (unsigned)indent);
        sheet_wrap(body, (unsigned)indent, INK_PLAIN,
                   arena_printf(body->arena, "%s%.*s", goes_on ? " " : "", (int)(len - indent),
                                text + indent));
        goes_on = len > body->width && strchr(".,:", text[len - 1]) == NULL;
    }
}

static struct layout lay_out_screen(struct screen *s, const struct page *page, struct arena *a)
{
    struct sheet empty = {.arena = a, .width = s->columns, .ascii = s->ascii};
    struct layout l = {.head = empty, .body = empty};
    struct page p = *page;

    p.find = s->find;
    p.selected = s->selected;
    page_draw_header(&p, &l.head);
    sheet_new_line(&l.head, 0);
    if (l.head.count > s->rows / 2)
        l.head.count = s->rows / 2;
    l.rows = s->rows - l.head.count - 1;
    l.top = screen_shows_why_view(s) ? &s->why.top : &s->top;
    if (screen_shows_why_view(s))
        draw_why_output(s, &l.body);
    else
        page_draw_body(&p, l.rows, &l.body);
    if (*l.top + l.rows > l.body.count)
        *l.top = l.body.count > l.rows ? l.body.count - l.rows : 0;
    return l;
}

/* -------------------------------------------------------------- selecting */

static struct spot find_selected_item(const struct screen *s, const struct layout *l)
{
    for (unsigned row = 0; row < l->body.count; row++) {
        const struct line *line = &l->body.lines[row];

        for (unsigned i = 0; i < line->count; i++)
            if (line->spans[i].target != NULL &&
                strcmp(line->spans[i].target->id, s->selected) == 0)
                return (struct spot){line->spans[i].target, row, line->spans[i].column};
    }
    return (struct spot){0};
}

static bool item_is_on_screen(const struct layout *l, struct spot spot)
{
    return spot.target != NULL && spot.row >= *l->top && spot.row < *l->top + l->rows;
}

/* Get the distance between two selectable items for an arrow key; UINT_MAX: wrong direction. Up and
 * down prefer the same column, left and right the same line. */
static unsigned selection_distance(struct spot from, struct spot to, uint32_t key)
{
    int down = (int)to.row - (int)from.row, right = (int)to.column - (int)from.column;
    enum { INDENTS = 4 }; /* The largest indentation of items within one node's box. */

    if (key == KEY_TAB)
        return down > 0 || (down == 0 && right > 0) ? (unsigned)down * 1024 + to.column : UINT_MAX;
    if (key == KEY_LEFT || key == KEY_RIGHT)
        return (key == KEY_LEFT ? -right : right) > INDENTS
                   ? (unsigned)(abs(down) * 64 + abs(right))
                   : UINT_MAX;
    if ((key == KEY_UP ? -down : down) <= 0)
        return UINT_MAX;
    return (unsigned)(abs(down) + (abs(right) > INDENTS ? 64 + abs(right) : 0));
}

/* Find the item that an arrow or Tab selects; the first visible item if the selection is hidden. */
static struct spot find_next_selectable_item(const struct layout *l, struct spot from, uint32_t key)
{
    struct spot best = {0};
    unsigned least = UINT_MAX;

    for (unsigned row = 0; row < l->body.count; row++) {
        const struct line *line = &l->body.lines[row];

        for (unsigned i = 0; i < line->count; i++) {
            struct spot to = {line->spans[i].target, row, line->spans[i].column};

            if (!item_is_on_screen(l, from) && item_is_on_screen(l, to))
                return to;
            if (to.target != NULL && item_is_on_screen(l, from) &&
                selection_distance(from, to, key) < least) {
                least = selection_distance(from, to, key);
                best = to;
            }
        }
    }
    return best;
}

static void scroll_by(const struct layout *l, int lines)
{
    *l->top = lines < 0 && (unsigned)-lines > *l->top ? 0 : (unsigned)((int)*l->top + lines);
}

/* Select the next item, and scroll it and its details into view. If there is none, only scroll. */
static void move_selection(struct screen *s, const struct page *page, const struct layout *l,
                           uint32_t key)
{
    enum { MARGIN = 3 };
    struct spot to = find_next_selectable_item(l, find_selected_item(s, l), key);

    if (to.target == NULL) {
        scroll_by(l, key == KEY_UP ? -1 : key == KEY_DOWN);
        return;
    }
    snprintf(s->selected, sizeof s->selected, "%s", to.target->id);
    struct layout next = lay_out_screen(s, page, l->body.arena);
    unsigned row = find_selected_item(s, &next).row, margin = next.rows > 4 * MARGIN ? MARGIN : 0;
    if (row < s->top + margin)
        s->top = row > margin ? row - margin : 0;
    else if (row + margin >= s->top + next.rows)
        s->top = row + margin + 1 - next.rows;
}

/* ------------------------------------------------------------------- keys */

static void reset_selection(struct screen *s)
{
    s->selected[0] = '\0';
    s->top = 0;
}

/* Edit the search text with a keypress. Returns false if `key` is no character or Backspace. */
static bool type_into_search(struct screen *s, uint32_t key)
{
    size_t len = strlen(s->find);

    if (key == KEY_BACKSPACE) {
        while (len > 0 && (s->find[--len] & 0xc0) == 0x80)
            ;
    } else if (key < ' ' || key >= KEY_UNKNOWN) {
        return false;
    } else if (len + 4 < sizeof s->find) {
        len += utf8_encode_one(key, s->find + len);
    }
    s->find[len] = '\0';
    reset_selection(s);
    return true;
}

static uint32_t translate_vi_key(uint32_t key)
{
    static const uint32_t same[][2] = {
        {'k', KEY_UP},   {'j', KEY_DOWN}, {'h', KEY_LEFT},    {'l', KEY_RIGHT},
        {'g', KEY_HOME}, {'G', KEY_END},  {'b', KEY_PAGE_UP}, {' ', KEY_PAGE_DOWN},
    };

    for (size_t i = 0; i < sizeof same / sizeof same[0]; i++)
        if (same[i][0] == key)
            return same[i][1];
    return key;
}

static enum screen_action toggle_why_view(struct screen *s, const struct layout *l)
{
    const struct target *t = find_selected_item(s, l).target;

    if (screen_shows_why_view(s)) {
        s->why.kind[0] = '\0';
    } else if (t != NULL && t->kind != NULL) {
        snprintf(s->why.kind, sizeof s->why.kind, "%s", t->kind);
        snprintf(s->why.name, sizeof s->why.name, "%s", t->name);
        s->why.text = NULL;
        s->why.top = 0;
        return SCREEN_ASKS_WHY;
    }
    return SCREEN_CONTINUES;
}

static enum screen_action handle_command_key(struct screen *s, const struct page *page,
                                             const struct layout *l, uint32_t key)
{
    switch (key) {
    case 'q':
        if (!screen_shows_why_view(s))
            return SCREEN_QUITS;
        return toggle_why_view(s, l);
    case KEY_ENTER:
        return toggle_why_view(s, l);
    case KEY_ESCAPE:
    case '/':
        if (!screen_shows_why_view(s) || key == '/') {
            s->find[0] = '\0';
            reset_selection(s);
        }
        s->why.kind[0] = '\0';
        s->typing = key == '/';
        break;
    case KEY_UP:
    case KEY_DOWN:
    case KEY_LEFT:
    case KEY_RIGHT:
    case KEY_TAB:
        move_selection(s, page, l, key);
        break;
    case KEY_PAGE_UP:
    case KEY_PAGE_DOWN:
        scroll_by(l, key == KEY_PAGE_UP ? -(int)l->rows : (int)l->rows);
        break;
    case KEY_HOME:
    case KEY_END:
        *l->top = key == KEY_HOME ? 0 : l->body.count;
        break;
    default:
        break;
    }
    return SCREEN_CONTINUES;
}

enum screen_action screen_handle_key(struct screen *s, const struct page *page, uint32_t key)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    if (s->typing && type_into_search(s, key))
        return SCREEN_CONTINUES;
    if (s->typing && key == KEY_ENTER)
        key = KEY_DOWN; /* Selects the first match. */
    s->typing = false;
    struct layout l = lay_out_screen(s, page, &a);
    return handle_command_key(s, page, &l, translate_vi_key(key));
}

/* ------------------------------------------------------------------ frame */

static void put_footer(const struct screen *s, const struct layout *l, struct sheet *frame)
{
    struct spot spot = find_selected_item(s, l);
    const char *keys = "↑↓ select · Enter why · / find · q quit", *more = "";

    if (*l->top + l->rows < l->body.count)
        more = arena_printf(frame->arena, "↓ %u more", l->body.count - *l->top - l->rows);
    sheet_new_line(frame, 0);
    if (s->typing) {
        sheet_append_text(frame, INK_STRONG, arena_printf(frame->arena, "Find: %s_", s->find));
        keys = "  Enter select · Esc cancel";
    } else if (screen_shows_why_view(s)) {
        keys = "↑↓ scroll · Esc back";
    } else if (item_is_on_screen(l, spot)) {
        sheet_append_text(frame, INK_PLAIN, spot.target->hint);
        keys = spot.target->kind != NULL ? "  Enter why · Esc back" : "  Esc back";
    } else if (s->find[0] != '\0') {
        keys = "↑↓ select · Esc back";
    }
    if (sheet_text_width(frame, keys) <= sheet_columns_left(frame) ||
        sheet_columns_left(frame) == frame->width)
        sheet_append_text(frame, INK_FAINT, keys);
    if (sheet_text_width(frame, more) < sheet_columns_left(frame))
        sheet_append_right_aligned(frame, INK_FAINT, more);
}

struct sheet screen_render_frame(struct screen *s, const struct page *page, struct arena *a)
{
    struct layout l = lay_out_screen(s, page, a);
    struct sheet frame = l.head, shown = l.body;

    if (*l.top > 0) {
        shown.lines += *l.top;
        shown.count -= *l.top;
    }
    shown.count = shown.count < l.rows ? shown.count : l.rows;
    sheet_paste(&frame, frame.count, 0, &shown);
    while (frame.count < s->rows - 1)
        sheet_new_line(&frame, 0);
    put_footer(s, &l, &frame);
    return frame;
}
