/* Translates an event of the cluster (docs/api/calls.md) into notifications. */
#include "base/format/reason.h"
#include "base/text.h"
#include "clients/clusapi/answer.h"
#include "clients/clusapi/listing.h"
#include "clients/clusapi/notify/emitter.h"
#include "clients/clusapi/session.h"

static enum handle_kind event_object_kind(const struct value *event)
{
    static const char *const names[HANDLE_KIND_COUNT] = {
        [HANDLE_CLUSTER] = "cluster", [HANDLE_GROUP] = "group",
        [HANDLE_NODE] = "node",       [HANDLE_RESOURCE] = "resource",
        [HANDLE_NETWORK] = "network", [HANDLE_INTERFACE] = "interface",
    };

    for (enum handle_kind kind = 0; kind < HANDLE_KIND_COUNT; kind++)
        if (names[kind] != NULL && answer_is(event, "object", names[kind]))
            return kind;
    return HANDLE_NONE;
}

/* Return whether the text under `key` begins with one of the words of `prefixes`. */
static bool begins_with_any(const struct value *event, const char *key, const char *prefixes)
{
    const char *text = value_text(event, key);

    for (size_t len; *prefixes != '\0'; prefixes += len + (prefixes[len] == ' ')) {
        len = strcspn(prefixes, " ");
        if (strncmp(text, prefixes, len) == 0)
            return true;
    }
    return false;
}

static uint64_t event_parent_id(const struct emitter *t, enum handle_kind kind,
                                const struct value *event)
{
    if (kind == HANDLE_RESOURCE)
        return value_number(event, "group_id");
    const struct mirrored *node =
        mirror_find_name(&t->mirror, mirror_parent_kind(kind), value_text(event, "node"));
    return node != NULL ? node->id : 0;
}

/* --------------------------------------------------------------- settings */

static void emit_owners(struct emitter *t, const struct mirrored *o)
{
    struct notice n =
        notice_of(t, o,
                  o->kind == HANDLE_GROUP ? (uint64_t)CLUSTER_CHANGE_GROUP_PREFERRED_OWNERS_V2
                                          : CLUSTER_CHANGE_RESOURCE_POSSIBLE_OWNERS_V2);
    const struct value *now =
        queue_wants_buffer(t->queue, t->source, &n) ? emitter_fetch(t, o) : NULL;
    const struct value *preferred = value_get(now, "preferred"), *possible = NULL;
    struct bytes ids = BYTES_INIT;

    if (now != NULL && o->kind == HANDLE_RESOURCE)
        listing_possible_owners(t->session, now, &t->arena, &possible);
    for (uint32_t i = 0; possible != NULL && i < possible->len; i++)
        bytes_append(&ids, &(uint64_t){value_number(&possible->items[i], "id")}, sizeof(uint64_t));
    for (uint32_t i = 0; i < answer_count(preferred); i++) {
        const struct mirrored *node =
            mirror_find_name(&t->mirror, HANDLE_NODE, answer_text_at(preferred, i));

        if (node != NULL)
            bytes_append(&ids, &node->id, sizeof node->id);
    }
    emit_ids(t, n, HANDLE_NODE, &ids);
    bytes_release(&ids);
}

static void emit_dependencies(struct emitter *t, struct mirrored *o)
{
    const struct value *now = emitter_fetch(t, o);
    struct bytes providers = BYTES_INIT;

    emit_text(t, notice_of(t, o, CLUSTER_CHANGE_RESOURCE_DEPENDENCIES_V2),
              value_text(now, "expression"));
    mirror_resource_ids(&t->mirror, value_get(now, "providers"), &providers);
    if (now != NULL)
        emit_providers(t, o, &providers);
}

/* Get the names of the common properties of resources; NULL if the cluster does not answer. */
static const struct value *fetch_common_names(struct emitter *t)
{
    static const struct call call = {.method = "type.get", .name = "dummy"};
    const struct value *type = NULL;

    session_call(t->session, &call, &t->arena, &type);
    return value_get(type, "common");
}

static bool is_private_property(const struct value *common, const char *name)
{
    for (uint32_t i = 0; i < answer_count(common); i++)
        if (name_equal(answer_text_at(common, i), name))
            return false;
    return common != NULL && !name_equal(name, "PersistentState");
}

