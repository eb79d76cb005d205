#include "groupmgr/state/resources/resource_claim.h"

#include <stdlib.h>

/* Get the text by which `items` make the claim of `type`; NULL if they lack that property. */
static const char *text_among(const char *type, const struct property *items, unsigned count)
{
    const char *name = count > 0 ? claim_property(type) : NULL;

    for (unsigned i = 0; name != NULL && i < count; i++) {
        const struct property *p = &items[i];

        if (p->name != NULL && name_equal(p->name, name))
            return p->type == PROPERTY_SZ && p->text != NULL && p->text_len > 0 ? p->text : "";
    }
    return NULL;
}

static const char *text_next(const struct resource *r)
{
    const char *text = text_among(r->type, r->properties, r->property_count);

    return text != NULL ? text : "";
}

static const char *text_held(const struct resource_record *record)
{
    const struct resource *r = &record->resource;
    const char *text = record->former_claim;

    if (text == NULL)
        text = text_among(r->type, r->in_force, r->in_force_count);
    return text != NULL ? text : text_next(r);
}

bool claim_given(const char *type, const struct property_list *list, struct claim *ret)
{
    const char *text = text_among(type, list->items, list->count);

    if (text != NULL)
        *ret = claim_of(type, text);
    return text != NULL;
}

struct claim claim_next(const struct resource_record *r)
{
    return claim_of(r->resource.type, text_next(&r->resource));
}

struct claim claim_held(const struct resource_record *r)
{
    return claim_of(r->resource.type, text_held(r));
}

void claim_keep(const struct cluster *c, struct resource_record *r)
{
    if (c->level >= DOUBLE_RUN_LEVEL && r->former_claim == NULL &&
        claim_property(r->resource.type) != NULL)
        r->former_claim = xstrdup(text_held(r));
}

void claim_forget(struct resource_record *r)
{
    free(r->former_claim);
    r->former_claim = NULL;
}
