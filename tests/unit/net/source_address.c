#include "net/source_address.h"

#include <criterion/criterion.h>

/* What /etc/hosts says of real names differs between machines: tests/machines has some. */
static struct address address(const char *text)
{
    struct address a;

    cr_assert_eq(address_parse(text, 7400, &a), 0);
    return a;
}

Test(source_address, towards_this_machine_it_is_loopback)
{
    struct address to = address("127.0.0.1"), own;

    cr_assert(source_address_find(&to, 1000, &own));
    cr_assert_str_eq(own.host, "127.0.0.1");
    cr_assert_eq(own.port, 0);
}

Test(source_address, only_a_name_can_be_the_own_one)
{
    static const char *const others[] = {"localhost", "127.0.1.1", "[::1]:1", "192.0.2.1"};

    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        struct address a = address(others[i]);
        cr_assert_not(name_resolves_only_to_loopback(&a, 5000), "%s", others[i]);
    }
}
