#include "groupmgr/state/settings/registry_tree.h"

#include <stdlib.h>
#include <string.h>

#include "base/digest.h"
#include "groupmgr/state/digest.h"

static bool key_name_is_valid(const char *name)
{
    return name_is_valid(name) && strchr(name, '\\') == NULL;
}

bool value_name_is_valid(const char *name)
{
    return name[0] == '\0' || name_is_valid(name);
}

const char *split_first_path_component(const char *path, char ret[NAME_BYTES_MAX + 1])
{
    size_t len = strcspn(path, "\\");

    assert(len <= NAME_BYTES_MAX);
    memcpy(ret, path, len);
    ret[len] = '\0';
    return path + len + (path[len] != '\0');
}

const char *validate_registry_path(const char *path)
{
    size_t len = strlen(path);
    char name[NAME_BYTES_MAX + 1];

    if (len > REGISTRY_PATH_BYTES_MAX)
        return "the path of a key has at most 2048 bytes";
    if (len > 0 && path[len - 1] == '\\')
        return "the path of a key does not end with a backslash";
    for (unsigned depth = 1; path[0] != '\0'; depth++) {
        if (depth > REGISTRY_DEPTH_MAX)
            return "keys are at most 32 levels deep";
        if (strcspn(path, "\\") > NAME_BYTES_MAX)
            return "the name of a key has at most 255 bytes";
        path = split_first_path_component(path, name);
        if (!name_is_valid(name))
            return "the name of a key is UTF-8 without control characters, and not empty";
    }
    return NULL;
}

char *registry_key_path(const struct registry_key *key)
{
    const struct key_record *k;
    size_t len = 0;

    for (k = key_record(key); k->parent != NULL; k = k->parent)
        len += strlen(k->key.name) + (k->parent->parent != NULL);
    char *path = xcalloc(len + 1, 1);
    for (k = key_record(key); k->parent != NULL; k = k->parent) {
        len -= strlen(k->key.name);
        memcpy(path + len, k->key.name, strlen(k->key.name));
        if (len > 0)
            path[--len] = '\\';
    }
    return path;
}

/* ----------------------------------------------------------------- totals */

static uint64_t name_digest(const char *name)
{
    return digest_bytes(name, strlen(name));
}

static uint64_t value_digest(const struct registry_value *v)
{
    return digest_mix(digest_mix(name_digest(v->name) + v->type) + digest_bytes(v->data, v->len));
}

uint64_t key_digest(const struct key_record *k)
{
    return digest_mix(digest_mix(k->name_digest + k->key.written_ms) + k->below.digest);
}

static struct registry_totals totals_of_key(const struct key_record *k)
{
    return (struct registry_totals){k->below.entries + 1, k->below.bytes + strlen(k->key.name),
                                    key_digest(k)};
}

static struct registry_totals totals_of_value(const struct value_record *v)
{
    return (struct registry_totals){1, strlen(v->value.name) + v->value.len, v->digest};
}

static struct registry_totals totals_negated(struct registry_totals t)
{
    return (struct registry_totals){-t.entries, -t.bytes, -t.digest};
}

static void totals_add(struct registry_totals *sum, struct registry_totals t)
{
    sum->entries += t.entries;
    sum->bytes += t.bytes;
    sum->digest += t.digest;
}

/* Add `t` to the subtree totals of the key `k`, and update all its ancestors. */
static void totals_propagate(struct key_record *k, struct registry_totals t)
{
    for (; k != NULL; k = k->parent) {
        uint64_t before = key_digest(k);

        totals_add(&k->below, t);
        t.digest = key_digest(k) - before;
    }
}

/* Update the ancestors' totals if the digest of the key `k` is no longer `before`. */
static void propagate_digest_change(struct key_record *k, uint64_t before)
{
    if (key_digest(k) != before)
        totals_propagate(k->parent, (struct registry_totals){.digest = key_digest(k) - before});
}

