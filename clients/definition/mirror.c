#include "clients/definition/mirror.h"

#include <stdlib.h>

#include "base/format/shell_quote.h"
#include "base/format/toml_string.h"
#include "base/text.h"
#include "clients/common/tree.h"

static bool is_within(const char *path, const char *directory)
{
    size_t len = strlen(directory);

    return len > 0 && strncmp(path, directory, len) == 0 && (path[len] == '\0' || path[len] == '/');
}

static bool paths_overlap(const char *one, const char *other)
{
    return is_within(one, other) || is_within(other, one);
}

/* --------------------------------------------------------------- the request */

static const char *add_directory(struct arena *a, struct mirror_request *q, const char *word)
{
    char *path = arena_strdup(a, strchr(word, '/'));

    for (size_t len = strlen(path); len > 0 && path[len - 1] == '/';)
        path[--len] = '\0';
    const char *name =
        word[0] == '/' ? toml_make_bare_key(path, a) : arena_strndup(a, word, strcspn(word, "="));
    const char *closed = arena_printf(a, "%s/", path);

    if (path[0] == '\0' || strstr(closed, "//") || strstr(closed, "/./") || strstr(closed, "/../"))
        return arena_printf(a, "give %s as a plain path below /", word);
    if (strcmp(name, toml_make_bare_key(name, a)) != 0 ||
        name_is_in_list(name, "primary disk mirror") ||
        tree_find(&q->directories, name).type != VALUE_NIL)
        return arena_printf(a, "the copy of %s cannot be called `%s`: write NAME=%s", path, name,
                            path);
    for (uint32_t i = 0; i < q->directories.len; i++)
        if (paths_overlap(path, q->directories.pairs[i].value.str))
            return arena_printf(a, "%s and %s overlap: name only the outer one", path,
                                q->directories.pairs[i].value.str);
    tree_put(a, &q->directories, name, tree_text(path));
    return nullptr;
}

static const char *add_setting(struct arena *a, struct mirror_request *q, const char *word)
{
    const char *name = arena_strndup(a, word, strcspn(word, "=")), *text = strchr(word, '=') + 1;
    char *end;
    unsigned long number = strtoul(text, &end, 10);

    if (name_equal(name, "Network"))
        tree_put(a, &q->settings, "Network", tree_text(text));
    else if (name_equal(name, "Encryption") && name_is_in_list(text, "on off"))
        tree_put(a, &q->settings, "Encryption", tree_uint(name_equal(text, "on")));
    else if (name_is_in_list(name, "Port Minor") && end != text && *end == '\0')
        tree_put(a, &q->settings, name_equal(name, "Port") ? "Port" : "Minor", tree_uint(number));
    else
        return arena_printf(
            a, "`%s` is none of Network=SUBNET, Encryption=on|off, Port=N and Minor=N", word);
    return nullptr;
}

const char *mirror_parse_request(struct arena *a, const char *group, const char *const words[],
                                 unsigned count, struct mirror_request *ret)
{
    const char *fault = nullptr;
    unsigned disks = 0;

    *ret =
        (struct mirror_request){.group = group,
                                .name = arena_printf(a, "%s-mirror", toml_make_bare_key(group, a)),
                                .directories = TREE_MAP,
                                .settings = TREE_MAP,
                                .binds = true};
    for (unsigned i = 0; fault == nullptr && i < count; i++) {
        const char *word = words[i], *sign = word + strcspn(word, "=:/");

        if (word[0] == '/' || text_starts_with(sign, "=/"))
            fault = add_directory(a, ret, word);
        else if (*sign == '=')
            fault = add_setting(a, ret, word);
        else if (sign == word || !text_starts_with(sign, ":/"))
            fault = arena_printf(a, "`%s` is neither an absolute path nor NODE:/DISK", word);
        else if (disks++ < 2)
            ret->disks[disks - 1] = given_parse_mirror_disk(word, a);
    }
    if (fault == nullptr && (disks != 2 || name_equal(ret->disks[0].node, ret->disks[1].node)))
        return "name two nodes with one disk each, as in n1:/dev/sdb n2:/dev/sdb";
    return fault;
}

bool mirror_request_covers(const struct mirror_request *q, const char *path)
{
    for (uint32_t i = 0; i < q->directories.len; i++)
        if (is_within(path, q->directories.pairs[i].value.str))
            return true;
    return false;
}

