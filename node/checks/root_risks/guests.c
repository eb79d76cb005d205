#include "node/checks/root_risks/guests.h"

#include <string.h>

#include "base/format/xml.h"

/* libvirt gives each disk's file to QEMU's user, wherever its path leads. So that user may own the
 * file, but nobody else may redirect the path. */
static const struct exposure *examine_device(const struct xml *device, struct arena *a)
{
    const struct xml *source = xml_find(device, "source");

    if (strcmp(device->name, "emulator") == 0)
        return find_exposed_path(xml_text(device), DEMAND_PROGRAM, a);
    if (strcmp(device->name, "interface") == 0)
        return find_exposed_path(xml_get(xml_find(device, "script"), "path"), DEMAND_PROGRAM, a);
    if (strcmp(device->name, "disk") == 0)
        return find_exposed_path(xml_get(source, xml_is(device, "type", "block") ? "dev" : "file"),
                                 DEMAND_PATH, a);
    return NULL;
}

const struct exposure *find_exposed_file_of_guest(const char *domain, struct arena *a)
{
    const char *path =
        domain[0] == '/' ? domain : arena_printf(a, "/etc/libvirt/qemu/%s.xml", domain);
    const struct exposure *found = find_exposed_path(path, DEMAND_CONTENT, a);

    if (found != NULL)
        return found;
    const struct xml *devices =
        xml_find(xml_parse(read_configuration_file(path, a), a, NULL), "devices");

    for (const struct xml *e = devices != NULL ? devices->children : NULL;
         found == NULL && e != NULL; e = e->next)
        found = examine_device(e, a);
    return found;
}
