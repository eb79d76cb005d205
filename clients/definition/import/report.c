/* Builds the import report, which covers every element of the configuration. */
#include <stdarg.h>
#include <stdio.h>

#include "clients/definition/import/private.h"

enum { REMARKS_BYTES_MAX = 600 };

const char *const fate_words[] = {"not needed", "carried over", "changed",
                                  "dropped",    "left out",     "to do"};

void report(struct import *im, struct xml *e, enum fate fate, const char *format, ...)
{
    static const char more[] = "And more";
    struct xml_notes *notes = e->notes;
    char text[REMARKS_BYTES_MAX];
    va_list arguments;

    import_count_work(im, 30);
    if (notes->has_fate && fate < notes->fate)
        return;
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    for (size_t len = strlen(text); !utf8_is_valid(text, len);)
        text[--len] = '\0';
    if (!notes->has_fate || fate > notes->fate || fate == FATE_NOT_NEEDED ||
        notes->remarks[0] == '\0')
        notes->remarks = TEXT(im, "%s", text);
    else if (strstr(notes->remarks, text) == NULL && strlen(notes->remarks) < REMARKS_BYTES_MAX)
        notes->remarks = TEXT(im, "%s. Also: %s", notes->remarks, text);
    else if (strstr(notes->remarks, text) == NULL && strstr(notes->remarks, more) == NULL)
        notes->remarks = TEXT(im, "%s. %s", notes->remarks, more);
    notes->is_read = notes->has_fate = true;
    notes->fate = fate;
}

void report_carried_over(struct import *im, struct xml *e)
{
    report(im, e, FATE_CARRIED, "%s", "");
}

void report_children_not_needed(struct import *im, struct xml *e, const char *why)
{
    for (struct xml *child = e->children; child != NULL; child = child->next) {
        if (!word_in(child->name, "nvpair op operations *attributes utilization rule *expression "
                                  "date_spec duration obj_ref resource_set resource_ref"))
            continue;
        child->notes->is_read = true;
        if (word_in(child->name, "nvpair op"))
            report(im, child, FATE_NOT_NEEDED, "%s", why);
        else
            for (struct xml_attribute *at = child->attributes; at != NULL; at = at->next)
                at->is_read = true;
        report_children_not_needed(im, child, why);
    }
}

void report_rule_evaluated_once(struct import *im, struct xml *e, const char *attribute)
{
    if (attribute != NULL)
        report(im, e, FATE_CHANGED,
               "its rule is evaluated once: later changes of %s have no effect", attribute);
}

void report_todo(struct import *im, const char *text)
{
    add_unique(im, &im->tasks, text);
}

void report_add_entry(struct import *im, struct xml *e, enum fate fate, const char *text)
{
    struct value entry = tree_map_of(im->arena, "result", tree_text(fate_words[fate]));

    if (e != NULL) {
        const char *id = strcmp(e->name, "node") == 0 ? xml_value(e, "uname", e->id) : e->id;

        if (e == im->status)
            id = e->name;
        table_set(im, &entry, "id", id[0] != '\0' ? id : TEXT(im, "line %u", e->line));
        table_set(im, &entry, "element", e->name);
        tree_put(im->arena, &entry, "line", tree_uint(e->line));
    }
    table_set(im, &entry, "text", text);
    tree_append(im->arena, &im->result.report, entry);
    im->result.counts[fate]++;
}

static void report_unknown_xml(struct import *im, struct xml *e)
{
    if (!e->notes->is_read)
        report(im, e, FATE_DROPPED, "the importer does not know <%s> here", e->name);
    if (e->notes->has_fate && (e->notes->fate == FATE_NOT_NEEDED || e->notes->fate >= FATE_DROPPED))
        return;
    for (const struct xml_attribute *at = e->attributes; at != NULL; at = at->next)
        if (!at->is_read && !word_in(at->name, "description xmlns*"))
            report(im, e, FATE_DROPPED, "the importer does not know its attribute %s", at->name);
}

/* Report an element and its children. `lost`: the nearest ancestor that was not imported. */
static void report_subtree(struct import *im, struct xml *e, const struct xml *lost)
{
    bool is_setting = word_in(e->name, "nvpair op");

    if (lost == NULL)
        report_unknown_xml(im, e);
    if (lost != NULL && is_setting && (!e->notes->has_fate || lost->notes->fate == FATE_LEFT_OUT))
        report_add_entry(
            im, e, FATE_NOT_NEEDED,
            TEXT(im, "part of %s, which is %s", lost->id, fate_words[lost->notes->fate]));
    else if (e->notes->has_fate)
        report_add_entry(im, e, e->notes->fate, e->notes->remarks);
    for (struct xml *child = e->children; child != NULL; child = child->next)
        report_subtree(im, child, e->notes->has_fate && e->notes->fate >= FATE_DROPPED ? e : lost);
}

void report_finish(struct import *im)
{
    for (struct xml *e = im->configuration->parent->children; e != NULL; e = e->next)
        if (e != im->status)
            report_subtree(im, e, NULL);
    defaults_report(im);
    if (im->is_unsettled)
        report_add_entry(im, im->status, FATE_DROPPED,
                         "the running services cannot be handed over. Keep Pacemaker running");
    for (uint32_t i = 0; i < im->tasks.len; i++)
        report_add_entry(im, NULL, FATE_TO_DO, im->tasks.items[i].str);
}
