#include "base/secret.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

/* Strike two secrets out of `text`. The result lives until the next call. */
static const char *struck(const char *text, const char *one, const char *other)
{
    static char copy[200];
    bool marked[sizeof copy] = {0};
    struct secret_marks m = {copy, strlen(text), marked};

    snprintf(copy, sizeof copy, "%s", text);
    secret_mark(&m, one, strlen(one));
    secret_mark(&m, other, strlen(other));
    copy[secret_strike_marked(&m)] = '\0';
    return copy;
}

Test(secret, a_long_one_does_not_tell_its_length)
{
    cr_assert_str_eq(struck("a open-sesame-now b", "open-sesame-now", ""), "a ******** b");
}

Test(secret, nothing_is_left_of_two_that_overlap)
{
    cr_assert_str_eq(struck("<abcdefg>", "abcd", "cdefg"), "<*******>");
    cr_assert_str_eq(struck("<ababab>", "abab", ""), "<******>");
}

Test(secret, each_line_of_a_key_is_struck_alone)
{
    cr_assert_str_eq(struck("bad: second", "first\r\n  second \n", ""), "bad: ******");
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
