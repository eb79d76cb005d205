#include "consensus/apply_queue.h"

#include <assert.h>
#include <stdlib.h>

#include "base/memory.h"

bool apply_queue_is_empty(const struct apply_queue *b)
{
    return b->first == b->count;
}

void apply_queue_add(struct apply_queue *b, const struct committed_entry *e)
{
    if (b->count == b->size) {
        b->size = b->size == 0 ? 256 : 2 * b->size;
        b->entries = xrealloc(b->entries, b->size * sizeof *b->entries);
    }
    b->entries[b->count++] = *e;
}

struct committed_entry apply_queue_take(struct apply_queue *b)
{
    assert(!apply_queue_is_empty(b));
    struct committed_entry e = b->entries[b->first++];

    if (apply_queue_is_empty(b))
        apply_queue_clear(b);
    return e;
}

void apply_queue_clear(struct apply_queue *b)
{
    free(b->entries);
    *b = (struct apply_queue){0};
}
