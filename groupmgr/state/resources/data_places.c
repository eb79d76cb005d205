#include "groupmgr/state/resources/data_places.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/format/shell_quote.h"
#include "groupmgr/state/digest.h"
#include "groupmgr/state/placement/groups_together.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/refuse.h"
#include "groupmgr/state/resources/promotion.h"
#include "groupmgr/state/resources/sets.h"

struct resource_data {
    struct data_place *places;
    unsigned count;
    /* The evicted or replaced node on whose own disk the places are; null: they are on the owner.
     */
    char *former_node;
    struct life_facts former_life;
};

char *data_place_format(const struct data_place *p)
{
    return xasprintf("%s\t%s\t%s\t%s", p->path, p->mount_point, p->type, p->source);
}

bool data_place_parse(uint32_t code, const char *text, struct data_place *ret)
{
    int end = 0;

    *ret = (struct data_place){.kind = code};
    return code < DATA_KIND_COUNT && text != nullptr &&
           sscanf(text, "%255[^\t]\t%255[^\t]\t%255[^\t]\t%255[^\t]%n", ret->path, ret->mount_point,
                  ret->type, ret->source, &end) == 4 &&
           text[end] == '\0' && ret->path[0] == '/' && name_is_valid(ret->path) &&
           name_is_valid(ret->mount_point) && name_is_valid(ret->type) &&
           name_is_valid(ret->source);
}

/* ------------------------------------------------------ places that count */

/* `directory` may be null, and may end in slashes. */
static bool directory_covers(const char *directory, const char *path)
{
    if (directory == nullptr || directory[0] != '/')
        return false;
    size_t len = strlen(directory);

    while (len > 0 && directory[len - 1] == '/')
        len--;
    return strncmp(path, directory, len) == 0 && (path[len] == '\0' || path[len] == '/');
}

static bool is_accepted(const struct resource *r, const struct data_place *p)
{
    const struct strings *directories = &resource_definition(r)->may_differ;

    for (size_t at = 0; at < directories->len; at += strlen(directories->text + at) + 1)
        if (directory_covers(directories->text + at, p->path))
            return true;
    return false;
}

static bool is_on_storage_of_group(const struct group *g, const char *path)
{
    const struct groups_together all = find_groups_together(g);

    for (unsigned i = 0; i < all.count; i++)
        for (unsigned k = 0; k < all.items[i]->resource_count; k++)
            if (directory_covers(resource_mount_point(all.items[i]->resources[k]), path))
                return true;
    return false;
}

static bool is_named_by_property(const struct resource *r, const char *path)
{
    for (const struct property *p = r->properties; p < r->properties + r->property_count; p++)
        if (p->text_len > 0 && memmem(p->text, p->text_len, path, strlen(path)) != nullptr)
            return true;
    return false;
}

static bool has_scratch_volumes(const struct resource *r)
{
    for (const struct property *p = r->properties; p < r->properties + r->property_count; p++)
        if (name_equal(p->name, "ScratchVolumes"))
            return p->dword != 0;
    return false;
}

static bool place_counts(const struct resource *r, const struct data_place *p)
{
    bool needs_name = p->kind == DATA_NAMED_ON_MOUNT || resource_mount_point(r) != nullptr;
    bool is_on_each_node = group_is_set(group_definition(r->group)) || resource_is_promotion(r) ||
                           has_scratch_volumes(r);

    if ((p->kind == DATA_ON_OWN_DISK && is_on_each_node) ||
        (needs_name && !is_named_by_property(r, p->path)))
        return false;
    return !is_accepted(r, p) &&
           (p->kind == DATA_ON_GROUP_MOUNT || !is_on_storage_of_group(r->group, p->path));
}

const struct data_place *resource_next_stored_place(const struct resource *r,
                                                    const struct data_place *after)
{
    const struct resource_data *d = resource_record(r)->data;

    if (d == nullptr)
        return nullptr;
    const struct data_place *p = after != nullptr ? after + 1 : d->places;

    return p < d->places + d->count ? p : nullptr;
}

const struct data_place *resource_next_data_place(const struct resource *r,
                                                  const struct data_place *after)
{
    for (auto p = after; (p = resource_next_stored_place(r, p)) != nullptr;)
        if (place_counts(r, p))
            return p;
    return nullptr;
}

