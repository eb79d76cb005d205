#include "resources/types/vm/checks/schema.h"

#include "base/clock.h"
#include "resources/types/vm/connection.h"

enum { SEARCH_MS = 3000 };

/* libvirt applies its schema only when it defines or starts a guest. Its test driver does that in
 * this process's memory. The schema comes first, so any other error means that it has passed. */
static bool is_valid(virConnectPtr sandbox, const struct xml *domain)
{
    virDomainPtr defined =
        virDomainDefineXMLFlags(sandbox, xml_print(domain), VIR_DOMAIN_DEFINE_VALIDATE);

    if (defined == NULL)
        return virGetLastErrorCode() != VIR_ERR_XML_INVALID_SCHEMA;
    virDomainFree(defined);
    return true;
}

/* Validate `part`, a child of <domain> or <devices>, in a domain that has nothing else. */
static bool is_valid_alone(virConnectPtr sandbox, const struct xml *domain, const struct xml *part,
                           bool is_device)
{
    struct xml *alone = xml_new("domain", domain->arena);

    alone->attributes = domain->attributes;
    if (strcmp(part->name, "name") != 0 || is_device)
        xml_add(alone, "name")->text = "guest";
    if (strcmp(part->name, "os") != 0 || is_device)
        xml_add(xml_add(alone, "os"), "type")->text = "hvm";
    xml_copy(is_device ? xml_add(alone, "devices") : alone, part);
    return is_valid(sandbox, alone);
}

/* Get the child without which the invalid `part` is valid, or else `part`. */
static const struct xml *narrow_down(virConnectPtr sandbox, const struct xml *domain,
                                     const struct xml *part, bool is_device, uint64_t until_ms)
{
    for (const struct xml *out = part->children; out != NULL && clock_boot_ms() < until_ms;
         out = out->next) {
        struct xml *rest = xml_new(part->name, part->arena);

        rest->attributes = part->attributes;
        for (const struct xml *e = part->children; e != NULL; e = e->next)
            if (e != out)
                xml_copy(rest, e);
        if (is_valid_alone(sandbox, domain, rest, is_device))
            return out;
    }
    return part;
}

/* libvirt's own message says only "Extra element devices in interleave". */
static const struct xml *locate(virConnectPtr sandbox, const struct xml *domain,
                                const struct xml *parent, uint64_t until_ms)
{
    bool is_device = parent != domain;

    for (const struct xml *e = parent->children; e != NULL && clock_boot_ms() < until_ms;
         e = e->next) {
        if (is_valid_alone(sandbox, domain, e, is_device))
            continue;
        return !is_device && strcmp(e->name, "devices") == 0
                   ? locate(sandbox, domain, e, until_ms)
                   : narrow_down(sandbox, domain, e, is_device, until_ms);
    }
    return parent;
}

const struct xml *schema_find_violation(const struct xml *domain)
{
    virConnectPtr sandbox = virConnectOpen("test:///default");
    const struct xml *found = NULL;

    if (sandbox == NULL)
        return NULL;
    if (!is_valid(sandbox, domain))
        found = is_valid_alone(sandbox, domain, xml_new("devices", domain->arena), false)
                    ? locate(sandbox, domain, domain, clock_boot_ms() + SEARCH_MS)
                    : domain;
    virConnectClose(sandbox);
    return found;
}
