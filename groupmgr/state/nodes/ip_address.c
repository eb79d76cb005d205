/* Parses and compares IP addresses, subnets and interface reports. Declared in networks.h. */
#include "groupmgr/state/nodes/ip_address.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#include "base/format/scan.h"

bool ip_parse(const char *text, struct ip_address *ret)
{
    char alone[INET6_ADDRSTRLEN];
    size_t len = strcspn(text, "/");
    struct ip_address a = {0};

    if (len >= sizeof alone)
        return false;
    memcpy(alone, text, len);
    alone[len] = '\0';
    a.len = strchr(alone, ':') != NULL ? 16 : 4;
    a.prefix_length = (uint8_t)(8 * a.len);
    if (inet_pton(a.len == 4 ? AF_INET : AF_INET6, alone, a.bytes) != 1)
        return false;
    *ret = a;
    return true;
}

bool ip_parse_host(const char *text, struct ip_address *ret)
{
    bool is_ipv6 = text[0] == '[';
    struct ip_text host;

    text += is_ipv6;
    snprintf(host.text, sizeof host.text, "%.*s", (int)strcspn(text, is_ipv6 ? "]" : ":"), text);
    return ip_parse(host.text, ret);
}

bool ip_parse_subnet(const char *text, struct ip_address *ret)
{
    const char *rest = text + strcspn(text, "/");
    struct ip_address a;
    uint32_t length;

    if (*rest++ != '/' || !ip_parse(text, &a) || !scan_u32(&rest, &length) || *rest != '\0' ||
        length == 0 || length >= a.prefix_length)
        return false;
    a.prefix_length = (uint8_t)length;
    const struct ip_address subnet = ip_subnet(&a);
    if (memcmp(&subnet, &a, sizeof a) != 0)
        return false;
    *ret = a;
    return true;
}

struct ip_text ip_format(const struct ip_address *a)
{
    struct ip_text t = {""};

    inet_ntop(a->len == 4 ? AF_INET : AF_INET6, a->bytes, t.text, sizeof t.text);
    return t;
}

struct ip_text ip_format_subnet(const struct ip_address *a)
{
    struct ip_address subnet = ip_subnet(a);
    struct ip_text t = ip_format(&subnet);
    size_t len = strlen(t.text);

    snprintf(t.text + len, sizeof t.text - len, "/%u", a->prefix_length);
    return t;
}

struct ip_address ip_subnet(const struct ip_address *a)
{
    struct ip_address subnet = *a;

    for (unsigned bit = a->prefix_length; bit < 8 * sizeof subnet.bytes; bit++)
        subnet.bytes[bit / 8] &= (uint8_t)~(0x80u >> bit % 8);
    return subnet;
}

bool ip_contains(const struct ip_address *subnet, const struct ip_address *a)
{
    unsigned whole = subnet->prefix_length / 8u, rest = subnet->prefix_length % 8u;

    return subnet->len == a->len && memcmp(subnet->bytes, a->bytes, whole) == 0 &&
           (rest == 0 || (subnet->bytes[whole] ^ a->bytes[whole]) >> (8 - rest) == 0);
}

bool ip_same_subnet(const struct ip_address *a, const struct ip_address *b)
{
    return a->prefix_length == b->prefix_length && ip_contains(a, b);
}

/* Adapter names must have no space, so that interface names ("n1 - eth0") are unique whatever the
 * nodes are called. */
bool interface_facts_are_valid(const struct interface_facts *f)
{
    const struct ip_address *a = &f->address;

    return name_is_valid(f->adapter) && strchr(f->adapter, ' ') == NULL &&
           f->hardware[strspn(f->hardware, "0123456789abcdef:")] == '\0' &&
           (a->len == 4 || a->len == 16) && a->prefix_length <= 8 * a->len &&
           (f->unreached != 0 || !f->is_isolated);
}

bool interface_facts_equal(const struct interface_facts *a, const struct interface_facts *b)
{
    return strcmp(a->adapter, b->adapter) == 0 && strcmp(a->hardware, b->hardware) == 0 &&
           memcmp(&a->address, &b->address, sizeof a->address) == 0 && a->has_link == b->has_link &&
           a->carries_cluster == b->carries_cluster && a->is_isolated == b->is_isolated &&
           a->unreached == b->unreached && a->hearing == b->hearing &&
           a->awaits_probe == b->awaits_probe && a->is_unnumbered == b->is_unnumbered;
}

const struct interface_facts *interface_list_find(const struct interface_list *list,
                                                  const struct interface_facts *f)
{
    for (unsigned i = 0; i < list->count; i++)
        if (strcmp(list->items[i].adapter, f->adapter) == 0 &&
            ip_same_subnet(&list->items[i].address, &f->address))
            return &list->items[i];
    return NULL;
}
