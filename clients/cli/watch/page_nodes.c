/* The section "What runs where": nodes in fixed order, as cards or as a grid of counts. Also the
 * list of search results. */
#include <limits.h>
#include <sys/param.h>

#include "base/text.h"
#include "clients/cli/watch/page_private.h"

enum {
    CARD_WIDTH_MIN = 24,
    CARD_WIDTH_MAX = 48,
    GAP = 3,
    NAME_WIDTH_MAX = 24,
    TILE_ROWS_MAX = 3, /* Most rows of group symbols per node; beyond that, show a count. */
    CARD_TROUBLES_MAX = 8,
    GRID_TROUBLES_MAX = 40,
    FOUND_MAX = 500,
};

/* A node with its groups, or the groups that no node can take. */
struct place {
    const struct value *node; /* NULL for the groups that no node can take. */
    const char *name;
    const struct value *groups;
    const struct value *risk; /* The effect of the node's failure; may be NULL. */
    unsigned badges[BADGE_COUNT];
};

struct places {
    struct place *all;
    unsigned count;
};

static const struct value *find_node_failure_forecast(const struct page *p, const char *node)
{
    VALUE_EACH (risk, value_get(page_get_failure_forecast(p), "nodes"))
        if (field_equals(risk, "name", node))
            return status_badge_of(risk) != BADGE_OFF ? risk : NULL;
    return NULL;
}

static struct places list_nodes_with_groups(const struct page *p, struct arena *a)
{
    const struct value *nodes = value_array_or_empty(p->overview, "nodes");
    const struct value *unplaced = value_array_or_empty(p->overview, "unplaced");
    struct places places = {arena_alloc(a, (nodes->len + 1) * sizeof *places.all), 0};

    VALUE_EACH (n, nodes) {
        const char *name = value_text(n, "name");

        places.all[places.count++] = (struct place){
            n, name, value_array_or_empty(n, "groups"), find_node_failure_forecast(p, name), {0}};
    }
    if (unplaced->len > 0)
        places.all[places.count++] = (struct place){.name = "no node", .groups = unplaced};
    for (struct place *at = places.all; at < places.all + places.count; at++)
        VALUE_EACH (group, at->groups)
            at->badges[status_badge_of(group)]++;
    return places;
}

/* ------------------------------------------------------------------ lines */

/* Get the state of a group or node, with its age: "Down for 4 s". */
static const char *state_text(const struct page *p, struct arena *a, const struct value *v)
{
    const char *age = age_text(p, a, v, "since_ms");

    if (p->lost != NULL || age[0] == '\0' || !value_is_true(p->overview, "quorum"))
        return arena_printf(a, "%s%s", p->lost != NULL ? "last: " : "", value_text(v, "word"));
    return arena_printf(a, "%s for %s", value_text(v, "word"), age);
}

static void put_node_name(const struct page *p, const struct place *at, unsigned most,
                          struct sheet *s)
{
    page_put_badge(p, at->node != NULL ? status_badge_of(at->node) : BADGE_CRITICAL, s);
    if (at->node == NULL) {
        sheet_append_truncated(s, INK_STRONG, at->name, most);
        return;
    }
    struct target target = {.kind = "node", .name = at->name};
    target.hint =
        arena_printf(s->arena, "%s: %s%s%s", at->name, state_text(p, s->arena, at->node),
                     at->risk != NULL ? ". If it fails now: " : "", value_text(at->risk, "text"));
    page_put_item(s, "at", target, INK_STRONG, at->name, most);
}

/* Get the columns for a name, leaving room for the text `right`, but at least half the space. */
static unsigned columns_left_for_name(const struct sheet *s, const char *right)
{
    unsigned space = sheet_columns_left(s), taken = sheet_text_width(s, right) + 1;

    return space - MIN(taken, space / 2);
}

static void put_group_name(const struct page *p, const struct place *at, const struct value *group,
                           unsigned most, struct sheet *s)
{
    struct target target = {.kind = "group", .name = value_text(group, "name")};

    target.hint = arena_printf(s->arena, "%s on %s: %s", target.name, at->name,
                               state_text(p, s->arena, group));
    page_put_item(s, "at", target, INK_PLAIN, target.name, most);
}

