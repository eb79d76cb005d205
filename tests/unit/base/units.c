#include "base/format/units.h"

#include <criterion/criterion.h>

static const struct measure_word actions[] = {{"none", 0}, {"failover", 2}, {NULL, 0}};
static const struct measure_word no_period[] = {{"never", UINT32_MAX}, {NULL, 0}};
static const struct measure plain = {UNIT_NONE, NULL}, choice = {UNIT_NONE, actions},
                            ms = {UNIT_MS, no_period}, hours = {UNIT_H, NULL};

static void expect_read(const struct measure *m, const char *text, int64_t number)
{
    int64_t n = -7;

    cr_expect(measure_parse_value(m, text, &n) && n == number, "%s: %lld", text, (long long)n);
}

static void expect_none(const struct measure *m, const char *text)
{
    int64_t n;

    cr_expect_not(measure_parse_value(m, text, &n), "%s", text);
}

Test(units, words_and_times_are_numbers)
{
    expect_read(&choice, "failover", 2);
    expect_read(&choice, "FailOver", 2);
    expect_read(&choice, "2", 2);
    expect_read(&ms, "never", UINT32_MAX);
    expect_read(&ms, "30s", 30000);
    expect_read(&ms, "3min", 180000);
    expect_read(&ms, "3 min", 180000);
    expect_read(&ms, "500ms", 500);
    expect_read(&ms, "250", 250);
    expect_read(&ms, "0.5s", 500);
    expect_read(&ms, "1.25 min", 75000);
    expect_read(&ms, "3000.0", 3000);
    expect_read(&hours, "2d", 48);
    expect_read(&hours, "-120m", -2);
}

Test(units, what_makes_no_sense_is_none)
{
    expect_none(&choice, "fail");
    expect_none(&choice, "");
    expect_none(&choice, "2s");
    expect_none(&plain, "30s");
    expect_none(&ms, "s");
    expect_none(&ms, "3 parsecs");
    expect_none(&ms, "1.5");
    expect_none(&ms, "0.0005s");
    expect_none(&ms, "3.000");
    expect_none(&ms, "1.s");
    expect_none(&ms, "0.00000000000000000000001d");
    expect_none(&ms, "--3s");
    expect_none(&ms, "4294968s");
    expect_none(&ms, "99999999999999999999999d");
    expect_none(&hours, "90min");
}

Test(units, what_is_told_can_be_read_again)
{
    static const struct {
        const struct measure *m;
        int64_t number;
        const char *text;
    } told[] = {{&choice, 2, "2 (failover)"},
                {&choice, 1, "1"},
                {&ms, 180000, "180000 ms (3 min)"},
                {&ms, 1500, "1500 ms"},
                {&ms, 0, "0 ms"},
                {&ms, UINT32_MAX, "4294967295 (never)"},
                {&hours, 6, "6 h"},
                {&hours, -48, "-48 h (-2 d)"},
                {&plain, 4, "4"}};
    struct arena a = {0};

    for (size_t i = 0; i < sizeof told / sizeof told[0]; i++) {
        cr_expect_str_eq(measure_format_value(&a, told[i].m, told[i].number), told[i].text);
        expect_read(told[i].m, told[i].text, told[i].number);
    }
    expect_none(&choice, "0 (failover)");
    expect_none(&ms, "180000 ms (3 h)");
    expect_none(&ms, "180000 ms (");
    arena_release(&a);
}

Test(units, says_what_it_wants)
{
    struct arena a = {0};

    cr_expect_str_eq(measure_describe_syntax(&a, &choice), "none, failover, or a number");
    cr_expect_str_eq(measure_describe_syntax(&a, &hours),
                     "a whole number of h, or a time such as 6h");
    cr_expect_str_eq(measure_describe_syntax(&a, &plain), "a number");
    arena_release(&a);
}
