/* The bodies and answers of /api/v1 as JSON Schema.
 *
 * A type is int, text, bool, bytes, map or any; the name of a schema; [type], a list; {type}, a map
 * from names; or a|b, one of these words. A `?` after it also allows null.
 *
 * Results are in the arena. Any thread. */
#ifndef HOLDFAST_CLIENTS_WEB_REST_SCHEMA_H
#define HOLDFAST_CLIENTS_WEB_REST_SCHEMA_H

#include "base/value.h"

struct schema_field {
    const char *name, *type, *description;
    bool optional;
};

struct schema {
    const char *name, *description;
    bool is_open;                      /* The object may have undeclared fields. */
    const struct schema_field *fields; /* Ends with a NULL name. */
};

/* The build generates this table from api/reference.txt. It ends with a NULL name. */
extern const struct schema schemas[];

/* Get the JSON Schema of a type. The map may be added to with tree_put(). */
struct value schema_of_type(struct arena *a, const char *type);
struct value schema_of_object(struct arena *a, const struct schema *s);

#endif
