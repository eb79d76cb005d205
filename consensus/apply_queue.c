#include "consensus/apply_queue.h"

#include <assert.h>
#include <stdlib.h>

#include "base/memory.h"

bool backlog_is_empty(const struct backlog *b)
{
    return b->first == b->count;
}

void backlog_add(struct backlog *b, const struct late_entry *e)
{
    if (b->count == b->size) {
        b->size = b->size == 0 ? 256 : 2 * b->size;
        b->entries = xrealloc(b->entries, b->size * sizeof *b->entries);
    }
    b->entries[b->count++] = *e;
}

struct late_entry backlog_take(struct backlog *b)
{
    assert(!backlog_is_empty(b));
    struct late_entry e = b->entries[b->first++];

    if (backlog_is_empty(b))
        backlog_clear(b);
    return e;
}

void backlog_clear(struct backlog *b)
{
    free(b->entries);
    *b = (struct backlog){0};
}
