/* clients/common/request.h. The tests of both clients cover request_attempt(), with fake nodes. */
#include "clients/common/request.h"

#include <criterion/criterion.h>

Test(request, fields_and_encoded_parameters_make_one_map)
{
    struct call_params params = {0};
    struct bytes out = BYTES_INIT;
    struct arena a = {0};
    const struct value *map;

    sink_uint(params_add(&params, "seq"), UINT64_MAX);
    params_write(STALE_READ, &params, &out);
    cr_assert_eq(msgpack_read(out.data, out.len, &a, &map), 0);
    cr_expect(map->len == 2 && value_is_true(map, "stale"));
    cr_expect_eq(value_number(map, "seq"), UINT64_MAX);
    params_release(&params);
    bytes_release(&out);
    arena_release(&a);
}

Test(request, pages_and_whole_lists_are_joined)
{
    const struct value *db = TREE_OF(TREE_PAIR("name", tree_text("db")));
    const struct value items = {.type = VALUE_ARRAY, .len = 1, .items = db};
    const struct value *page =
        TREE_OF(TREE_PAIR("items", items), TREE_PAIR("next", tree_text("db")));
    struct value list = TREE_ARRAY;
    struct arena a = {0};
    const char *after = request_append_page(&a, &list, page);

    cr_expect_str_eq(after, "db");
    cr_expect_null(request_append_page(&a, &list, &items));
    cr_expect_eq(list.len, 2);
    cr_expect_eq(tree_find_named(&list, "DB"), &list.items[0]);
    arena_release(&a);
}
