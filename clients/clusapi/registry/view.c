#include "clients/clusapi/registry/view.h"

#include "base/text.h"
#include "clients/clusapi/answer.h"
#include "clients/clusapi/control/properties.h"
#include "clients/clusapi/listing.h"
#include "clients/clusapi/wide.h"

/* The cluster object, if any, that a registry path refers to. */
struct path_class {
    enum { STORED_ONLY, PARENT_KEY, OBJECT, PARAMETERS } form;
    enum handle_kind kind; /* The kind of object; HANDLE_NONE for resource types. */
    const char *rest;      /* The path below a top-level key such as Groups. */
};

static struct path_class classify_path(const char *path)
{
    struct path_class m = {OBJECT, HANDLE_CLUSTER, ""};

    if (path[0] == '\0')
        return m;
    m.kind = key_path_get_object_kind(path, &m.rest);
    if (m.kind == HANDLE_NONE)
        m.rest = key_path_below(path, KEY_OF_TYPES);
    if (m.rest == NULL)
        return (struct path_class){STORED_ONLY, HANDLE_NONE, ""};
    const char *below = strchr(m.rest, '\\');
    if (m.rest[0] == '\0')
        m.form = PARENT_KEY;
    else if (below != NULL)
        m.form = m.kind == HANDLE_RESOURCE && name_equal(below + 1, "Parameters") ? PARAMETERS
                                                                                  : STORED_ONLY;
    return m;
}

bool key_is_built_in(const char *path)
{
    return classify_path(path).form != STORED_ONLY;
}

/* ------------------------------------------------------------- properties */

/* The object properties that a registry key exposes as values. */
struct shown {
    struct subject subject;
    struct key_content content;
    unsigned read_only_count; /* How many values at the start of `content` are read-only. */
    enum property_set set;    /* The property set that the writable values belong to. */
};

static uint32_t find_object_for_path(struct subject *of, const struct path_class *m)
{
    const char *id = arena_strndup(of->arena, m->rest, strcspn(m->rest, "\\"));
    uint32_t code = m->kind == HANDLE_NONE ? type_look_up(of->session, id, of->arena, &of->type)
                                           : object_look_up(of->session, m->kind,
                                                            m->kind != HANDLE_CLUSTER ? id : NULL,
                                                            of->arena, &of->answer);

    of->kind = m->kind;
    if (code == ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND || object_is_missing(m->kind, code))
        return ERROR_FILE_NOT_FOUND;
    /* The lookup also accepts an object's name, but its registry key is named only by its ID. */
    if (code == ERROR_SUCCESS && key_path_parent_key(m->kind) != NULL &&
        !name_equal(format_id(of->answer, m->kind, of->arena), id))
        return ERROR_FILE_NOT_FOUND;
    return code;
}

static void values_from_list(struct key_content *content, struct proplist list, struct arena *a)
{
    struct proplist_property p;

    content->values = arena_alloc(a, (list.count_left + 1) * sizeof *content->values);
    while (proplist_next(&list, &p)) {
        p.value.data = memcpy(arena_alloc(a, p.value.len), p.value.data, p.value.len);
        content->values[content->value_count++] =
            key_value_of_property(proplist_name(&p, a), &p.value);
    }
}

/* Read the object properties that the key `path` shows. ERROR_FILE_NOT_FOUND: no such object. */
static uint32_t fetch_properties_as_values(struct session *s, const char *path, struct arena *a,
                                           struct shown *ret)
{
    struct path_class m = classify_path(path);
    struct proplist_builder list;

    *ret = (struct shown){.subject = {.session = s, .arena = a},
                          .set = m.form == PARAMETERS ? PROPERTIES_PRIVATE : PROPERTIES_COMMON};
    if (m.form == STORED_ONLY || m.form == PARENT_KEY)
        return ERROR_SUCCESS;
    uint32_t code = find_object_for_path(&ret->subject, &m);
    if (code != ERROR_SUCCESS || ret->subject.type.agent != NULL)
        return code; /* A program-defined type has its properties in the registry. */
    proplist_builder_init(&list, PROPLIST_WCHAR);
    if (m.form == OBJECT)
        code = properties_get(&ret->subject, PROPERTIES_READ_ONLY, &list);
    ret->read_only_count = wide_list_of(&list).count_left;
    if (code == ERROR_SUCCESS)
        code = properties_get(&ret->subject, ret->set, &list);
    values_from_list(&ret->content, wide_list_of(&list), a);
    proplist_builder_release(&list);
    return code;
}

