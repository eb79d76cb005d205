/* Writes and reads the registry for snapshots, and its steps for commands.
 *
 * A snapshot has the keys as a flat list, each key before its subkeys and with its depth: a tree of
 * maps would be deeper than decoders allow. */
#include "groupmgr/state/settings/registry_store.h"

/* ---------------------------------------------------------------- writing */

struct placed_key {
    const struct registry_key *key;
    unsigned depth;
};

static void write_registry_value_fields(const void *object, struct field_writer *w)
{
    const struct registry_value *v = object;

    field_str(w, "name", v->name);
    field_uint(w, "type", v->type);
    field_bin(w, "data", v->data, v->len);
}

static void write_registry_key_fields(const void *object, struct field_writer *w)
{
    const struct placed_key *p = object;

    field_uint(w, "depth", p->depth);
    field_str(w, "name", p->key->name);
    field_uint(w, "ms", p->key->written_ms);
    if (field_array(w, "values", p->key->value_count))
        for (unsigned i = 0; i < p->key->value_count; i++)
            fields_write(p->key->values[i], write_registry_value_fields, w->s);
}

static uint32_t keys_count(const struct registry_key *key)
{
    uint32_t count = 1;

    for (unsigned i = 0; i < key->subkey_count; i++)
        count += keys_count(key->subkeys[i]);
    return count;
}

static void keys_write(const struct registry_key *key, unsigned depth, struct sink *s)
{
    fields_write(&(struct placed_key){key, depth}, write_registry_key_fields, s);
    for (unsigned i = 0; i < key->subkey_count; i++)
        keys_write(key->subkeys[i], depth + 1, s);
}

void registry_write(const struct cluster *c, struct field_writer *w)
{
    const struct registry_key *root = &c->registry.root->key;

    field_uint(w, "registry_number", c->registry.number);
    if (field_array(w, "registry", c->registry.number != 0 ? keys_count(root) : 0))
        keys_write(root, 0, w->s);
}

/* ---------------------------------------------------------------- reading
 * Check only what building the tree needs: verify_registry() checks names and limits afterwards. */

static bool values_read(struct key_record *k, struct field_reader *r)
{
    uint32_t count;
    const struct value *items = read_array(r, "values", &count);

    for (uint32_t i = 0; i < count; i++) {
        struct registry_value v;
        struct field_reader item;

        fields_begin(&item, &items[i]);
        v.name = read_str(&item, "name");
        v.type = read_u32(&item, "type");
        v.data = read_bin(&item, "data", &v.len);
        if (!fields_end(&item) || v.name == NULL ||
            (i > 0 && name_compare(k->key.values[i - 1]->name, v.name) >= 0))
            return false;
        value_attach(k, value_new(&v));
    }
    return true;
}

/* The path of registry keys from the root to the key that was read last. */
struct key_ancestors {
    struct key_record *keys[REGISTRY_DEPTH_MAX + 1];
    unsigned count;
};

static bool key_read(struct cluster *c, const struct value *v, struct key_ancestors *ancestors)
{
    struct key_record *k = c->registry.root;
    struct field_reader r;

    fields_begin(&r, v);
    unsigned depth = (unsigned)read_uint(&r, "depth", REGISTRY_DEPTH_MAX);
    const char *name = read_str(&r, "name");
    if (name == NULL || depth > ancestors->count ||
        (depth == 0 && (ancestors->count > 0 || name[0] != '\0')))
        return false;
    if (depth > 0) {
        if (depth < ancestors->count && name_compare(ancestors->keys[depth]->key.name, name) >= 0)
            return false;
        k = key_new(name, 0);
        key_attach(ancestors->keys[depth - 1], k);
    }
    ancestors->keys[depth] = k;
    ancestors->count = depth + 1;
    key_set_time(k, read_uint(&r, "ms", UINT64_MAX));
    return values_read(k, &r) && fields_end(&r);
}

bool registry_read(struct cluster *c, struct field_reader *r)
{
    struct key_ancestors ancestors = {0};
    uint32_t count;

    c->registry.number = read_uint(r, "registry_number", UINT64_MAX);
    const struct value *keys = read_array(r, "registry", &count);
    for (uint32_t i = 0; i < count; i++)
        if (!key_read(c, &keys[i], &ancestors))
            return false;
    return (count > 0) == (c->registry.number > 0);
}

/* -------------------------------------- steps of a registry write command */

void write_registry_step_fields(const void *object, struct field_writer *w)
{
    const struct registry_step *step = object;

    field_uint(w, "do", (uint64_t)step->verb);
    field_str(w, "key", step->key);
    field_str(w, "value", step->value);
    field_uint(w, "type", step->type);
    field_bin(w, "data", step->data, step->len);
}

bool registry_steps_read(struct field_reader *r, const char *key, struct arena *a,
                         struct registry_steps *ret)
{
    const struct value *items = read_array(r, key, &ret->count);
    struct registry_step *steps = arena_alloc(a, (ret->count + 1) * sizeof *steps);

    for (unsigned i = 0; i < ret->count; i++) {
        struct field_reader item;

        fields_begin(&item, &items[i]);
        steps[i].verb = (enum registry_verb)read_uint(&item, "do", REGISTRY_VERB_END - 1);
        steps[i].key = read_str(&item, "key");
        steps[i].value = read_str(&item, "value");
        steps[i].type = read_u32(&item, "type");
        steps[i].data = read_bin(&item, "data", &steps[i].len);
        if (!fields_end(&item))
            return false;
    }
    ret->items = steps;
    return true;
}
