/* A fuzz target for what agents say about themselves. The input is tried as the metadata of an OCF
 * agent, whose description the daemon must then be able to read, and as that of a fence agent. */
#include "resources/types/ocf/metadata.h"

#include "net/msgpack.h"
#include "node/quorum/fencing/agent_metadata.h"
#include "node/services/type_names.h"
#include "tests/fuzz/fuzz.h"

static void try_ocf(const char *xml, size_t len, struct arena *a)
{
    static const struct agent agent = {.provider = "fuzz", .name = "Agent", .path = "/nowhere"};
    struct metadata *m = arena_alloc(a, sizeof *m);
    struct bytes description = BYTES_INIT;
    struct msgpack_sink sink;
    const struct type *read;
    struct type t;

    if (metadata_parse(xml, len, a, m) != NULL)
        return;
    t = metadata_to_type(m, &agent, a);
    msgpack_sink_init(&sink, &description);
    type_write(&t, &sink.sink);
    read = parse_agent_type_metadata(t.name, (struct blob){description.data, description.len}, a);
    MUST(read != NULL || description.len > TYPE_DESCRIPTION_BYTES_MAX);
    for (unsigned i = 0; read != NULL && i < t.property_count; i++)
        MUST(type_find_property(read, t.properties[i].name)->secret == t.properties[i].secret);
    bytes_release(&description);
}

static void try_fence(const char *text)
{
    enum { LEAST_MS = 20000 };
    const struct fence_parameter given = {"power_timeout", text};
    struct fence_metadata m;

    fence_metadata_read(text, &m);
    MUST(compute_fence_agent_timeout_ms(&m.times, "on", NULL, 0, LEAST_MS) >= LEAST_MS);
    MUST(compute_fence_agent_timeout_ms(&m.times, "off", &given, 1, LEAST_MS) >= LEAST_MS);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct arena a = {0};
    char *text = calloc(size + 1, 1); /* Not in the arena: the sanitizer must see its end. */

    MUST(text != NULL);
    memcpy(text, data, size);
    try_ocf((const char *)data, size, &a);
    try_fence(text);
    free(text);
    arena_release(&a);
    return 0;
}
