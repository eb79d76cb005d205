/* The section of places: nodes in fixed order, as cards or as a grid of counts; and the list of
 * what a search has found. */
#include <limits.h>

#include "base/text.h"
#include "clients/cli/watch/page_private.h"

enum {
    CARD_WIDTH_MIN = 24,
    CARD_WIDTH_MAX = 48,
    GAP = 3,
    NAME_WIDTH_MAX = 24, /* Of a node in the grid. */
    TILE_ROWS_MAX = 3,   /* Groups that would take more lines as tiles are only counted. */
    CARD_TROUBLES_MAX = 8,
    GRID_TROUBLES_MAX = 40,
    FOUND_MAX = 500,
};

/* A node with its groups, or the groups that no node can take. */
struct place {
    const struct value *node; /* NULL: no node. */
    const char *name;
    const struct value *groups;
    const struct value *risk; /* NULL: nothing is to be said. */
    unsigned marks[MARK_COUNT];
};

struct places {
    struct place *all;
    unsigned count;
};

static unsigned at_most(unsigned n, unsigned most)
{
    return n < most ? n : most;
}

static const struct value *risk_of(const struct page *p, const char *node)
{
    VALUE_EACH (risk, value_get(page_risk(p), "nodes"))
        if (field_equals(risk, "name", node))
            return field_mark(risk) != MARK_OFF ? risk : NULL;
    return NULL;
}

static struct places places_of(const struct page *p, struct arena *a)
{
    const struct value *nodes = field_list(p->overview, "nodes");
    const struct value *unplaced = field_list(p->overview, "unplaced");
    struct places places = {arena_alloc(a, (nodes->len + 1) * sizeof *places.all), 0};

    VALUE_EACH (n, nodes) {
        const char *name = value_text(n, "name");

        places.all[places.count++] =
            (struct place){n, name, field_list(n, "groups"), risk_of(p, name), {0}};
    }
    if (unplaced->len > 0)
        places.all[places.count++] = (struct place){.name = "no node", .groups = unplaced};
    for (struct place *at = places.all; at < places.all + places.count; at++)
        VALUE_EACH (group, at->groups)
            at->marks[field_mark(group)]++;
    return places;
}

/* ------------------------------------------------------------------ lines */

/* Get the word of a group or node, with its age: "Down for 4 s". */
static const char *state_text(const struct page *p, struct arena *a, const struct value *v)
{
    const char *age = page_age(p, a, v, "since_ms");

    if (p->lost != NULL || age[0] == '\0' || !value_is_true(p->overview, "quorum"))
        return arena_printf(a, "%s%s", p->lost != NULL ? "last: " : "", value_text(v, "word"));
    return arena_printf(a, "%s for %s", value_text(v, "word"), age);
}

static void put_place_name(const struct page *p, const struct place *at, unsigned most,
                           struct sheet *s)
{
    page_put_mark(p, at->node != NULL ? field_mark(at->node) : MARK_CRITICAL, s);
    if (at->node == NULL) {
        sheet_put_within(s, INK_STRONG, at->name, most);
        return;
    }
    struct target target = {.kind = "node", .name = at->name};
    target.hint =
        arena_printf(s->arena, "%s: %s%s%s", at->name, state_text(p, s->arena, at->node),
                     at->risk != NULL ? ". If it fails now: " : "", value_text(at->risk, "text"));
    page_put_target(s, "at", target, INK_STRONG, at->name, most);
}

/* Get the columns for a name that leave space for `right` behind it, but at least half the line. */
static unsigned room_before(const struct sheet *s, const char *right)
{
    unsigned room = sheet_room(s), taken = sheet_measure(s, right) + 1;

    return room - at_most(taken, room / 2);
}

