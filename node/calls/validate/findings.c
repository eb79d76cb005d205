#include "node/calls/validate/findings.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <utlist.h>

#include "resources/os/foreign_text.h"

enum { TEXT_BYTES = 2048 };

struct listed_finding {
    struct validation_finding f;
    struct listed_finding *next;
};

static const char *copy_text(struct findings *l, const char *text)
{
    return arena_strdup(&l->arena, text);
}

void findings_add(struct findings *l, struct validation_finding f, const char *format, ...)
{
    char text[TEXT_BYTES];
    va_list arguments;

    if (l->counts[f.severity] == FINDINGS_PER_SEVERITY_MAX) {
        l->omitted++;
        return;
    }
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    foreign_text_sanitize(text, sizeof text);
    struct listed_finding *item = arena_alloc(&l->arena, sizeof *item);
    item->f = (struct validation_finding){
        copy_text(l, f.reason),  f.severity,         copy_text(l, f.node), copy_text(l, f.object),
        copy_text(l, f.subject), copy_text(l, text), copy_text(l, f.fix)};
    LL_PREPEND(l->first, item);
    l->counts[f.severity]++;
}

struct validation_finding make_not_checked_finding(const char *node, const char *object,
                                                   const char *subject)
{
    return (struct validation_finding){
        "not-checked",
        SEVERITY_WARNING,
        node,
        object,
        subject,
        .fix = "Check that the node is up, reachable and not overloaded. Then validate again, if "
               "necessary with a longer --timeout."};
}

static int compare_findings(const void *first, const void *second)
{
    const struct validation_finding *a = first, *b = second;
    int order = (int)a->severity - (int)b->severity;

    if (order == 0)
        order = strcmp(a->reason, b->reason);
    if (order == 0)
        order = strverscmp(a->text, b->text);
    return order != 0 || a->node == NULL || b->node == NULL ? order : strverscmp(a->node, b->node);
}

void findings_write(struct findings *l, struct sink *s)
{
    unsigned count =
        l->counts[SEVERITY_CRITICAL] + l->counts[SEVERITY_WARNING] + l->counts[SEVERITY_NOTICE];
    struct validation_finding *all = arena_alloc(&l->arena, (count + 1) * sizeof *all), *f = all;

    for (const struct listed_finding *item = l->first; item != NULL; item = item->next)
        *f++ = item->f;
    qsort(all, count, sizeof *all, compare_findings);
    sink_kv_array(s, "findings", count);
    for (f = all; f < all + count; f++) {
        sink_map(s, 7);
        sink_kv_str(s, "reason", f->reason);
        sink_kv_str(s, "severity", severity_name(f->severity));
        sink_kv_str(s, "node", f->node);
        sink_kv_str(s, "object", f->object);
        sink_kv_str(s, "subject", f->subject);
        sink_kv_str(s, "text", f->text);
        sink_kv_str(s, "fix", f->fix);
    }
    sink_kv_uint(s, "omitted", l->omitted);
}

static const char *get_string_field(const struct value *item, const char *key)
{
    return value_text_or(item, key, TEXT_BYTES, "");
}

struct validation_finding finding_read(const struct value *item)
{
    bool is_notice =
        strcmp(get_string_field(item, "severity"), severity_name(SEVERITY_NOTICE)) == 0;

    return (struct validation_finding){
        get_string_field(item, "reason"),  is_notice ? SEVERITY_NOTICE : SEVERITY_WARNING,
        get_string_field(item, "node"),    get_string_field(item, "object"),
        get_string_field(item, "subject"), get_string_field(item, "text"),
        get_string_field(item, "fix")};
}

void findings_read(struct findings *l, const struct value *map)
{
    l->omitted += value_number(map, "omitted");
    VALUE_EACH (item, value_get(map, "findings")) {
        const struct validation_finding f = finding_read(item);

        findings_add(l, f, "%s", f.text);
    }
}

void findings_print(const struct findings *l, const char *prefix, FILE *to)
{
    for (const struct listed_finding *item = l->first; item != NULL; item = item->next)
        fprintf(to, "%s: %s: %s %s\n", prefix, severity_name(item->f.severity), item->f.text,
                item->f.fix);
}

void findings_release(struct findings *l)
{
    arena_release(&l->arena);
}
