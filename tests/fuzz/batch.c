/* A fuzz target for the envelopes of the log: the batch in an entry, and the image around a
 * snapshot. The input is tried as each. It is also put into an image with a right checksum, as a
 * leader could send it, and read as a replica would. */
#include "consensus/storage/batch.h"

#include "consensus/storage/image.h"
#include "groupmgr/check.h"
#include "net/msgpack.h"
#include "node/replica/replica.h"
#include "tests/fuzz/fuzz.h"

static void try_command(const uint8_t *data, size_t size)
{
    struct arena a = {0};
    const struct value *tree;
    struct command cmd;

    if (msgpack_read(data, size, &a, &tree) == 0)
        (void)command_read(tree, &a, &cmd);
    arena_release(&a);
}

static void try_batch(const uint8_t *data, size_t size)
{
    struct bytes again = BYTES_INIT;
    struct batch_cursor cursor;
    struct batch_header header;
    const uint8_t *command;
    uint32_t count = 0;
    size_t len;

    if (!batch_open(&cursor, data, size, &header))
        return;
    batch_begin(&again);
    for (; batch_next(&cursor, &command, &len); count++) {
        MUST(command >= data && len <= size - (size_t)(command - data));
        try_command(command, len);
        batch_add(&again, command, len);
    }
    MUST(count == header.count);
    batch_end(&again, &header);
    MUST(batch_open(&cursor, again.data, again.len, &header) && header.count == count);
    bytes_release(&again);
}

static void try_image(const uint8_t *data, size_t size)
{
    const uint8_t *state;
    struct cluster *c;
    uint64_t position;
    size_t len;
    bool opens = image_open(data, size, &position, &state, &len);

    MUST(opens == image_is_intact(data, size));
    if (!opens)
        return;
    MUST(state >= data && len <= size - (size_t)(state - data));
    if (replica_read(state, len, &c) != 0)
        return;
    if (verify_policy(c, &(struct state_fault){0}))
        cluster_check(c);
    cluster_free(c);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct bytes image = BYTES_INIT;

    fuzz_quiet();
    try_batch(data, size);
    try_image(data, size);
    image_begin(&image);
    bytes_append(&image, data, size);
    image_end(&image, 1);
    MUST(image_is_intact(image.data, image.len));
    try_image(image.data, image.len);
    bytes_release(&image);
    return 0;
}
