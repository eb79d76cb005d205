#include "node/services/readiness.h"

#include <string.h>

#include "base/text.h"
#include "resources/schema/types.h"

/* Return whether a property is neither empty nor 0. A number may have been given as a text. */
static bool property_is_enabled(const struct type *t, const struct property *p)
{
    const struct type_property *described = type_find_property(t, p->name);

    if (p->type == PROPERTY_DWORD)
        return p->dword != 0;
    if (described != NULL && described->kind == TYPE_DWORD)
        return p->text[strspn(p->text, "0xX")] != '\0';
    return p->text_len > 0;
}

bool resource_reports_readiness(const struct resource *r)
{
    const struct type *t = type_find(r->type);

    if (t == NULL || t->ready_property == NULL)
        return true;
    for (unsigned i = 0; i < r->property_count; i++)
        if ((name_is_in_list(r->properties[i].name, "ReadyTcp ReadyHttp ReadyCommand") ||
             name_is_in_list(r->properties[i].name, t->ready_property)) &&
            property_is_enabled(t, &r->properties[i]))
            return true;
    return false;
}
