#include "resources/types/vm/identity.h"

#include <strings.h>

static const char *mac_of(const struct xml *interface)
{
    return xml_get(xml_find(interface, "mac"), "address");
}

static bool has_mac(const struct xml *domain, const char *mac)
{
    for (const struct xml *e = xml_find(domain, "devices/interface"); e != NULL; e = xml_next(e))
        if (strcasecmp(mac_of(e), mac) == 0)
            return true;
    return false;
}

/* libvirt adds attributes to the source of a running interface. */
static bool has_same_source(const struct xml *defined, const struct xml *last)
{
    const struct xml *source = xml_find(defined, "source");

    if (source == NULL)
        return xml_is(last, "type", xml_get(defined, "type"));
    for (const struct xml_attribute *a = source->attributes; a != NULL; a = a->next)
        if (!xml_is(xml_find(last, "source"), a->name, a->value))
            return false;
    return true;
}

/* Get an unused address of the last run, with the source of `like` unless that is NULL; NULL: none.
 * An address that an administrator has removed from the definition does not count. */
static const char *find_unused_mac(const struct xml *domain, const struct xml *record,
                                   const struct xml *like)
{
    for (const struct xml *e = xml_find(record, "device"); e != NULL; e = xml_next(e)) {
        const struct xml *last = xml_find(e, "now/interface");

        if (last != NULL && xml_find(e, "known-in") == NULL && !has_mac(domain, mac_of(last)) &&
            (like == NULL || has_same_source(like, last)))
            return mac_of(last);
    }
    return NULL;
}

static void restore_macs(struct xml *domain, const struct xml *record, bool by_source)
{
    for (struct xml *e = xml_find(domain, "devices/interface"); e != NULL; e = xml_next(e)) {
        const char *address = find_unused_mac(domain, record, by_source ? e : NULL);
        struct xml *mac = xml_find(e, "mac");

        if (address != NULL && mac_of(e)[0] == '\0')
            xml_set(mac != NULL ? mac : xml_add(e, "mac"), "address", address);
    }
}

/* libvirt also takes the UUID from the SMBIOS data, and refuses two that differ. */
static const char *choose_uuid(const struct xml *domain, const struct xml *record)
{
    for (const struct xml *info = xml_find(domain, "sysinfo"); info != NULL; info = xml_next(info))
        for (const struct xml *e = xml_find(info, "system/entry"); e != NULL; e = xml_next(e))
            if (xml_is(e, "name", "uuid"))
                return e->text;
    return xml_get(record, "uuid");
}

void identity_restore(struct xml *domain, const struct xml *record)
{
    if (xml_find(domain, "uuid") == NULL && !xml_is(record, "uuid", ""))
        xml_add(domain, "uuid")->text = choose_uuid(domain, record);
    restore_macs(domain, record, true);
    restore_macs(domain, record, false); /* An edit may have changed the network. */
}
