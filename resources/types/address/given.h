/* Parses and validates the properties of an "IP Address", without access to a machine. Pure. A
 * fault is an error message in `a`; NULL: the input is valid. */
#ifndef HOLDFAST_RESOURCES_TYPES_ADDRESS_GIVEN_H
#define HOLDFAST_RESOURCES_TYPES_ADDRESS_GIVEN_H

#include "resources/schema/types.h"

struct given_address {
    uint8_t family;     /* AF_INET or AF_INET6. */
    uint8_t prefix_len; /* 0: the properties give none. */
    uint8_t bytes[16];
};

bool given_address_is_unicast(const struct given_address *address);
/* Read Address and SubnetMask. Returns the fault. */
const char *given_address_read(const struct type *t, const struct value *properties,
                               struct arena *a, struct given_address *ret);
/* Get the fault of an IPv4 address, written as `text`, that names its subnet as a whole or is its
 * broadcast address. */
const char *given_address_reserved_fault(const char *text, const uint8_t bytes[4],
                                         uint8_t prefix_len, struct arena *a);
/* Validate the property Interface. */
const char *given_interface_fault(const char *text, struct arena *a);
/* Validate the resource's properties together. */
const char *given_address_fault(const struct type *t, const struct value *properties,
                                struct arena *a);

/* The longest Lifetime of an "IP Address". An address that the kernel keeps for longer belongs to
 * the machine's own configuration, or to an administrator. */
enum { LIFETIME_S_MAX = 60 };

#endif
