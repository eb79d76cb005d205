/* The head of the page, and which sections stand where in its body. */
#include <inttypes.h>
#include <limits.h>

#include "base/text.h"
#include "clients/cli/output/output.h"
#include "clients/cli/watch/page_private.h"

enum {
    BESIDE_WIDTH_MIN = 130, /* From this width on, the stories stand beside the rest. */
    GAP = 3,
    STORY_ROWS = 4, /* Lines for the stories that other details give way to. */
    /* Up to these numbers a cluster is small: its groups and nodes keep their names and cards. */
    FEW_GROUPS = 12,
    FEW_NODES = 6,
    NAMED_GROUPS_MAX = 60,
};

/* ------------------------------------------------------------------- head */

static void put_speaker(const struct page *p, struct sheet *s)
{
    const struct value *o = p->overview;
    const char *leader = value_text(o, "leader");
    const char *text = arena_printf(s->arena, "  as %s sees it", value_text(o, "node"));
    bool is_old = p->lost != NULL || !value_is_true(o, "quorum");
    const char *state = !p->live ? "" : is_old ? "✖ not live" : "live";

    if (value_is_true(o, "past"))
        text = arena_printf(s->arena, "  as it was at %s",
                            text_time(s->arena, value_number(o, "now_ms")));
    else if (leader[0] != '\0')
        text = arena_printf(s->arena, "%s · %s leads", text, leader);
    text = arena_printf(s->arena, "%s · index %" PRIu64, text, value_number(o, "index"));
    sheet_line(s, 0);
    sheet_put_within(s, INK_STRONG, value_text(o, "name"), s->width / 3);
    unsigned kept = sheet_measure(s, state) + 1;
    sheet_put_within(s, INK_FAINT, text, sheet_room(s) > kept ? sheet_room(s) - kept : 0);
    sheet_put_right(s, p->lost != NULL ? INK_BAD : INK_FAINT, state);
}

static void put_verdict(const struct page *p, enum mark mark, const char *text, struct sheet *s)
{
    sheet_line(s, 0);
    page_put_mark(p, mark, s);
    sheet_wrap(s, 2, mark <= MARK_WARNING ? mark_ink(mark) : INK_STRONG, text);
    sheet_line(s, 2);
}

static void put_facts(const struct page *p, struct sheet *s)
{
    const struct value *counts = value_get(p->overview, "counts"), *risk = page_risk(p);
    uint64_t groups = value_number(counts, "groups"), nodes = value_number(counts, "nodes");

    sheet_wrap(s, 2, INK_PLAIN,
               arena_printf(s->arena,
                            "%" PRIu64 " of %" PRIu64 " group%s healthy · %" PRIu64 " of %" PRIu64
                            " node%s up",
                            value_number(counts, "groups_as_wanted"), groups, plural_s(groups),
                            value_number(counts, "nodes_up"), nodes, plural_s(nodes)));
    if (risk == NULL)
        return;
    if (sheet_measure(s, value_text(risk, "text")) + 5 <= sheet_room(s))
        sheet_put(s, INK_PLAIN, " · ");
    else
        sheet_line(s, 2);
    page_put_mark(p, field_mark(risk), s);
    sheet_wrap(s, 4, INK_PLAIN, value_text(risk, "text"));
}

static void put_last_known(const struct page *p, struct sheet *s)
{
    const struct value *o = p->overview;
    const char *age = page_age(p, s->arena, value_get(o, "copy"), "as_of_ms");

    sheet_wrap(s, 2, INK_PLAIN,
               arena_printf(s->arena, "Below is what %s last knew%s%s%s.", value_text(o, "node"),
                            age[0] != '\0' ? ", " : "", age, age[0] != '\0' ? " ago" : ""));
}

void page_head(const struct page *p, struct sheet *s)
{
    const struct value *o = p->overview, *verdict = value_get(o, "verdict");

    put_speaker(p, s);
    if (p->lost != NULL) {
        put_verdict(p, MARK_CRITICAL, "No node answers; trying again", s);
        sheet_wrap(s, 2, INK_PLAIN, p->lost);
        sheet_line(s, 2);
        sheet_wrap(s, 2, INK_PLAIN,
                   arena_printf(s->arena, "Below is what %s reported %s ago.",
                                value_text(o, "node"), page_age(p, s->arena, o, "now_ms")));
        return;
    }
    put_verdict(p, field_mark(verdict), value_text(verdict, "text"), s);
    if (value_is_true(o, "quorum"))
        put_facts(p, s);
    else if (value_is_true(o, "past"))
        sheet_wrap(
            s, 2, INK_PLAIN,
            "The Raft log does not show which nodes were up then. Below is the last known state.");
    else
        put_last_known(p, s);
}

/* ------------------------------------------------------------------- body */

struct plan {
    enum density density;
    unsigned open; /* Attention items shown in full. */
};

static struct sheet main_column(const struct page *p, struct plan plan, const struct sheet *like)
{
    struct sheet s = sheet_like(like, like->width);

    page_attention(p, plan.open, &s);
    sheet_line(&s, 0);
    page_places(p, plan.density, &s);
    return s;
}

static bool suits(const struct page *p, enum density density)
{
    uint64_t groups = value_number(value_get(p->overview, "counts"), "groups");

    if (density == DENSITY_COUNTS)
        return field_list(p->overview, "nodes")->len > FEW_NODES;
    return density == DENSITY_TILES ? groups > FEW_GROUPS : groups <= NAMED_GROUPS_MAX;
}

/* Get the most detailed plan that takes at most `rows`, or else the least detailed one. The
 * selection has no say, or the page would jump as it moves. */
static struct plan choose_plan(const struct page *p, unsigned rows, const struct sheet *like)
{
    static const struct plan plans[] = {
        {DENSITY_RESOURCES, UINT_MAX}, {DENSITY_NAMES, UINT_MAX}, {DENSITY_NAMES, 1},
        {DENSITY_TILES, UINT_MAX},     {DENSITY_TILES, 1},        {DENSITY_COUNTS, UINT_MAX},
        {DENSITY_COUNTS, 1},
    };
    struct page unselected = *p;
    struct plan plan = plans[0];

    unselected.selected = NULL;
    for (size_t i = 0; i < sizeof plans / sizeof plans[0]; i++) {
        if (!suits(p, plans[i].density))
            continue;
        plan = plans[i];
        if (main_column(&unselected, plan, like).count <= rows)
            break;
    }
    return plan;
}

void page_body(const struct page *p, unsigned rows, struct sheet *s)
{
    bool beside = s->width >= BESIDE_WIDTH_MIN;
    struct sheet stories = sheet_like(s, beside ? s->width / 3 : s->width);
    struct sheet main = sheet_like(s, beside ? s->width - stories.width - GAP : s->width);
    unsigned top = s->count, kept = beside ? 0 : STORY_ROWS;

    if (p->find != NULL && p->find[0] != '\0') {
        page_found(p, s);
        return;
    }
    main = main_column(p, choose_plan(p, rows > kept ? rows - kept : 0, &main), &main);
    sheet_paste(s, top, 0, &main);
    page_stories(p, &stories);
    if (beside)
        sheet_paste(s, top, main.width + GAP, &stories);
    else
        sheet_paste(s, s->count + 1, 0, &stories);
}