/* ---------------------------------------------------------------- listing */

static void subkey_add(struct bytes *subkeys, const char *name)
{
    bytes_append(subkeys, &(struct subkey){.name = name}, sizeof(struct subkey));
}

static uint32_t append_built_in_subkeys(struct session *s, const char *path, struct arena *a,
                                        struct bytes *subkeys)
{
    struct path_class m = classify_path(path);
    const struct value *objects = NULL;
    const char **types = NULL;
    uint32_t code = ERROR_SUCCESS;

    if (m.kind == HANDLE_CLUSTER) {
        for (enum handle_kind kind = 0; kind < HANDLE_KIND_COUNT; kind++)
            if (key_path_parent_key(kind) != NULL)
                subkey_add(subkeys, key_path_parent_key(kind));
        subkey_add(subkeys, KEY_OF_TYPES);
    } else if (m.form == OBJECT && m.kind == HANDLE_RESOURCE) {
        subkey_add(subkeys, "Parameters");
    } else if (m.form == PARENT_KEY) {
        code = m.kind == HANDLE_NONE ? type_list_names(s, a, &types)
                                     : list_objects(s, m.kind, LISTING_NAMES, a, &objects);
    }
    for (; types != NULL && *types != NULL; types++)
        subkey_add(subkeys, *types);
    VALUE_EACH (object, objects)
        subkey_add(subkeys, format_id(object, m.kind, a));
    return code;
}

static void *move_to_arena(struct bytes *b, struct arena *a)
{
    void *kept = arena_alloc(a, b->len + 1);

    if (b->len > 0)
        memcpy(kept, b->data, b->len);
    bytes_release(b);
    return kept;
}

uint32_t key_list(struct session *s, const char *path, struct arena *a, struct key_content *ret)
{
    struct bytes values = BYTES_INIT, subkeys = BYTES_INIT;
    struct key_content stored = {0};
    struct shown shown;

    uint32_t code = store_list(s, path, a, &stored);
    if (!key_is_built_in(path) || (code != ERROR_SUCCESS && code != ERROR_FILE_NOT_FOUND)) {
        *ret = stored;
        return code;
    }
    code = fetch_properties_as_values(s, path, a, &shown);
    if (code == ERROR_SUCCESS)
        code = append_built_in_subkeys(s, path, a, &subkeys);
    bytes_append(&values, shown.content.values, shown.content.value_count * sizeof *ret->values);
    for (unsigned i = 0; i < stored.value_count; i++)
        if (key_value_find(&shown.content, stored.values[i].name) == NULL)
            bytes_append(&values, &stored.values[i], sizeof *ret->values);
    for (unsigned i = 0; i < stored.subkey_count; i++)
        if (!key_is_built_in(key_path_join(path, stored.subkeys[i].name, a)))
            bytes_append(&subkeys, &stored.subkeys[i], sizeof *ret->subkeys);
    *ret = (struct key_content){.written_ms = stored.written_ms,
                                .value_count = (unsigned)(values.len / sizeof *ret->values),
                                .subkey_count = (unsigned)(subkeys.len / sizeof *ret->subkeys)};
    ret->values = move_to_arena(&values, a);
    ret->subkeys = move_to_arena(&subkeys, a);
    return code;
}

/* ----------------------------------------------------------------- values */

uint32_t key_read(struct session *s, struct key_step *reads, unsigned count, struct arena *a)
{
    uint32_t code = store_read_values(s, reads, count, a);

    for (unsigned i = 0; code == ERROR_SUCCESS && i < count; i++) {
        struct shown shown;

        code = fetch_properties_as_values(s, reads[i].key, a, &shown);
        const struct key_value *property = key_value_find(&shown.content, reads[i].value.name);
        if (property != NULL)
            reads[i].value = *property;
        if (code == ERROR_FILE_NOT_FOUND)
            code = ERROR_SUCCESS;
    }
    return code;
}

