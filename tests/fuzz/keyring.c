/* A fuzz target for the list of the nodes' keys. The input is tried as the text that nodes tell
 * each other, and as the file DATA/keys/list, with and without a right checksum. */
#include <inttypes.h>
#include <string.h>

#include "base/digest.h"
#include "node/host/identity/key_store.h"
#include "tests/fuzz/fuzz.h"

static void try_text(const char *text)
{
    static struct key_list list, again;
    struct bytes written = BYTES_INIT;

    if (!key_list_read(text, &list))
        return;
    key_list_write(&list, &written);
    bytes_append(&written, "", 1);
    MUST(key_list_read((const char *)written.data, &again));
    MUST(again.count == list.count && again.secured == list.secured);
    for (unsigned i = 0; i < list.count; i++)
        MUST(key_list_find(&list, list.entries[i].node) == &list.entries[i]);
    bytes_release(&written);
}

/* The directory is that of a secured node without its key: whatever the list says, the node is
 * refused. */
static void try_file(const void *data, size_t size)
{
    static struct key_record record;
    const char *dir = fuzz_folder();
    struct key_store store;
    char *why = NULL;

    fuzz_file("secured", "", 0);
    fuzz_file("keys/list", data, size);
    MUST(key_store_read(&store, dir, &record, &why) != 0 && why != NULL);
    key_record_release(&record);
    free(why);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct bytes file = BYTES_INIT;
    char *text = strndup((const char *)data, size);

    fuzz_quiet();
    MUST(text != NULL);
    try_text(text);
    try_file(data, size);
    bytes_printf(&file, "checksum %016" PRIx64 "\n%s", digest_bytes(text, strlen(text)), text);
    try_file(file.data, file.len);
    bytes_release(&file);
    free(text);
    return 0;
}
