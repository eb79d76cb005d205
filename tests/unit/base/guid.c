#include <criterion/criterion.h>

#include "base/guid.h"

Test(guid, is_read_as_it_was_written)
{
    static const uint64_t ids[] = {0, 17, UINT64_C(1) << 48, UINT64_MAX};

    cr_expect_str_eq(guid_format(GUID_GROUP, 17).text, "00000003-0000-0000-0000-000000000011");
    for (unsigned i = 0; i < sizeof ids / sizeof ids[0]; i++) {
        uint64_t id = 1;

        cr_expect(guid_parse(guid_format(GUID_RESOURCE, ids[i]).text, GUID_RESOURCE, &id));
        cr_expect_eq(id, ids[i]);
    }
}

Test(guid, other_texts_are_refused)
{
    static const char *const texts[] = {"",
                                        "0",
                                        "00000001-0000-0000-0000-000000000011",
                                        "00000003-0000-0000-0000-0x0000000011",
                                        "00000003-0000-0001-0000-000000000011",
                                        "00000003-0000-0000-0000-0000000000110"};
    uint64_t id;

    for (unsigned i = 0; i < sizeof texts / sizeof texts[0]; i++)
        cr_expect_not(guid_parse(texts[i], GUID_GROUP, &id), "%s", texts[i]);
    cr_expect(guid_parse("00000003-0000-0000-0000-0000000000AB", GUID_GROUP, &id));
}