/* ---------------------------------------------------------------- the mirror */

static struct value find_group(const struct value *cluster, const char *name)
{
    const struct value groups = tree_find(cluster, "group");

    return tree_find(&groups, name);
}

/* Get a map of the tables of all resources. */
static struct value list_resources(struct arena *a, const struct value *cluster)
{
    const struct value groups = tree_find(cluster, "group");
    struct value all = TREE_MAP;

    for (uint32_t i = 0; i < groups.len; i++) {
        const struct value own = tree_find(&groups.pairs[i].value, "resource");

        for (uint32_t k = 0; k < own.len; k++)
            tree_put(a, &all, own.pairs[k].key.str, own.pairs[k].value);
    }
    return all;
}

static bool has_type(const struct value *table, const char *type)
{
    return name_equal(value_text(table, "type"), type);
}

struct value mirror_find_existing(const struct mirror_request *q, const struct value *cluster)
{
    const struct value set = find_group(cluster, q->name), resources = tree_find(&set, "resource");
    const struct value table = tree_find(&resources, q->name);

    return has_type(&table, "mirror") ? table : TREE_NIL;
}

/* Get a number of a Mirror's table, or its default, which an export omits. */
static uint64_t get_number(const struct value *table, const char *property)
{
    return type_get_dword(type_find("mirror"), table, property);
}

static bool number_is_used(const struct value *resources, const char *property, uint64_t number)
{
    for (uint32_t i = 0; i < resources->len; i++)
        if (has_type(&resources->pairs[i].value, "mirror") &&
            get_number(&resources->pairs[i].value, property) == number)
            return true;
    return false;
}

struct value mirror_make_properties(struct arena *a, const struct mirror_request *q,
                                    const struct value *cluster)
{
    static const char *const allocated[] = {"Port", "Minor"};
    const struct value resources = list_resources(a, cluster);
    struct value properties = TREE_MAP, disks = TREE_ARRAY, seed = TREE_ARRAY;

    for (const struct mirror_disk *d = q->disks; d < q->disks + 2; d++)
        tree_append(a, &disks, tree_text(arena_printf(a, "%s:%s", d->node, d->path)));
    for (uint32_t i = 0; i < q->directories.len; i++)
        tree_append(a, &seed,
                    tree_text(arena_printf(a, "%s=%s", q->directories.pairs[i].key.str,
                                           q->directories.pairs[i].value.str)));
    tree_put(a, &properties, "Disks", disks);
    if (seed.len > 0)
        tree_put(a, &properties, "Seed", seed);
    tree_put(a, &properties, "SeedNode", tree_text(q->seed_node));
    for (size_t i = 0; i < sizeof allocated / sizeof allocated[0]; i++) {
        uint64_t number = get_number(&TREE_MAP, allocated[i]);

        while (number_is_used(&resources, allocated[i], number))
            number++;
        tree_put(a, &properties, allocated[i], tree_uint(number));
    }
    return *tree_merge(a, &properties, &q->settings);
}

static bool have_same_items(const struct value *one, const struct value *other, const char *key)
{
    const struct value items = tree_array_at(one, key), others = tree_array_at(other, key);

    VALUE_EACH (item, &items)
        if (!value_has_str(&others, item->str))
            return false;
    return items.len == others.len;
}

/* -------------------------------------------------------------- the resources */

struct builder {
    struct arena *a;
    const struct mirror_request *q;
    const char *prefix;
    struct value all, own; /* The present resources of the cluster, and of the group. */
    struct value storage;  /* The resources that the mirror adds to the group. */
    struct mirror_definition *d;
    const char *fault;
};

static struct value with(struct arena *a, struct value table, const char *key, struct value v)
{
    return *tree_merge(a, &table, TREE_OF(TREE_PAIR(key, v)));
}

static struct value without(struct arena *a, struct value table, const char *key)
{
    struct value rest = TREE_MAP;

    for (uint32_t i = 0; i < table.len; i++)
        if (!value_is_str(&table.pairs[i].key, key))
            tree_put(a, &rest, table.pairs[i].key.str, table.pairs[i].value);
    return rest;
}

