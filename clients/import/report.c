/* Accounts for every element of the configuration. */
#include <stdarg.h>
#include <stdio.h>

#include "clients/import/private.h"

enum { REMARKS_BYTES_MAX = 600 };

const char *const fate_words[] = {"not needed", "carried over", "changed",
                                  "dropped",    "left out",     "to do"};

void report(struct import *im, struct xml *e, enum fate fate, const char *format, ...)
{
    static const char more[] = "And more";
    char text[REMARKS_BYTES_MAX];
    va_list arguments;

    import_spend(im, 30);
    if (e->has_fate && fate < e->fate)
        return;
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    for (size_t len = strlen(text); !utf8_is_valid(text, len);)
        text[--len] = '\0';
    if (!e->has_fate || fate > e->fate || fate == FATE_NOT_NEEDED || e->remarks[0] == '\0')
        e->remarks = TEXT(im, "%s", text);
    else if (strstr(e->remarks, text) == NULL && strlen(e->remarks) < REMARKS_BYTES_MAX)
        e->remarks = TEXT(im, "%s. Also: %s", e->remarks, text);
    else if (strstr(e->remarks, text) == NULL && strstr(e->remarks, more) == NULL)
        e->remarks = TEXT(im, "%s. %s", e->remarks, more);
    e->is_read = e->has_fate = true;
    e->fate = fate;
}

void report_carried(struct import *im, struct xml *e)
{
    report(im, e, FATE_CARRIED, "%s", "");
}

void report_unused(struct import *im, struct xml *e, const char *why)
{
    for (struct xml *child = e->first; child != NULL; child = child->next) {
        if (!word_is(child->name, "nvpair op operations *attributes utilization rule *expression "
                                  "date_spec duration obj_ref resource_set resource_ref"))
            continue;
        child->is_read = true;
        if (word_is(child->name, "nvpair op"))
            report(im, child, FATE_NOT_NEEDED, "%s", why);
        else
            for (unsigned i = 0; i < child->attribute_count; i++)
                child->attributes[i].is_read = true;
        report_unused(im, child, why);
    }
}

void report_frozen(struct import *im, struct xml *e, const char *attribute)
{
    if (attribute != NULL)
        report(im, e, FATE_CHANGED,
               "its rule is evaluated once: later changes of %s have no effect", attribute);
}

void report_task(struct import *im, const char *text)
{
    texts_add(im, &im->tasks, text);
}

void report_entry(struct import *im, struct xml *e, enum fate fate, const char *text)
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

static void report_unread(struct import *im, struct xml *e)
{
    if (!e->is_read)
        report(im, e, FATE_DROPPED, "the importer does not know <%s> here", e->name);
    if (e->has_fate && (e->fate == FATE_NOT_NEEDED || e->fate >= FATE_DROPPED))
        return;
    for (unsigned i = 0; i < e->attribute_count; i++)
        if (!e->attributes[i].is_read && !word_is(e->attributes[i].name, "description xmlns*"))
            report(im, e, FATE_DROPPED, "the importer does not know its attribute %s",
                   e->attributes[i].name);
}

/* `lost` is the nearest ancestor that is dropped or left out, whose entry covers its parts. */
static void account_for(struct import *im, struct xml *e, const struct xml *lost)
{
    bool is_setting = word_is(e->name, "nvpair op");

    if (lost == NULL)
        report_unread(im, e);
    if (lost != NULL && is_setting && (!e->has_fate || lost->fate == FATE_LEFT_OUT))
        report_entry(im, e, FATE_NOT_NEEDED,
                     TEXT(im, "part of %s, which is %s", lost->id, fate_words[lost->fate]));
    else if (e->has_fate)
        report_entry(im, e, e->fate, e->remarks);
    for (struct xml *child = e->first; child != NULL; child = child->next)
        account_for(im, child, e->has_fate && e->fate >= FATE_DROPPED ? e : lost);
}

void report_finish(struct import *im)
{
    for (struct xml *e = im->configuration->parent->first; e != NULL; e = e->next)
        if (e != im->status)
            account_for(im, e, NULL);
    defaults_report(im);
    if (im->is_unsettled)
        report_entry(im, im->status, FATE_DROPPED,
                     "the running services cannot be handed over. Keep Pacemaker running");
    for (uint32_t i = 0; i < im->tasks.len; i++)
        report_entry(im, NULL, FATE_TO_DO, im->tasks.items[i].str);
}