static void put_group_name(const struct page *p, const struct place *at, const struct value *group,
                           unsigned most, struct sheet *s)
{
    struct target target = {.kind = "group", .name = value_text(group, "name")};

    target.hint = arena_printf(s->arena, "%s on %s: %s", target.name, at->name,
                               state_text(p, s->arena, group));
    page_put_target(s, "at", target, INK_PLAIN, target.name, most);
}

/* Add a line that has all about a group, for lists without cards. */
static void put_group_row(const struct page *p, const struct place *at, const struct value *group,
                          struct sheet *s)
{
    unsigned column = at_most(s->width / 3, CARD_WIDTH_MAX);
    enum mark mark = field_mark(group);

    sheet_line(s, 0);
    page_put_mark(p, mark, s);
    put_group_name(p, at, group, column, s);
    sheet_skip_to(s, column + 3);
    sheet_put(s, mark < MARK_OK ? mark_ink(mark) : INK_FAINT,
              arena_printf(s->arena, "on %s: %s", at->name, state_text(p, s->arena, group)));
}

static void put_more(unsigned count, const char *what, struct sheet *s)
{
    if (count == 0)
        return;
    sheet_line(s, 2);
    sheet_put(s, INK_FAINT, arena_printf(s->arena, "and %u more%s", count, what));
}

/* Add "If it fails now: ...". `lead` is the text before the colon. */
static void put_risk(const struct value *risk, const char *lead, struct sheet *s)
{
    bool warns = field_mark(risk) < MARK_BUSY;

    sheet_line(s, 2);
    sheet_wrap(s, 2, INK_FAINT, arena_printf(s->arena, "%s fails now:", lead));
    if (sheet_measure(s, value_text(risk, "text")) + 3 > sheet_room(s))
        sheet_line(s, 1);
    sheet_wrap(s, 2, warns ? INK_WARNING : INK_FAINT,
               arena_printf(s->arena, " %s%s", warns ? "▲ " : "", value_text(risk, "text")));
}

/* ------------------------------------------------------------------ cards */

/* `all`: also the resources that are healthy. */
static void put_resources(const struct value *group, bool all, struct sheet *s)
{
    unsigned shown = 0;

    VALUE_EACH (resource, value_get(group, "resources")) {
        enum mark mark = field_mark(resource);
        const char *text = value_text(resource, "name");
        const char *replication = value_text(resource, "replication_text");

        if (value_is_true(resource, "maintenance"))
            text = arena_printf(s->arena, "%s (maintenance)", text);
        else if (value_is_true(resource, "promoted"))
            text = arena_printf(s->arena, "%s (promoted)", text);
        else if (value_is_true(resource, "locked"))
            text = arena_printf(s->arena, "%s (locked)", text);
        else if (!all && replication[0] == '\0' &&
                 (mark >= MARK_BUSY || !field_equals(group, "word", "Failed")))
            continue;
        if (mark < MARK_OK || mark != field_mark(group))
            text = arena_printf(s->arena, "%s%s", mark == MARK_OK ? "" : mark_sign(mark), text);
        if (shown++ == 0 || sheet_measure(s, text) + 1 > sheet_room(s))
            sheet_line(s, 4);
        else
            sheet_put(s, INK_PLAIN, " ");
        sheet_put(s, mark < MARK_OK ? mark_ink(mark) : INK_FAINT, text);
        if (replication[0] != '\0')
            sheet_wrap(s, 4, INK_FAINT, arena_printf(s->arena, " %s", replication));
    }
}

static void put_group(const struct page *p, const struct place *at, const struct value *group,
                      enum density density, struct sheet *s)
{
    enum mark mark = field_mark(group);
    const char *right = value_text(group, "word");

    if (mark == MARK_OFF)
        right = "Offline";
    else if (mark == MARK_OK && strcmp(right, "Online") == 0)
        right = p->lost != NULL ? "" : page_age(p, s->arena, group, "since_ms");
    sheet_line(s, 2);
    page_put_mark(p, mark, s);
    put_group_name(p, at, group, room_before(s, right), s);
    sheet_put_right(s, mark < MARK_OK ? mark_ink(mark) : INK_FAINT, right);
    put_resources(group, density == DENSITY_RESOURCES, s);
}

