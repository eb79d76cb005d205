#include "node/replica/history/event_archive.h"

#include <stdlib.h>

#include "base/memory.h"

enum { BLOCKS_MAX = ARCHIVE_EVENTS_MAX / ARCHIVE_BLOCK_EVENTS };

struct archive_block {
    struct event events[ARCHIVE_BLOCK_EVENTS];
    struct arena texts;
};

void event_copy(const struct event *e, struct arena *a, struct event *ret)
{
    size_t candidate_bytes = e->candidate_count * sizeof *e->candidates;

    *ret = *e;
    ret->name = arena_strdup(a, e->name);
    ret->text = arena_strdup(a, e->text);
    ret->candidates = candidate_bytes > 0
                          ? memcpy(arena_alloc(a, candidate_bytes), e->candidates, candidate_bytes)
                          : NULL;
    if (e->by != NULL) {
        struct authorship *by = arena_alloc(a, sizeof *by);

        *by = *e->by;
        by->name = arena_strdup(a, by->name);
        by->address = arena_strdup(a, by->address);
        ret->by = by;
    }
}

static unsigned get_block_index_for_event(const struct archive *a, uint64_t position)
{
    return (unsigned)((a->oldest + position / ARCHIVE_BLOCK_EVENTS) % BLOCKS_MAX);
}

static void drop_oldest_event_block(struct archive *a)
{
    struct archive_block *b = a->blocks[a->oldest];
    unsigned count = a->count < ARCHIVE_BLOCK_EVENTS ? a->count : ARCHIVE_BLOCK_EVENTS;

    a->bytes -= sizeof *b + b->texts.bytes;
    arena_release(&b->texts);
    free(b);
    a->oldest = (a->oldest + 1) % BLOCKS_MAX;
    a->first += count;
    a->count -= count;
}

void archive_add(struct archive *a, const struct event *e, uint64_t number)
{
    if (number != a->first + a->count) {
        archive_release(a);
        a->first = number;
    }
    while (a->count == ARCHIVE_EVENTS_MAX || a->bytes > ARCHIVE_BYTES_MAX)
        drop_oldest_event_block(a);
    struct archive_block **b = &a->blocks[get_block_index_for_event(a, a->count)];
    unsigned at = a->count++ % ARCHIVE_BLOCK_EVENTS;

    if (at == 0) {
        *b = xmalloc(sizeof **b);
        (*b)->texts = (struct arena){0};
        a->bytes += sizeof **b;
    }
    size_t before = (*b)->texts.bytes;
    event_copy(e, &(*b)->texts, &(*b)->events[at]);
    a->bytes += (*b)->texts.bytes - before;
}

const struct event *archive_get_event(const struct archive *a, uint64_t number)
{
    if (number < a->first || number - a->first >= a->count)
        return NULL;
    uint64_t position = number - a->first;
    return &a->blocks[get_block_index_for_event(a, position)]
                ->events[position % ARCHIVE_BLOCK_EVENTS];
}

void archive_release(struct archive *a)
{
    while (a->count > 0)
        drop_oldest_event_block(a);
}
