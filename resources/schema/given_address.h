/* Parses and validates the properties of an "IP Address", without access to a machine. Pure.
 * Functions return an error message, allocated in the arena `a`, or NULL if the input is valid. */
#ifndef HOLDFAST_RESOURCES_SCHEMA_GIVEN_ADDRESS_H
#define HOLDFAST_RESOURCES_SCHEMA_GIVEN_ADDRESS_H

#include "resources/schema/types.h"

struct given_address {
    uint8_t family;     /* AF_INET or AF_INET6. */
    uint8_t prefix_len; /* 0: the properties give no prefix length. */
    uint8_t bytes[16];
};

bool given_address_is_unicast(const struct given_address *address);
const char *given_parse_address(const struct type *t, const struct value *properties,
                                struct arena *a, struct given_address *ret);
/* Return an error message if the IPv4 address, written as `text`, is the network address or the
 * broadcast address of its subnet; else NULL. */
const char *given_check_host_bits(const char *text, const uint8_t bytes[4], uint8_t prefix_len,
                                  struct arena *a);
const char *given_check_interface(const char *text, struct arena *a);
const char *given_check_address(const struct type *t, const struct value *properties,
                                struct arena *a);

/* The longest Lifetime of an "IP Address". An address that the kernel keeps for longer belongs to
 * the machine's own configuration, or to an administrator. */
enum { LIFETIME_S_MAX = 60 };

#endif
