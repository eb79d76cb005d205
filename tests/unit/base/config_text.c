#include "base/format/config_text.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

Test(config_text, a_value_ends_where_a_comment_begins)
{
    static const struct {
        const char *text, *value;
    } cases[] = {
        {"prod", "prod"},
        {"prod # test", "prod"},
        {"prod\t;test", "prod"},
        {"a#b;c", "a#b;c"},
        {"disk #2", "disk #2"},
        {"disk #2 # two", "disk #2"},
        {"# none", ""},
        {"#1", "#1"},
        {"", ""},
        {"\"a # b\"", "a # b"},
        {"\"a\" # b", "a"},
        {"'a'", "a"},
        {"\"a\" and \"b\"", "\"a\" and \"b\""},
        {"o'brien", "o'brien"},
        {"\"", "\""},
        {"\u201Ca\u201D", "a"},
        {" \u00A0 a\u00A0 ", "a"},
        {"a\u00A0b", "a\u00A0b"},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char text[64];
        snprintf(text, sizeof text, "%s", cases[i].text);
        cr_assert_str_eq(config_text_value(text), cases[i].value, "%s", cases[i].text);
    }
}

Test(config_text, clusters_are_compared_by_what_is_meant)
{
    cr_assert(config_text_equal("\"prod\"", "prod # ours"));
    cr_assert_not(config_text_equal("prod #1", "prod #2"));
    cr_assert_not(config_text_equal("prod", "Prod"));
}

Test(config_text, peers_go_on_in_indented_lines_and_keys_do_not)
{
    cr_assert(config_line_lists_peer("  n1=h:1 n2=h:2"));
    cr_assert(config_line_lists_peer("\tprofile=h:1/standby"));
    cr_assert_not(config_line_lists_peer("  profile = fast"));
    cr_assert_not(config_line_lists_peer("  profile=fast"));
    cr_assert_not(config_line_lists_peer("  name: a=b"));
    cr_assert_not(config_line_lists_peer("  #n1=h:1"));
    cr_assert_not(config_line_lists_peer("  [x]"));
}
