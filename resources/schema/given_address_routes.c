#include "resources/schema/given_address_routes.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>

#define BLANKS " \t"

enum { ITEMS_MAX = 100, TABLE_LOCAL = 255 };

static bool read_number(const char *text, uint32_t max, uint32_t *ret)
{
    if (text[0] == '\0' || text[strspn(text, "0123456789")] != '\0' ||
        strtoull(text, NULL, 10) > max)
        return false;
    *ret = (uint32_t)strtoull(text, NULL, 10);
    return true;
}

static bool parse_host(const char *text, struct given_address *ret)
{
    ret->family = strchr(text, ':') != NULL ? AF_INET6 : AF_INET;
    ret->prefix_len = ret->family == AF_INET ? 32 : 128;
    return inet_pton(ret->family, text, ret->bytes) == 1;
}

static const char *parse_destination(char *text, struct given_address *ret)
{
    char *slash = strchr(text, '/');
    uint32_t len = 0;

    if (strcmp(text, "default") == 0)
        return NULL;
    if (slash != NULL)
        *slash = '\0';
    if (!parse_host(text, ret) || (slash != NULL && !read_number(slash + 1, ret->prefix_len, &len)))
        return "give a destination such as 10.50.0.0/24, 2001:db8::/32 or default";
    for (unsigned bit = len; slash != NULL && bit < ret->prefix_len; bit++)
        if ((ret->bytes[bit / 8] & 0x80 >> bit % 8) != 0)
            return "the destination has host bits: give the first address of its network";
    if (slash != NULL)
        ret->prefix_len = (uint8_t)len;
    return NULL;
}

const char *given_parse_route(const char *text, struct arena *a, struct given_route *ret)
{
    char *rest, *word = strtok_r(arena_printf(a, "%s", text), BLANKS, &rest);

    *ret = (struct given_route){0};
    const char *fault = word != NULL ? parse_destination(word, &ret->destination) : "it is blank";

    while (fault == NULL && (word = strtok_r(NULL, BLANKS, &rest)) != NULL) {
        const char *value = strtok_r(NULL, BLANKS, &rest);

        if (value != NULL && strcmp(word, "via") == 0 && ret->gateway.family == 0) {
            if (!parse_host(value, &ret->gateway) || !given_address_is_unicast(&ret->gateway))
                fault = "give the IP address of a router after via";
        } else if (value != NULL && strcmp(word, "table") == 0 && ret->table == 0) {
            if (!read_number(value, UINT32_MAX, &ret->table) || ret->table == TABLE_LOCAL)
                fault = "give the number of a routing table other than 255";
        } else {
            fault = "give DESTINATION [via GATEWAY] [table NUMBER]; the route uses the address's "
                    "interface, and Source sets its source";
        }
    }
    return fault;
}

const char *given_check_route(const char *text, struct arena *a)
{
    struct given_route route;

    return given_parse_route(text, a, &route);
}

const char *given_check_source(const char *text, struct arena *a)
{
    return strpbrk(text, BLANKS) != NULL ? "give one destination in each item"
                                         : given_check_route(text, a);
}

const char *given_check_routes(const struct type *t, const struct value *properties,
                               const struct given_address *address, struct arena *a)
{
    for (const char *const *name = (const char *const[]){"Routes", "Source", NULL}; *name != NULL;
         name++) {
        const char **items = type_get_strings(t, properties, *name, a);
        struct given_route r;

        for (unsigned i = 0; items[i] != NULL && given_parse_route(items[i], a, &r) == NULL; i++) {
            if (i == ITEMS_MAX)
                return arena_printf(a, "%s has over %d items: combine them", *name, ITEMS_MAX);
            if ((r.destination.family != 0 && r.destination.family != address->family) ||
                (r.gateway.family != 0 && r.gateway.family != address->family))
                return arena_printf(a,
                                    "\"%s\" in %s is not IPv%d, but Address is: move the item to "
                                    "an address resource of the same IP version",
                                    items[i], *name, address->family == AF_INET ? 4 : 6);
            if (memcmp(r.gateway.bytes, address->bytes, sizeof address->bytes) == 0)
                return arena_printf(a,
                                    "\"%s\" in Routes leads to Address itself: give the next "
                                    "router after via",
                                    items[i]);
        }
    }
    return NULL;
}
