#include "node/calls/guests/domain_xml.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>
#include <sys/random.h>

#include "base/bytes.h"
#include "base/format/xml.h"
#include "groupmgr/state/resources/held_guest.h"

#define SPACE " \t\r\n"

static const char *parse_domain(const char *xml, struct arena *a, struct xml **ret)
{
    static const struct xml_options options = {.depth_max = 256,
                                               .attributes_max = 256,
                                               .doctype_refusal = "a DTD is not allowed",
                                               .encoding = "UTF-8"};
    struct xml *document = xml_new("", a);
    struct xml_error error;
    size_t len = strlen(xml);
    unsigned interfaces = 0;

    if (len > GUEST_XML_BYTES_MAX)
        return arena_printf(a, "the definition has %zu bytes, and %u is the limit", len,
                            (unsigned)GUEST_XML_BYTES_MAX);
    if (!xml_parse_into(document, xml, len, &options, &error))
        return arena_printf(a, "the definition is not valid XML: line %u: %s", error.line,
                            error.refusal != NULL ? error.refusal : XML_ErrorString(error.code));
    *ret = document->children;
    if (strcmp((*ret)->name, "domain") != 0)
        return "the root element of the definition must be <domain>";
    for (struct xml *e = xml_find(*ret, "devices/interface"); e != NULL; e = xml_next(e))
        interfaces++;
    if (interfaces > GUEST_MACS_MAX)
        return arena_printf(a, "the definition has %u interfaces, and %u is the limit", interfaces,
                            (unsigned)GUEST_MACS_MAX);
    return NULL;
}

/* ------------------------------------------------------------------ facts */

/* Get the usual form of a UUID, or "". libvirt ignores hyphens and spaces in one. */
static const char *normalize_uuid(const char *text, struct arena *a)
{
    char d[33] = "";
    size_t count = 0;

    for (; *text != '\0'; text++) {
        if (strchr("-" SPACE, *text) != NULL)
            continue;
        if (!isxdigit((unsigned char)*text) || count == sizeof d - 1)
            return "";
        d[count++] = (char)ascii_lower(*text);
    }
    if (count != sizeof d - 1)
        return "";
    return arena_printf(a, "%.8s-%.4s-%.4s-%.4s-%.12s", d, d + 8, d + 12, d + 16, d + 20);
}

static const char *format_mac(const uint8_t b[6], struct arena *a)
{
    return arena_printf(a, "%02x:%02x:%02x:%02x:%02x:%02x", b[0], b[1], b[2], b[3], b[4], b[5]);
}

static const char *given_mac(const struct xml *interface)
{
    return xml_get(xml_find(interface, "mac"), "address");
}

/* Get the usual form of an interface's MAC address; NULL if it is missing or malformed. */
static const char *interface_mac(const struct xml *interface, struct arena *a)
{
    const char *text = given_mac(interface);
    uint8_t octets[6];

    for (size_t i = 0; i < sizeof octets; i++) {
        size_t len = strspn(text, "0123456789abcdefABCDEF");

        if (len == 0 || len > 2 || text[len] != (i + 1 < sizeof octets ? ':' : '\0'))
            return NULL;
        octets[i] = (uint8_t)strtoul(text, NULL, 16);
        text += len + 1;
    }
    return format_mac(octets, a);
}

static const char *read_macs(const struct xml *domain, struct arena *a, struct name_list *ret)
{
    const char **macs = arena_alloc(a, GUEST_MACS_MAX * sizeof *macs);

    *ret = (struct name_list){.items = macs};
    for (struct xml *e = xml_find(domain, "devices/interface"); e != NULL; e = xml_next(e)) {
        if (given_mac(e)[0] == '\0')
            continue;
        macs[ret->count] = interface_mac(e, a);
        if (macs[ret->count++] == NULL)
            return arena_printf(a, "the MAC address in line %u is malformed",
                                xml_find(e, "mac")->line);
    }
    return NULL;
}

/* Convert an amount with one of libvirt's units to MiB. What libvirt would refuse counts as 0. */
static double amount_mib(const char *number, const char *unit)
{
    static const char prefixes[] = "kmgtpe";
    const char *prefix = strchr(prefixes, unit[0] != '\0' ? ascii_lower(unit[0]) : 'k');
    double bytes = (double)strtoull(number, NULL, 10);
    double base = unit[0] != '\0' && strcasecmp(unit + 1, "b") == 0 ? 1000 : 1024;

    if (prefix == NULL && ascii_lower(unit[0]) != 'b')
        return 0;
    for (const char *p = prefixes; prefix != NULL && p <= prefix; p++)
        bytes *= base;
    return bytes / (1 << 20);
}

static double element_mib(const struct xml *e)
{
    return amount_mib(xml_text(e), xml_get(e, "unit"));
}

