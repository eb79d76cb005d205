/* Parses and validates the items of the properties Routes and Source. Pure. Functions return an
 * error message, static or allocated in the arena `a`, or NULL if the input is valid. */
#ifndef HOLDFAST_RESOURCES_SCHEMA_GIVEN_ADDRESS_ROUTES_H
#define HOLDFAST_RESOURCES_SCHEMA_GIVEN_ADDRESS_ROUTES_H

#include "resources/schema/given_address.h"

struct given_route {
    struct given_address destination; /* Family 0: the default route of any family. */
    struct given_address gateway;     /* The family is 0 if the route has no gateway. */
    uint32_t table;                   /* The routing table; 0: the main table. */
};

/* Parse an item of the property Routes, or of Source, which has only a destination. */
const char *given_parse_route(const char *text, struct arena *a, struct given_route *ret);
const char *given_check_route(const char *text, struct arena *a);
const char *given_check_source(const char *text, struct arena *a);
/* Return an error message if an item of Routes or Source does not fit the resource's address. */
const char *given_check_routes(const struct type *t, const struct value *properties,
                               const struct given_address *address, struct arena *a);

#endif