/* Report what a `set` command has set. `text` lists that, unless the list was too long or the
 * functional level is too low: then all that it may have set is reported. */
static void emit_settings(struct emitter *t, const struct mirrored *o, const char *text)
{
    enum handle_kind kind = o != NULL ? o->kind : HANDLE_CLUSTER;
    const struct value *common = kind == HANDLE_RESOURCE ? fetch_common_names(t) : NULL;
    const char **names = arena_alloc(&t->arena, (strlen(text) + 1) * sizeof *names);
    const struct reason reason = reason_of_event("configured", "", text);
    bool is_whole = session_level(t->session) >= GUID_LEVEL && !reason_is(&reason, "many-settings");
    bool has_owners = !is_whole && (kind == HANDLE_GROUP || kind == HANDLE_RESOURCE);
    bool has_private = kind == HANDLE_RESOURCE && (!is_whole || common == NULL);
    char *rest = arena_printf(&t->arena, "%s", is_whole ? text : "");
    unsigned count = 0;

    for (char *item; (item = strsep(&rest, ",")) != NULL && item[0] != '\0';) {
        item += item[0] == ' ';
        if (strcmp(item, SETTING_PREFERRED_OWNERS) == 0 ||
            strcmp(item, SETTING_POSSIBLE_OWNERS) == 0)
            has_owners = true;
        else if (is_private_property(common, item))
            has_private = true;
        else
            names[count++] = item;
    }
    if (!is_whole || count > 0 || text[0] == '\0')
        emit_common(t, o, count > 0 ? names : NULL);
    if (has_private && o != NULL)
        emit(t, notice_of(t, o, CLUSTER_CHANGE_RESOURCE_PRIVATE_PROPERTY_V2), NULL, 0);
    if (has_owners && o != NULL)
        emit_owners(t, o);
}

static void emit_configured(struct emitter *t, struct mirrored *o, const struct value *event)
{
    const char *command = value_text(event, "command");

    if (strstr(command, "-set") != NULL)
        emit_settings(t, o, value_text(event, "text"));
    else if (strstr(command, "depend") != NULL)
        emit_dependencies(t, o);
    else if (strstr(command, "-owner") != NULL)
        emit_owners(t, o);
    else if (o->kind != HANDLE_GROUP && o->kind != HANDLE_RESOURCE)
        emit_common(t, o, NULL);
}

/* ----------------------------------------------------------------- events */

static void refresh_level(struct emitter *t)
{
    session_note_level(t->session, (uint32_t)value_number(emitter_fetch(t, NULL), "level"));
    t->level = session_level(t->session);
}

static void emit_cluster_event(struct emitter *t, const struct value *event)
{
    if (answer_is(event, "cause", "level-raised")) {
        refresh_level(t);
        emit(t, notice_of_cluster(t, CLUSTER_CHANGE_CLUSTER_UPGRADED_V2),
             &(DWORD){CLUSTER_MAKE_VERSION(NT10_MAJOR_VERSION, 0)}, sizeof(DWORD));
    } else if (answer_is(event, "command", "cluster-set")) {
        emit_settings(t, NULL, value_text(event, "text"));
    } else if (answer_is(event, "command", "cluster-init")) {
        struct notice n = notice_of_cluster(t, CLUSTER_CHANGE_CLUSTER_RENAME_V2);

        n.name = value_text(event, "name");
        emit(t, n, NULL, 0);
    }
}

static bool is_move(const struct value *event)
{
    return answer_is(event, "command", "resource-move");
}

/* Return whether the object of `event`, which the mirror lacks, belongs into it. */
static bool is_new_object(const struct emitter *t, enum handle_kind kind, const struct value *event)
{
    const struct mirrored *namesake = mirror_find_name(&t->mirror, kind, value_text(event, "name"));

    /* A resource that changes its group while the mirror is read may be on none of the pages. */
    if (kind == HANDLE_RESOURCE && is_move(event))
        return event_parent_id(t, kind, event) != 0;
    /* Ids rise. If the mirror has a later object of that name, this one is gone already. */
    return (namesake == NULL || namesake->id < value_number(event, "id")) &&
           begins_with_any(event, "cause", kind == HANDLE_NODE ? "joined node-up" : "created");
}

