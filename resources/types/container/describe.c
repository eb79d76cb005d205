#include "resources/types/container/describe.h"

#include <stdio.h>

#include "resources/types/container/engine.h"

enum { CHANGES_BYTES_MAX = 1 << 20 };

static void keep_response(struct bytes *arrived, void *kept)
{
    bytes_append(kept, arrived->data, arrived->len);
    bytes_clear(arrived);
}

/* Get the engine's own text, in which large integers are still exact; "null" if it refuses, and
 * NULL if it does not answer. */
static const char *get_json(struct driver *d, const char *kind, const char *name, const char *what)
{
    [[gnu::cleanup(bytes_release)]] struct bytes body = BYTES_INIT;
    const struct engine_request r = {
        .method = "GET",
        .path = arena_printf(&d->call, "/%s/%s%s", kind, engine_url_escape(name, &d->call), what),
        .limit_ms = ENGINE_BRIEF_MS,
        .receive = keep_response,
        .data = &body};
    struct engine_answer a = engine_call_api(d, &r);
    return a.ok && body.len > 0 ? arena_strndup(&d->call, (const char *)body.data, body.len)
           : a.status != 0      ? "null"
                                : NULL;
}

/* Get the items of a JSON array with the definition of each named volume. */
static const char *describe_volumes(struct driver *d, const json_t *mounts)
{
    const char *items = "";

    for (size_t i = 0; i < json_array_size(mounts); i++) {
        const char *name = json_text(json_object_get(json_array_get(mounts, i), "Name"));
        const char *volume = name[0] != '\0' ? get_json(d, "volumes", name, "") : NULL;

        if (volume != NULL)
            items = arena_printf(&d->call, "%s%s%s", items, items[0] != '\0' ? "," : "", volume);
    }
    return items;
}

void describe_foreign_container(struct driver *d)
{
    const char *container = get_json(d, "containers", d->resource, "/json");
    const char *image = NULL, *changes = NULL;

    if (container == NULL)
        return;
    json_t *parsed = json_loads(container, JSON_DECODE_INT_AS_REAL, NULL);

    if (parsed != NULL) {
        image = get_json(d, "images", json_text(json_object_get(parsed, "Image")), "/json");
        changes = get_json(d, "containers", d->resource, "/changes");
    }
    const char *volumes = describe_volumes(d, json_object_get(parsed, "Mounts"));

    json_decref(parsed);
    /* An engine says "null\n" if nothing has changed. */
    if (changes != NULL && strcmp(changes, "null\n") == 0)
        changes = "[]";
    printf("{\"container\":%s,\"image\":%s,\"volumes\":[%s],\"changes\":%s}", container,
           image != NULL ? image : "null", volumes,
           changes != NULL && strlen(changes) <= CHANGES_BYTES_MAX ? changes : "null");
}
