#include "base/format/escapes.h"

#include <criterion/criterion.h>
#include <stdio.h>

Test(escapes, sequences_go_and_the_text_stays)
{
    static const char *const cases[][2] = {
        {"\033[1;38:5:196mré\033[m\033[K [32m", "ré [32m"},
        {"a\033(B\033[m\017\033[?25lb", "ab"},
        {"\033]8;;file:///x\033\\link\033]8;;\a.", "link."},
        {"\033]0;open\nnext\a", "0;open\nnext\a"},
        {"a\033[3\nb\033[", "a\nb"},
        {"\033é\033", "é"},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char text[64];
        int len = snprintf(text, sizeof text, "%s", cases[i][0]);

        text[escapes_strip(text, (size_t)len)] = '\0';
        cr_expect_str_eq(text, cases[i][1]);
    }
}
