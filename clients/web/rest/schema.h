/* The shapes of the bodies and answers of /api/v1, in a short notation, and as JSON Schema.
 *
 *     type     int, text, bool, bytes, map or any; the name of a schema; [type], a list;
 *              {type}, a map from names; a|b, one of these words; `?` after any of them: or null
 *     fields   items such as "name,name:type ~name:type"; `~`: the fields of that item may be
 *              missing; the item `...`: there are other fields, too
 *
 * Results are in the arena. Any thread. */
#ifndef HOLDFAST_CLIENTS_WEB_REST_SCHEMA_H
#define HOLDFAST_CLIENTS_WEB_REST_SCHEMA_H

#include "base/value.h"

struct schema {
    const char *name, *description, *fields;
};

extern const struct schema schemas[]; /* Ends with a NULL name. (schemas.c) */

/* Get the JSON Schema of a type. The map may be added to with tree_put(). */
struct value schema_of_type(struct arena *a, const char *type);
/* Get the JSON Schema of an object with `fields`. */
struct value schema_of_fields(struct arena *a, const char *fields);

#endif