/* If a domain has NUMA cells, libvirt ignores <memory>, and adds up the cells and the modules. */
static uint32_t read_memory_mib(const struct xml *domain)
{
    double mib = 0;

    for (struct xml *e = xml_find(domain, "cpu/numa/cell"); e != NULL; e = xml_next(e))
        mib += amount_mib(xml_get(e, "memory"), xml_get(e, "unit"));
    for (struct xml *e = xml_find(domain, "devices/memory"); mib > 0 && e != NULL; e = xml_next(e))
        mib += element_mib(xml_find(e, "target/size"));
    if (mib <= 0)
        mib = element_mib(xml_find(domain, "memory"));
    uint32_t whole = (uint32_t)MIN(mib, UINT32_MAX - 1);

    return whole + (whole < mib);
}

const char *domain_xml_read(const char *xml, struct arena *a, struct guest_facts *ret)
{
    struct xml *domain;
    const char *fault = parse_domain(xml, a, &domain);

    if (fault != NULL)
        return fault;
    *ret = (struct guest_facts){.domain = xml_text(xml_find(domain, "name")),
                                .uuid = normalize_uuid(xml_text(xml_find(domain, "uuid")), a),
                                .memory_mib = read_memory_mib(domain)};
    return read_macs(domain, a, &ret->macs);
}

bool domain_xml_is_equivalent(const char *one, const char *other)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    struct xml *first, *second;
    return strcmp(one, other) == 0 ||
           (parse_domain(one, &a, &first) == NULL && parse_domain(other, &a, &second) == NULL &&
            strcmp(xml_print(first), xml_print(second)) == 0);
}

/* ----------------------------------------------------- choosing what is missing */

static void fill_randomly(uint8_t *bytes, size_t len)
{
    while (getrandom(bytes, len, 0) != (ssize_t)len)
        continue; /* Only a signal can interrupt so short a read. */
}

static const char *choose_uuid(const struct xml *domain, const struct xml *former, struct arena *a)
{
    const char *known = normalize_uuid(xml_text(xml_find(former, "uuid")), a), *digits = "";
    uint8_t bytes[16];

    /* libvirt insists that the UUID in the SMBIOS tables is the domain's. */
    for (struct xml *e = xml_find(domain, "sysinfo/system/entry"); e != NULL; e = xml_next(e))
        if (known[0] == '\0' && xml_is(e, "name", "uuid"))
            known = normalize_uuid(xml_text(e), a);
    if (known[0] != '\0')
        return known;
    fill_randomly(bytes, sizeof bytes);
    bytes[6] = (bytes[6] & 0x0f) | 0x40; /* Version 4 of RFC 9562. */
    bytes[8] = (bytes[8] & 0x3f) | 0x80;
    for (size_t i = 0; i < sizeof bytes; i++)
        digits = arena_printf(a, "%s%02x", digits, bytes[i]);
    return normalize_uuid(digits, a);
}

struct interfaces {
    struct interface {
        const struct xml *element;
        const char *mac; /* NULL: none yet. */
        const char *source;
    } items[GUEST_MACS_MAX];
    unsigned count;
};

static struct interfaces *list_interfaces(const struct xml *domain, struct arena *a)
{
    struct interfaces *list = arena_alloc(a, sizeof *list);

    for (struct xml *e = xml_find(domain, "devices/interface"); e != NULL; e = xml_next(e))
        list->items[list->count++] =
            (struct interface){e, interface_mac(e, a), xml_print(xml_find(e, "source"))};
    return list;
}

/* Give the former address `mac` to `taker`, and to no other interface. */
static void take_mac(struct interface *taker, const char *mac, struct interfaces *former)
{
    taker->mac = mac;
    for (unsigned i = 0; i < former->count; i++)
        if (former->items[i].mac != NULL && strcmp(former->items[i].mac, mac) == 0)
            former->items[i].mac = NULL;
}

static void inherit_macs(struct interfaces *now, struct interfaces *former, bool needs_same_source)
{
    for (struct interface *i = now->items; i < now->items + now->count; i++)
        for (struct interface *f = former->items; f < former->items + former->count; f++)
            if (i->mac == NULL && f->mac != NULL &&
                (!needs_same_source || strcmp(i->source, f->source) == 0))
                take_mac(i, f->mac, former);
}

/* An interface keeps its address if another one is added or removed, or if its source changes. */
static void choose_macs(struct interfaces *now, struct interfaces *former, struct arena *a)
{
    for (struct interface *i = now->items; i < now->items + now->count; i++)
        if (i->mac != NULL)
            take_mac(i, i->mac, former);
    inherit_macs(now, former, true);
    inherit_macs(now, former, false);
    for (struct interface *i = now->items; i < now->items + now->count; i++) {
        uint8_t octets[6] = {0x52, 0x54, 0x00}; /* QEMU's prefix. */

        if (i->mac != NULL)
            continue;
        fill_randomly(octets + 3, 3);
        i->mac = format_mac(octets, a);
    }
}

