/* `holdfast registry`: what it asks for. tests/system/cluster/test_registry.py has what it shows.
 */
#include <criterion/criterion.h>
#include <string.h>

#include "clients/cli/cli.h"
#include "net/msgpack.h"
#include "tests/unit/cli/fake.h"

static void check_data(const char *value, const char *option, uint64_t type, const char *data,
                       size_t len)
{
    struct fake *f = fake_start(NULL, NULL);
    struct run r = RUN(f, "registry", "set", "A\\B", "n", value, option);
    const struct bytes *seen = fake_seen(f, "registry.write", 0);
    const struct value *params;
    struct arena a = {0};

    cr_assert_not_null(seen, "%s", r.err);
    cr_assert_eq(msgpack_read(seen->data, seen->len, &a, &params), 0);
    const struct value *step = &value_get_array(params, "steps")->items[0];
    cr_assert(value_is_str(value_get(step, "key"), "A\\B"));
    cr_assert_eq(value_number(step, "type"), type);
    cr_assert_eq(value_get(step, "data")->len, len);
    cr_assert_eq(memcmp(value_get(step, "data")->bin, data, len), 0);
    arena_release(&a);
    run_release(&r);
    fake_stop(f);
}

Test(registry, values_are_encoded_as_on_windows)
{
    check_data("1\xc3\xa4", NULL, 1, "1\0\xe4\0\0\0", 6);
    check_data("0258", "--dword", 4, "\2\1\0\0", 4);
    check_data("0x100000000", "--qword", 11, "\0\0\0\0\1\0\0\0", 8);
}

Test(registry, wrong_lines_reach_no_node)
{
    static const char *const lines[][8] = {
        {"registry", "set", "k", "n"},
        {"registry", "set", "k", "n", "4294967296", "--dword"},
        {"registry", "set", "k", "n", "18446744073709551616", "--qword"},
        {"registry", "set", "k", "n", "1x", "--qword"},
        {"registry", "set", "k", "n", "1", "--qword", "--dword"},
        {"registry", "set", "k", "n", "\xff"},
        {"registry", "get", "k", "n"},
        {"registry", "delete"},
        {"registry", "delete", ""},
    };
    struct fake *f = fake_start(NULL, NULL);

    for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++) {
        struct run r = run_words(f, lines[i]);

        cr_assert_eq(r.status, CLI_USAGE, "line %zu: %s", i, r.err);
        run_release(&r);
    }
    cr_assert_eq(fake_connections(f), 0);
    fake_stop(f);
}
