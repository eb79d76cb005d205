#include "resources/types/vm/checks/digests.h"

#include "base/array.h"
#include "base/digest.h"

/* A setting is "PATH@ATTRIBUTE", or "PATH" for the presence and text of an element. PATH is
 * relative to `element`, which is "" or ".". */
static const struct {
    enum guest_part part;
    const char *element, *settings;
} compared[] = {
    {GUEST_PART_DISKS, "devices/disk",
     "@type @device driver@type driver@cache source@file source@dev source@pool source@volume "
     "source@protocol source@name source/host@name target@dev target@bus readonly shareable serial "
     "boot@order"},
    {GUEST_PART_INTERFACES, "devices/interface",
     "@type mac@address source@network source@portgroup source@bridge source@dev model@type "
     "vlan/tag@id filterref@filter link@state mtu@size"},
    {GUEST_PART_DEVICES, "devices/hostdev",
     "@type source/address@bus source/address@slot source/address@function source/address@uuid "
     "source/vendor@id source/product@id"},
    {GUEST_PART_DEVICES, "devices/filesystem", "source@dir target@dir readonly"},
    {GUEST_PART_DEVICES, "devices/tpm", "backend@type"},
    {GUEST_PART_DEVICES, "devices/graphics", "@type @passwd"},
    {GUEST_PART_DEVICES, "devices/channel", "@type target@name"},
    {GUEST_PART_MEMORY, "memory", "@unit ."},
    {GUEST_PART_MEMORY, "currentMemory", "@unit ."},
    {GUEST_PART_MEMORY, "memoryBacking", "hugepages locked"},
    {GUEST_PART_CPU, "vcpu", "@current ."},
    {GUEST_PART_CPU, "cpu", "@mode model topology@sockets topology@cores topology@threads"},
    {GUEST_PART_CPU, "cpu/feature", "@name @policy"},
    {GUEST_PART_BOOT, "os", "type@arch boot@dev kernel initrd cmdline"},
    {GUEST_PART_UUID, "uuid", "."},
};

static uint64_t digest_text(const char *text)
{
    return digest_bytes(text, strlen(text));
}

static uint64_t digest_settings(const struct xml *e, const char *settings)
{
    char *rest = arena_strdup(e->arena, settings), *attribute;
    const char *all = e->name;

    while ((attribute = strsep(&rest, " ")) != NULL) {
        const char *path = strsep(&attribute, "@");
        const struct xml *at = path[0] == '\0' || path[0] == '.' ? e : xml_find(e, path);

        all = attribute != NULL ? arena_printf(e->arena, "%s\n%s", all, xml_get(at, attribute))
                                : arena_printf(e->arena, "%s\n%d%s", all, at != NULL, xml_text(at));
    }
    return digest_text(all);
}

/* libvirt replaces "q35" by the newest machine type of its QEMU, and may choose a loader. */
static uint64_t digest_platform(const struct xml *domain)
{
    const struct xml *os = xml_find(domain, "os");
    bool is_q35 = strstr(xml_get(xml_find(os, "type"), "machine"), "q35") != NULL;
    bool has_uefi =
        xml_is(os, "firmware", "efi") || xml_is(xml_find(os, "loader"), "type", "pflash");

    return digest_text(
        arena_printf(domain->arena, "%s %d %d", xml_get(domain, "type"), is_q35, has_uefi));
}

/* Leave out what does not affect the guest, and what libvirt makes up on each node. The order of
 * the devices does not count: libvirt reorders the controllers at the first start. */
static uint64_t digest_all(const struct xml *domain)
{
    static const char *const ignored[] = {"title", "description", "metadata", "genid"};
    struct xml *copy = xml_copy(NULL, domain);

    for (size_t i = 0; i < COUNT(ignored); i++)
        xml_remove_all(copy, ignored[i]);
    xml_remove(xml_find(copy, "devices/tpm/backend/profile"));
    struct xml *devices = xml_find(copy, "devices");
    uint64_t sum = 0;

    for (const struct xml *e = devices != NULL ? devices->children : NULL; e != NULL; e = e->next)
        sum += digest_text(xml_print(e));
    xml_remove(devices);
    return sum + digest_text(xml_print(copy));
}

void digests_of_definition(const struct xml *domain, uint64_t ret[GUEST_PARTS])
{
    memset(ret, 0, GUEST_PARTS * sizeof *ret);
    /* A sum does not depend on the order of the devices. */
    for (size_t i = 0; i < COUNT(compared); i++)
        for (const struct xml *e = xml_find(domain, compared[i].element); e != NULL;
             e = xml_next(e))
            ret[compared[i].part] += digest_settings(e, compared[i].settings);
    ret[GUEST_PART_BOOT] += digest_platform(domain);
    ret[GUEST_PART_ALL] = digest_all(domain);
}
