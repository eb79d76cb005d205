/* Sends notifications about single changes of objects, with the data that Windows specifies. */
#include "clients/clusapi/notify/emitter.h"
#include "clients/clusapi/notify/filter.h"
#include "clients/clusapi/session.h"
#include "clients/clusapi/wide.h"

static const char *parent_id(struct emitter *t, const struct mirrored *o)
{
    return o->parent != 0 ? object_id_text(mirror_parent_kind(o->kind), o->parent, &t->arena) : "";
}

static struct mirrored *find_parent_object(const struct emitter *t, const struct mirrored *o)
{
    return mirror_find(&t->mirror, mirror_parent_kind(o->kind), o->parent);
}

struct notice new_notice(struct emitter *t, const struct mirrored *o, uint64_t flag)
{
    return (struct notice){.topic = {to_object_type(o->kind), o->id, o->name},
                           .flag = flag,
                           .id = object_id_text(o->kind, o->id, &t->arena),
                           .name = o->name,
                           .parent_id = parent_id(t, o),
                           .type_name = o->type};
}

struct notice new_cluster_notice(struct emitter *t, uint64_t flag)
{
    const char *name = session_cluster_name(t->session, &t->arena);

    return (struct notice){
        .topic = {CLUSTER_OBJECT_TYPE_CLUSTER, 0, name}, .flag = flag, .id = name, .name = name};
}

struct notice new_state_notice(struct emitter *t, const struct mirrored *o)
{
    struct notice n = new_notice(t, o, filter_flags(to_object_type(o->kind))->state);

    n.buffer = &o->state;
    n.buffer_len = sizeof o->state;
    return n;
}

void emit_notice(struct emitter *t, struct notice n, const void *buffer, size_t len)
{
    n.buffer = buffer;
    n.buffer_len = len;
    queue_deliver_to_registrations(t->queue, t->source, &n);
}

void notify_with_text(struct emitter *t, struct notice n, const char *text)
{
    const WCHAR *wide = wide_from_utf8(text, &t->arena);

    emit_notice(t, n, wide, (wcslen(wide) + 1) * sizeof *wide);
}

void notify_with_object_ids(struct emitter *t, struct notice n, enum handle_kind kind,
                            const struct bytes *ids)
{
    [[gnu::cleanup(bytes_release)]] struct bytes texts = BYTES_INIT;

    for (size_t i = 0; i < ids->len / sizeof(uint64_t); i++)
        wide_append(&texts, object_id_text(kind, ((const uint64_t *)(const void *)ids->data)[i],
                                           &t->arena));
    wide_append(&texts, "");
    emit_notice(t, n, texts.data, texts.len);
}

/* ------------------------------------------------------------- properties */

const struct value *emitter_fetch_object(struct emitter *t, const struct mirrored *o)
{
    const struct object object = {.handled.kind = o != NULL ? o->kind : HANDLE_CLUSTER,
                                  .session = t->session,
                                  .name = o != NULL ? o->name : NULL,
                                  .id = o != NULL ? o->id : 0};
    const struct value *now = NULL;

    return object_fetch(&object, &t->arena, &now) == ERROR_SUCCESS ? now : NULL;
}

/* Append the properties `names` of `o` to `list`, as far as they can be read. */
static void properties_fetch(struct emitter *t, const struct mirrored *o, const char *const *names,
                             struct proplist_builder *list)
{
    struct subject of = {.session = t->session,
                         .kind = o != NULL ? o->kind : HANDLE_CLUSTER,
                         .answer = emitter_fetch_object(t, o),
                         .arena = &t->arena};
    struct proplist_builder all;

    if (of.answer == NULL)
        return;
    proplist_builder_init(&all, PROPLIST_WCHAR);
    (void)properties_get(&of, PROPERTIES_COMMON, names != NULL ? &all : list);
    (void)properties_get(&of, PROPERTIES_READ_ONLY, names != NULL ? &all : list);
    if (names != NULL)
        pick_properties(&all, names, list);
    proplist_builder_release(&all);
}

