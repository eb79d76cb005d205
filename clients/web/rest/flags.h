/* Names for the `flags` of calls, as the command has options for them. Any thread. */
#ifndef HOLDFAST_CLIENTS_WEB_REST_FLAGS_H
#define HOLDFAST_CLIENTS_WEB_REST_FLAGS_H

#include "base/format/units.h"

/* A field of a body that stands for a part of `flags`. */
struct named_flag {
    const char *call, *name;
    uint32_t bit;                     /* Is set if the field is true. */
    const struct measure_word *words; /* Instead of `bit`: the field is one of these words. */
    const char *text;
};

/* Get the flag of `call` that follows `after`, or with NULL the first. Returns NULL at the end. */
const struct named_flag *flag_next(const char *call, const struct named_flag *after);
/* Returns NULL if `call` has no such flag. */
const struct named_flag *flag_find(const char *call, const char *name);
/* Get the words of `f`, with `between` between them. */
const char *flag_words(struct arena *a, const struct named_flag *f, const char *between);
/* Add what `given` stands for to `*flags`; nil stands for nothing. False if `f` cannot be that. */
bool flag_read(const struct named_flag *f, const struct value *given, uint64_t *flags);
/* Get why the named flags in `params`, the body of `call`, do not go together; NULL if they do. */
const char *flags_conflict(struct arena *a, const char *call, const struct value *params);

#endif