static void put_group_row(const struct page *p, const struct place *at, const struct value *group,
                          struct sheet *s)
{
    unsigned column = MIN(s->width / 3, CARD_WIDTH_MAX);
    enum badge badge = status_badge_of(group);

    sheet_new_line(s, 0);
    page_put_badge(p, badge, s);
    put_group_name(p, at, group, column, s);
    sheet_pad_to_column(s, column + 3);
    sheet_append_text(
        s, badge < BADGE_OK ? badge_text_style(badge) : INK_FAINT,
        arena_printf(s->arena, "on %s: %s", at->name, state_text(p, s->arena, group)));
}

static void put_omitted_count(unsigned count, const char *what, struct sheet *s)
{
    if (count == 0)
        return;
    sheet_new_line(s, 2);
    sheet_append_text(s, INK_FAINT, arena_printf(s->arena, "and %u more%s", count, what));
}

/* Draw the forecast "If it fails now: ..." for a node. `lead` is the subject, such as "If it". */
static void draw_node_failure_forecast(const struct value *risk, const char *lead, struct sheet *s)
{
    bool warns = status_badge_of(risk) < BADGE_BUSY;

    sheet_new_line(s, 2);
    sheet_wrap(s, 2, INK_FAINT, arena_printf(s->arena, "%s fails now:", lead));
    if (sheet_text_width(s, value_text(risk, "text")) + 3 > sheet_columns_left(s))
        sheet_new_line(s, 1);
    sheet_wrap(s, 2, warns ? INK_WARNING : INK_FAINT,
               arena_printf(s->arena, " %s%s", warns ? "▲ " : "", value_text(risk, "text")));
}

/* ------------------------------------------------------------------ cards */

/* Draw a group's resources that need attention; with `all`, also the healthy resources. */
static void draw_group_resources(const struct value *group, bool all, struct sheet *s)
{
    unsigned shown = 0;

    VALUE_EACH (resource, value_get(group, "resources")) {
        enum badge badge = status_badge_of(resource);
        const char *text = value_text(resource, "name");
        const char *replication = value_text(resource, "replication_text");

        if (value_is_true(resource, "maintenance"))
            text = arena_printf(s->arena, "%s (maintenance)", text);
        else if (value_is_true(resource, "promoted"))
            text = arena_printf(s->arena, "%s (promoted)", text);
        else if (value_is_true(resource, "locked"))
            text = arena_printf(s->arena, "%s (locked)", text);
        else if (!all && replication[0] == '\0' &&
                 (badge >= BADGE_BUSY || !field_equals(group, "word", "Failed")))
            continue;
        if (badge < BADGE_OK || badge != status_badge_of(group))
            text =
                arena_printf(s->arena, "%s%s", badge == BADGE_OK ? "" : badge_symbol(badge), text);
        if (shown++ == 0 || sheet_text_width(s, text) + 1 > sheet_columns_left(s))
            sheet_new_line(s, 4);
        else
            sheet_append_text(s, INK_PLAIN, " ");
        sheet_append_text(s, badge < BADGE_OK ? badge_text_style(badge) : INK_FAINT, text);
        if (replication[0] != '\0')
            sheet_wrap(s, 4, INK_FAINT, arena_printf(s->arena, " %s", replication));
    }
}

static void draw_group(const struct page *p, const struct place *at, const struct value *group,
                       enum density density, struct sheet *s)
{
    enum badge badge = status_badge_of(group);
    const char *right = value_text(group, "word");

    if (badge == BADGE_OFF && !text_starts_with(right, "Offline ("))
        right = "Offline";
    else if (badge == BADGE_OK && strcmp(right, "Online") == 0)
        right = p->lost != NULL ? "" : age_text(p, s->arena, group, "since_ms");
    sheet_new_line(s, 2);
    page_put_badge(p, badge, s);
    put_group_name(p, at, group, columns_left_for_name(s, right), s);
    sheet_append_right_aligned(s, badge < BADGE_OK ? badge_text_style(badge) : INK_FAINT, right);
    draw_group_resources(group, density == DENSITY_RESOURCES, s);
}

