/* Turns the dampening of the agents that write node attributes into the ConditionDelay of the
 * groups that require those attributes. */
#include <sys/param.h>

#include "clients/definition/import/private.h"

/* USUAL_DELAY_MS is the default of both ConditionDelay and the agents' `dampen`. */
enum { USUAL_DELAY_MS = 5000, DELAY_MS_MAX = 3600000 };

static const struct {
    const char *agents, *attribute; /* `attribute` is the default of the parameter `name`. */
} writers[] = {{"ping pingd", "pingd"}, {"ifspeed", "ifspeed"}, {"HealthSMART", "#health-smart"}};

struct dampening {
    const char *attribute;
    uint32_t ms;
    struct xml *xml;
};

void replace_pingd_with_ping(struct import *im, struct cib_resource *r, struct list *parameters)
{
    struct list kept = {0};

    if (strcmp(r->type, "pingd") != 0 || !word_in(r->provider, "pacemaker heartbeat"))
        return;
    r->provider = "pacemaker";
    r->type = "ping";
    report(im, r->xml, FATE_CHANGED, "ocf:pacemaker:ping replaces the agent pingd");
    EACH(setting, p, *parameters) {
        if (word_in(p->name, "name dampen multiplier host_list attempts timeout options"))
            list_add(im, &kept, p);
        else
            report(im, p->xml, FATE_NOT_NEEDED, "the agent ping has no such parameter");
    }
    *parameters = kept;
}

void dampening_read(struct import *im, struct cib_resource *r, const struct list *parameters)
{
    for (size_t i = 0; i < sizeof writers / sizeof writers[0]; i++) {
        if (!word_in(r->type, writers[i].agents))
            continue;
        struct setting *name = setting_find(im, parameters, "name");
        struct setting *dampen = setting_find(im, parameters, "dampen");
        struct dampening *d = arena_alloc(im->arena, sizeof *d);

        *d = (struct dampening){.attribute = name != NULL ? name->value : writers[i].attribute,
                                .ms = USUAL_DELAY_MS,
                                .xml = dampen != NULL ? dampen->xml : r->xml};
        if (dampen != NULL && !interval_parse(dampen->value, &d->ms))
            report(im, d->xml, FATE_CHANGED, "dampen is not a time, so it counts as 5 s");
        list_add(im, &im->dampenings, d);
        return;
    }
    if (setting_find(im, parameters, "dampen") != NULL)
        report(im, setting_find(im, parameters, "dampen")->xml, FATE_CHANGED,
               "attributes change without dampening. Set ConditionDelay on the groups that "
               "require those of %s",
               r->xml->id);
}

static struct dampening *find_dampening_for_condition(struct import *im, const char *condition)
{
    size_t len = strcspn(condition, "=!<>");

    import_count_work(im, im->dampenings.count);
    EACH(dampening, d, im->dampenings)
        if (strlen(d->attribute) == len && strncmp(d->attribute, condition, len) == 0)
            return d;
    return NULL;
}

void dampening_write(struct import *im, struct new_group *g, struct value *table)
{
    uint32_t delay_ms = 0;

    for (uint32_t i = 0; i < g->required.len; i++) {
        const struct dampening *d = find_dampening_for_condition(im, g->required.items[i].str);

        delay_ms = MAX(delay_ms, d != NULL ? MIN(d->ms, (uint32_t)DELAY_MS_MAX) : USUAL_DELAY_MS);
    }
    for (uint32_t i = 0; i < g->required.len; i++) {
        const char *condition = g->required.items[i].str;
        struct dampening *d = find_dampening_for_condition(im, condition);

        if (d == NULL && delay_ms == USUAL_DELAY_MS)
            defaults_apply(im, OF_UNDAMPENED, NULL, g->services.items[0], table);
        else if (d == NULL || d->ms != delay_ms)
            report(im, d != NULL ? d->xml : g->xml, FATE_CHANGED,
                   "the conditions of %s share one ConditionDelay, so %s is dampened by %s",
                   g->name, condition, duration_text(im, delay_ms));
    }
    if (g->required.len > 0 && delay_ms != USUAL_DELAY_MS)
        table_set(im, table, "ConditionDelay", duration_text(im, delay_ms));
}
