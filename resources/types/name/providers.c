#include "resources/types/name/providers.h"

#include <arpa/inet.h>

#include "base/array.h"
#include "resources/driver/daemon_call.h"

enum { ANSWER_MS = 1000 };

static const struct {
    const char *type, *property;
} address_types[] = {
    {"IP Address", "Address"},
    {"ocf:heartbeat:IPaddr2", "ip"},
    {"ocf:heartbeat:IPaddr", "ip"},
    {"ocf:heartbeat:IPv6addr", "ipv6addr"},
};

static const struct value *resource_get(const char *name, struct arena *a)
{
    return daemon_read("resource.get", "name", name, ANSWER_MS, a);
}

static bool field_is(const struct value *resource, const char *field, const char *text)
{
    return strcmp(value_text(resource, field), text) == 0;
}

/* Get the address that the resource runs with, which a changed property does not affect yet. */
static const char *active_address(const struct value *resource, const char *property,
                                  struct arena *a)
{
    const char *text = "";
    struct in6_addr bytes;

    if (!value_get_str(value_get(resource, "pending_properties"), property, SIZE_MAX, &text))
        value_get_str(value_get(resource, "properties"), property, SIZE_MAX, &text);
    text = arena_strndup(a, text, strcspn(text, "/"));
    return inet_pton(strchr(text, ':') != NULL ? AF_INET6 : AF_INET, text, &bytes) == 1 ? text
                                                                                        : NULL;
}

bool providers_read(struct driver *d, struct providers *ret)
{
    const struct value *self = resource_get(d->resource, &d->call);
    const struct value *names = value_get_array(self, "providers");
    unsigned online = 0;

    if (names == NULL || !field_is(self, "owner", d->node) ||
        !(field_is(self, "state", "Online") || field_is(self, "state", "OnlinePending")))
        return false;
    *ret = (struct providers){.online = arena_alloc(&d->call, (names->len + 1) * sizeof(char *))};
    VALUE_EACH (name, names) {
        const struct value *provider = resource_get(name->str, &d->call);

        if (provider == NULL)
            return false;
        for (size_t k = 0; k < COUNT(address_types); k++) {
            if (!field_is(provider, "type", address_types[k].type))
                continue;
            const char *address = active_address(provider, address_types[k].property, &d->call);

            ret->count++;
            if (address != NULL && field_is(provider, "state", "Online"))
                ret->online[online++] = address;
        }
    }
    return true;
}
