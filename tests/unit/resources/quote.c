/* Quotes of private text: what readers get in their place, and how an operator gets them back. */
#include <criterion/criterion.h>
#include <string.h>

#include "resources/schema/quote.h"

static struct arena a;

static void release_arena(void)
{
    arena_release(&a);
}

TestSuite(quote, .fini = release_arena);

static const char *for_readers(const char *message)
{
    return message_replace_quotes(message, "X", &a);
}

Test(quote, a_service_cannot_end_its_quote_early)
{
    const char *said = quote_private("one\x03 two\x02\nthree", &a);

    cr_assert_str_eq(for_readers(arena_printf(&a, "failed: %s; retry", said)), "failed: X; retry");
}

Test(quote, a_message_that_is_cut_anywhere_reveals_nothing)
{
    const char *message =
        arena_printf(&a, "a: %s; b: %s", quote_private("ZZ", &a), quote_private("ZZ", &a));

    for (size_t len = 0; len <= strlen(message); len++)
        cr_assert_null(strchr(for_readers(arena_strndup(&a, message, len)), 'Z'));
}

Test(quote, the_log_gets_all_lines_of_a_quote)
{
    char *message = arena_strdup(&a, quote_private("QEMU has exited:\nno such disk", &a));

    message_reveal_quotes(message);
    cr_assert_str_eq(message, "QEMU has exited: no such disk");
}

Test(quote, a_reference_leads_to_the_newest_quote_whatever_the_resource_is_called)
{
    static const char *const names[] = {"db", "it's a db", "-db", "db@n1"};
    static const char log[] = "T holdfast: the start failed: old; try again\n"
                              "T holdfast: the start failed: no login: app; try again\n"
                              "T holdfast: the stop failed: busy\n"
                              "the start failed: a line of the service\n";

    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        struct quote_reference r;
        const char *shown = arena_printf(&a, "db on n1: the start failed: %s; try again.",
                                         quote_format_reference(names[i], "n1", &a));

        cr_assert(quote_find_reference(shown, &a, &r));
        cr_assert_str_eq(r.resource, names[i]);
        cr_assert_str_eq(r.node, "n1");
        cr_assert_str_eq(quote_find_in_log(&r, log, &a), "no login: app");
        cr_assert_null(quote_find_in_log(&r, "T holdfast: the stop failed: busy\n", &a));
    }
}
