/* Each object is an array of its fields, in the order of the tables below. A later release may
 * append fields, which this one ignores. */
#include "resources/inspect/description.h"

#include <limits.h>

#include "base/array.h"
#include "net/msgpack.h"

enum { FORMAT = 1 };

struct field {
    enum { FIELD_U32, FIELD_U64, FIELD_TEXT } type;
    size_t offset;
};

#define FIELD(object, member)               \
    {_Generic(((struct object *)0)->member, \
         uint32_t: FIELD_U32,               \
         uint64_t: FIELD_U64,               \
         const char *: FIELD_TEXT),         \
     offsetof(struct object, member)}

static const struct field account_fields[] = {
    FIELD(described_account, user),      FIELD(described_account, is_privileged),
    FIELD(described_account, exists),    FIELD(described_account, uid),
    FIELD(described_account, member_of), FIELD(described_account, given_groups),
    FIELD(described_account, unused),    FIELD(described_account, login),
};
static const struct field path_fields[] = {
    FIELD(described_path, path),
    FIELD(described_path, role),
    FIELD(described_path, use),
    FIELD(described_path, account),
    FIELD(described_path, suffixes),
    FIELD(described_path, facts.kind),
    FIELD(described_path, facts.traits),
    FIELD(described_path, facts.real),
    FIELD(described_path, facts.allowed),
    FIELD(described_path, facts.mode),
    FIELD(described_path, facts.user),
    FIELD(described_path, facts.group),
    FIELD(described_path, facts.closed_directory),
    FIELD(described_path, facts.contents),
    FIELD(described_path, facts.capabilities),
    FIELD(described_path, facts.expiry),
    FIELD(described_path, facts.mount_point),
    FIELD(described_path, facts.export),
    FIELD(described_path, facts.space),
    FIELD(described_path, facts.inodes),
    FIELD(described_path, facts.entries),
};
static const struct field port_fields[] = {
    FIELD(described_port, is_udp),   FIELD(described_port, number),
    FIELD(described_port, address),  FIELD(described_port, is_configured),
    FIELD(described_port, named_in), FIELD(described_port, state),
};
static const struct field host_fields[] = {
    FIELD(described_host, name),
    FIELD(described_host, addresses),
};
static const struct field owner_fields[] = {
    FIELD(described_owner, name),      FIELD(described_owner, is_group), FIELD(described_owner, id),
    FIELD(described_owner, is_needed), FIELD(described_owner, storage),
};
static const struct field needless_fields[] = {FIELD(needless_path, path),
                                               FIELD(needless_path, use)};

struct table {
    const char *key;
    const struct field *fields;
    unsigned field_count;
    size_t object_size;
};

#define TABLE(key, fields, object) {key, fields, COUNT(fields), sizeof(struct object)}
static const struct table accounts = TABLE("accounts", account_fields, described_account);
static const struct table paths = TABLE("paths", path_fields, described_path);
static const struct table ports = TABLE("ports", port_fields, described_port);
static const struct table hosts = TABLE("hosts", host_fields, described_host);
static const struct table file_owners = TABLE("file_owners", owner_fields, described_owner);
static const struct table needless = TABLE("needless", needless_fields, needless_path);

struct path_facts path_facts_unknown(void)
{
    return (struct path_facts){.real = "",
                               .user = "",
                               .group = "",
                               .closed_directory = "",
                               .mount_point = "",
                               .export = "",
                               .entries = ""};
}

bool slash_list_has(const char *list, const char *name)
{
    for (const char *end; (end = strchr(list, '/')) != NULL; list = end + 1)
        if ((size_t)(end - list) == strlen(name) && memcmp(list, name, strlen(name)) == 0)
            return true;
    return false;
}

bool slash_list_next(const char **list, struct arena *a, const char **ret)
{
    const char *end = strchr(*list, '/');

    if (end == nullptr)
        return false;
    *ret = arena_strndup(a, *list, (size_t)(end - *list));
    *list = end + 1;
    return true;
}

static const char *text_at(const char *object, const struct field *f)
{
    const char *text;

    memcpy(&text, object + f->offset, sizeof text);
    return text;
}

/* A text is nil if the previous object has the same one, and true if it repeats the object's first
 * field. It is bytes, because a path need not be UTF-8. */
static void encode_text(struct sink *out, const struct table *t, const struct field *f,
                        const char *object, bool has_previous)
{
    const char *text = text_at(object, f);

    if (has_previous && strcmp(text, text_at(object - t->object_size, f)) == 0)
        sink_nil(out);
    else if (f != t->fields && t->fields->type == FIELD_TEXT &&
             strcmp(text, text_at(object, t->fields)) == 0)
        sink_bool(out, true);
    else
        sink_bin(out, text, strlen(text));
}

