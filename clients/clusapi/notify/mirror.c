#include "clients/clusapi/notify/mirror.h"

#include <utlist.h>

#include "clients/clusapi/answer.h"
#include "clients/clusapi/listing.h"
#include "clients/clusapi/resource_type.h"
#include "groupmgr/state/resources/sets.h"

#include <ClusAPI.h>

const enum handle_kind mirror_kinds[] = {HANDLE_NODE,    HANDLE_GROUP,     HANDLE_RESOURCE,
                                         HANDLE_NETWORK, HANDLE_INTERFACE, HANDLE_NONE};

enum handle_kind mirror_parent_kind(enum handle_kind kind)
{
    if (kind == HANDLE_RESOURCE)
        return HANDLE_GROUP;
    return kind == HANDLE_GROUP || kind == HANDLE_INTERFACE ? HANDLE_NODE : HANDLE_NONE;
}

struct mirrored *mirror_find(const struct mirror *m, enum handle_kind kind, uint64_t id)
{
    struct mirrored *o;

    HASH_FIND(by_id, m->by_id[kind], &id, sizeof id, o);
    return o;
}

struct mirrored *mirror_find_name(const struct mirror *m, enum handle_kind kind, const char *name)
{
    struct mirrored *o;

    HASH_FIND(by_name, m->by_name[kind], name, (unsigned)strlen(name), o);
    return o;
}

/* Link a group set member or clone instance, NAME@NODE, to its group set or resource NAME. If a
 * concurrent rename prevents the link, it is made when that rename is reported. */
static void link_instance_to_clone(struct mirror *m, struct mirrored *o)
{
    if (o->definition != NULL || o->id < COPY_ID_MIN ||
        (o->kind != HANDLE_GROUP && o->kind != HANDLE_RESOURCE))
        return;
    HASH_FIND(by_name, m->by_name[o->kind], o->name, (unsigned)strcspn(o->name, "@"),
              o->definition);
    if (o->definition != NULL)
        LL_APPEND2(o->definition->copies, o, next_copy);
}

static void set_cached_name(struct mirror *m, struct mirrored *o, const char *name)
{
    o->name = xstrdup(name);
    link_instance_to_clone(m, o);
    HASH_ADD_KEYPTR(by_name, m->by_name[o->kind], o->name, (unsigned)strlen(o->name), o);
}

static void clear_cached_name(struct mirror *m, struct mirrored *o)
{
    HASH_DELETE(by_name, m->by_name[o->kind], o);
    free(o->name);
}

struct mirrored *mirror_add(struct mirror *m, enum handle_kind kind, uint64_t id, const char *name)
{
    struct mirrored *o = xcalloc(1, sizeof *o);

    o->kind = kind;
    o->id = id;
    HASH_ADD(by_id, m->by_id[kind], id, sizeof o->id, o);
    set_cached_name(m, o, name);
    return o;
}

void mirror_rename(struct mirror *m, struct mirrored *o, const char *name)
{
    clear_cached_name(m, o);
    set_cached_name(m, o, name);
}

void mirror_remove(struct mirror *m, struct mirrored *o)
{
    if (o->definition != NULL)
        LL_DELETE2(o->definition->copies, o, next_copy);
    for (struct mirrored *copy = o->copies; copy != NULL; copy = copy->next_copy)
        copy->definition = NULL;
    HASH_DELETE(by_id, m->by_id[o->kind], o);
    clear_cached_name(m, o);
    free(o->type);
    bytes_release(&o->providers);
    bytes_release(&o->unconfirmed);
    free(o);
}

void mirror_mark_stop_unconfirmed(struct mirror *m, struct mirrored *resource)
{
    struct mirrored *group = mirror_find(m, HANDLE_GROUP, resource->parent);

    resource->is_unconfirmed = true;
    if (group != NULL && !id_list_contains(&group->unconfirmed, resource->id))
        bytes_append(&group->unconfirmed, &resource->id, sizeof resource->id);
}

bool resource_stop_is_unconfirmed(const struct value *resource)
{
    /* Require an owner node: a clone as a whole has none, and takes its instances' state. */
    return value_is_true(resource, "may_still_run") && value_text(resource, "owner")[0] != '\0' &&
           value_number(resource, "state_code") == ClusterResourceOfflinePending;
}

void mirror_release(struct mirror *m)
{
    for (const enum handle_kind *kind = mirror_kinds; *kind != HANDLE_NONE; kind++)
        for (struct mirrored *o = m->by_id[*kind], *next; o != NULL; o = next) {
            next = o->by_id.next;
            mirror_remove(m, o);
        }
}

void lookup_resource_ids(const struct mirror *m, const struct value *names, struct bytes *ids)
{
    for (uint32_t i = 0; i < array_length(names); i++) {
        const struct mirrored *r = mirror_find_name(m, HANDLE_RESOURCE, reply_string_at(names, i));

        if (r != NULL)
            bytes_append(ids, &r->id, sizeof r->id);
    }
}

bool id_list_contains(const struct bytes *ids, uint64_t id)
{
    for (size_t at = 0; at < ids->len; at += sizeof id)
        if (memcmp(ids->data + at, &id, sizeof id) == 0)
            return true;
    return false;
}

/* ---------------------------------------------------------------- loading */

static uint32_t add_listed_object(struct mirror *m, struct session *s, enum handle_kind kind,
                                  const struct value *listed, struct arena *a)
{
    const char *parent_key = kind == HANDLE_GROUP      ? "owner"
                             : kind == HANDLE_RESOURCE ? "group"
                                                       : "node";
    const struct mirrored *parent =
        mirror_find_name(m, mirror_parent_kind(kind), value_text(listed, parent_key));
    const char *type = NULL;

    /* A resource that moves to another group while the pages are read may be listed twice. */
    if (mirror_find(m, kind, value_number(listed, "id")) != NULL)
        return ERROR_SUCCESS;
    struct mirrored *o =
        mirror_add(m, kind, value_number(listed, "id"), value_text(listed, "name"));
    uint32_t code = kind == HANDLE_RESOURCE ? get_type_name(s, listed, a, &type) : ERROR_SUCCESS;
    o->state = (int)value_number(listed, "state_code");
    o->parent = parent != NULL ? parent->id : 0;
    o->type = xstrdup(type);
    if (kind == HANDLE_RESOURCE && resource_stop_is_unconfirmed(listed))
        mirror_mark_stop_unconfirmed(m, o);
    return code;
}

uint32_t mirror_load(struct mirror *m, struct session *s)
{
    uint32_t code = ERROR_SUCCESS;

    for (const enum handle_kind *kind = mirror_kinds; code == 0 && *kind != HANDLE_NONE; kind++) {
        const struct value *all = NULL;
        [[gnu::cleanup(arena_release)]] struct arena a = {0};

        code = list_objects(s, *kind, LISTING_STATES_WITH_SETS, &a, &all);
        for (uint32_t i = 0; code == ERROR_SUCCESS && i < array_length(all); i++)
            code = add_listed_object(m, s, *kind, &all->items[i], &a);
        for (uint32_t i = 0; code == 0 && *kind == HANDLE_RESOURCE && i < array_length(all); i++)
            lookup_resource_ids(
                m, value_get(&all->items[i], "providers"),
                &mirror_find(m, *kind, value_number(&all->items[i], "id"))->providers);
    }
    return code;
}
