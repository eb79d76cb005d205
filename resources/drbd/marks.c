#include "resources/drbd/marks.h"

#include <inttypes.h>
#include <unistd.h>

#include "base/text.h"

static const char *const openings[] = {[MARK_BEHIND] = "fenced by ",
                                       [MARK_DIVERGED] = "diverged from "};

const char *drbd_format_mark(enum drbd_mark mark, const char *writer, uint64_t index,
                             struct arena *a)
{
    return arena_printf(a, "%s%s (%" PRIu64 ".%d)", openings[mark], writer, index, (int)getpid());
}

enum drbd_mark drbd_parse_mark(const char *value)
{
    if (text_starts_with(value, openings[MARK_BEHIND]))
        return MARK_BEHIND;
    if (text_starts_with(value, openings[MARK_DIVERGED]))
        return MARK_DIVERGED;
    return value[0] != '\0' ? MARK_BY_HAND : MARK_NONE;
}