static bool property_is_writable(const struct shown *shown, const struct key_value *property,
                                 const struct key_step *step)
{
    return step->value.data != NULL && property >= shown->content.values + shown->read_only_count;
}

static uint32_t write_key_properties(struct shown *shown, const struct proplist_builder *list,
                                     bool only_check)
{
    uint32_t code = properties_set(&shown->subject, shown->set, wide_list_of(list), only_check);

    return code == ERROR_RESOURCE_PROPERTIES_STORED ? ERROR_SUCCESS : code;
}

static uint32_t property_write(struct shown *shown, const struct key_value *property,
                               const struct key_step *step)
{
    struct proplist_builder list;

    if (!property_is_writable(shown, property, step))
        return ERROR_ACCESS_DENIED;
    proplist_builder_init(&list, PROPLIST_WCHAR);
    key_value_add_to_list(&step->value, &list);
    uint32_t code = write_key_properties(shown, &list, false);
    proplist_builder_release(&list);
    return code;
}

static uint32_t write_stored_value(struct session *s, const struct key_step *step)
{
    bool deletes = step->value.data == NULL;
    const struct key_step steps[] = {
        {deletes ? "exists" : "key-exists", step->key, {.name = deletes ? step->value.name : NULL}},
        *step};
    unsigned first = !deletes && key_is_built_in(step->key);
    uint32_t code = store_write(s, steps + first, ARRAYSIZE(steps) - first, NULL);

    if (code == ERROR_CLUSTER_DATABASE_UPDATE_CONDITION_FAILED)
        code = deletes ? ERROR_FILE_NOT_FOUND : ERROR_KEY_DELETED;
    return code;
}

uint32_t key_write(struct session *s, const struct key_step *step)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    struct shown shown;
    uint32_t code = fetch_properties_as_values(s, step->key, &a, &shown);
    const struct key_value *property = key_value_find(&shown.content, step->value.name);

    if (code == ERROR_SUCCESS)
        code =
            property != NULL ? property_write(&shown, property, step) : write_stored_value(s, step);
    else if (code == ERROR_FILE_NOT_FOUND)
        code = ERROR_KEY_DELETED;
    return code;
}

uint32_t check_step_targets_property(struct session *s, const struct key_step *step, bool *ret)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    struct shown shown = {0};
    uint32_t code = step->value.name != NULL ? fetch_properties_as_values(s, step->key, &a, &shown)
                                             : ERROR_SUCCESS;

    *ret = key_value_find(&shown.content, step->value.name) != NULL;
    return code == ERROR_FILE_NOT_FOUND ? ERROR_KEY_DELETED : code;
}

/* --------------------------------------------------------- several values */

/* A registry key that is being written, and the new values of the object properties it exposes. */
struct written_key {
    const char *path;
    struct shown shown;
    struct proplist_builder properties;
};

/* Registry writes, grouped into API calls: one call per object, and one for plain values. */
struct write_plan {
    struct session *session;
    struct written_key *keys;
    unsigned key_count;
    struct key_step *stored;
    unsigned stored_count;
    bool has_properties;
    struct arena arena;
};

static uint32_t write_plan_add(struct write_plan *w, const struct key_step *step)
{
    struct written_key *key = w->keys;

    while (key < w->keys + w->key_count && !name_equal(key->path, step->key))
        key++;
    if (key == w->keys + w->key_count) {
        w->key_count++;
        key->path = step->key;
        proplist_builder_init(&key->properties, PROPLIST_WCHAR);
        uint32_t code = fetch_properties_as_values(w->session, step->key, &w->arena, &key->shown);
        if (code != ERROR_SUCCESS)
            return code == ERROR_FILE_NOT_FOUND ? ERROR_KEY_DELETED : code;
    }
    const struct key_value *property = key_value_find(&key->shown.content, step->value.name);
    if (property == NULL) {
        w->stored[w->stored_count++] = *step;
        return ERROR_SUCCESS;
    }
    if (!property_is_writable(&key->shown, property, step))
        return ERROR_ACCESS_DENIED;
    key_value_add_to_list(&step->value, &key->properties);
    w->has_properties = true;
    return ERROR_SUCCESS;
}