static struct mirrored *emit_new_object(struct emitter *t, enum handle_kind kind,
                                        const struct value *event)
{
    struct mirrored *replaced =
        kind == HANDLE_NODE ? mirror_find_name(&t->mirror, kind, value_text(event, "name")) : NULL;

    if (replaced != NULL) /* See is_deleted(). */
        emit_deleted(t, replaced);
    struct mirrored *o =
        mirror_add(&t->mirror, kind, value_number(event, "id"), value_text(event, "name"));
    const char *type = NULL;

    o->parent = event_parent_id(t, kind, event);
    o->state = (int)value_number(event, "from_code");
    if (kind == HANDLE_RESOURCE)
        type_name_of(t->session, event, &t->arena, &type);
    o->type = xstrdup(type);
    emit_added(t, o);
    if (kind == HANDLE_RESOURCE && o->parent == 0) /* Deleted before the event was sent. */
        queue_report_loss(t->queue, t->source, LOSS_OF_DETAILS);
    return o;
}

/* Report the group of the resource `o`. An event has the group that the resource was in when the
 * event was sent. So a move that is reported late may seem to lead to its current group. */
static void emit_resource_group(struct emitter *t, struct mirrored *o, const struct value *event)
{
    uint64_t group = event_parent_id(t, o->kind, event);

    if (o->parent == 0) /* The group was created or renamed while the mirror was read. */
        o->parent = group;
    if (!is_move(event) || value_number(event, "from_code") != value_number(event, "to_code"))
        return;
    if (group != 0 && group != o->parent)
        emit_parent(t, o, group);
    else
        emit_text(t, notice_of(t, o, CLUSTER_CHANGE_RESOURCE_OWNER_GROUP_V2),
                  notice_of(t, o, 0).parent_id);
}

/* Report the states that have changed with that of `node`, and that have no events: the cluster
 * records those of only a few of a node's interfaces (docs/reference/networks.md). */
static void emit_unrecorded_links(struct emitter *t, const struct mirrored *node)
{
    enum { RECORDED = 4 };
    unsigned count = 0;

    /* The interfaces of a replaced node have its former id until they have an event. */
    for (const struct mirrored *o = t->mirror.by_id[HANDLE_INTERFACE]; o != NULL; o = o->by_id.next)
        count += o->parent == node->id || mirror_find(&t->mirror, HANDLE_NODE, o->parent) == NULL;
    for (enum handle_kind kind = HANDLE_NETWORK; count > RECORDED && kind <= HANDLE_INTERFACE;
         kind++) {
        const struct value *all = NULL;

        if (listing_get(t->session, kind, LISTING_STATES, &t->arena, &all) != ERROR_SUCCESS)
            queue_report_loss(t->queue, t->source, LOSS_OF_EVENTS);
        VALUE_EACH (item, all) {
            struct mirrored *o = mirror_find(&t->mirror, kind, value_number(item, "id"));
            int state = (int)value_number(item, "state_code");

            if (o != NULL && answer_is(item, "node", node->name))
                o->parent = node->id;
            if (o != NULL && o->state != state)
                emit_state(t, o, state);
        }
    }
}

static void emit_state_event(struct emitter *t, struct mirrored *o, const struct value *event)
{
    int state = (int)value_number(event, "to_code");

    if ((o->kind == HANDLE_NETWORK || o->kind == HANDLE_INTERFACE) && o->state == state)
        return; /* emit_unrecorded_links() has reported it. */
    if (o->copies != NULL && o->state == state)
        return; /* emit_derived_state() has reported it. */
    if (o->kind == HANDLE_RESOURCE && value_is_true(event, "may_still_run")) {
        emit_unconfirmed(t, o);
        return;
    }
    emit_confirmed(t, o);
    emit_state(t, o, state);
    emit_derived_state(t, o->definition);
    if (o->kind == HANDLE_NODE)
        emit_unrecorded_links(t, o);
}

