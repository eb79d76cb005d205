#include "node/services/groups_together.h"

#include "base/text.h"

const char *resource_floating_address(const struct resource *r)
{
    if (name_equal(r->type, ADDRESS_TYPE))
        return resource_text_property(r, "Address");
    return name_equal(r->type, "ocf:heartbeat:IPaddr2") ? resource_text_property(r, "ip") : NULL;
}

void write_texts_of_resources(const struct groups_together *all, const char *key,
                              const char *(*text_of)(const struct resource *), struct sink *s)
{
    sink_kv_array_begin(s, key);
    for (unsigned i = 0; i < all->count; i++) {
        for (unsigned k = 0; k < all->items[i]->resource_count; k++) {
            const char *text = text_of(all->items[i]->resources[k]);

            if (text != NULL && text[0] != '\0')
                sink_str(s, text);
        }
    }
    sink_end(s);
}