void emit_common_properties(struct emitter *t, const struct mirrored *o, const char *const *names)
{
    struct notice n = o != NULL ? new_notice(t, o, 0) : new_cluster_notice(t, 0);
    struct proplist_builder list;

    n.flag = filter_flags(n.topic.type)->common;
    proplist_builder_init(&list, PROPLIST_WCHAR);
    if (queue_needs_notification_data(t->queue, t->source, &n))
        properties_fetch(t, o, names, &list);
    emit_notice(t, n, list.bytes.data, list.bytes.len);
    proplist_builder_release(&list);
}

void emit_rename(struct emitter *t, struct mirrored *o, const char *name)
{
    struct proplist_builder list;

    if (strcmp(o->name, name) == 0)
        return;
    mirror_rename(&t->mirror, o, name);
    proplist_builder_init(&list, PROPLIST_WCHAR);
    proplist_add_sz(&list, o->kind == HANDLE_NODE ? "NodeName" : "Name", name);
    emit_notice(t, new_notice(t, o, filter_flags(to_object_type(o->kind))->common), list.bytes.data,
                list.bytes.len);
    proplist_builder_release(&list);
}

/* -------------------------------------------------------------- lifecycle */

static void emit_membership_change(struct emitter *t)
{
    [[gnu::cleanup(bytes_release)]] struct bytes info = BYTES_INIT;
    DWORD head[] = {TRUE, 0}; /* HasQuorum (no event arrives without it), and UpnodesSize. */

    bytes_append(&info, head, sizeof head);
    for (const struct mirrored *n = t->mirror.by_id[HANDLE_NODE]; n != NULL; n = n->by_id.next)
        if (n->state != ClusterNodeDown)
            bytes_append(&info, &(BYTE){(BYTE)n->id}, 1);
    head[1] = (DWORD)(info.len - sizeof head);
    memcpy(info.data, head, sizeof head);
    emit_notice(t, new_cluster_notice(t, CLUSTER_CHANGE_CLUSTER_MEMBERSHIP_V2), info.data,
                info.len);
}

/* Get the type of a new group, if a registration of the notification port needs it. */
static DWORD group_type(struct emitter *t, const struct mirrored *group, const struct notice *n)
{
    struct proplist_builder list;
    uint32_t type = ClusGroupTypeUnknown;

    proplist_builder_init(&list, PROPLIST_WCHAR);
    if (queue_needs_notification_data(t->queue, t->source, n))
        properties_fetch(t, group, (const char *[]){"GroupType", NULL}, &list);
    struct proplist found = wide_list_of(&list);
    (void)proplist_find_dword(&found, "GroupType", &type);
    proplist_builder_release(&list);
    return type;
}

void emit_object_added(struct emitter *t, const struct mirrored *o)
{
    const struct type_flags *flags = filter_flags(to_object_type(o->kind));
    const struct mirrored *parent = find_parent_object(t, o);
    struct notice n = new_notice(t, o, flags->added);

    n.topic = (struct topic){flags->added_to, o->parent, parent != NULL ? parent->name : ""};
    if (o->kind == HANDLE_RESOURCE) {
        n.parent_id = parent != NULL ? parent_id(t, parent) : "";
        notify_with_text(t, n, parent_id(t, o));
    } else {
        emit_notice(t, n,
                    &(DWORD){o->kind == HANDLE_GROUP ? group_type(t, o, &n) : (DWORD)o->state},
                    sizeof(DWORD));
    }
}

void emit_object_deleted(struct emitter *t, struct mirrored *o)
{
    struct notice n = new_notice(t, o, filter_flags(to_object_type(o->kind))->deleted);

    if (o->kind == HANDLE_RESOURCE) {
        notify_with_text(t, n, parent_id(t, o));
        emit_providers_change(t, o, &(struct bytes)BYTES_INIT);
    } else {
        emit_notice(t, n, &o->state, sizeof o->state);
    }
    mirror_remove(&t->mirror, o);
}