/* --------------------------------------------------------- inserting text */

/* A replacement of the bytes from `begin` to before `end`. */
struct edit {
    size_t begin, end;
    const char *text;
};

/* Get the line break and the indentation before `e`; "" if `e` does not begin a line. */
static const char *break_before(const char *xml, const struct xml *e)
{
    size_t at = e->begin;

    while (at > 0 && (xml[at - 1] == ' ' || xml[at - 1] == '\t'))
        at--;
    if (at == 0 || xml[at - 1] != '\n')
        return "";
    at -= at > 1 && xml[at - 2] == '\r' ? 2 : 1;
    return arena_strndup(e->arena, xml + at, e->begin - at);
}

static struct edit insert_uuid(const char *xml, const struct xml *domain, const char *uuid)
{
    const struct xml *empty = xml_find(domain, "uuid"), *name = xml_find(domain, "name");
    const char *text = arena_printf(domain->arena, "<uuid>%s</uuid>", uuid);

    if (empty != NULL)
        return (struct edit){empty->begin, empty->end, text};
    return (struct edit){name->end, name->end,
                         arena_printf(domain->arena, "%s%s", break_before(xml, name), text)};
}

static struct edit insert_mac(const char *xml, const struct interface *i)
{
    const struct xml *e = i->element, *mac = xml_find(e, "mac");
    const char *text = arena_printf(e->arena, "<mac address='%s'/>", i->mac);

    if (mac != NULL) {
        size_t at = mac->begin + strlen("<mac");

        return (struct edit){at, at, arena_printf(e->arena, " address='%s'", i->mac)};
    }
    if (e->children != NULL)
        return (struct edit){e->children->begin, e->children->begin,
                             arena_printf(e->arena, "%s%s", text, break_before(xml, e->children))};
    if (xml[e->end - 2] == '/')
        return (struct edit){e->end - 2, e->end, arena_printf(e->arena, ">%s</interface>", text)};
    size_t end_tag = (size_t)((const char *)memrchr(xml, '<', e->end) - xml);

    return (struct edit){end_tag, end_tag, text};
}

static int compare_edits(const void *a, const void *b)
{
    const struct edit *one = a, *other = b;

    return one->begin < other->begin ? -1 : one->begin > other->begin;
}

static const char *apply_edits(const char *xml, struct edit *edits, unsigned count, struct arena *a)
{
    [[gnu::cleanup(bytes_release)]] struct bytes out = BYTES_INIT;
    size_t done = 0;

    qsort(edits, count, sizeof *edits, compare_edits);
    for (unsigned i = 0; i < count; i++) {
        bytes_append(&out, xml + done, edits[i].begin - done);
        bytes_append_text(&out, edits[i].text);
        done = edits[i].end;
    }
    bytes_append(&out, xml + done, strlen(xml + done) + 1);
    return arena_strdup(a, (const char *)out.data);
}

static bool has_address_attribute(const struct xml *interface)
{
    const struct xml *mac = xml_find(interface, "mac");

    for (const struct xml_attribute *at = mac != NULL ? mac->attributes : NULL; at; at = at->next)
        if (strcmp(at->name, "address") == 0)
            return true;
    return false;
}

const char *domain_xml_complete(const char *xml, const char *former_xml, struct arena *a,
                                const char **ret)
{
    struct edit edits[GUEST_MACS_MAX + 1];
    struct xml *domain = NULL, *former = NULL;
    const char *fault = parse_domain(xml, a, &domain);
    unsigned count = 0;

    if (fault == NULL && former_xml != NULL)
        fault = parse_domain(former_xml, a, &former);
    if (fault != NULL)
        return fault;
    if (domain == NULL || xml_find(domain, "name") == NULL)
        return "the domain needs a <name>";
    if (xml_text(xml_find(domain, "uuid"))[0] == '\0')
        edits[count++] = insert_uuid(xml, domain, choose_uuid(domain, former, a));
    struct interfaces *now = list_interfaces(domain, a);

    choose_macs(now, list_interfaces(former, a), a);
    for (const struct interface *i = now->items; i < now->items + now->count; i++) {
        if (!has_address_attribute(i->element))
            edits[count++] = insert_mac(xml, i);
        else if (interface_mac(i->element, a) == NULL)
            return arena_printf(a, "the MAC address in line %u is malformed",
                                xml_find(i->element, "mac")->line);
    }
    *ret = apply_edits(xml, edits, count, a);
    return NULL;
}
