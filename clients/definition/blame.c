/* Finds the key in a definition file that made the cluster refuse a step. */
#include <string.h>

#include "base/error.h"
#include "clients/definition/calls.h"
#include "resources/schema/types.h"

/* Find the first property that the resource type rejects: alone, or with the required properties
 * and the earlier ones. NULL if there is none, or if several required ones conflict. */
static const char *find_bad_property(struct arena *a, const struct type *t, const struct value *all)
{
    struct value some = TREE_MAP;
    char lack[256];

    for (const struct value_pair *p = all->pairs; p < all->pairs + all->len; p++) {
        const struct type_property *known = type_find_property(t, p->key.str);
        const struct value alone = tree_map_of(a, p->key.str, p->value);

        if (type_values_fault(t, &alone, a) != NULL)
            return p->key.str;
        if (known != NULL && known->required)
            tree_put(a, &some, p->key.str, p->value);
    }
    if (type_check_required(t, &some, lack, sizeof lack) != 0)
        return NULL;
    if (type_start_fault(t, &some, a) != NULL)
        return some.len == 1 ? some.pairs[0].key.str : NULL;
    for (const struct value_pair *p = all->pairs; p < all->pairs + all->len; p++) {
        if (value_get(&some, p->key.str) == NULL)
            tree_put(a, &some, p->key.str, p->value);
        if (type_start_fault(t, &some, a) != NULL)
            return p->key.str;
    }
    return NULL;
}

const char *find_key_that_caused_error(struct arena *a, const struct step *step, uint32_t code)
{
    const struct value *properties = value_get_map(&step->params, "properties");
    const struct type *t = step->type != NULL ? type_find(step->type) : NULL;

    if (strcmp(step->method, "resource.dependencies") == 0)
        return "needs";
    if (value_get(&step->params, "possible") != NULL)
        return "possible";
    if (code != ERROR_INVALID_PARAMETER || properties == NULL || properties->len == 0)
        return NULL;
    if (properties->len == 1)
        return properties->pairs[0].key.str;
    return t != NULL ? find_bad_property(a, t, properties) : NULL;
}