/* Draw one character for each healthy group of a node, without the groups' names. */
static void draw_healthy_group_symbols(const struct page *p, const struct place *at,
                                       struct sheet *s)
{
    unsigned online = at->badges[BADGE_OK], offline = at->badges[BADGE_OFF];

    if (online + offline == 0)
        return;
    sheet_new_line(s, 2);
    if (online + offline > TILE_ROWS_MAX * sheet_columns_left(s)) {
        page_put_badge(p, BADGE_OK, s);
        sheet_append_text(s, INK_PLAIN, arena_printf(s->arena, "%u healthy", online + offline));
        return;
    }
    for (unsigned i = 0; i < online + offline; i++) {
        if (sheet_columns_left(s) == 0)
            sheet_new_line(s, 2);
        sheet_append_text(s, i < online && p->lost == NULL ? INK_GOOD : INK_FAINT,
                          i < online ? "▪" : "–");
    }
}

static const char *describe_node(const struct page *p, struct arena *a, const struct place *at)
{
    const char *what = arena_printf(a, "%u group%s", at->groups->len, plural_s(at->groups->len));

    if (at->node != NULL && status_badge_of(at->node) != BADGE_OK)
        return status_badge_of(at->node) == BADGE_CRITICAL ? state_text(p, a, at->node)
                                                           : value_text(at->node, "word");
    if (value_is_true(at->node, "witness"))
        what = "witness";
    return value_is_true(at->node, "leader") ? arena_printf(a, "%s · leads", what) : what;
}

static void put_node_card(const struct page *p, const struct place *at, enum density density,
                          struct sheet *s)
{
    const char *note = describe_node(p, s->arena, at);
    enum badge end = density == DENSITY_TILES ? BADGE_OK : BADGE_COUNT;
    unsigned most = density == DENSITY_TILES ? CARD_TROUBLES_MAX : UINT_MAX, count = 0;

    sheet_new_line(s, 0);
    put_node_name(p, at, columns_left_for_name(s, note) - MIN(2, columns_left_for_name(s, note)),
                  s);
    sheet_append_right_aligned(s, INK_FAINT, note);
    for (enum badge badge = 0; badge < end; badge++)
        for (uint32_t i = 0; at->badges[badge] > 0 && i < at->groups->len; i++)
            if (status_badge_of(&at->groups->items[i]) == badge && count++ < most)
                draw_group(p, at, &at->groups->items[i], density, s);
    put_omitted_count(count - MIN(count, most), " unhealthy", s);
    if (density == DENSITY_TILES)
        draw_healthy_group_symbols(p, at, s);
    if (at->risk != NULL)
        draw_node_failure_forecast(at->risk, "If it", s);
}

static void put_node_cards(const struct page *p, struct places places, enum density density,
                           struct sheet *s)
{
    unsigned fit = (s->width + GAP) / (CARD_WIDTH_MIN + GAP), top = s->count;
    unsigned columns = fit == 0 ? 1 : MIN(fit, places.count);
    unsigned width = MIN((s->width + GAP) / columns - GAP, CARD_WIDTH_MAX);

    for (unsigned i = 0; i < places.count; i++) {
        struct sheet card = sheet_new_with_width(s, width);

        if (i > 0 && i % columns == 0)
            top = s->count + 1;
        put_node_card(p, &places.all[i], density, &card);
        sheet_paste(s, top, i % columns * (width + GAP), &card);
    }
}

/* ------------------------------------------------------------------- grid */

/* Format a node's number of groups: "125", or "✖2/125" if two of them have failed. */
static const char *group_count_text(struct arena *a, const struct place *at, enum ink *ret_ink)
{
    enum badge worst = 0;

    while (worst < BADGE_OK && at->badges[worst] == 0)
        worst++;
    *ret_ink = worst < BADGE_OK ? badge_text_style(worst) : INK_FAINT;
    if (worst == BADGE_OK)
        return arena_printf(a, "%u", at->groups->len);
    return arena_printf(a, "%s%u/%u", badge_symbol(worst), at->badges[worst], at->groups->len);
}

