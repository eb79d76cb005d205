/* A fuzz target for TOML. What is accepted must be written so that it reads the same again. */
#include "clients/definition/toml.h"
#include "tests/fuzz/fuzz.h"

static void check_written(const struct value *root, struct arena *a)
{
    struct bytes text = BYTES_INIT, again = BYTES_INIT;
    struct toml_error error;
    struct toml toml;

    toml_write(root, &text);
    MUST(toml_read((const char *)text.data, text.len, a, &toml, &error));
    MUST(toml.root.len == root->len);
    toml_write(&toml.root, &again);
    MUST(text.len == again.len && (text.len == 0 || memcmp(text.data, again.data, text.len) == 0));
    bytes_release(&text);
    bytes_release(&again);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct toml_error error = {0};
    struct arena a = {0};
    struct toml toml;

    if (toml_read((const char *)data, size, &a, &toml, &error)) {
        MUST(toml.root.len == 0 || toml_line_of_key(&toml, toml.root.pairs[0].key.str) >= 1);
        check_written(&toml.root, &a);
    } else {
        MUST(error.cause != NULL && error.remedy != NULL);
        MUST(error.line >= 1 && error.line <= size + 1);
    }
    arena_release(&a);
    return 0;
}
