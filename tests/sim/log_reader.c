/* consensus/storage/history.h on a simulated disk: its snapshot, and the log after that. */
#include "consensus/storage/history.h"

#include <stdlib.h>

#include "base/error.h"
#include "base/memory.h"
#include "consensus/storage/batch.h"
#include "consensus/storage/image.h"
#include "tests/sim/disk.h"

/* False: enough has been read. */
static bool read_entry(const struct stored_entry *e, uint64_t position,
                       const struct history_reader *reader)
{
    struct batch_cursor cursor;
    struct batch_header header;
    const uint8_t *command;
    size_t len;

    if (!batch_open(&cursor, e->data, e->len, &header))
        abort(); /* Nothing rots here. */
    while (batch_next(&cursor, &command, &len))
        if (!reader->command(position, header.stamp_ms, command, len, reader->data))
            return false;
    return true;
}

uint32_t history_read(const char *dir, const struct history_reader *reader, char **ret_why)
{
    const struct disk *d = sim.current->machine->disk;
    raft_index next = 1;
    uint64_t position = 0;
    const uint8_t *state;
    size_t len;

    (void)dir;
    *ret_why = NULL;
    if (d->snapshot.index != 0 &&
        image_open(d->snapshot.data, d->snapshot.len, &position, &state, &len) &&
        reader->snapshot(position, state, len, reader->data)) {
        next = d->snapshot.index + 1;
    } else {
        position = 0;
        reader->empty(reader->data);
    }
    if (d->first > next) {
        *ret_why = xasprintf("the log begins with entry %llu", d->first);
        return ERROR_NOT_FOUND;
    }
    for (raft_index i = next; i <= disk_last(d); i++) {
        const struct stored_entry *e = &d->entries[i - d->first];
        if (e->type == RAFT_COMMAND && !read_entry(e, ++position, reader))
            break;
    }
    return 0;
}