void emit_state_change(struct emitter *t, struct mirrored *o, int state)
{
    bool was_down = o->state == ClusterNodeDown;

    o->state = state;
    struct notice n = new_state_notice(t, o);
    queue_deliver_to_registrations(t->queue, t->source, &n);
    if (o->kind == HANDLE_RESOURCE && (state & ClusterResourcePending) == 0) {
        n.flag = CLUSTER_CHANGE_RESOURCE_TERMINAL_STATE_V2;
        queue_deliver_to_registrations(t->queue, t->source, &n);
    }
    if (o->kind == HANDLE_NODE && was_down != (state == ClusterNodeDown))
        emit_membership_change(t);
}

/* -------------------------------------------------------------- relations */

static void emit_child_gained_or_lost(struct emitter *t, const struct mirrored *o, uint64_t flag)
{
    const struct mirrored *parent = find_parent_object(t, o);

    if (parent != NULL)
        notify_with_text(t, new_notice(t, parent, flag), object_id_text(o->kind, o->id, &t->arena));
}

void emit_parent_change(struct emitter *t, struct mirrored *o, uint64_t parent)
{
    bool is_group = o->kind == HANDLE_GROUP;

    if (parent == 0 || parent == o->parent || o->kind == HANDLE_INTERFACE) {
        o->parent = parent != 0 ? parent : o->parent;
        return;
    }
    emit_child_gained_or_lost(t, o,
                              is_group ? (uint64_t)CLUSTER_CHANGE_NODE_GROUP_LOST_V2
                                       : CLUSTER_CHANGE_GROUP_RESOURCE_LOST_V2);
    o->parent = parent;
    emit_child_gained_or_lost(t, o,
                              is_group ? (uint64_t)CLUSTER_CHANGE_NODE_GROUP_GAINED_V2
                                       : CLUSTER_CHANGE_GROUP_RESOURCE_GAINED_V2);
    notify_with_text(t,
                     new_notice(t, o,
                                is_group ? (uint64_t)CLUSTER_CHANGE_GROUP_OWNER_NODE_V2
                                         : CLUSTER_CHANGE_RESOURCE_OWNER_GROUP_V2),
                     parent_id(t, o));
}

/* Notify that the dependents have changed, for each resource in `ids` that is not in `other`. */
static void emit_dependents_change(struct emitter *t, const struct bytes *ids,
                                   const struct bytes *other)
{
    for (size_t i = 0; i < ids->len / sizeof(uint64_t); i++) {
        uint64_t id = ((const uint64_t *)(const void *)ids->data)[i];
        const struct mirrored *provider = mirror_find(&t->mirror, HANDLE_RESOURCE, id);
        [[gnu::cleanup(bytes_release)]] struct bytes dependents = BYTES_INIT;

        if (provider == NULL || id_list_contains(other, id))
            continue;
        struct notice n = new_notice(t, provider, CLUSTER_CHANGE_RESOURCE_DEPENDENTS_V2);
        if (!queue_needs_notification_data(t->queue, t->source, &n))
            continue;
        for (const struct mirrored *r = t->mirror.by_id[HANDLE_RESOURCE]; r != NULL;
             r = r->by_id.next)
            if (id_list_contains(&r->providers, id))
                bytes_append(&dependents, &r->id, sizeof r->id);
        notify_with_object_ids(t, n, HANDLE_RESOURCE, &dependents);
    }
}

void emit_providers_change(struct emitter *t, struct mirrored *o, struct bytes *providers)
{
    [[gnu::cleanup(bytes_release)]] struct bytes former = o->providers;

    o->providers = *providers;
    *providers = (struct bytes)BYTES_INIT;
    emit_dependents_change(t, &former, &o->providers);
    emit_dependents_change(t, &o->providers, &former);
}