/* A node that is evicted to be replaced stays a member until it comes back with another id. */
static bool is_deleted(struct emitter *t, const struct mirrored *o, const struct value *event)
{
    if (o->kind == HANDLE_NODE && answer_is(event, "cause", "evicted"))
        return value_number(emitter_fetch(t, o), "id") != o->id;
    return answer_is(event, "cause", "deleted");
}

/* Return whether the event changes what the read-only properties say about the object's status. */
static bool changes_status(enum handle_kind kind, const struct value *event)
{
    if (kind == HANDLE_NODE)
        return begins_with_any(event, "cause", "drain resumed quarantine isolated");
    if (kind == HANDLE_GROUP)
        return begins_with_any(event, "cause", "waits-for cancelled preempted");
    return begins_with_any(event, "cause", "locked unlocked lock-expired embedded-");
}

void emit_event(struct emitter *t, const struct value *event)
{
    static const char *const status[] = {"StatusInformation", "NodeDrainStatus", NULL};
    enum handle_kind kind = event_object_kind(event);

    if (kind == HANDLE_CLUSTER)
        emit_cluster_event(t, event);
    if (kind == HANDLE_CLUSTER || kind == HANDLE_NONE)
        return;
    struct mirrored *o = mirror_find(&t->mirror, kind, value_number(event, "id"));
    if (o == NULL && is_new_object(t, kind, event))
        o = emit_new_object(t, kind, event);
    if (o == NULL) /* The mirror is newer than the event: the object was deleted later. */
        return;
    emit_name(t, o, value_text(event, "name"));
    if (kind == HANDLE_RESOURCE)
        emit_resource_group(t, o, event);
    else
        emit_parent(t, o, event_parent_id(t, kind, event));
    if (kind == HANDLE_GROUP)
        emit_confirmations(t, o, event);
    if (value_number(event, "from_code") != value_number(event, "to_code"))
        emit_state_event(t, o, event);
    else if (answer_is(event, "cause", "configured"))
        emit_configured(t, o, event);
    if (changes_status(kind, event))
        emit_common(t, o, status);
    if (changes_status(kind, event) && o->definition != NULL)
        emit_common(t, o->definition, status);
    /* The number of members that a set expects depends on its settings, and on the nodes. */
    if (kind == HANDLE_NODE)
        emit_states_of_sets(t);
    else if (kind == HANDLE_GROUP && answer_is(event, "cause", "configured"))
        emit_derived_state(t, o->copies != NULL ? o : o->definition);
    if (is_deleted(t, o, event)) {
        struct mirrored *definition = o->definition;

        emit_deleted(t, o);
        emit_derived_state(t, definition);
    }
}

/* ------------------------------------------------------------ after a gap */

/* Resources are deleted before their groups. */
static void emit_deletions(struct emitter *t, const struct mirror *now,
                           const enum handle_kind *kind)
{
    if (*kind == HANDLE_NONE)
        return;
    emit_deletions(t, now, kind + 1);
    for (struct mirrored *o = t->mirror.by_id[*kind], *next; o != NULL; o = next) {
        next = o->by_id.next;
        if (mirror_find(now, *kind, o->id) == NULL)
            emit_deleted(t, o);
    }
}

void emit_differences(struct emitter *t, struct mirror *now)
{
    if (t->level < SET_OPERATION_LEVEL)
        refresh_level(t);
    /* Deletions come first: a new object may have the name of a deleted one, and a port of the
     * first version reports only names. */
    emit_deletions(t, now, mirror_kinds);
    for (const enum handle_kind *kind = mirror_kinds; *kind != HANDLE_NONE; kind++) {
        for (struct mirrored *n = now->by_id[*kind]; n != NULL; n = n->by_id.next) {
            struct mirrored *o = mirror_find(&t->mirror, *kind, n->id);

            if (o == NULL) {
                o = mirror_add(&t->mirror, *kind, n->id, n->name);
                o->parent = n->parent;
                o->state = n->state;
                o->type = xstrdup(n->type);
                emit_added(t, o);
            }
            emit_name(t, o, n->name);
            emit_parent(t, o, n->parent);
            emit_providers(t, o, &n->providers);
            o->is_unconfirmed = false;
            if (n->is_unconfirmed)
                mirror_set_unconfirmed(&t->mirror, o);
            if (o->state != n->state)
                emit_state(t, o, n->state);
        }
    }
}
