/* Draws each warning, what Holdfast does about it, and the commands that the operator can run. */
#include "base/format/shell_quote.h"
#include "clients/cli/output/defects.h"
#include "clients/cli/watch/page_private.h"

/* Build the `holdfast` command line for a suggested API call. The call "noun.verb" becomes `noun
 * verb`, and a true parameter becomes the option of that name. Exceptions: the parameter `on`
 * becomes the argument "on" or "off", and `flags` always means --force. */
static const char *format_suggested_command(struct arena *a, const struct value *action)
{
    const struct value *params = value_get_map(action, "params");
    const char *method = value_text(action, "method"), *name = value_text(params, "name");
    size_t noun = strcspn(method, ".");
    const char *switches = value_get(params, "flags") != NULL ? " --force" : "", *last_word = "";

    for (uint32_t i = 0; params != NULL && i < params->len; i++) {
        const struct value_pair *pair = &params->pairs[i];

        if (pair->key.type != VALUE_STR || pair->value.type != VALUE_BOOL)
            continue;
        if (value_is_str(&pair->key, "on"))
            last_word = pair->value.boolean ? " on" : " off";
        else if (pair->value.boolean)
            switches = arena_printf(a, "%s --%s", switches, pair->key.str);
    }
    const char *verb = arena_printf(a, "%.*s %s%s", (int)noun, method,
                                    method + noun + (method[noun] != '\0'), switches);
    return arena_printf(a, "holdfast %s %s%s", verb, shell_operand(name).text, last_word);
}

static void draw_warning_details(const struct value *item, struct sheet *s)
{
    const char *does = value_text(item, "does"), *advice = value_text(item, "advice");

    sheet_new_line(s, 2);
    sheet_wrap(s, 2, INK_PLAIN, value_text(item, "text"));
    if (does[0] != '\0')
        sheet_wrap(s, 2, INK_PLAIN, arena_printf(s->arena, " Holdfast %s.", does));
    for (const struct value *d = NULL; (d = defect_next_beyond_text(item, d)) != NULL;) {
        sheet_new_line(s, 2);
        sheet_wrap(s, 4, INK_PLAIN, defect_format(item, d, "", s->arena));
    }
    if (value_number(item, "defects_omitted") > 0) {
        sheet_new_line(s, 2);
        sheet_wrap(s, 4, INK_PLAIN, defects_format_omitted(item, s->arena));
    }
    if (advice[0] != '\0') {
        sheet_new_line(s, 2);
        sheet_append_text(s, INK_STRONG, "To fix: ");
        sheet_wrap(s, 2, INK_PLAIN, advice);
    }
    VALUE_EACH (action, value_get(item, "actions")) {
        const char *command = format_suggested_command(s->arena, action);

        if (strstr(advice, arena_printf(s->arena, "`%s`", command)) != NULL)
            continue;
        sheet_new_line(s, 2);
        sheet_wrap(s, 4, INK_PLAIN, arena_printf(s->arena, "%s: ", value_text(action, "label")));
        sheet_wrap(s, 4, INK_STRONG, command);
    }
}

static void draw_warning(const struct page *p, const struct value *item, bool open, struct sheet *s)
{
    const struct value *severity = value_get(item, "severity"),
                       *names = value_array_or_empty(item, "names");
    const char *age = age_text(p, s->arena, item, "since_ms"), *title = value_text(item, "title");
    struct target target = {.id = arena_printf(s->arena, "care %s", value_text(item, "key")),
                            .hint = title};

    if (names->len > 0 && names->items[0].type == VALUE_STR) {
        target.kind = value_text(item, "object");
        target.name = names->items[0].str;
    }
    sheet_new_line(s, 0);
    if (value_is_str(severity, "notice"))
        sheet_append_text(s, INK_FAINT, "· ");
    else
        page_put_badge(p, value_is_str(severity, "critical") ? BADGE_CRITICAL : BADGE_WARNING, s);
    page_put_item(s, NULL, target, INK_STRONG, title, s->width);
    if (age[0] != '\0')
        sheet_append_text(s, INK_FAINT, arena_printf(s->arena, "  for %s", age));
    if (open || (p->selected != NULL && strcmp(p->selected, target.id) == 0))
        draw_warning_details(item, s);
}

void page_put_warnings(const struct page *p, unsigned open, struct sheet *s)
{
    const struct value *items = value_array_or_empty(p->overview, "attention");

    page_put_heading("Needs attention", s);
    for (uint32_t i = 0; i < items->len; i++)
        draw_warning(p, &items->items[i], i < open, s);
    if (items->len == 0) {
        sheet_new_line(s, 2);
        sheet_append_text(s, INK_PLAIN, p->lost != NULL ? "Not known." : "Nothing.");
    }
}
