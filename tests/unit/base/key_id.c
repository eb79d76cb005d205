#include "base/key_id.h"

#include <criterion/criterion.h>

Test(key_id, its_text_is_read_back)
{
    struct key_id key = {{0x01, 0xab, [KEY_ID_BYTES - 1] = 0xf0}}, read;

    cr_assert_str_eq(key_id_format_short(&key).text, "sha256:01ab000000000000");
    cr_assert(key_id_parse(key_id_text(&key).text, &read));
    cr_assert(key_id_equal(&key, &read));
    cr_assert_not(key_id_is_none(&read));
}

Test(key_id, other_texts_are_refused)
{
    struct key_id key = {0};
    struct key_id_text wrong = key_id_text(&key);

    wrong.text[20] = 'g';
    cr_assert_not(key_id_parse(wrong.text, &key));
    cr_assert_not(key_id_parse(key_id_format_short(&key).text, &key));
    cr_assert_not(key_id_parse("", &key));
}
