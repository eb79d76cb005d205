/* Translates a registry write into notifications: about the changed keys, and about the private
 * properties or resource types that those keys store. */
#include "base/text.h"
#include "clients/clusapi/answer.h"
#include "clients/clusapi/notify/emitter.h"
#include "clients/clusapi/notify/filter.h"
#include "net/message.h"

#define PARAMETERS "Parameters"

static bool change_affects_registry_value(const struct value *change)
{
    return text_field_is(change, "do", "set") || text_field_is(change, "do", "delete");
}

/* Notify the watchers of registry keys at or below the deleted `path` that all content is gone. */
static void emit_subtree_deleted(struct emitter *t, const char *path)
{
    struct notice n = {.topic = {CLUSTER_OBJECT_TYPE_REGISTRY, 0, path}, .is_for_subtree = true};

    n.flag = CLUSTER_CHANGE_REGISTRY_NAME_V2;
    emit_notice(t, n, NULL, 0);
    n.flag = CLUSTER_CHANGE_REGISTRY_VALUE_V2;
    emit_notice(t, n, NULL, 0);
}

/* Report a value's change on its registry key, and a key's change on its parent key. */
static void emit_key_change(struct emitter *t, const struct value *change)
{
    const char *path = value_text(change, "key"), *last = strrchr(path, '\\');
    struct notice n = {.topic = {CLUSTER_OBJECT_TYPE_REGISTRY, 0, path},
                       .flag = CLUSTER_CHANGE_REGISTRY_VALUE_V2};

    if (!change_affects_registry_value(change)) {
        n.topic.name = arena_strndup(&t->arena, path, last != NULL ? (size_t)(last - path) : 0);
        n.flag = CLUSTER_CHANGE_REGISTRY_NAME_V2;
    }
    emit_notice(t, n, NULL, 0);
    if (text_field_is(change, "do", "delete-key"))
        emit_subtree_deleted(t, path);
}

static struct notice make_resource_type_notice(const char *name)
{
    return (struct notice){
        .topic = {CLUSTER_OBJECT_TYPE_RESOURCE_TYPE, 0, name}, .id = name, .name = name};
}

/* Make a notification for the object whose registry key is `path` or a parent of `path`. *ret_rest
 * gets the rest of the path. Returns false if there is no such object. */
static bool find_object_of_registry_key(struct emitter *t, const char *path, struct notice *ret,
                                        const char **ret_rest)
{
    const char *rest = NULL;
    enum handle_kind kind = key_path_get_object_kind(path, &rest);

    if (kind == HANDLE_NONE && (rest = key_path_below(path, KEY_OF_TYPES)) == NULL) {
        *ret = new_cluster_notice(t, 0);
        *ret_rest = path;
        return true;
    }
    size_t len = strcspn(rest, "\\");
    const char *name = arena_strndup(&t->arena, rest, len);
    const struct mirrored *o = mirror_find(&t->mirror, kind, object_id_parse(kind, name));

    *ret_rest = rest + len + (rest[len] != '\0');
    *ret = o != NULL ? new_notice(t, o, 0) : make_resource_type_notice(name);
    return o != NULL || (kind == HANDLE_NONE && len > 0);
}

/* Report the values that `changes` sets in one key, from position `at` on, as a property list.
 * Returns the position of the last change of that key. */
static uint32_t emit_registry_values(struct emitter *t, struct notice n,
                                     const struct value *changes, uint32_t at)
{
    const char *path = value_text(&changes->items[at], "key");
    struct proplist_builder list;

    proplist_builder_init(&list, PROPLIST_WCHAR);
    for (; at < changes->len && change_affects_registry_value(&changes->items[at]) &&
           text_field_is(&changes->items[at], "key", path);
         at++) {
        struct key_value v = {.name = value_text(&changes->items[at], "value")};

        key_value_decode(&changes->items[at], &t->arena, &v);
        key_value_add_to_list(&v, &list);
    }
    emit_notice(t, n, list.bytes.data, list.bytes.len);
    proplist_builder_release(&list);
    return at - 1;
}

/* Record a resource's program-defined type name, which is stored after the resource is created. */
static void cache_custom_type_name(struct emitter *t, uint64_t resource, const struct value *change)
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

/* Notify about the object that the registry change `at` affects. Returns the last index handled. */
static uint32_t emit_object_change(struct emitter *t, const struct value *changes, uint32_t at)
{
    const struct value *change = &changes->items[at];
    const char *rest = "";
    struct notice n;

    if (!find_object_of_registry_key(t, value_text(change, "key"), &n, &rest))
        return at;
    const struct type_flags *flags = filter_flags(n.topic.type);
    bool is_type = n.topic.type == CLUSTER_OBJECT_TYPE_RESOURCE_TYPE && rest[0] == '\0';

    if (n.topic.type == CLUSTER_OBJECT_TYPE_RESOURCE && rest[0] == '\0' &&
        text_field_is(change, "value", "Type"))
        cache_custom_type_name(t, n.topic.id, change);
    if (is_type && text_field_is(change, "do", "delete-key")) {
        n.flag = flags->deleted;
        emit_notice(t, n, NULL, 0);
    } else if (is_type && change_affects_registry_value(change)) {
        bool is_new = name_equal(value_text(change, "value"), "DllName");

        n.flag = is_new ? flags->added : flags->common;
        n.topic.type = is_new ? flags->added_to : n.topic.type;
        return emit_registry_values(t, n, changes, at);
    } else if (change_affects_registry_value(change) && name_equal(rest, PARAMETERS) &&
               n.topic.type != CLUSTER_OBJECT_TYPE_RESOURCE) {
        n.flag = flags->private;
        return emit_registry_values(t, n, changes, at);
    } else if (text_field_is(change, "do", "delete-key") &&
               (rest[0] == '\0' || name_equal(rest, PARAMETERS)) &&
               n.topic.type != CLUSTER_OBJECT_TYPE_RESOURCE) {
        n.flag = flags->private;
        emit_notice(t, n, NULL, 0);
    }
    return at;
}

void emit_registry_changes(struct emitter *t, const struct value *changes)
{
    const struct notice batch = {.topic = {CLUSTER_OBJECT_TYPE_REGISTRY, 0, ""},
                                 .flag = PORT_BATCHES};

    for (uint32_t i = 0; i < changes->len; i++)
        emit_key_change(t, &changes->items[i]);
    for (uint32_t i = 0; i < changes->len; i++)
        i = emit_object_change(t, changes, i);
    if (queue_needs_notification_data(t->queue, t->source, &batch)) {
        struct message m;

        sink_value(message_begin(&m), changes);
        emit_notice(t, batch, message_bytes(&m)->data, message_bytes(&m)->len);
        message_release(&m);
    }
}
