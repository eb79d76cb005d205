/* Parses node attributes and conditions on them. Needs no cluster state. */
#include <string.h>

#include "groupmgr/state/placement/attributes.h"

size_t attribute_name_length(const char *text)
{
    size_t len = 0;

    while ((unsigned char)text[len] > ' ' && strchr("=!<>,\x7f", text[len]) == NULL)
        len++;
    return len;
}

bool attribute_name_is_valid(const char *name)
{
    return name_is_valid(name) && name[attribute_name_length(name)] == '\0';
}

bool attribute_value_is_valid(const char *value)
{
    return value != NULL && strlen(value) <= ATTRIBUTE_VALUE_BYTES_MAX &&
           utf8_is_valid(value, strlen(value));
}

/* ---------------------------------------------------------------- numbers */

/* Floating point is avoided, since its parsing depends on the locale. */
struct decimal {
    int64_t whole, fraction; /* Both carry the sign; `fraction` is in units of 1e-18. */
};

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

static bool decimal_parse(const char *text, struct decimal *ret)
{
    int64_t sign = *text == '-' ? -1 : 1, whole = 0, fraction = 0;

    text += *text == '-' || *text == '+';
    if (name_equal(text, "INFINITY")) {
        *ret = (struct decimal){sign * ATTRIBUTE_INFINITY, 0};
        return true;
    }
    if (!is_digit(*text))
        return false;
    for (; is_digit(*text); text++) {
        if (whole > (INT64_MAX - (*text - '0')) / 10)
            return false;
        whole = 10 * whole + (*text - '0');
    }
    if (*text == '.' && is_digit(text[1]))
        for (int64_t unit = INT64_C(100000000000000000); is_digit(*++text); unit /= 10)
            fraction += unit * (*text - '0');
    *ret = (struct decimal){sign * whole, sign * fraction};
    return *text == '\0';
}

bool attribute_number(const char *text, int64_t *ret)
{
    struct decimal number;

    if (text == NULL || strchr(text, '.') != NULL || !decimal_parse(text, &number))
        return false;
    *ret = number.whole;
    return true;
}

/* ------------------------------------------------------------- conditions */

/* Results of a comparison, as bits. An operator is the mask of the results that it accepts. */
enum { LESS = 1, EQUAL = 2, GREATER = 4, UNORDERED = 8, UNEQUAL = LESS | GREATER | UNORDERED };

/* Parse the operator after a condition's attribute name (0: none), and find the operand. */
static unsigned operator_parse(const char *condition, const char **ret_operand)
{
    static const struct {
        const char *sign;
        unsigned accepts;
    } operators[] = {{"!=", UNEQUAL}, {"<=", LESS | EQUAL}, {">=", GREATER | EQUAL},
                     {"=", EQUAL},    {"<", LESS},          {">", GREATER}};
    const char *rest = condition + attribute_name_length(condition);

    for (size_t i = 0; i < sizeof operators / sizeof operators[0]; i++) {
        size_t len = strlen(operators[i].sign);

        if (strncmp(rest, operators[i].sign, len) == 0) {
            *ret_operand = rest + len;
            return operators[i].accepts;
        }
    }
    *ret_operand = rest;
    return 0;
}

bool attribute_condition_is_valid(const char *condition)
{
    const char *operand = NULL;
    size_t len = attribute_name_length(condition);
    unsigned accepts = operator_parse(condition, &operand);

    if (len == 0 || len > NAME_BYTES_MAX)
        return false;
    if (accepts == 0)
        return *operand == '\0';
    if (accepts != EQUAL && accepts != UNEQUAL)
        return decimal_parse(operand, &(struct decimal){0});
    /* Reject typos such as "a==1" or "a=>1": they would never be true, and so stop the group. */
    return strspn(operand, "=<> ") == 0 && attribute_value_is_valid(operand);
}

static unsigned compare_with_operand(const char *value, const char *operand)
{
    struct decimal a, b;

    if (value == NULL)
        return UNORDERED;
    if (!decimal_parse(value, &a) || !decimal_parse(operand, &b))
        return name_equal(value, operand) ? EQUAL : UNORDERED;
    if (a.whole != b.whole)
        return a.whole < b.whole ? LESS : GREATER;
    if (a.fraction != b.fraction)
        return a.fraction < b.fraction ? LESS : GREATER;
    return EQUAL;
}

bool attribute_condition_holds(const char *condition, const char *value)
{
    const char *operand = NULL;
    unsigned accepts = operator_parse(condition, &operand);

    return accepts == 0 ? value != NULL : (accepts & compare_with_operand(value, operand)) != 0;
}

bool attribute_condition_wants_less(const char *condition, const char *value)
{
    const char *operand = NULL;
    unsigned accepts = operator_parse(condition, &operand);
    unsigned result = compare_with_operand(value, operand);

    return (accepts & result) == 0 && ((result == EQUAL && (accepts & LESS) != 0) ||
                                       (result == GREATER && (accepts & (LESS | EQUAL)) != 0));
}
