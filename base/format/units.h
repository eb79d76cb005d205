/* Parses and formats numeric settings: durations with a unit, and named values. Tables of
 * properties keep a struct measure beside each number, and texts that people type or read are
 * converted here. Stored settings are numbers only. Any thread. */
#ifndef HOLDFAST_BASE_FORMAT_UNITS_H
#define HOLDFAST_BASE_FORMAT_UNITS_H

#include "base/value.h"

enum measure_unit { UNIT_NONE, UNIT_MS, UNIT_S, UNIT_MIN, UNIT_H };

struct measure_word {
    const char *word; /* A value's name, in any letter case; NULL ends the list. */
    uint32_t number;
};

struct measure {
    enum measure_unit unit;           /* The unit of a number that is given without one. */
    const struct measure_word *words; /* Named values, such as "never"; NULL: none. */
};

/* The named values of a boolean setting: "off" and "on". */
extern const struct measure_word measure_switch[];

/* Get "ms", "s", "min" or "h"; "" for UNIT_NONE. */
const char *measure_unit_name(enum measure_unit unit);
/* Get the milliseconds of the unit called `name`, such as "min"; 0 if there is no such unit. */
uint32_t measure_unit_ms(const char *name);
/* Get the name of the setting's value `number`, such as "never"; NULL if it has none. */
const char *measure_get_value_name(const struct measure *m, uint32_t number);
/* Return whether a setting with the maximum `max` accepts -1 for UINT32_MAX, as on Windows. It does
 * if UINT32_MAX has a name such as "never", or is a count that means "unlimited". */
bool setting_accepts_minus_one(const struct measure *m, uint32_t max);

/* Read the number that `text` stands for: a word, a time (500ms, 0.5s, 3min, 2h, 1d, also with a
 * minus), a plain number, or what measure_format_value() writes. False if it is none of these, or
 * no whole number of the unit of `m`. */
bool measure_parse_value(const struct measure *m, const char *text, int64_t *ret);
/* Describe what measure_parse_value() accepts: "none, restart, failover, or a number", "a whole
 * number of ms, or a time such as 30s". */
const char *measure_describe_syntax(struct arena *a, const struct measure *m);

/* Get the text for `number`: "2 (failover)", "180000 ms (3 min)", "4". The number comes
 * first, as it is stored. */
const char *measure_format_value(struct arena *a, const struct measure *m, int64_t number);
/* Join the names of a setting's named values with `between`; "" if there are none. */
const char *measure_join_value_names(struct arena *a, const struct measure *m, const char *between);

#endif