static void put_unhealthy_groups(const struct page *p, struct places places, struct sheet *s)
{
    unsigned count = 0;

    for (enum badge badge = 0; badge < BADGE_OK; badge++)
        for (const struct place *at = places.all; at < places.all + places.count; at++)
            for (uint32_t i = 0; at->badges[badge] > 0 && i < at->groups->len; i++)
                if (status_badge_of(&at->groups->items[i]) == badge && count++ < GRID_TROUBLES_MAX)
                    put_group_row(p, at, &at->groups->items[i], s);
    put_omitted_count(count - MIN(count, GRID_TROUBLES_MAX), " unhealthy groups", s);
}

static void put_node_grid(const struct page *p, struct places places, struct sheet *s)
{
    unsigned name_width = 0, count_width = 0, top;
    enum ink ink;

    put_unhealthy_groups(p, places, s);
    for (const struct place *at = places.all; at < places.all + places.count; at++) {
        unsigned width = MIN(sheet_text_width(s, at->name), NAME_WIDTH_MAX);

        name_width = width > name_width ? width : name_width;
        width = sheet_text_width(s, group_count_text(s->arena, at, &ink));
        count_width = width > count_width ? width : count_width;
    }
    unsigned width = MIN(2 + name_width + 1 + count_width, s->width);
    unsigned columns = (s->width + GAP) / (width + GAP);
    top = s->count;
    for (unsigned i = 0; i < places.count; i++) {
        struct sheet cell = sheet_new_with_width(s, width);
        const char *count = group_count_text(s->arena, &places.all[i], &ink);

        sheet_new_line(&cell, 0);
        put_node_name(p, &places.all[i], name_width, &cell);
        sheet_append_right_aligned(&cell, ink, count);
        sheet_paste(s, top + i / columns, i % columns * (width + GAP), &cell);
    }
    /* Skip the nodes that quorum depends on: the page header already names them. */
    for (const struct place *at = places.all; at < places.all + places.count; at++)
        if (at->risk != NULL && status_badge_of(at->risk) < BADGE_BUSY &&
            !value_is_true(at->risk, "stops_all"))
            draw_node_failure_forecast(at->risk, arena_printf(s->arena, "If %s", at->name), s);
}

void page_put_nodes(const struct page *p, enum density density, struct sheet *s)
{
    struct places places = list_nodes_with_groups(p, s->arena);

    page_put_heading("What runs where", s);
    if (places.count > 0 && density == DENSITY_COUNTS)
        put_node_grid(p, places, s);
    else if (places.count > 0)
        put_node_cards(p, places, density, s);
}

/* --------------------------------------------------------- search results */

static bool matches_search(const struct page *p, const struct value *v)
{
    VALUE_EACH (resource, value_get(v, "resources"))
        if (strcasestr(value_text(resource, "name"), p->find) != NULL)
            return true;
    return strcasestr(value_text(v, "name"), p->find) != NULL;
}

void page_put_search_results(const struct page *p, struct sheet *s)
{
    struct places places = list_nodes_with_groups(p, s->arena);
    struct sheet list = sheet_new_with_width(s, s->width);
    unsigned count = 0;

    for (const struct place *at = places.all; at < places.all + places.count; at++) {
        bool whole = matches_search(p, at->node);

        if (whole && count++ < FOUND_MAX) {
            sheet_new_line(&list, 0);
            put_node_name(p, at, s->width, &list);
            sheet_append_text(&list, INK_FAINT,
                              arena_printf(s->arena, "  %s", describe_node(p, s->arena, at)));
        }
        VALUE_EACH (group, at->groups)
            if ((whole || matches_search(p, group)) && count++ < FOUND_MAX)
                put_group_row(p, at, group, &list);
    }
    put_omitted_count(count - MIN(count, FOUND_MAX), "", &list);
    page_put_heading(arena_printf(s->arena, "Found: %u", count), s);
    sheet_paste(s, s->count, 0, &list);
}
