#include "base/version.h"

#include <criterion/criterion.h>
#include <string.h>

Test(version, names_the_build_which_is_the_same_each_time)
{
    char text[VERSION_BYTES_MAX + 1], again[VERSION_BYTES_MAX + 1];
    size_t stem = strlen(HOLDFAST_VERSION);

    program_version(text);
    program_version(again);
    cr_assert_str_eq(text, again);
    cr_assert_eq(strncmp(text, HOLDFAST_VERSION, stem), 0);
    /* The tests' own linker gives a build id, as long as nobody forbids it. */
    cr_assert_eq(text[stem], ' ');
    cr_assert_eq(strspn(text + stem + 1, "0123456789abcdef"), 8);
    cr_assert_eq(strlen(text), stem + 9);
}
