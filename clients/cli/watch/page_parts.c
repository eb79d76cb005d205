/* Shared parts of the page's sections: fields, status badges, headings, ages. */
#include "base/format/duration.h"
#include "clients/cli/watch/page_private.h"

static const struct {
    const char *name, *sign;
    enum ink ink;
} badges[BADGE_COUNT] = {
    [BADGE_CRITICAL] = {"critical", "✖", INK_BAD}, [BADGE_WARNING] = {"warning", "▲", INK_WARNING},
    [BADGE_BUSY] = {"busy", "↻", INK_BUSY},        [BADGE_OK] = {"ok", "✓", INK_GOOD},
    [BADGE_OFF] = {"off", "–", INK_FAINT},
};

enum badge status_badge_of(const struct value *v)
{
    const struct value *name = value_get(v, "mark");

    for (enum badge badge = 0; badge < BADGE_COUNT; badge++)
        if (value_is_str(name, badges[badge].name))
            return badge;
    return BADGE_WARNING; /* An unknown status from a newer node must not look healthy. */
}

const char *badge_symbol(enum badge badge)
{
    return badges[badge].sign;
}

enum ink badge_text_style(enum badge badge)
{
    return badges[badge].ink;
}

void page_put_badge(const struct page *p, enum badge badge, struct sheet *s)
{
    if (p->lost != NULL && badge == BADGE_OK)
        sheet_append_text(s, INK_FAINT, "?");
    else
        sheet_append_text(s, badge_text_style(badge), badge_symbol(badge));
    sheet_pad_to_column(s, s->width - sheet_columns_left(s) + 1);
}

void page_put_heading(const char *text, struct sheet *s)
{
    [[gnu::cleanup(bytes_release)]] struct bytes rule = BYTES_INIT;

    sheet_new_line(s, 0);
    sheet_append_text(s, INK_STRONG, text);
    for (unsigned i = 0; i < sheet_columns_left(s); i++)
        bytes_printf(&rule, "%s", i == 0 ? " " : "─");
    if (rule.len > 0)
        sheet_append_text(s, INK_FAINT, arena_strndup(s->arena, (const char *)rule.data, rule.len));
}

void page_put_item(struct sheet *s, const char *place, struct target target, enum ink ink,
                   const char *text, unsigned most)
{
    struct target *kept = arena_alloc(s->arena, sizeof *kept);

    *kept = target;
    if (kept->id == NULL)
        kept->id = arena_printf(s->arena, "%s %s %s", place, target.kind, target.name);
    s->target = kept;
    sheet_append_truncated(s, ink, text, most);
    s->target = NULL;
}

const char *age_text(const struct page *p, struct arena *a, const struct value *v, const char *key)
{
    uint64_t now_ms = value_number(p->overview, "now_ms") + p->since_answer_ms;
    uint64_t then_ms = value_number(v, key), age_ms = now_ms > then_ms ? now_ms - then_ms : 0;

    if (then_ms == 0)
        return "";
    /* Show whole seconds, because the page is redrawn only once a second. */
    return age_ms < 10000 ? arena_printf(a, "%u s", (unsigned)(age_ms / 1000))
                          : text_duration(a, age_ms);
}

const struct value *page_get_failure_forecast(const struct page *p)
{
    bool holds = value_is_true(p->overview, "quorum") && value_is_true(p->risk, "quorum");

    return holds && p->lost == NULL ? p->risk : NULL;
}
