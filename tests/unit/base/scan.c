#include "base/format/scan.h"

#include <criterion/criterion.h>

Test(scan, the_largest_numbers_are_taken)
{
    const char *at = "4294967295 18446744073709551615-ffffffffffffffff\n";
    uint64_t large = 0, hex = 0;
    uint32_t small = 0;

    cr_assert(scan_u32(&at, &small) && scan_text(&at, " ") && scan_u64(&at, &large));
    cr_assert(scan_text(&at, "-") && scan_hex(&at, &hex));
    cr_assert(small == UINT32_MAX && large == UINT64_MAX && hex == UINT64_MAX);
    cr_assert_str_eq(at, "\n");
}

Test(scan, signs_blanks_and_numbers_that_would_wrap_are_refused)
{
    static const char *const texts[] = {"", "-1", "+1", " 1", "x", "18446744073709551616"};
    const char *at;
    uint64_t large = 7;
    uint32_t small = 7;

    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        at = texts[i];
        cr_assert_not(scan_u32(&at, &small) || scan_u64(&at, &large) || scan_hex(&at, &large));
        cr_assert(at == texts[i] && small == 7 && large == 7, "%s", texts[i]);
    }
    at = "4294967296";
    cr_assert_not(scan_u32(&at, &small));
}

Test(scan, a_word_is_taken_whole_or_not_at_all)
{
    const char *at = "yes\nmaybe";
    char word[4];

    cr_assert(scan_word(&at, word, sizeof word));
    cr_assert_str_eq(word, "yes");
    cr_assert_not(scan_word(&at, word, sizeof word));
    cr_assert_not(scan_text(&at, "\nmaybe not"));
    cr_assert(scan_text(&at, "\n"));
    cr_assert_not(scan_word(&at, word, sizeof word));
    cr_assert_str_eq(at, "maybe");
}
