#include "base/secret.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

/* Strike two secrets out of `text`. The result lives until the next call. */
static const char *struck(const char *text, const char *one, const char *other)
{
    static char copy[200];
    bool marked[sizeof copy] = {0};
    struct secret_marks m = {.text = text, .len = strlen(text), .marked = marked};
    struct bytes out = BYTES_INIT;

    secret_mark(&m, one, strlen(one));
    secret_mark(&m, other, strlen(other));
    secret_strike_marked(&m, 0, m.len, &out);
    snprintf(copy, sizeof copy, "%.*s", (int)out.len, (const char *)out.data);
    bytes_release(&out);
    return copy;
}

Test(secret, the_mask_does_not_tell_the_length)
{
    cr_assert_str_eq(struck("a open b", "open", ""), "a ******** b");
    cr_assert_str_eq(struck("a open-sesame-now b", "open-sesame-now", ""), "a ******** b");
}

Test(secret, nothing_is_left_of_two_that_overlap)
{
    cr_assert_str_eq(struck("<abcdefg>", "abcd", "cdefg"), "<********>");
    cr_assert_str_eq(struck("<ababab>", "abab", ""), "<********>");
}

Test(secret, each_line_of_a_key_is_struck_alone)
{
    cr_assert_str_eq(struck("bad: second", "first\r\n  second \n", ""), "bad: ********");
}

Test(secret, a_long_line_is_found_in_pieces)
{
    char line[151] = "", text[160];

    for (unsigned i = 0; i < 50; i++)
        snprintf(line + (size_t)3 * i, 4, "%03u", i);
    snprintf(text, sizeof text, "<%s>", line);
    cr_assert_str_eq(struck(text, line, ""), "<********>");
    text[1 + 2 * SECRET_PIECE_BYTES_MAX] = '\0';
    cr_assert_str_eq(struck(text, line, ""), "<********");
}

Test(secret, its_escaped_forms_are_struck)
{
    static const char *const forms[] = {
        "a\\\"b'c/d@", "a\\\"b'c\\/d@",    "a\"b\\'c/d@",    "a\"b'\\''c/d@",
        "a\"b''c/d@",  "a%22b%27c%2Fd%40", "a%22b%27c/d%40", "a%22b'c%2Fd%40",
    };

    for (size_t i = 0; i < sizeof forms / sizeof forms[0]; i++)
        cr_assert_str_eq(struck(forms[i], "a\"b'c/d@\n", ""), SECRET_MASK, "%s", forms[i]);
}

Test(secret, a_long_one_is_not_escaped)
{
    char quotes[SECRET_ESCAPED_BYTES_MAX + 2] = "", text[SECRET_PIECE_BYTES_MAX + 1] = "";

    for (size_t i = 0; i < SECRET_PIECE_BYTES_MAX; i++)
        text[i] = "%27"[i % 3];
    memset(quotes, '\'', SECRET_ESCAPED_BYTES_MAX + 1);
    cr_assert_str_eq(struck(text, quotes + 1, ""), SECRET_MASK);
    cr_assert_str_eq(struck(text, quotes, ""), text);
}

Test(secret, a_very_short_one_is_left)
{
    cr_assert_str_eq(struck("status 1", "1", "tat"), "status 1");
}

Test(secret, only_an_absolute_path_names_a_file)
{
    cr_assert_str_eq(secret_path("file:/etc/x"), "/etc/x");
    cr_assert_null(secret_path("file:x"));
    cr_assert_null(secret_path("file:"));
    cr_assert_null(secret_path("file:///etc/x"));
    cr_assert_null(secret_path("/etc/x"));
}

Test(secret, a_name_stays_within_its_folder)
{
    cr_assert(secret_name_is_valid("db.key=x/y", 6));
    cr_assert_not(secret_name_is_valid("..", 2));
    cr_assert_not(secret_name_is_valid("a/b", 3));
    cr_assert_not(secret_name_is_valid("", 0));
}
