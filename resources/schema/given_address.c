#include "resources/schema/given_address.h"

#include <arpa/inet.h>
#include <net/if.h>
#include <stdlib.h>
#include <string.h>

#include "resources/schema/given_address_routes.h"

/* Read "24" or "255.255.255.0". Returns 0 if the text is no prefix length for the address. */
static uint8_t parse_prefix_len(const char *text, const struct given_address *address)
{
    size_t digits = strspn(text, "0123456789");
    uint32_t mask;

    if (digits > 0 && digits <= 3 && text[digits] == '\0') {
        unsigned long len = strtoul(text, NULL, 10);

        return len <= (address->family == AF_INET ? 32 : 128) ? (uint8_t)len : 0;
    }
    if (address->family != AF_INET || inet_pton(AF_INET, text, &mask) != 1)
        return 0;
    uint32_t host_bits = ~ntohl(mask);
    return (host_bits & (host_bits + 1)) == 0 ? (uint8_t)__builtin_popcount(mask) : 0;
}

bool given_address_is_unicast(const struct given_address *address)
{
    const uint8_t *bytes = address->bytes;
    struct in6_addr v6;

    if (address->family == AF_INET)
        return bytes[0] != 0 && bytes[0] != IN_LOOPBACKNET && bytes[0] < 224;
    memcpy(&v6, bytes, sizeof v6);
    return !IN6_IS_ADDR_UNSPECIFIED(&v6) && !IN6_IS_ADDR_LOOPBACK(&v6) &&
           !IN6_IS_ADDR_MULTICAST(&v6) && !IN6_IS_ADDR_V4MAPPED(&v6);
}

const char *given_parse_address(const struct type *t, const struct value *properties,
                                struct arena *a, struct given_address *ret)
{
    const char *text = type_get_text(t, properties, "Address", a);
    const char *mask = type_get_text(t, properties, "SubnetMask", a);
    const char *slash = strchrnul(text, '/');
    const char *alone = arena_strndup(a, text, (size_t)(slash - text));
    struct given_address given = {.family = strchr(alone, ':') != NULL ? AF_INET6 : AF_INET};

    if (strchr(text, '%') != NULL)
        return arena_printf(
            a,
            "Address %s has an IPv6 zone suffix: name the network interface in Interface instead",
            text);
    if (inet_pton(given.family, alone, given.bytes) != 1 || !given_address_is_unicast(&given) ||
        (*slash != '\0' && (given.prefix_len = parse_prefix_len(slash + 1, &given)) == 0))
        return arena_printf(a,
                            "Address %s is not a valid host address: give one such as 10.0.0.80/24 "
                            "or 2001:db8::80/64",
                            text);
    uint8_t len = mask[0] != '\0' ? parse_prefix_len(mask, &given) : given.prefix_len;
    if (mask[0] != '\0' && (len == 0 || (*slash != '\0' && len != given.prefix_len)))
        return arena_printf(a,
                            "SubnetMask %s does not match Address %s: give one such as "
                            "255.255.255.0 or 24, or none",
                            mask, text);
    given.prefix_len = len;
    *ret = given;
    return NULL;
}

const char *given_check_host_bits(const char *text, const uint8_t bytes[4], uint8_t prefix_len,
                                  struct arena *a)
{
    uint32_t address;

    if (prefix_len == 0 || prefix_len > 30)
        return NULL;
    memcpy(&address, bytes, sizeof address);
    uint32_t host_bits = UINT32_MAX >> prefix_len, host = ntohl(address) & host_bits;
    if (host != 0 && host != host_bits)
        return NULL;
    return arena_printf(a,
                        "%s is the first or last address of its subnet, which a host cannot use: "
                        "choose another one",
                        text);
}

const char *given_check_interface(const char *text, struct arena *)
{
    if (strlen(text) < IF_NAMESIZE && strpbrk(text, "/ \t\r\n") == NULL)
        return NULL;
    return "give the name of one interface, with at most 15 characters, such as eth0";
}

const char *given_check_address(const struct type *t, const struct value *properties,
                                struct arena *a)
{
    struct given_address given = {0};
    const char *fault = given_parse_address(t, properties, a, &given);

    if (fault == NULL)
        fault = given_check_routes(t, properties, &given, a);
    if (fault != NULL || given.family != AF_INET)
        return fault;
    return given_check_host_bits(type_get_text(t, properties, "Address", a), given.bytes,
                                 given.prefix_len, a);
}