static uint32_t write_plan_apply(struct write_plan *w, bool only_check)
{
    uint32_t code = ERROR_SUCCESS;

    for (unsigned i = 0; code == ERROR_SUCCESS && i < w->key_count; i++)
        if (wide_list_of(&w->keys[i].properties).count_left > 0)
            code = write_key_properties(&w->keys[i].shown, &w->keys[i].properties, only_check);
    if (code == ERROR_SUCCESS && w->stored_count > 0)
        code = only_check ? store_dry_run(w->session, w->stored, w->stored_count)
                          : store_write(w->session, w->stored, w->stored_count, NULL);
    return code == ERROR_CLUSTER_DATABASE_UPDATE_CONDITION_FAILED ? ERROR_KEY_DELETED : code;
}

uint32_t key_write_all(struct session *s, const char *top, const struct key_step *steps,
                       unsigned count)
{
    struct write_plan w = {.session = s};
    uint32_t code = ERROR_SUCCESS;

    w.keys = arena_alloc(&w.arena, (count + 1) * sizeof *w.keys);
    w.stored = arena_alloc(&w.arena, (count + 1) * sizeof *w.stored);
    if (count > 0 && !key_is_built_in(top))
        w.stored[w.stored_count++] = (struct key_step){.does = "key-exists", .key = top};
    for (unsigned i = 0; code == ERROR_SUCCESS && i < count; i++)
        code = write_plan_add(&w, &steps[i]);
    if (code == ERROR_SUCCESS && w.has_properties && (w.stored_count > 0 || w.key_count > 1))
        code = write_plan_apply(&w, true);
    if (code == ERROR_SUCCESS)
        code = write_plan_apply(&w, false);
    for (unsigned i = 0; i < w.key_count; i++)
        proplist_builder_release(&w.keys[i].properties);
    arena_release(&w.arena);
    return code;
}

/* ------------------------------------------------------ a caller's arguments */

uint32_t make_key_path(const struct object *o, LPCWSTR below, struct arena *a, const char **ret)
{
    const char *text = "";
    uint32_t code = below != NULL ? wide_to_utf8(below, KEY_PATH_BYTES_MAX, a, &text) : 0;

    text += strspn(text, "\\");
    size_t len = strlen(text);
    while (len > 0 && text[len - 1] == '\\')
        len--;
    *ret = key_path_join(o->name, arena_strndup(a, text, len), a);
    return code;
}

/* Zero a string value after its terminator. Programs often pass a whole buffer, whose remaining
 * bytes may not be valid characters. */
static void zero_bytes_after_string(uint32_t type, uint8_t *data, size_t size)
{
    size_t at = 0, len;

    if (type != REG_SZ && type != REG_EXPAND_SZ && type != REG_MULTI_SZ)
        return;
    do {
        len = proplist_text_len(data + at, size - at, PROPLIST_WCHAR);
        at += len + sizeof(WCHAR);
    } while (type == REG_MULTI_SZ && len > 0 && at < size);
    if (at < size)
        memset(data + at, 0, size - at);
}

uint32_t key_value_from_arguments(LPCWSTR name, DWORD type, const void *data, DWORD size,
                                  struct arena *a, struct key_value *ret)
{
    if ((data == NULL && size > 0) || size > PROPLIST_BYTES_MAX)
        return ERROR_INVALID_PARAMETER;
    uint8_t *copy = arena_alloc(a, size + 1);
    if (size > 0)
        memcpy(copy, data, size);
    zero_bytes_after_string(type, copy, size);
    *ret = (struct key_value){"", type, copy, size};
    return name != NULL ? wide_to_utf8(name, NAME_BYTES_MAX, a, &ret->name) : ERROR_SUCCESS;
}
