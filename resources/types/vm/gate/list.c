#include "resources/types/vm/gate/list.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "resources/types/vm/file.h"

struct listed_guest *gate_list_read(const char *path, struct arena *a)
{
    struct listed_guest *first = NULL, **end = &first;
    char *rest = arena_strdup(a, file_read(path, a));

    for (char *line; (line = strsep(&rest, "\n")) != NULL;) {
        const char *key = strsep(&line, "\t"), *id = strsep(&line, "\t");
        const char *domain = strsep(&line, "\t"), *owner = strsep(&line, "\t");

        if (line == NULL)
            continue;
        *end = arena_alloc(a, sizeof **end);
        **end = (struct listed_guest){
            key, strtoull(id, NULL, 10), strtoull(domain, NULL, 16), owner, line, NULL};
        end = &(*end)->next;
    }
    return first;
}

bool gate_list_write(const char *path, const struct listed_guest *first, struct arena *a)
{
    const char *present = file_read(path, a);
    [[gnu::cleanup(bytes_release)]] struct bytes lines = BYTES_INIT;

    for (const struct listed_guest *g = first; g != NULL; g = g->next)
        if (g->key != NULL && strpbrk(g->key, "\t\n") == NULL)
            bytes_printf(&lines, "%s\t%" PRIu64 "\t%" PRIx64 "\t%s\t%s\n", g->key, g->id, g->domain,
                         g->owner, g->resource);
    bytes_append(&lines, "", 1);
    const char *text = arena_strdup(a, (const char *)lines.data);

    return (present != NULL && strcmp(present, text) == 0) || file_write(path, text);
}
