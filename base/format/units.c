#include "base/format/units.h"

#include <assert.h>
#include <inttypes.h>

#include "base/array.h"
#include "base/text.h"

/* The parser stops at this number, so that converting its unit cannot overflow. */
#define AMOUNT_MAX (UINT64_C(1) << 33)

const struct measure_word measure_switch[] = {{"off", 0}, {"on", 1}, {NULL, 0}};

/* Units of time, smallest first, in the order of enum measure_unit. */
static const struct scale {
    const char *name;
    uint32_t ms;
} scales[] = {{"ms", 1}, {"s", 1000}, {"min", 60000}, {"h", 3600000}, {"d", 86400000}};

static const struct scale *get_time_unit(enum measure_unit unit)
{
    assert(unit >= UNIT_MS && unit <= UNIT_H);
    return &scales[unit - UNIT_MS];
}

static const struct scale *find_time_unit_by_name(const char *name)
{
    if (name_equal(name, "m")) /* As in `replay --at -10m`. */
        name = "min";
    for (size_t i = 0; i < COUNT(scales); i++)
        if (name_equal(scales[i].name, name))
            return &scales[i];
    return NULL;
}

const char *measure_unit_name(enum measure_unit unit)
{
    return unit == UNIT_NONE ? "" : get_time_unit(unit)->name;
}

uint32_t measure_unit_ms(const char *name)
{
    const struct scale *scale = find_time_unit_by_name(name);

    return scale != NULL ? scale->ms : 0;
}

const char *measure_get_value_name(const struct measure *m, uint32_t number)
{
    for (const struct measure_word *w = m->words; w != NULL && w->word != NULL; w++)
        if (w->number == number)
            return w->word;
    return NULL;
}

bool setting_accepts_minus_one(const struct measure *m, uint32_t max)
{
    return measure_get_value_name(m, UINT32_MAX) != NULL ||
           (m->unit == UNIT_NONE && max == UINT32_MAX);
}

static bool parse_named_value(const struct measure *m, const char *text, int64_t *ret)
{
    for (const struct measure_word *w = m->words; w != NULL && w->word != NULL; w++) {
        if (name_equal(w->word, text)) {
            *ret = w->number;
            return true;
        }
    }
    return false;
}

/* Read a number with an optional unit, such as "-3 min", and convert it to the unit of `m`. */
static bool parse_number_with_unit(const struct measure *m, const char *text, int64_t *ret)
{
    bool negative = *text == '-';
    const char *s = text + negative;
    const struct scale *given;
    uint64_t amount = 0, divisor = 1;

    if (*s < '0' || *s > '9')
        return false;
    for (; *s >= '0' && *s <= '9' && amount < AMOUNT_MAX; s++)
        amount = 10 * amount + (uint64_t)(*s - '0');
    if (s[0] == '.' && s[1] >= '0' && s[1] <= '9')
        for (s++; *s >= '0' && *s <= '9' && amount < AMOUNT_MAX && divisor < AMOUNT_MAX; s++) {
            amount = 10 * amount + (uint64_t)(*s - '0');
            divisor *= 10;
        }
    /* Refuse a number such as 3.000 as ambiguous: in many countries it means three thousand. */
    if (divisor == 1000 && amount > 0 && amount % divisor == 0)
        return false;
    s += strspn(s, " ");
    if (*s != '\0') {
        given = m->unit != UNIT_NONE ? find_time_unit_by_name(s) : NULL;
        if (given == NULL)
            return false;
        amount *= given->ms;
        divisor *= get_time_unit(m->unit)->ms;
    }
    if (amount % divisor != 0)
        return false;
    amount /= divisor;
    *ret = negative ? -(int64_t)amount : (int64_t)amount;
    return amount <= UINT32_MAX;
}

static bool parse_name_or_number(const struct measure *m, const char *text, int64_t *ret)
{
    return parse_named_value(m, text, ret) || parse_number_with_unit(m, text, ret);
}

bool measure_parse_value(const struct measure *m, const char *text, int64_t *ret)
{
    const char *bracket = strstr(text, " (");
    size_t len = strlen(text);
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    int64_t inside;

    if (bracket == NULL || text[len - 1] != ')')
        return parse_name_or_number(m, text, ret);
    /* In a text such as "2 (failover)", both parts must mean the same number. */
    return parse_name_or_number(m, arena_strndup(&a, text, (size_t)(bracket - text)), ret) &&
           parse_name_or_number(
               m, arena_strndup(&a, bracket + 2, len - (size_t)(bracket - text) - 3), &inside) &&
           inside == *ret;
}

const char *measure_join_value_names(struct arena *a, const struct measure *m, const char *between)
{
    const char *text = "";

    for (const struct measure_word *w = m->words; w != NULL && w->word != NULL; w++)
        text = arena_printf(a, "%s%s%s", text, w == m->words ? "" : between, w->word);
    return text;
}

const char *measure_describe_syntax(struct arena *a, const struct measure *m)
{
    static const char *const examples[] = {
        [UNIT_MS] = "30s", [UNIT_S] = "5min", [UNIT_MIN] = "2h", [UNIT_H] = "6h"};
    const char *words = measure_join_value_names(a, m, ", ");
    const char *others = m->unit == UNIT_NONE
                             ? "a number"
                             : arena_printf(a, "a whole number of %s, or a time such as %s",
                                            measure_unit_name(m->unit), examples[m->unit]);

    return words[0] == '\0' ? others : arena_printf(a, "%s, or %s", words, others);
}

/* Get `number` as a whole number of the largest possible unit, such as "3 min" for 180000 ms.
 * Returns NULL if that unit is the unit of `m`. */
static const char *format_in_larger_unit(struct arena *a, const struct measure *m, int64_t number)
{
    const struct scale *own = get_time_unit(m->unit), *best = own;
    int64_t ms = number * own->ms;

    for (const struct scale *s = own; s < scales + COUNT(scales); s++)
        if (ms % s->ms == 0)
            best = s;
    if (number == 0 || best == own)
        return NULL;
    return arena_printf(a, "%" PRId64 " %s", ms / best->ms, best->name);
}

const char *measure_format_value(struct arena *a, const struct measure *m, int64_t number)
{
    const char *word = number >= 0 ? measure_get_value_name(m, (uint32_t)number) : NULL;
    const char *larger;

    if (word != NULL)
        return arena_printf(a, "%" PRId64 " (%s)", number, word);
    if (m->unit == UNIT_NONE)
        return arena_printf(a, "%" PRId64, number);
    larger = format_in_larger_unit(a, m, number);
    return larger == NULL
               ? arena_printf(a, "%" PRId64 " %s", number, measure_unit_name(m->unit))
               : arena_printf(a, "%" PRId64 " %s (%s)", number, measure_unit_name(m->unit), larger);
}