static struct value add_need(struct builder *b, struct value table, const char *provider)
{
    const char *needs = value_text(&table, "needs"), *term = arena_printf(b->a, "[%s]", provider);
    bool is_bare_choice = strstr(needs, "] or [") != nullptr && strchr(needs, '(') == nullptr;

    if (strstr(needs, term) != nullptr)
        return table;
    b->d->changes_group = true;
    if (needs[0] != '\0')
        term = arena_printf(b->a, is_bare_choice ? "(%s) and %s" : "%s and %s", needs, term);
    return with(b->a, table, "needs", tree_text(term));
}

/* Add a resource to the storage, and return its name. If an earlier run has created the resource,
 * it keeps its other settings. */
static const char *add_storage(struct builder *b, const char *suffix, const char *provider,
                               const struct value *wanted)
{
    const char *name = arena_printf(b->a, "%s-%s", b->prefix, suffix);
    struct value table = tree_find(&b->own, name);
    bool is_same = table.type != VALUE_NIL;

    for (uint32_t i = 0; i < wanted->len; i++)
        is_same &=
            strcmp(value_text(&table, wanted->pairs[i].key.str), wanted->pairs[i].value.str) == 0;
    if (!is_same && tree_find(&b->all, name).type != VALUE_NIL)
        b->fault = arena_printf(b->a, "the mirror needs the name %s: rename that resource", name);
    b->d->adds_storage |= !is_same;
    table = without(b->a, is_same ? table : *wanted, "state");
    tree_put(b->a, &b->storage, name, provider != nullptr ? add_need(b, table, provider) : table);
    return name;
}

/* Add the promotion and the mounts. Returns the names of those that a service must depend on. */
static struct value add_mounts(struct builder *b, uint64_t minor)
{
    const struct mirror_request *q = b->q;
    const char *top = arena_printf(b->a, MIRROR_MOUNT_PARENT "/%s", b->prefix);
    const char *primary = add_storage(
        b, "primary", nullptr,
        TREE_OF(TREE_PAIR("type", tree_text("promotion")), TREE_PAIR("Of", tree_text(q->name))));
    const char *disk = add_storage(
        b, "disk", primary,
        TREE_OF(TREE_PAIR("type", tree_text("filesystem")),
                TREE_PAIR("Device", tree_text(arena_printf(b->a, "/dev/drbd%u", (unsigned)minor))),
                TREE_PAIR("Directory", tree_text(top)), TREE_PAIR("Type", tree_text("ext4"))));
    struct value mounts = TREE_ARRAY;

    for (uint32_t i = 0; q->binds && i < q->directories.len; i++) {
        const struct value_pair *d = &q->directories.pairs[i];
        const char *copy = arena_printf(b->a, "%s/" MIRROR_DATA_DIRECTORY "/%s", top, d->key.str);

        tree_append(b->a, &mounts,
                    tree_text(add_storage(b, d->key.str, disk,
                                          TREE_OF(TREE_PAIR("type", tree_text("filesystem")),
                                                  TREE_PAIR("Device", tree_text(copy)),
                                                  TREE_PAIR("Directory", d->value),
                                                  TREE_PAIR("Options", tree_text("bind"))))));
    }
    if (mounts.len == 0)
        tree_append(b->a, &mounts, tree_text(disk));
    return mounts;
}

/* Refuse a directory that a resource mounts, because it may be empty while the data is copied. */
static void check_other_mounts(struct builder *b)
{
    for (uint32_t i = 0; i < b->all.len; i++) {
        const struct value_pair *r = &b->all.pairs[i];

        if (!has_type(&r->value, "filesystem") ||
            tree_find(&b->storage, r->key.str).type != VALUE_NIL)
            continue;
        for (uint32_t k = 0; k < b->q->directories.len; k++)
            if (paths_overlap(value_text(&r->value, "Directory"),
                              b->q->directories.pairs[k].value.str))
                b->fault = arena_printf(
                    b->a, "the resource %s mounts %s: name only directories on the node's own disk",
                    r->key.str, value_text(&r->value, "Directory"));
    }
}

/* Get the group's resources, with the storage unless `mounts` is null. With `keeps_offline`, a
 * resource that the user has taken offline stays offline. */
static struct value list_members(struct builder *b, const struct value *mounts, bool keeps_offline)
{
    struct value members = TREE_MAP;