bool data_place_is_news(const struct resource *r, const struct data_place *place)
{
    unsigned of_kind = 0;

    for (const struct data_place *p = nullptr; (p = resource_next_data_place(r, p)) != nullptr;) {
        if (p->kind != place->kind)
            continue;
        if (directory_covers(p->path, place->path) &&
            strcmp(p->mount_point, place->mount_point) == 0)
            return false;
        of_kind++;
    }
    return of_kind < DATA_PLACES_MAX && place_counts(r, place) && resource_has_data_on_owner(r);
}

/* ------------------------------------------------------------------- pins */

static bool have_same_root(const struct life_facts *a, const struct life_facts *b)
{
    return a->root != 0 && a->root == b->root && a->boot == b->boot;
}

/* A machine that joins again under its name has lost only Holdfast's data directory. A new
 * installation would have changed `life.machine`. */
static bool node_has_own_disk_of(const struct node *n, const struct resource *r)
{
    const struct resource_data *d = resource_record(r)->data;
    const struct node *owner = &group_record(r->group)->owner->node;

    if (d->former_node == nullptr)
        return n == owner || have_same_root(&n->life, &owner->life);
    return have_same_root(&n->life, &d->former_life) ||
           (n->life.machine != 0 && n->life.machine == d->former_life.machine &&
            name_equal(n->name, d->former_node));
}

const char *resource_data_node_name(const struct resource *r)
{
    const char *former = resource_record(r)->data->former_node;

    return former != nullptr ? former : group_record(r->group)->owner->node.name;
}

struct data_pin resource_data_missing_on(const struct resource *r, const struct node *n)
{
    const struct resource_data *d = resource_record(r)->data;
    const struct data_place *p = nullptr;

    if (d == nullptr || group_is_set(r->group) || node_has_own_disk_of(n, r))
        return (struct data_pin){};
    while ((p = resource_next_data_place(r, p)) != nullptr && p->kind != DATA_ON_OWN_DISK)
        continue;
    if (p == nullptr)
        return (struct data_pin){};
    return (struct data_pin){r, p->path, resource_data_node_name(r), d->former_node != nullptr};
}

struct data_pin group_data_missing_on(const struct group *g, const struct node *n)
{
    struct data_pin pin = {};

    for (unsigned i = 0; i < g->resource_count && pin.resource == nullptr; i++)
        pin = resource_data_missing_on(g->resources[i], n);
    return pin;
}

struct data_pin group_data_pin(const struct cluster *c, const struct group *g)
{
    struct data_pin pin = {};

    for (unsigned i = 0; i < c->node_count && pin.resource == nullptr; i++)
        if (!c->nodes[i]->node.witness)
            pin = group_data_missing_on(g, &c->nodes[i]->node);
    return pin;
}

struct data_pin group_awaited_data(const struct cluster *c, const struct group *g)
{
    for (unsigned i = 0; i < c->node_count; i++)
        if (node_is_up(c->nodes[i]) && !c->nodes[i]->node.witness &&
            group_data_missing_on(g, &c->nodes[i]->node).resource == nullptr)
            return (struct data_pin){};
    return group_data_pin(c, g);
}

bool resource_has_data_on_owner(const struct resource *r)
{
    return resource_data_missing_on(r, &group_record(r->group)->owner->node).resource == nullptr;
}

uint32_t refuse_pinned(struct reply *reply, struct data_pin pin)
{
    return refuse(
        reply, ERROR_HOST_NODE_NOT_RESOURCE_OWNER,
        "%s has data in %s on the %s disk of %s: put it on the group's storage, or accept "
        "its loss with MayDiffer+=%s",
        pin.resource->name, pin.path, pin.is_lost ? "former" : "own", pin.node,
        shell_path(pin.path).text);
}

/* ---------------------------------------------------------------- changes */

void data_places_free(struct resource_record *r)
{
    if (r->data == nullptr)
        return;
    free(r->data->places);
    free(r->data->former_node);
    free(r->data);
    r->data = nullptr;
}

static void append_place(struct resource_record *r, const struct data_place *place)
{
    if (r->data == nullptr)
        r->data = xcalloc(1, sizeof *r->data);
    r->data->places = xrealloc(r->data->places, (r->data->count + 1) * sizeof *place);
    r->data->places[r->data->count++] = *place;
}

