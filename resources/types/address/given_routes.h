/* Parses and validates the items of the properties Routes and Source. Pure. A fault is an error
 * message, static or in `a`; NULL: the input is valid. */
#ifndef HOLDFAST_RESOURCES_TYPES_ADDRESS_GIVEN_ROUTES_H
#define HOLDFAST_RESOURCES_TYPES_ADDRESS_GIVEN_ROUTES_H

#include "resources/types/address/given.h"

struct given_route {
    struct given_address destination; /* Family 0: the default route of any family. */
    struct given_address gateway;     /* Family 0: none. */
    uint32_t table;                   /* 0: the main one. */
};

/* Read an item of Routes, or of Source, which has only a destination. Returns the fault. */
const char *given_route_read(const char *text, struct arena *a, struct given_route *ret);
/* Validate one item of Routes, or of Source. */
const char *given_route_fault(const char *text, struct arena *a);
const char *given_source_fault(const char *text, struct arena *a);
/* Get the fault of an item that does not fit the resource's address. */
const char *given_routes_fault(const struct type *t, const struct value *properties,
                               const struct given_address *address, struct arena *a);

#endif
