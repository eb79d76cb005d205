#include "resources/schema/given_mirror.h"

#include "base/text.h"

struct mirror_disk given_parse_mirror_disk(const char *text, struct arena *a)
{
    const char *colon = strstr(text, ":/");

    if (colon == nullptr || colon == text)
        return (struct mirror_disk){};
    return (struct mirror_disk){.node = arena_strndup(a, text, (size_t)(colon - text)),
                                .path = arena_strdup(a, colon + 1)};
}

const char *given_check_mirror_disk(const char *text, struct arena *a)
{
    return given_parse_mirror_disk(text, a).node == nullptr
               ? "give a node and its disk, as in n1:/dev/disk/by-id/wwn-0x5000c500a1b2c3d4"
               : nullptr;
}

const char *given_check_mirror_seed(const char *text, struct arena *)
{
    size_t len = strcspn(text, "=/");

    return len == 0 || text[0] == '.' || !text_starts_with(text + len, "=/")
               ? "give a name and the directory to copy, as in shop=/var/lib/shop"
               : nullptr;
}

const char *given_check_mirror(const struct type *t, const struct value *properties,
                               struct arena *a)
{
    const char **disks = type_get_strings(t, properties, "Disks", a);

    if (disks[0] == nullptr || disks[1] == nullptr || disks[2] != nullptr ||
        name_equal(given_parse_mirror_disk(disks[0], a).node,
                   given_parse_mirror_disk(disks[1], a).node))
        return "Disks must name two nodes, with one disk each";
    if (type_has(t, properties, "Seed") && !type_has(t, properties, "SeedNode"))
        return "Seed needs SeedNode, the node that has those directories";
    return nullptr;
}