void key_set_time(struct key_record *k, uint64_t written_ms)
{
    uint64_t before = key_digest(k);

    k->key.written_ms = written_ms;
    propagate_digest_change(k, before);
}

void key_recompute_digests(struct key_record *k, uint64_t first, uint64_t count)
{
    uint64_t at = k->key.value_count, end = first + count;

    for (uint64_t i = first; i < k->key.value_count && i < end; i++) {
        struct value_record *v = (struct value_record *)k->key.values[i];
        uint64_t before = v->digest;

        v->digest = value_digest(&v->value);
        if (v->digest != before)
            totals_propagate(k, (struct registry_totals){.digest = v->digest - before});
    }
    for (unsigned i = 0; i < k->key.subkey_count && at < end; i++) {
        struct key_record *sub = key_record(k->key.subkeys[i]);

        if (at++ >= first) {
            uint64_t before = key_digest(sub);

            sub->name_digest = name_digest(sub->key.name);
            propagate_digest_change(sub, before);
        }
        uint64_t from = first > at ? first : at;
        if (from < end && from < at + sub->below.entries)
            key_recompute_digests(sub, from - at, end - from);
        at += sub->below.entries;
    }
}

/* ----------------------------------------------------------------- arrays */

/* Subkeys and values are arrays of pointers to structs that begin with a name. */
_Static_assert(offsetof(struct registry_key, name) == 0, "a key begins with its name");
_Static_assert(offsetof(struct registry_value, name) == 0, "a value begins with its name");

static const char *array_item_name(const void *array, unsigned at)
{
    const char *const *item;

    memcpy(&item, (const char *)array + at * sizeof item, sizeof item);
    return *item;
}

