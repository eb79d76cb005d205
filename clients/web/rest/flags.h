/* Names for the bits in the `flags` of API calls, like the command line's options. Any thread. */
#ifndef HOLDFAST_CLIENTS_WEB_REST_FLAGS_H
#define HOLDFAST_CLIENTS_WEB_REST_FLAGS_H

#include "base/format/units.h"

/* A field of a REST request body that stands for bits of an API call's `flags`. */
struct named_flag {
    const char *call, *name;
    uint32_t bit;                     /* The bit to set if the field is true. */
    const struct measure_word *words; /* The field's keywords, if it is not a boolean. */
    const char *text;
};

/* Get the flag of `call` that follows `after`, or with NULL the first. Returns NULL at the end. */
const struct named_flag *flag_next_of_method(const char *call, const struct named_flag *after);
/* Returns NULL if `call` has no such flag. */
const struct named_flag *flag_find(const char *call, const char *name);
const char *join_keywords(struct arena *a, const struct named_flag *f, const char *between);
/* Add the bits for the value `given` to `*flags`; nil adds none. False if the value is invalid. */
bool parse_named_flag(const struct named_flag *f, const struct value *given, uint64_t *flags);
/* Return an error text if the named flags in `params` conflict with each other, else NULL. */
const char *describe_flag_conflict(struct arena *a, const char *call, const struct value *params);

#endif
