/* Draws the event summaries (stories): one for each cause, with its effects on groups. */
#include <inttypes.h>

#include "clients/cli/watch/page_private.h"

/* An event summary's status symbol describes the past, so it stays valid while no node answers. */
static void draw_event_summary_badge(const struct value *v, struct sheet *s)
{
    sheet_append_text(s, badge_text_style(status_badge_of(v)), badge_symbol(status_badge_of(v)));
    sheet_append_text(s, INK_PLAIN, " ");
}

static void draw_effect_on_group(const char *place, const struct value *effect, struct sheet *s)
{
    const char *group = value_text(effect, "group");

    sheet_new_line(s, 2);
    draw_event_summary_badge(effect, s);
    page_put_item(s, place, (struct target){.kind = "group", .name = group, .hint = group},
                  INK_PLAIN, group, s->width / 2);
    sheet_wrap(s, 4, INK_FAINT, arena_printf(s->arena, " %s", value_text(effect, "text")));
}

static void draw_event_summary(const struct page *p, const struct value *story, struct sheet *s)
{
    const struct value *effects = value_array_or_empty(story, "effects");
    const char *place = arena_printf(s->arena, "story %" PRIu64, value_number(story, "id"));
    const char *title = value_text(story, "title"), *text = value_text(story, "text");
    const char *age = arena_printf(s->arena, "  %s ago", age_text(p, s->arena, story, "latest_ms"));
    struct target target = {.id = place, .name = value_text(story, "name"), .hint = title};
    uint64_t count = value_number(story, "count");

    if (target.name[0] != '\0' && !field_equals(story, "object", "cluster"))
        target.kind = value_text(story, "object");
    sheet_new_line(s, 0);
    draw_event_summary_badge(story, s);
    page_put_item(s, place, target, INK_STRONG, title, s->width);
    sheet_wrap(s, 2, INK_FAINT, age);
    if (text[0] != '\0') {
        sheet_new_line(s, 2);
        sheet_wrap(s, 2, INK_PLAIN, text);
    }
    VALUE_EACH (effect, effects)
        draw_effect_on_group(place, effect, s);
    if (count > effects->len) {
        sheet_new_line(s, 4);
        sheet_append_text(s, INK_FAINT,
                          arena_printf(s->arena, "and %" PRIu64 " more", count - effects->len));
    }
}

void page_put_event_summaries(const struct page *p, struct sheet *s)
{
    const struct value *stories = value_array_or_empty(p->overview, "stories");

    page_put_heading("Recent events", s);
    VALUE_EACH (story, stories)
        draw_event_summary(p, story, s);
    if (stories->len == 0) {
        sheet_new_line(s, 2);
        sheet_append_text(s, INK_PLAIN, "No recent events.");
    }
}