static void encode_table(struct sink *out, const struct table *t, const void *objects,
                         uint32_t count)
{
    sink_kv_array(out, t->key, count);
    for (uint32_t i = 0; i < count; i++) {
        const char *object = (const char *)objects + i * t->object_size;

        sink_array(out, t->field_count);
        for (const struct field *f = t->fields; f < t->fields + t->field_count; f++) {
            const void *member = object + f->offset;

            if (f->type == FIELD_TEXT)
                encode_text(out, t, f, object, i > 0);
            else
                sink_uint(out, f->type == FIELD_U32 ? *(const uint32_t *)member
                                                    : *(const uint64_t *)member);
        }
    }
}

void description_encode(const struct description *d, struct bytes *out)
{
    struct msgpack_sink m;

    msgpack_sink_init(&m, out);
    sink_map_begin(&m.sink);
    sink_kv_uint(&m.sink, "format", FORMAT);
    sink_kv_uint(&m.sink, "taken_ms", d->taken_ms);
    sink_kv_uint(&m.sink, "run", d->run);
    sink_kv_str(&m.sink, "gap", d->gap);
    sink_kv_str(&m.sink, "group", d->group);
    encode_table(&m.sink, &accounts, d->accounts, d->account_count);
    encode_table(&m.sink, &paths, d->paths, d->path_count);
    encode_table(&m.sink, &ports, d->ports, d->port_count);
    encode_table(&m.sink, &hosts, d->hosts, d->host_count);
    encode_table(&m.sink, &file_owners, d->file_owners, d->file_owner_count);
    encode_table(&m.sink, &needless, d->needless, d->needless_count);
    sink_end(&m.sink);
}

static const char *decode_text(const struct value *v, const struct table *t, const struct field *f,
                               const char *object, bool has_previous, struct arena *a)
{
    if (v->type == VALUE_NIL && has_previous)
        return text_at(object - t->object_size, f);
    if (v->type == VALUE_BOOL && f != t->fields && t->fields->type == FIELD_TEXT)
        return text_at(object, t->fields);
    if (v->type != VALUE_BIN)
        return NULL;
    return v->len > 0 ? arena_strndup(a, (const char *)v->bin, v->len) : "";
}

/* Returns NULL if the table is malformed. */
static void *decode_table(const struct value *map, const struct table *t, struct arena *a,
                          uint32_t *ret_count)
{
    const struct value *rows = value_array_or_empty(map, t->key);

    VALUE_EACH (row, rows)
        if (row->type != VALUE_ARRAY || row->len < t->field_count)
            return NULL;
    char *objects = arena_alloc(a, (rows->len + 1U) * t->object_size);
    for (uint32_t i = 0; i < rows->len; i++) {
        char *object = objects + i * t->object_size;
        const struct value *v = rows->items[i].items;

        for (const struct field *f = t->fields; f < t->fields + t->field_count; f++, v++) {
            const char *text = f->type == FIELD_TEXT ? decode_text(v, t, f, object, i > 0, a) : "";
            void *member = object + f->offset;

            if (text == NULL || (f->type != FIELD_TEXT && v->type != VALUE_UINT))
                return NULL;
            if (f->type == FIELD_TEXT)
                *(const char **)member = text;
            else if (f->type == FIELD_U64)
                *(uint64_t *)member = v->uint;
            else
                *(uint32_t *)member = (uint32_t)v->uint;
        }
    }
    *ret_count = rows->len;
    return objects;
}

bool description_decode(const void *data, size_t len, struct arena *a, struct description *ret)
{
    const struct value *map;

    if (len == 0 || msgpack_read(data, len, a, &map) != 0 || value_number(map, "format") != FORMAT)
        return false;
    struct description d = {.taken_ms = value_number(map, "taken_ms"),
                            .run = value_number(map, "run"),
                            .gap = value_text(map, "gap"),
                            .group = value_text(map, "group")};

    d.accounts = decode_table(map, &accounts, a, &d.account_count);
    d.paths = decode_table(map, &paths, a, &d.path_count);
    d.ports = decode_table(map, &ports, a, &d.port_count);
    d.hosts = decode_table(map, &hosts, a, &d.host_count);
    d.file_owners = decode_table(map, &file_owners, a, &d.file_owner_count);
    d.needless = decode_table(map, &needless, a, &d.needless_count);
    if (d.accounts == NULL || d.paths == NULL || d.ports == NULL || d.hosts == NULL ||
        d.file_owners == NULL || d.needless == NULL)
        return false;
    for (const struct described_path *p = d.paths; p < d.paths + d.path_count; p++)
        if (p->path[0] != '/' || strlen(p->path) >= PATH_MAX || p->account >= d.account_count)
            return false;
    *ret = d;
    return true;
}
