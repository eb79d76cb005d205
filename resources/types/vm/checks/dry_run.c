#include "resources/types/vm/checks/dry_run.h"

#include <stdlib.h>

/* For an <interface>, the dry run would create a tap device and run the interface's script. It
 * skips the preparation of the host, and so fails for a <hostdev>. */
static bool is_parsed_apart(const struct xml *device)
{
    return strcmp(device->name, "interface") == 0 || strcmp(device->name, "hostdev") == 0;
}

/* The dry run would open the host's TPM, and lacks the descriptors that a start gives the others.
 */
static bool needs_descriptor(const struct xml *device)
{
    if (strcmp(device->name, "tpm") == 0)
        return !xml_is(xml_find(device, "backend"), "type", "emulator");
    if (strcmp(device->name, "video") == 0)
        return xml_is(xml_find(device, "driver"), "name", "vhostuser");
    return xml_is(device, "type", "vhostvdpa") ||
           !xml_is(xml_find(device, "source"), "fdgroup", "");
}

/* Let a harmless device occupy the PCI address of one that is left out, so that conflicts show. */
static void leave_out(struct xml *device)
{
    const struct xml *address = xml_find(device, "address");

    if (xml_is(address, "type", "pci")) {
        struct xml *rng = xml_add(device->parent, "rng"), *backend = xml_add(rng, "backend");

        xml_set_attribute(rng, "model", "virtio");
        xml_set_attribute(backend, "model", "random");
        backend->text = "/dev/urandom";
        xml_copy(rng, address);
    }
    xml_remove(device);
}

/* libvirt would open the volume, which may be on storage that only the owner has. */
static void replace_volumes(struct xml *disk)
{
    for (; disk != NULL; disk = xml_find(disk, "backingStore")) {
        struct xml *source = xml_find(disk, "source");

        if (source == NULL || !xml_is(disk, "type", "volume"))
            continue;
        xml_set_attribute(disk, "type", xml_is(disk, "device", "lun") ? "block" : "file");
        xml_set_attribute(source, xml_is(disk, "type", "block") ? "dev" : "file", "/dev/null");
    }
}

/* The dry run does not ask numad, and then fails for want of its advice. */
static void drop_automatic_placement(struct xml *domain)
{
    struct xml *vcpu = xml_find(domain, "vcpu");

    if (!xml_is(vcpu, "placement", "auto") &&
        !xml_is(xml_find(domain, "numatune/memory"), "placement", "auto"))
        return;
    xml_remove_all(domain, "numatune");
    if (vcpu != NULL)
        xml_set_attribute(vcpu, "placement", "static");
}

static const char *print_for_dry_run(const struct xml *domain)
{
    struct xml *copy = xml_copy(NULL, domain), *devices = xml_find(copy, "devices");

    for (struct xml *e = devices != NULL ? devices->children : NULL; e != NULL; e = e->next) {
        if (is_parsed_apart(e) || needs_descriptor(e))
            leave_out(e);
        else if (strcmp(e->name, "disk") == 0)
            replace_volumes(e);
    }
    drop_automatic_placement(copy);
    return xml_print(copy);
}

static void mask(char *message, const char *secret)
{
    for (char *at = message; secret[0] != '\0' && (at = strstr(at, secret)) != NULL; at++)
        memset(at, '*', strlen(secret));
}

static void mask_secrets(char *message, const struct xml *e)
{
    mask(message, xml_get(e, "passwd"));
    if (strcmp(e->name, "cookie") == 0)
        mask(message, e->text);
    for (const struct xml *child = e->children; child != NULL; child = child->next)
        mask_secrets(message, child);
}

static const char *last_error(const struct xml *domain)
{
    char *text = arena_strdup(domain->arena, virGetLastErrorMessage());

    mask_secrets(text, domain);
    text[strcspn(text, "\n")] = '\0';
    return text;
}

/* libvirt's test driver has the same parser, and defines a domain only in this process's memory. */
static const char *find_error_in_devices_apart(const struct xml *domain)
{
    struct xml *apart = xml_parse("<domain type='test'><name>devices</name><memory>1024</memory>"
                                  "<os><type>hvm</type></os></domain>",
                                  domain->arena, NULL);
    struct xml *devices = xml_add(apart, "devices");
    const struct xml *all = xml_find(domain, "devices");

    for (const struct xml *e = all != NULL ? all->children : NULL; e != NULL; e = e->next)
        if (is_parsed_apart(e))
            xml_copy(devices, e);
    virConnectPtr sandbox = devices->children != NULL ? virConnectOpen("test:///default") : NULL;

    if (sandbox == NULL)
        return NULL;
    virDomainPtr defined = virDomainDefineXML(sandbox, xml_print(apart));
    const char *error = defined == NULL ? last_error(domain) : NULL;

    if (defined != NULL) {
        virDomainUndefine(defined);
        virDomainFree(defined);
    }
    virConnectClose(sandbox);
    return error;
}

static struct dry_run describe_failure(virConnectPtr connection, const struct xml *domain)
{
    int code = virGetLastErrorCode(), origin = virGetLastErrorDomain();
    const char *error = last_error(domain);
    bool lacks = code == VIR_ERR_SYSTEM_ERROR || code == VIR_ERR_NO_SECRET ||
                 code == VIR_ERR_NO_NETWORK || code == VIR_ERR_OPERATION_INVALID;

    if (origin == VIR_FROM_RPC || virConnectIsAlive(connection) != 1)
        return (struct dry_run){DRY_RUN_UNANSWERED, error};
    return (struct dry_run){lacks ? DRY_RUN_LACKS : DRY_RUN_REJECTED, error};
}

struct dry_run dry_run_guest(virConnectPtr connection, const struct xml *domain)
{
    const char *error = find_error_in_devices_apart(domain);

    if (error != NULL)
        return (struct dry_run){DRY_RUN_REJECTED, error};
    char *command =
        virConnectDomainXMLToNative(connection, "qemu-argv", print_for_dry_run(domain), 0);

    if (command == NULL)
        return describe_failure(connection, domain);
    const struct dry_run passed = {DRY_RUN_PASSED, arena_strdup(domain->arena, command)};

    free(command);
    return passed;
}
