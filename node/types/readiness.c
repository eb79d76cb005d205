#include "node/types/readiness.h"

#include <string.h>

#include "resources/schema/types.h"

static bool is_name_in_list(const char *name, const char *names)
{
    for (size_t len; *names != '\0'; names += len + (names[len] == ' ')) {
        len = strcspn(names, " ");
        if (strlen(name) == len && strncasecmp(name, names, len) == 0)
            return true;
    }
    return false;
}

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
        if ((is_name_in_list(r->properties[i].name, "ReadyTcp ReadyHttp ReadyCommand") ||
             is_name_in_list(r->properties[i].name, t->ready_property)) &&
            property_is_enabled(t, &r->properties[i]))
            return true;
    return false;
}