/* Add the groups of `at` that are healthy, without their names. */
static void put_tiles(const struct page *p, const struct place *at, struct sheet *s)
{
    unsigned online = at->marks[MARK_OK], offline = at->marks[MARK_OFF];

    if (online + offline == 0)
        return;
    sheet_line(s, 2);
    if (online + offline > TILE_ROWS_MAX * sheet_room(s)) {
        page_put_mark(p, MARK_OK, s);
        sheet_put(s, INK_PLAIN, arena_printf(s->arena, "%u healthy", online + offline));
        return;
    }
    for (unsigned i = 0; i < online + offline; i++) {
        if (sheet_room(s) == 0)
            sheet_line(s, 2);
        sheet_put(s, i < online && p->lost == NULL ? INK_GOOD : INK_FAINT, i < online ? "▪" : "–");
    }
}

static const char *card_note(const struct page *p, struct arena *a, const struct place *at)
{
    const char *what = arena_printf(a, "%u group%s", at->groups->len, plural_s(at->groups->len));

    if (at->node != NULL && field_mark(at->node) != MARK_OK)
        return field_mark(at->node) == MARK_CRITICAL ? state_text(p, a, at->node)
                                                     : value_text(at->node, "word");
    if (value_is_true(at->node, "witness"))
        what = "witness";
    return value_is_true(at->node, "leader") ? arena_printf(a, "%s · leads", what) : what;
}

static void put_card(const struct page *p, const struct place *at, enum density density,
                     struct sheet *s)
{
    const char *note = card_note(p, s->arena, at);
    enum mark end = density == DENSITY_TILES ? MARK_OK : MARK_COUNT;
    unsigned most = density == DENSITY_TILES ? CARD_TROUBLES_MAX : UINT_MAX, count = 0;

    sheet_line(s, 0);
    put_place_name(p, at, room_before(s, note) - at_most(2, room_before(s, note)), s);
    sheet_put_right(s, INK_FAINT, note);
    for (enum mark mark = 0; mark < end; mark++)
        for (uint32_t i = 0; at->marks[mark] > 0 && i < at->groups->len; i++)
            if (field_mark(&at->groups->items[i]) == mark && count++ < most)
                put_group(p, at, &at->groups->items[i], density, s);
    put_more(count - at_most(count, most), " unhealthy", s);
    if (density == DENSITY_TILES)
        put_tiles(p, at, s);
    if (at->risk != NULL)
        put_risk(at->risk, "If it", s);
}

static void put_cards(const struct page *p, struct places places, enum density density,
                      struct sheet *s)
{
    unsigned fit = (s->width + GAP) / (CARD_WIDTH_MIN + GAP), top = s->count;
    unsigned columns = fit == 0 ? 1 : at_most(fit, places.count);
    unsigned width = at_most((s->width + GAP) / columns - GAP, CARD_WIDTH_MAX);

    for (unsigned i = 0; i < places.count; i++) {
        struct sheet card = sheet_like(s, width);

        if (i > 0 && i % columns == 0)
            top = s->count + 1;
        put_card(p, &places.all[i], density, &card);
        sheet_paste(s, top, i % columns * (width + GAP), &card);
    }
}

/* ------------------------------------------------------------------- grid */

/* Get "125", or "✖2/125" if two of these groups have failed. */
static const char *count_text(struct arena *a, const struct place *at, enum ink *ret_ink)
{
    enum mark worst = 0;

    while (worst < MARK_OK && at->marks[worst] == 0)
        worst++;
    *ret_ink = worst < MARK_OK ? mark_ink(worst) : INK_FAINT;
    if (worst == MARK_OK)
        return arena_printf(a, "%u", at->groups->len);
    return arena_printf(a, "%s%u/%u", mark_sign(worst), at->marks[worst], at->groups->len);
}