static void remove_place(struct resource_record *r, unsigned at)
{
    struct resource_data *d = r->data;

    memmove(&d->places[at], &d->places[at + 1], (--d->count - at) * sizeof *d->places);
    if (d->count == 0)
        data_places_free(r);
}

void data_places_forget_path(struct cluster *c, struct resource_record *r, const char *path)
{
    for (unsigned i = r->data != nullptr ? r->data->count : 0; i-- > 0;)
        if (r->data->places[i].kind == DATA_ON_OWN_DISK &&
            strcmp(r->data->places[i].path, path) == 0)
            remove_place(r, i);
    digest_touch(c, &r->tracked);
}

/* An accepted place stays while there is room. The next run may have it on any partition. */
static void forget_places_that_do_not_count(struct resource_record *r)
{
    for (unsigned i = r->data->count; i-- > 0;) {
        struct data_place *p = &r->data->places[i];

        if (p->kind == DATA_ON_OWN_DISK && is_accepted(&r->resource, p) &&
            r->data->count < DATA_PLACES_MAX)
            strcpy(p->mount_point, "/");
        else if (!place_counts(&r->resource, p))
            remove_place(r, i);
    }
}

void data_places_on_online(struct resource_record *r)
{
    if (r->data == nullptr)
        return;
    free(r->data->former_node);
    r->data->former_node = nullptr;
    forget_places_that_do_not_count(r);
}

/* The owner has run the resource, so its data is the data that counts from now on. */
void data_places_add(struct cluster *c, struct resource_record *r, const struct data_place *place)
{
    data_places_on_online(r);
    if (place->kind == DATA_ON_OWN_DISK)
        data_places_forget_path(c, r, place->path);
    append_place(r, place);
    digest_touch(c, &r->tracked);
}

void data_places_follow_owner(struct cluster *c, struct resource_record *r, const struct node *next)
{
    if (r->data == nullptr || r->data->former_node != nullptr ||
        node_has_own_disk_of(next, &r->resource))
        return;
    INVARIANT(resource_data_missing_on(&r->resource, next).resource == nullptr);
    forget_places_that_do_not_count(r);
    digest_touch(c, &r->tracked);
}

void data_places_lose_node(struct cluster *c, const struct node_record *n)
{
    for (unsigned i = 0; i < n->group_count; i++) {
        for (unsigned k = 0; k < n->groups[i]->group.resource_count; k++) {
            struct resource_record *r = resource_record(n->groups[i]->group.resources[k]);

            if (r->data == nullptr || r->data->former_node != nullptr)
                continue;
            r->data->former_node = xstrdup(n->node.name);
            r->data->former_life = n->node.life;
            digest_touch(c, &r->tracked);
        }
    }
}

/* -------------------------------------------------------------- snapshots */

static void write_data_fields(const void *object, struct field_writer *w)
{
    const struct resource_data *d = object;

    field_str(w, "former_node", d->former_node);
    if (d->former_node != nullptr)
        life_fields(&d->former_life, w);
    if (!field_array(w, "places", 2 * d->count))
        return;
    for (unsigned i = 0; i < d->count; i++) {
        char *text = data_place_format(&d->places[i]);

        sink_uint(w->s, d->places[i].kind);
        sink_str(w->s, text);
        free(text);
    }
}

void data_places_write(const struct resource_record *r, struct field_writer *w)
{
    if (field_object(w, "data", r->data != nullptr))
        fields_write(r->data, write_data_fields, w->s);
}

void data_places_read(struct field_reader *reader, struct resource_record *r)
{
    const struct value *map = read_object(reader, "data");
    struct field_reader f;
    struct data_place place;
    uint32_t count;

    if (map == nullptr)
        return;
    fields_begin(&f, map);
    r->data = xcalloc(1, sizeof *r->data);
    r->data->former_node = xstrdup(read_str(&f, "former_node"));
    life_read(&f, &r->data->former_life);
    const struct value *items = read_array(&f, "places", &count);

    f.bad |= count == 0 || count % 2 != 0 || count / 2 > DATA_KIND_COUNT * DATA_PLACES_MAX;
    for (unsigned i = 0; !f.bad && i < count; i += 2) {
        f.bad = items[i].type != VALUE_UINT || items[i + 1].type != VALUE_STR ||
                !data_place_parse((uint32_t)items[i].uint, items[i + 1].str, &place);
        append_place(r, &place);
    }
    reader->bad |= !fields_end(&f);
}
