/* A fuzz target for the JSON of holdfast-web. What is accepted, and any bytes as a string, must be
 * written so that they read the same again. */
#include "base/format/json.h"

#include "tests/fuzz/fuzz.h"

static void check_written(const struct value *v, struct arena *a)
{
    struct bytes text = BYTES_INIT, again = BYTES_INIT;
    const struct value *read;
    const char *why;

    json_write(&text, v);
    MUST(json_read((const char *)text.data, text.len, a, &read, &why) == 0);
    bytes_clear(&text); /* U+FFFD and -0.0 change their form once. */
    json_write(&text, read);
    MUST(json_read((const char *)text.data, text.len, a, &read, &why) == 0);
    json_write(&again, read);
    MUST(text.len == again.len && memcmp(text.data, again.data, text.len) == 0);
    bytes_release(&text);
    bytes_release(&again);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct value string = {.type = VALUE_STR, .len = (uint32_t)size, .bin = data};
    const struct value *v;
    struct arena a = {0};
    const char *why;

    check_written(&string, &a);
    if (json_read((const char *)data, size, &a, &v, &why) == 0)
        check_written(v, &a);
    arena_release(&a);
    return 0;
}
