#include "net/message.h"

#include <criterion/criterion.h>

Test(message, a_map_counts_its_pairs_and_is_finished_once)
{
    struct message m;
    struct sink *s = message_begin_map(&m);

    sink_kv_uint(s, "a", 1);
    sink_kv_bool(s, "b", true);
    cr_assert_eq(message_bytes(&m)->len, 7);
    struct bytes bytes = message_take_bytes(&m);

    cr_assert_arr_eq(bytes.data, "\x82\xa1\x61\x01\xa1\x62\xc3", 7);
    cr_assert_null(m.bytes.data);
    bytes_release(&bytes);
}

Test(message, an_empty_message_has_no_value)
{
    struct arena a = {0};
    struct message m;

    message_begin(&m);
    cr_assert_null(message_to_value(&m, &a));
    arena_release(&a);
}

Test(message, a_copy_of_its_value_outlives_the_original)
{
    struct arena first = {0}, second = {0};
    struct message m;
    struct sink *s = message_begin_map(&m);
    uint64_t digits = 0;

    sink_kv_str(s, "name", "web");
    sink_kv_bin(s, "empty", NULL, 0);
    sink_kv_array_begin(s, "items");
    for (uint64_t n = 1; n <= 3; n++)
        sink_uint(s, n);
    sink_end(s);
    const struct value *original = message_to_value(&m, &first);
    const struct value *v = value_copy(&second, original);

    cr_assert_neq(value_text(v, "name"), value_text(original, "name"));
    arena_release(&first);
    VALUE_EACH (item, value_get(v, "items"))
        digits = 10 * digits + item->uint;
    VALUE_EACH (item, value_get(v, "name"))
        digits = 0;
    VALUE_EACH (item, value_get(v, "absent"))
        digits = 0;
    cr_assert_eq(digits, 123);
    cr_assert_str_eq(value_text(v, "name"), "web");
    cr_assert_str_eq(value_text(v, "items"), "");
    cr_assert_eq(value_get(v, "empty")->type, VALUE_BIN);
    arena_release(&second);
}
