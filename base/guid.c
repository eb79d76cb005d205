#include "base/guid.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"

enum { HIGH_AT = 19, LOW_AT = 24, LOW_BITS = 48 };

struct guid_text guid_format(enum guid_kind kind, uint64_t id)
{
    struct guid_text guid;

    snprintf(guid.text, sizeof guid.text, "%08x-0000-0000-%04x-%012" PRIx64, (unsigned)kind,
             (unsigned)(id >> LOW_BITS), id & ((UINT64_C(1) << LOW_BITS) - 1));
    return guid;
}

bool guid_parse(const char *text, enum guid_kind kind, uint64_t *ret_id)
{
    if (text[0] != '0' || strlen(text) != sizeof(struct guid_text) - 1)
        return false;
    uint64_t id = (uint64_t)strtoull(text + HIGH_AT, NULL, 16) << LOW_BITS |
                  strtoull(text + LOW_AT, NULL, 16);
    if (!name_equal(guid_format(kind, id).text, text))
        return false;
    *ret_id = id;
    return true;
}
