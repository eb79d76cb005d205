#include "resources/types/vm/observe/host_use.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "resources/types/vm/definition.h"

/* Get the host's device that carries an interface of the guest; "": none. The XML of a running
 * guest names it also for an interface in a network of libvirt. */
static const char *link_of_interface(const struct xml *interface)
{
    const struct xml *source = xml_find(interface, "source");

    if (xml_is(xml_find(interface, "link"), "state",
               "down")) /* The guest is meant to be cut off. */
        return "";
    return xml_get(source, xml_is(interface, "type", "direct") ? "dev" : "bridge");
}

static bool is_first_on_its_link(const struct xml *first, const struct xml *interface)
{
    while (strcmp(link_of_interface(first), link_of_interface(interface)) != 0)
        first = xml_next(first);
    return first == interface;
}

bool host_use_read(virDomainPtr domain, struct host_use *ret)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const struct xml *live = definition_read_detailed(domain, &a);
    const struct xml *first = xml_find(live, "devices/interface");
    /* libvirt prints KiB. This is the size up to which a balloon lets the guest grow. */
    uint64_t mib = (strtoull(xml_text(xml_find(live, "memory")), NULL, 10) + 1023) / 1024;
    bool runs = xml_get(live, "id")[0] != '\0' && mib > 0 && mib <= UINT32_MAX;
    struct host_use use = {.memory_mib = (uint32_t)mib};
    size_t len = 0;

    for (const struct xml *e = first; e != NULL; e = xml_next(e)) {
        const char *name = link_of_interface(e);

        if (name[0] != '\0' && is_first_on_its_link(first, e) &&
            len + 1 + strlen(name) < sizeof use.links)
            len += (size_t)snprintf(use.links + len, sizeof use.links - len, "%s%s",
                                    len > 0 ? " " : "", name);
    }
    if (runs)
        *ret = use;
    return runs;
}
