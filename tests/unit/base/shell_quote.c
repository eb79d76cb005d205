#include "base/format/shell_quote.h"

#include <criterion/criterion.h>
#include <string.h>

Test(shell_quote, has_marks_only_where_it_needs_them)
{
    const char *const cases[][2] = {
        {"subject:CN=ops,O=Example", "subject:CN=ops,O=Example"},
        {"", "''"},
        {"a b", "'a b'"},
        {"$(id)", "'$(id)'"},
        {"O'Neil", "'O'\\''Neil'"},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct shell_word w = shell_word(cases[i][0]);

        cr_assert_str_eq(w.text, cases[i][1]);
    }
}

Test(shell_quote, is_never_cut)
{
    char name[SHELL_WORD_BYTES_MAX + 1] = "";
    struct shell_word w;

    memset(name, 'x', SHELL_WORD_BYTES_MAX);
    w = shell_word(name);
    cr_assert_str_eq(w.text, name);
    name[0] = ' ';
    name[SHELL_WORD_BYTES_MAX - 1] = '\0';
    w = shell_word(name);
    cr_assert_str_eq(w.text, "NAME");
}

Test(shell_quote, no_name_is_taken_for_an_option)
{
    const struct shell_words got[] = {
        shell_operand("-a b"),
        shell_operands("a", "-b"),
        shell_operand_with("a", "--to", "n 1"),
        shell_operand_with("-a", "--force", NULL),
        shell_path("-a b"),
    };
    const char *const expected[] = {"-- '-a b'", "-- a -b", "a --to 'n 1'", "--force -- -a",
                                    "./'-a b'"};

    for (size_t i = 0; i < sizeof got / sizeof got[0]; i++)
        cr_expect_str_eq(got[i].text, expected[i]);
}