static unsigned array_search_name(const void *array, unsigned count, const char *name)
{
    unsigned low = 0, high = count;

    while (low < high) {
        unsigned middle = low + (high - low) / 2;

        if (name_compare(array_item_name(array, middle), name) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/* Open a slot at index `at`. Returns the array, whose capacity grows in powers of two. */
static void *array_open_gap(void *array, unsigned count, unsigned at)
{
    const size_t size = sizeof(void *);

    if ((count & (count - 1)) == 0)
        array = xrealloc(array, (count > 0 ? 2 * count : 1) * size);
    memmove((char *)array + (at + 1) * size, (char *)array + at * size, (count - at) * size);
    return array;
}

static void array_close_gap(void *array, unsigned count, unsigned at)
{
    const size_t size = sizeof(void *);

    memmove((char *)array + at * size, (char *)array + (at + 1) * size, (count - at - 1) * size);
}

/* -------------------------------------------------------- keys and values */

struct key_record *key_new(const char *name, uint64_t written_ms)
{
    struct key_record *k = xcalloc(1, sizeof *k);

    key_rename(k, name);
    k->key.written_ms = written_ms;
    return k;
}

void key_rename(struct key_record *k, const char *name)
{
    assert(k->parent == NULL);
    free((char *)k->key.name);
    k->key.name = xstrdup(name);
    k->name_digest = name_digest(name);
}

void key_free(struct key_record *k)
{
    for (unsigned i = 0; i < k->key.subkey_count; i++)
        key_free(key_record(k->key.subkeys[i]));
    for (unsigned i = 0; i < k->key.value_count; i++)
        free(k->key.values[i]);
    free(k->key.subkeys);
    free(k->key.values);
    free((char *)k->key.name);
    free(k);
}

struct value_record *value_new(const struct registry_value *from)
{
    size_t name_size = strlen(from->name) + 1;
    struct value_record *v = xmalloc(sizeof *v + name_size + from->len);
    uint8_t *data = (uint8_t *)(v + 1) + name_size;

    v->value = *from;
    v->value.name = memcpy(v + 1, from->name, name_size);
    v->value.data = from->len > 0 ? memcpy(data, from->data, from->len) : data;
    v->digest = value_digest(&v->value);
    return v;
}

struct key_record *key_find(const struct key_record *k, const char *name)
{
    if (k == NULL)
        return NULL;
    unsigned at = array_search_name(k->key.subkeys, k->key.subkey_count, name);
    return at < k->key.subkey_count && name_equal(k->key.subkeys[at]->name, name)
               ? key_record(k->key.subkeys[at])
               : NULL;
}

struct value_record *value_find(const struct key_record *k, const char *name)
{
    if (k == NULL)
        return NULL;
    unsigned at = array_search_name(k->key.values, k->key.value_count, name);
    return at < k->key.value_count && name_equal(k->key.values[at]->name, name)
               ? (struct value_record *)k->key.values[at]
               : NULL;
}

void key_attach(struct key_record *parent, struct key_record *k)
{
    struct registry_key *p = &parent->key;
    unsigned at = array_search_name(p->subkeys, p->subkey_count, k->key.name);

    INVARIANT(key_find(parent, k->key.name) == NULL);
    assert(k->parent == NULL);
    p->subkeys = array_open_gap(p->subkeys, p->subkey_count++, at);
    p->subkeys[at] = &k->key;
    k->parent = parent;
    totals_propagate(parent, totals_of_key(k));
}

void key_detach(struct key_record *k)
{
    struct registry_key *p = &k->parent->key;
    unsigned at = array_search_name(p->subkeys, p->subkey_count, k->key.name);

    assert(p->subkeys[at] == &k->key);
    array_close_gap(p->subkeys, p->subkey_count--, at);
    totals_propagate(k->parent, totals_negated(totals_of_key(k)));
    k->parent = NULL;
}

void value_attach(struct key_record *k, struct value_record *v)
{
    unsigned at = array_search_name(k->key.values, k->key.value_count, v->value.name);

    INVARIANT(value_find(k, v->value.name) == NULL);
    k->key.values = array_open_gap(k->key.values, k->key.value_count++, at);
    k->key.values[at] = &v->value;
    totals_propagate(k, totals_of_value(v));
}

void value_detach(struct key_record *k, struct value_record *v)
{
    unsigned at = array_search_name(k->key.values, k->key.value_count, v->value.name);

    assert(k->key.values[at] == &v->value);
    array_close_gap(k->key.values, k->key.value_count--, at);
    totals_propagate(k, totals_negated(totals_of_value(v)));
}

/* ------------------------------------------------------------- invariants */

static const char *verify_registry_subtree(const struct key_record *k, unsigned depth)
{
    struct registry_totals sum = {0};

    MUST(depth <= REGISTRY_DEPTH_MAX);
    for (unsigned i = 0; i < k->key.value_count; i++) {
        const struct registry_value *v = k->key.values[i];

        MUST(value_name_is_valid(v->name) && v->len <= REGISTRY_VALUE_BYTES_MAX);
        MUST(i == 0 || name_compare(k->key.values[i - 1]->name, v->name) < 0);
        totals_add(&sum, totals_of_value((const struct value_record *)v));
    }
    for (unsigned i = 0; i < k->key.subkey_count; i++) {
        const struct key_record *sub = key_record(k->key.subkeys[i]);
        const char *fault = verify_registry_subtree(sub, depth + 1);

        if (fault != NULL)
            return fault;
        MUST(sub->parent == k && key_name_is_valid(sub->key.name));
        MUST(i == 0 || name_compare(k->key.subkeys[i - 1]->name, sub->key.name) < 0);
        totals_add(&sum, totals_of_key(sub));
    }
    MUST(sum.entries == k->below.entries && sum.bytes == k->below.bytes);
    MUST(sum.digest == k->below.digest);
    return NULL;
}

const char *verify_registry_tree(const struct key_record *root)
{
    MUST(root->parent == NULL && root->key.name[0] == '\0');
    return verify_registry_subtree(root, 0);
}