/* Add a line for each group that is not healthy, the worst first. */
static void put_troubles(const struct page *p, struct places places, struct sheet *s)
{
    unsigned count = 0;

    for (enum mark mark = 0; mark < MARK_OK; mark++)
        for (const struct place *at = places.all; at < places.all + places.count; at++)
            for (uint32_t i = 0; at->marks[mark] > 0 && i < at->groups->len; i++)
                if (field_mark(&at->groups->items[i]) == mark && count++ < GRID_TROUBLES_MAX)
                    put_group_row(p, at, &at->groups->items[i], s);
    put_more(count - at_most(count, GRID_TROUBLES_MAX), " unhealthy groups", s);
}

static void put_grid(const struct page *p, struct places places, struct sheet *s)
{
    unsigned name_width = 0, count_width = 0, top;
    enum ink ink;

    put_troubles(p, places, s);
    for (const struct place *at = places.all; at < places.all + places.count; at++) {
        unsigned width = at_most(sheet_measure(s, at->name), NAME_WIDTH_MAX);

        name_width = width > name_width ? width : name_width;
        width = sheet_measure(s, count_text(s->arena, at, &ink));
        count_width = width > count_width ? width : count_width;
    }
    unsigned width = at_most(2 + name_width + 1 + count_width, s->width);
    unsigned columns = (s->width + GAP) / (width + GAP);
    top = s->count;
    for (unsigned i = 0; i < places.count; i++) {
        struct sheet cell = sheet_like(s, width);
        const char *count = count_text(s->arena, &places.all[i], &ink);

        sheet_line(&cell, 0);
        put_place_name(p, &places.all[i], name_width, &cell);
        sheet_put_right(&cell, ink, count);
        sheet_paste(s, top + i / columns, i % columns * (width + GAP), &cell);
    }
    /* The head of the page names the nodes that quorum needs. */
    for (const struct place *at = places.all; at < places.all + places.count; at++)
        if (at->risk != NULL && field_mark(at->risk) < MARK_BUSY &&
            !value_is_true(at->risk, "stops_all"))
            put_risk(at->risk, arena_printf(s->arena, "If %s", at->name), s);
}

void page_places(const struct page *p, enum density density, struct sheet *s)
{
    struct places places = places_of(p, s->arena);

    page_put_heading("What runs where", s);
    if (places.count > 0 && density == DENSITY_COUNTS)
        put_grid(p, places, s);
    else if (places.count > 0)
        put_cards(p, places, density, s);
}

/* ------------------------------------------------------------------ found */

static bool is_found(const struct page *p, const struct value *v)
{
    VALUE_EACH (resource, value_get(v, "resources"))
        if (strcasestr(value_text(resource, "name"), p->find) != NULL)
            return true;
    return strcasestr(value_text(v, "name"), p->find) != NULL;
}

void page_found(const struct page *p, struct sheet *s)
{
    struct places places = places_of(p, s->arena);
    struct sheet list = sheet_like(s, s->width);
    unsigned count = 0;

    for (const struct place *at = places.all; at < places.all + places.count; at++) {
        bool whole = is_found(p, at->node);

        if (whole && count++ < FOUND_MAX) {
            sheet_line(&list, 0);
            put_place_name(p, at, s->width, &list);
            sheet_put(&list, INK_FAINT, arena_printf(s->arena, "  %s", card_note(p, s->arena, at)));
        }
        VALUE_EACH (group, at->groups)
            if ((whole || is_found(p, group)) && count++ < FOUND_MAX)
                put_group_row(p, at, group, &list);
    }
    put_more(count - at_most(count, FOUND_MAX), "", &list);
    page_put_heading(arena_printf(s->arena, "Found: %u", count), s);
    sheet_paste(s, s->count, 0, &list);
}
