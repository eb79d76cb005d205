#include "base/format/json.h"

#include <criterion/criterion.h>
#include <math.h>

static struct arena arena;

static void release(void)
{
    arena_release(&arena);
}

TestSuite(json, .fini = release);

static const char *written(const struct value *v)
{
    struct bytes out = BYTES_INIT;

    json_write(&out, v);
    const char *text = arena_strndup(&arena, (const char *)out.data, out.len);
    bytes_release(&out);
    return text;
}

/* Get `text` as it is written after it was read, or why it cannot be read. */
static const char *again(const char *text)
{
    const struct value *v;
    const char *why;

    return json_read(text, strlen(text), &arena, &v, &why) == 0 ? written(v) : why;
}

/* Get `count` times `open`, then `middle`, then `count` times `close`. */
static const char *repeated(const char *open, const char *middle, const char *close, size_t count)
{
    struct bytes b = BYTES_INIT;

    for (size_t i = 0; i <= 2 * count; i++)
        bytes_printf(&b, "%s", i < count ? open : i == count ? middle : close);
    const char *text = arena_strndup(&arena, (const char *)b.data, b.len);
    bytes_release(&b);
    return text;
}

Test(json, what_is_read_is_written_with_the_same_meaning)
{
    static const char *const cases[][2] = {
        {" { \"a\" : [ 1 , -2 , { } , [ ] ] ,\n\"b\":null } ", "{\"a\":[1,-2,{},[]],\"b\":null}"},
        {"[[[true]],false]", "[[[true]],false]"},
        {"[0,-0,0.1,1e2,-1.5E-3]", "[0,0,0.1,100,-0.0015]"},
        {"[9223372036854775807,-9223372036854775808]",
         "[9223372036854775807,-9223372036854775808]"},
        {"18446744073709551615", "\"18446744073709551615\""},
        {"\"\\u00e4\\ud83d\\ude00\\/\\\\\\\"\\n\\t\\u0000\"", "\"ä😀/\\\\\\\"\\n\\u0009\\u0000\""},
        {"\"\"", "\"\""},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
        cr_expect_str_eq(again(cases[i][0]), cases[i][1]);
}

Test(json, a_fault_is_told_with_its_position)
{
    static const char *const cases[][2] = {
        {"", "unexpected end of input, at byte 0"},
        {"{\"a\":\"b", "unexpected end of input, at byte 7"},
        {"[1,]", "a value is expected, at byte 3"},
        {"[1 2]", "a comma or a closing bracket is expected, at byte 3"},
        {"{a:1}", "a key in quotation marks is expected, at byte 1"},
        {"{\"a\" 1}", "a colon is expected, at byte 5"},
        {"01", "unexpected data after the value, at byte 1"},
        {"1.e3", "a digit is expected, at byte 2"},
        {"18446744073709551616", "a number is out of range, at byte 0"},
        {"1e999", "a number is out of range, at byte 0"},
        {"\"\\x\"", "invalid escape sequence, at byte 2"},
        {"\"\\ud83d\"", "unpaired UTF-16 surrogate, at byte 7"},
        {"\"\xC0\x80\"", "a string has a control character, or is not UTF-8, at byte 1"},
        {"\"\n\"", "a string has a control character, or is not UTF-8, at byte 1"},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
        cr_expect_str_eq(again(cases[i][0]), cases[i][1]);
}

Test(json, depth_and_values_are_read_up_to_their_limits)
{
    const char *deep = repeated("[", "", "]", JSON_READ_DEPTH_MAX);
    const char *items = repeated("0,", "0", "", JSON_READ_VALUES_MAX - 2);
    const char *many = arena_printf(&arena, "[%s]", items);

    cr_expect_str_eq(again(deep), deep);
    cr_expect(strstr(again(arena_printf(&arena, "[%s]", deep)), "nested too deep"));
    cr_expect(strcmp(again(many), many) == 0);
    cr_expect(strstr(again(arena_printf(&arena, "[0,%s]", items)), "too many values"));
}

Test(json, what_json_has_no_form_for_is_still_written_as_json)
{
    const struct value_pair pairs[] = {
        {{.type = VALUE_UINT, .uint = 7}, {.type = VALUE_STR, .len = 4, .str = "a\xFF\xC3z"}},
        {{.type = VALUE_NIL}, {.type = VALUE_BIN, .len = 2, .bin = (const uint8_t *)"\x01\xAB"}},
        {{.type = VALUE_INT, .integer = -1}, {.type = VALUE_REAL, .real = NAN}},
    };

    cr_expect_str_eq(written(&(struct value){.type = VALUE_MAP, .len = 3, .pairs = pairs}),
                     "{\"7\":\"a\\ufffd\\ufffdz\",\"null\":\"01ab\",\"-1\":null}");
}
