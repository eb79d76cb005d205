/* A fuzz target for the importer. What it accepts must give a readable definition. */
#include "clients/definition/import/import.h"
#include "clients/definition/toml.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct bytes text = BYTES_INIT;
    struct import_error error;
    struct toml_error toml_error;
    struct imported result;
    struct arena a = {0};
    struct toml toml;

    if (import_pacemaker(&a, (const char *)data, size, size % 2 == 0, &result, &error)) {
        toml_write(&result.definition, &text);
        MUST(toml_read((const char *)text.data, text.len, &a, &toml, &toml_error));
    } else {
        MUST(error.cause != NULL && error.remedy != NULL);
    }
    bytes_release(&text);
    arena_release(&a);
    return 0;
}
