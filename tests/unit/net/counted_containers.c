/* A container that the sink counts has the bytes of one whose size was announced. */
#include <criterion/criterion.h>

#include "base/format/json.h"
#include "net/msgpack.h"

/* Write a map of `size` pairs and an array of `size` items, with nested containers. */
static void write_tree(struct sink *s, uint32_t size, bool counted)
{
    sink_array(s, 2);
    counted ? sink_map_begin(s) : sink_map(s, size);
    for (uint32_t i = 0; i < size; i++) {
        sink_kv_map(s, "announced", 2);
        sink_kv_str(s, "text", "more than the thirty-one bytes of a short string");
        counted ? sink_kv_array_begin(s, "inner") : sink_kv_array(s, "inner", i % 18);
        for (uint32_t item = 0; item < i % 18; item++)
            sink_int(s, 3 - (int64_t)item);
        if (counted)
            sink_end(s);
    }
    if (counted)
        sink_end(s);
    counted ? sink_array_begin(s) : sink_array(s, size);
    for (uint32_t i = 0; i < size; i++)
        sink_map(s, 0);
    if (counted)
        sink_end(s);
}

static void expect_equal_and_release(struct bytes out[2], uint32_t size)
{
    cr_assert_eq(out[0].len, out[1].len, "size %u", size);
    cr_assert_arr_eq(out[0].data, out[1].data, out[0].len, "size %u", size);
    bytes_release(&out[0]);
    bytes_release(&out[1]);
}

Test(counted_containers, msgpack_is_equal_at_each_width_of_the_header)
{
    static const uint32_t sizes[] = {0, 1, 15, 16, 65535, 65536};

    for (size_t i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
        struct bytes out[2] = {BYTES_INIT, BYTES_INIT};
        struct msgpack_sink m;

        for (int counted = 0; counted < 2; counted++) {
            msgpack_sink_init(&m, &out[counted]);
            write_tree(&m.sink, sizes[i], counted);
            cr_assert_eq(m.values, 1);
        }
        expect_equal_and_release(out, sizes[i]);
    }
}

Test(counted_containers, json_is_equal_in_each_style)
{
    for (enum json_style style = JSON_STYLE_WIRE; style <= JSON_STYLE_INDENTED; style++) {
        for (uint32_t size = 0; size < 4; size++) {
            struct bytes out[2] = {BYTES_INIT, BYTES_INIT};
            struct json_sink j;

            for (int counted = 0; counted < 2; counted++) {
                json_sink_init(&j, &out[counted]);
                j.style = style;
                write_tree(&j.sink, size, counted);
            }
            expect_equal_and_release(out, size);
        }
    }
}

Test(counted_containers, an_encoded_object_counts_as_one_item)
{
    struct bytes out = BYTES_INIT;
    struct msgpack_sink m;

    msgpack_sink_init(&m, &out);
    sink_array_begin(&m.sink);
    msgpack_sink_encoded(&m, "\x92\x01\x02", 3);
    sink_end(&m.sink);
    cr_assert_eq(out.len, 4);
    cr_assert_arr_eq(out.data, "\x91\x92\x01\x02", 4);
    cr_assert(msgpack_is_one_object(out.data, 4));
    cr_assert_not(msgpack_is_one_object(out.data, 3));
    cr_assert_not(msgpack_is_one_object(out.data + 2, 2));
    bytes_release(&out);
}
