#include "node/checks/files/survey_terms.h"

#include <sys/param.h>

#include "base/digest.h"
#include "base/text.h"
#include "groupmgr/state/placement/group_dependencies.h"
#include "groupmgr/state/resources/data_places.h"
#include "groupmgr/state/resources/sets.h"
#include "node/checks/files/recorder.h"
#include "node/checks/standby_check.h"
#include "node/services/groups_together.h"
#include "node/services/redact.h"
#include "resources/schema/types.h"

/* Returns NULL unless `r` is a container with Volumes. */
static const struct property *find_volumes(const struct resource *r)
{
    const struct type *t = type_find(r->type);

    for (unsigned i = 0; t != NULL && t->is_container && i < r->property_count; i++)
        if (name_equal(r->properties[i].name, "Volumes"))
            return &r->properties[i];
    return NULL;
}

bool survey_covers(const struct resource *r)
{
    const struct property *volumes = find_volumes(r);

    for (size_t at = 0; volumes != NULL && at < volumes->text_len;
         at += strlen(volumes->text + at) + 1)
        if (volumes->text[at] == '/')
            return true;
    return recorder_observes_type(r) || resource_definition(r)->same_files.len > 0;
}

bool survey_compares_on(const struct node *n, const struct resource *r)
{
    if (r->original == NULL)
        return node_may_run_resource(n, r) && !resource_is_active_on_node(r, n->id);
    return r->group->owner == n->id &&
           (resource_is_spare_copy(r) ||
            (r->state == RESOURCE_ONLINE && r->original->same_files.len > 0));
}

static bool runs_on_live_node(const struct cluster *c, const struct resource *r)
{
    return r != NULL && r->state == RESOURCE_ONLINE &&
           cluster_node(c, r->group->owner)->state != NODE_DOWN;
}

const struct resource *survey_find_source(const struct cluster *c, const struct resource *r)
{
    if (r->original == NULL)
        return runs_on_live_node(c, r) ? r : NULL;
    for (unsigned i = 0; i < r->group->set->member_count; i++) {
        const struct resource *copy =
            clone_instance_in_member(r->original, r->group->set->members[i]);

        if (runs_on_live_node(c, copy))
            return copy;
    }
    return NULL;
}

static bool property_may_name_files(const struct type *t, const char *name)
{
    const struct type_property *known = t != NULL ? type_find_property(t, name) : NULL;

    if (name_equal(name, "ConfigTestCommand")) /* No start runs it. */
        return false;
    return known == NULL || (known->kind != TYPE_DWORD && known->root_use != ROOT_USE_NONE &&
                             known->root_use != ROOT_USE_CHECK);
}

uint64_t survey_settings(const struct resource *r)
{
    const struct type *t = type_find(r->type);
    uint64_t sum = 0;

    for (unsigned i = 0; i < r->property_count; i++) {
        const struct property *p = &r->properties[i];

        if (p->text_len > 0 && property_may_name_files(t, p->name))
            sum +=
                (digest_bytes(p->name, strlen(p->name)) | 1) * digest_bytes(p->text, p->text_len);
    }
    return sum;
}

bool survey_settings_are_pending(const struct resource *r)
{
    for (unsigned i = 0; i < r->in_force_count; i++)
        if (r->in_force[i].type != PROPERTY_DWORD &&
            property_may_name_files(type_find(r->type), r->in_force[i].name))
            return true;
    return false;
}

static void write_paths(const struct strings *paths, struct sink *s)
{
    for (size_t at = 0; at < paths->len; at += strlen(paths->text + at) + 1)
        sink_str(s, paths->text + at);
}

void survey_write_terms(const struct cluster *c, const struct resource *r, uint32_t owner,
                        bool is_comparison, struct sink *s)
{
    const struct groups_together together = find_groups_together(r->group);
    const struct resource *definition = resource_definition(r);

    sink_kv_uint(s, "id", r->id);
    sink_kv_str(s, "name", definition->name);
    sink_kv_str(s, "type", r->type);
    sink_kv_str(s, "group", r->group->name);
    sink_kv_str(s, "owner", cluster_node_name(c, owner));
    sink_kv_bool(s, "follows_group", group_follows_another(r->group));
    sink_kv_bool(s, "has_maker", resource_depends_on_program(r));
    write_texts_of_resources(&together, "mounts", resource_mount_point, s);
    write_texts_of_resources(&together, "floating_addresses", resource_floating_address, s);
    sink_kv_array_begin(s, "may_differ");
    write_paths(&definition->may_differ, s);
    /* Data that stays behind has a warning of its own, and no copy would cure it. */
    for (const struct data_place *p = nullptr;
         is_comparison && (p = resource_next_data_place(r, p)) != nullptr;)
        if (p->kind == DATA_ON_OWN_DISK)
            sink_str(s, p->path);
    if (is_comparison)
        write_paths(&definition->same_files, s);
    sink_end(s);
    sink_kv_array_begin(s, "may_be_missing");
    write_paths(&definition->may_be_missing, s);
    sink_end(s);
}

/* A finding may quote a path from these texts, so secret properties are left out. */
static void write_command(const struct cluster *c, const struct resource *r, struct sink *s)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const struct type *t = get_type_for_redaction(c, r, &a);

    sink_kv_array_begin(s, "command");
    for (const struct property *p = r->properties; p < r->properties + r->property_count; p++)
        if (property_may_name_files(type_find(r->type), p->name) && !property_is_secret(t, p->name))
            for (size_t at = 0; at < p->text_len; at += strlen(p->text + at) + 1)
                sink_str(s, p->text + at);
    sink_end(s);
}

static void write_volumes(const struct property *volumes, struct sink *s)
{
    sink_kv_array_begin(s, "volumes");
    for (size_t at = 0; at < volumes->text_len; at += strlen(volumes->text + at) + 1)
        sink_str(s, volumes->text + at);
    sink_end(s);
}

void survey_write_start(const struct cluster *c, const struct resource *r,
                        const char *why_unobserved,
                        uint64_t (*started_ms)(const struct resource *r, void *data), void *data,
                        struct sink *s)
{
    const struct groups_together all = find_groups_together(r->group);
    uint64_t first_ms = started_ms(r, data);

    for (unsigned i = 0; i < all.count; i++) {
        for (unsigned k = 0; k < all.items[i]->resource_count; k++) {
            const struct resource *other = all.items[i]->resources[k];

            if (other->state == RESOURCE_ONLINE && resource_may_create_prerequisites(other))
                first_ms = MIN(first_ms, started_ms(other, data));
        }
    }
    sink_kv_uint(s, "group_started_ms", first_ms);
    sink_kv_array_begin(s, "same_files");
    write_paths(&resource_definition(r)->same_files, s);
    sink_end(s);
    if (find_volumes(r) != NULL)
        write_volumes(find_volumes(r), s);
    else if (recorder_observes_type(r))
        write_command(c, r, s);
    else
        sink_kv_array(s, "volumes", 0);
    if (why_unobserved == NULL)
        return;
    sink_kv_str(s, "unobserved", why_unobserved);
    sink_kv_str(s, "user", resource_text_property(r, "User"));
    sink_kv_str(s, "unit", resource_text_property(r, "ServiceName"));
    sink_kv_str(s, "directory", resource_text_property(r, "CurrentDirectory"));
}
