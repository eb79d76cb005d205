#include "net/auth/join_token.h"

#include <criterion/criterion.h>
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"

static char *some_token(struct token *ret)
{
    cr_assert_eq(join_token_generate(ret), 0);
    cr_assert_eq(address_list_parse("n1.example:7400,[fd00::2]:7401", 0, &ret->members), 0);
    return token_format(ret);
}

static void assert_read_as(const char *text, const struct token *t)
{
    struct token read;

    cr_assert(text_looks_like_join_token(text));
    cr_assert_null(token_parse(text, &read), "%s", text);
    cr_assert_arr_eq(read.secret, t->secret, sizeof t->secret);
    cr_assert_eq(read.members.count, 2);
    cr_assert_str_eq(read.members.items[1].host, "fd00::2");
}

Test(join_token, it_survives_line_breaks_quotes_and_capitals)
{
    struct token t;
    char *text = some_token(&t);
    char *mailed = xasprintf("  '%.20s\r\n    %.25s\\\n%s'\n", text, text + 20, text + 45);

    assert_read_as(text, &t);
    assert_read_as(mailed, &t);
    for (char *c = text; *c != '@'; c++)
        *c = (char)(*c == '0' ? 'O' : toupper(*c));
    assert_read_as(text, &t);
    free(mailed);
    free(text);
}

Test(join_token, each_wrong_character_of_the_secret_is_noticed)
{
    struct token t, read;
    char *text = some_token(&t);

    for (char *c = text + strlen("hf1-"); *c != '@'; c++) {
        char right = *c;

        *c = right == 'a' ? 'b' : 'a';
        cr_assert_not_null(strstr(token_parse(text, &read), "damaged"));
        *c = right;
    }
    free(text);
}

Test(join_token, what_is_cut_short_or_too_long_is_told)
{
    char *huge = xcalloc(1, TOKEN_TEXT_BYTES_MAX + 2);
    struct token t, read;
    char *text = some_token(&t);

    cr_assert_not_null(strstr(token_parse(text + 1, &read), "begins with"));
    strchr(text, '@')[1] = '\0';
    cr_assert_not_null(strstr(token_parse(text, &read), "HOST:PORT"));
    text[30] = '\0';
    cr_assert(text_looks_like_join_token(text));
    cr_assert_not_null(strstr(token_parse(text, &read), "truncated"));
    memset(huge, 'h', TOKEN_TEXT_BYTES_MAX + 1);
    cr_assert_not_null(strstr(token_parse(huge, &read), "too long"));
    free(huge);
    free(text);
}

Test(join_token, a_host_with_a_similar_name_is_no_token)
{
    cr_assert_not(text_looks_like_join_token("hf1-node2:7400"));
    cr_assert_not(text_looks_like_join_token("hf1-db.a-long-name-of-a-domain.example"));
}