    for (uint32_t i = 0; mounts != nullptr && i < b->storage.len; i++)
        tree_put(b->a, &members, b->storage.pairs[i].key.str, b->storage.pairs[i].value);
    for (uint32_t i = 0; i < b->own.len; i++) {
        struct value table = b->own.pairs[i].value;

        if (tree_find(&members, b->own.pairs[i].key.str).type != VALUE_NIL)
            continue;
        if (!keeps_offline)
            table = without(b->a, table, "state");
        VALUE_EACH (mount, has_type(&table, "address") ? nullptr : mounts)
            table = add_need(b, table, mount->str);
        if (mounts != nullptr && has_type(&table, "vm")) /* Only one node has the file system. */
            table = with(b->a, table, "LiveMigration", tree_bool(false));
        tree_put(b->a, &members, b->own.pairs[i].key.str, table);
    }
    return members;
}

/* ------------------------------------------------------------------ the whole */

static struct value make_group(struct arena *a, struct value table, const char *state,
                               struct value resources)
{
    return with(a, with(a, table, "state", tree_text(state)), "resource", resources);
}

static struct value make_result(struct builder *b, struct value set, struct value mirror,
                                struct value group, struct value members, const char *state)
{
    struct value resources = with(b->a, tree_find(&set, "resource"), b->q->name, mirror);
    struct value groups = tree_map_of(b->a, b->q->name, make_group(b->a, set, state, resources));

    tree_put(b->a, &groups, b->q->group, make_group(b->a, group, state, members));
    return tree_map_of(b->a, "group", groups);
}

const char *mirror_make_definition(struct arena *a, const struct mirror_request *q,
                                   const struct value *cluster, struct mirror_definition *ret)
{
    struct value group = find_group(cluster, q->group), set = find_group(cluster, q->name);
    struct value mirror = mirror_find_existing(q, cluster), owners = TREE_ARRAY;
    const struct value properties = mirror_make_properties(a, q, cluster);
    struct builder b = {.a = a,
                        .q = q,
                        .prefix = toml_make_bare_key(q->group, a),
                        .all = list_resources(a, cluster),
                        .own = tree_find(&group, "resource"),
                        .storage = TREE_MAP,
                        .d = ret};

    *ret = (struct mirror_definition){.stopped = TREE_NIL};
    if (value_get(&group, "copies") != nullptr)
        return "a group with copies runs on several nodes, but only one can mount a mirror";
    if (mirror.type != VALUE_NIL && (!have_same_items(&mirror, &properties, "Disks") ||
                                     !have_same_items(&mirror, &properties, "Seed")))
        return arena_printf(a,
                            "it has a mirror with other disks or directories already: see "
                            "`holdfast resource get %s` and docs/how-to/mirror.md",
                            shell_operand(q->name).text);
    if (mirror.type == VALUE_NIL &&
        (tree_find(&b.all, q->name).type != VALUE_NIL || tree_find(&set, "resource").len > 0))
        return arena_printf(a, "the mirror needs the name %s: rename that group or resource",
                            q->name);
    if (mirror.type == VALUE_NIL && !q->binds && b.own.len > 0)
        return "its resources would go on writing to the old directories: leave --no-bind out";
    if (mirror.type == VALUE_NIL)
        mirror = *tree_merge(a, TREE_OF(TREE_PAIR("type", tree_text("mirror"))), &properties);
    for (const struct mirror_disk *d = q->disks; d < q->disks + 2; d++)
        tree_append(a, &owners, tree_text(d->node));
    mirror = with(a, without(a, mirror, "state"), "possible", owners);
    set = with(a, set, "copies", tree_text("all"));
    const struct value mounts = add_mounts(&b, get_number(&mirror, "Minor"));
    bool is_online = value_is_str(value_get(&group, "state"), "online");

    check_other_mounts(&b);
    if (group.type != VALUE_NIL)
        ret->stopped = tree_map_of(
            a, "group",
            tree_map_of(a, q->group,
                        make_group(a, group, "offline", list_members(&b, nullptr, false))));
    ret->trial = make_result(&b, set, mirror, group, list_members(&b, nullptr, false), "offline");
    ret->online =
        make_result(&b, set, mirror, group, list_members(&b, &mounts, is_online), "online");
    ret->changes_group |= ret->adds_storage;
    return b.fault;
}
