/* Finds out what a write to the registry means for notifications: keys have changed, and with them
 * perhaps private properties, or resource types. */
#include "base/text.h"
#include "clients/clusapi/answer.h"
#include "clients/clusapi/notify/emitter.h"
#include "clients/clusapi/notify/filter.h"
#include "net/message.h"

#define PARAMETERS "Parameters"

static bool is_about_value(const struct value *change)
{
    return answer_is(change, "do", "set") || answer_is(change, "do", "delete");
}

/* Notify the keys that were deleted with `path` that their subkeys and values are gone. */
static void emit_subtree_deleted(struct emitter *t, const char *path)
{
    struct notice n = {.topic = {CLUSTER_OBJECT_TYPE_REGISTRY, 0, path}, .is_for_subtree = true};

    n.flag = CLUSTER_CHANGE_REGISTRY_NAME_V2;
    emit(t, n, NULL, 0);
    n.flag = CLUSTER_CHANGE_REGISTRY_VALUE_V2;
    emit(t, n, NULL, 0);
}

/* Report the change of a value to its key, and that of a key to the key above. */
static void emit_key_change(struct emitter *t, const struct value *change)
{
    const char *path = value_text(change, "key"), *last = strrchr(path, '\\');
    struct notice n = {.topic = {CLUSTER_OBJECT_TYPE_REGISTRY, 0, path},
                       .flag = CLUSTER_CHANGE_REGISTRY_VALUE_V2};

    if (!is_about_value(change)) {
        n.topic.name = arena_strndup(&t->arena, path, last != NULL ? (size_t)(last - path) : 0);
        n.flag = CLUSTER_CHANGE_REGISTRY_NAME_V2;
    }
    emit(t, n, NULL, 0);
    if (answer_is(change, "do", "delete-key"))
        emit_subtree_deleted(t, path);
}

static struct notice notice_of_type(const char *name)
{
    return (struct notice){
        .topic = {CLUSTER_OBJECT_TYPE_RESOURCE_TYPE, 0, name}, .id = name, .name = name};
}

/* Make a notice about the object whose key is `path`, or has `path` below it: *ret_rest is what
 * follows. False if there is no such object. */
static bool find_key_object(struct emitter *t, const char *path, struct notice *ret,
                            const char **ret_rest)
{
    const char *rest = NULL;
    enum handle_kind kind = key_path_kind(path, &rest);

    if (kind == HANDLE_NONE && (rest = key_path_below(path, KEY_OF_TYPES)) == NULL) {
        *ret = notice_of_cluster(t, 0);
        *ret_rest = path;
        return true;
    }
    size_t len = strcspn(rest, "\\");
    const char *name = arena_strndup(&t->arena, rest, len);
    const struct mirrored *o = mirror_find(&t->mirror, kind, object_id_parse(kind, name));

    *ret_rest = rest + len + (rest[len] != '\0');
    *ret = o != NULL ? notice_of(t, o, 0) : notice_of_type(name);
    return o != NULL || (kind == HANDLE_NONE && len > 0);
}

/* Report the values that `changes` sets in one key, from position `at` on, as a property list.
 * Returns the position of the last change of that key. */
static uint32_t emit_values(struct emitter *t, struct notice n, const struct value *changes,
                            uint32_t at)
{
    const char *path = value_text(&changes->items[at], "key");
    struct proplist_builder list;

    proplist_builder_init(&list, PROPLIST_WCHAR);
    for (; at < changes->len && is_about_value(&changes->items[at]) &&
           answer_is(&changes->items[at], "key", path);
         at++) {
        struct key_value v = {.name = value_text(&changes->items[at], "value")};

        key_value_decode(&changes->items[at], &t->arena, &v);
        key_value_add_to_list(&v, &list);
    }
    emit(t, n, list.bytes.data, list.bytes.len);
    proplist_builder_release(&list);
    return at - 1;
}

/* Record the name of a type that a program has created, which is written after the resource
 * exists. */
static void record_type_name(struct emitter *t, uint64_t resource, const struct value *change)
{
    struct mirrored *o = mirror_find(&t->mirror, HANDLE_RESOURCE, resource);
    struct key_value v = {0};

    if (o == NULL || strncmp(o->type, "ocf:", strlen("ocf:")) != 0)
        return;
    key_value_decode(change, &t->arena, &v);
    char *name = xstrdup(key_value_text(&v, o->type, &t->arena));
    free(o->type);
    o->type = name;
}

/* Report what the change at `at` means for an object. Returns the last position reported. */
static uint32_t emit_object_change(struct emitter *t, const struct value *changes, uint32_t at)
{
    const struct value *change = &changes->items[at];
    const char *rest = "";
    struct notice n;

    if (!find_key_object(t, value_text(change, "key"), &n, &rest))
        return at;
    const struct type_flags *flags = filter_flags(n.topic.type);
    bool is_type = n.topic.type == CLUSTER_OBJECT_TYPE_RESOURCE_TYPE && rest[0] == '\0';

    if (n.topic.type == CLUSTER_OBJECT_TYPE_RESOURCE && rest[0] == '\0' &&
        answer_is(change, "value", "Type"))
        record_type_name(t, n.topic.id, change);
    if (is_type && answer_is(change, "do", "delete-key")) {
        n.flag = flags->deleted;
        emit(t, n, NULL, 0);
    } else if (is_type && is_about_value(change)) {
        bool is_new = name_equal(value_text(change, "value"), "DllName");

        n.flag = is_new ? flags->added : flags->common;
        n.topic.type = is_new ? flags->added_to : n.topic.type;
        return emit_values(t, n, changes, at);
    } else if (is_about_value(change) && name_equal(rest, PARAMETERS) &&
               n.topic.type != CLUSTER_OBJECT_TYPE_RESOURCE) {
        n.flag = flags->private;
        return emit_values(t, n, changes, at);
    } else if (answer_is(change, "do", "delete-key") &&
               (rest[0] == '\0' || name_equal(rest, PARAMETERS)) &&
               n.topic.type != CLUSTER_OBJECT_TYPE_RESOURCE) {
        n.flag = flags->private;
        emit(t, n, NULL, 0);
    }
    return at;
}

void emit_registry(struct emitter *t, const struct value *changes)
{
    const struct notice batch = {.topic = {CLUSTER_OBJECT_TYPE_REGISTRY, 0, ""},
                                 .flag = PORT_BATCHES};

    for (uint32_t i = 0; i < changes->len; i++)
        emit_key_change(t, &changes->items[i]);
    for (uint32_t i = 0; i < changes->len; i++)
        i = emit_object_change(t, changes, i);
    if (queue_wants_buffer(t->queue, t->source, &batch)) {
        struct message m;

        sink_value(message_begin(&m), changes);
        emit(t, batch, message_bytes(&m)->data, message_bytes(&m)->len);
        message_release(&m);
    }
}
