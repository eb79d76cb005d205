#include "node/calls/proposal/definition_text.h"

#include <inttypes.h>

#include "base/format/sanitize.h"
#include "base/format/toml_string.h"
#include "base/format/wrap.h"
#include "groupmgr/state/settings/properties.h"

#define CHECK_INTERVAL "10s"

struct file {
    const struct group_proposal *p;
    struct bytes text;
    struct bytes providers; /* The names of the resources that each part needs, as pointers. */
};

/* ---------------------------------------------------------------------- TOML */

static void write_comment(struct file *f, const char *label, const char *text)
{
    wrap_text(&f->text, "# ", label, sanitize_for_terminal(f->p->a, text, strlen(text)));
}

static void write_string(struct file *f, const char *text)
{
    text = sanitize_utf8(f->p->a, text, strlen(text));
    toml_write_string(text, strlen(text), &f->text);
}

static void write_pair(struct file *f, const char *key, const char *text)
{
    bytes_printf(&f->text, "%s = ", key);
    write_string(f, text);
    bytes_append_text(&f->text, "\n");
}

/* Append one item of the list `key`, which has `*count` so far. */
static void write_item(struct file *f, const char *key, unsigned *count, const char *text)
{
    if ((*count)++ == 0)
        bytes_printf(&f->text, "%s = [", key);
    else
        bytes_append_text(&f->text, ", ");
    write_string(f, text);
}

static void end_list(struct file *f, unsigned count)
{
    bytes_append_text(&f->text, count > 0 ? "]\n" : "");
}

static void write_property(struct file *f, const char *key, const struct value *v)
{
    unsigned count = 0;

    if (proposal_value_is_incomplete(v))
        bytes_append_text(&f->text, PROPOSAL_INCOMPLETE " ");
    if (v->type == VALUE_STR)
        write_pair(f, key, v->str);
    else if (v->type == VALUE_BOOL)
        bytes_printf(&f->text, "%s = %s\n", key, v->boolean ? "true" : "false");
    else if (v->type == VALUE_UINT)
        bytes_printf(&f->text, "%s = %" PRIu64 "\n", key, v->uint);
    VALUE_EACH (item, v)
        if (item->type == VALUE_STR)
            write_item(f, key, &count, item->str);
    end_list(f, count);
}

static void begin_resource(struct file *f, const char *group, const char *name, const char *type,
                           const char *comment)
{
    bytes_append_text(&f->text, "\n");
    write_comment(f, "", comment);
    bytes_append_text(&f->text, "[group.");
    if (group[strspn(group, PROPOSAL_NAME_CHARACTERS)] == '\0')
        bytes_append_text(&f->text, group);
    else
        write_string(f, group);
    bytes_printf(&f->text, ".resource.%s]\n", name);
    write_pair(f, "type", type);
    if (proposal_extends_group(f->p))
        write_pair(f, "state", "online");
}

static void add_provider(struct file *f, const char *name)
{
    bytes_append(&f->providers, &name, sizeof name);
}

/* Begin a resource that the service needs. */
static void begin_provider(struct file *f, const char *suffix, const char *type,
                           const char *comment)
{
    const char *name = proposal_name(f->p, suffix);

    begin_resource(f, f->p->group, name, type, comment);
    add_provider(f, name);
}

/* Write the first `provider_count` providers, and the parts that `part` needs, if it is given. */
static void write_needs(struct file *f, size_t provider_count, const struct service_part *part)
{
    const char *const *providers = (const void *)f->providers.data;
    unsigned count = 0;

    for (size_t i = 0; i < provider_count; i++)
        write_item(f, "needs", &count, providers[i]);
    VALUE_EACH (name, part != nullptr ? value_get(part->found, "needs") : nullptr)
        if (proposal_find_part(f->p, name) != nullptr)
            write_item(f, "needs", &count, proposal_find_part(f->p, name)->resource);
    end_list(f, count);
}

/* ----------------------------------------------------------------- resources */

static void write_storage(struct file *f, size_t existing_count)
{
    const struct group_proposal *p = f->p;
    const char *filesystem = value_text(value_get(p->found, "storage"), "filesystem");

    if (p->mirror_disks[0] != nullptr) { /* A step creates these resources. */
        for (unsigned i = 0; proposal_binds_directories(p) && i < p->move_count; i++)
            add_provider(f, proposal_name(p, p->moves[i].name));
        if (!proposal_binds_directories(p))
            add_provider(f, proposal_name(p, "disk"));
        return;
    }
    if (p->mounts_storage) {
        begin_provider(f, "disk", "filesystem",
                       "The storage is mounted only where the group runs.");
        write_pair(f, "Device", p->storage);
        write_pair(f, "Directory", p->directory);
        write_pair(f, "Type", filesystem[0] != '\0' ? filesystem : "ext4");
    }
    for (unsigned i = 0; proposal_binds_directories(p) && i < p->move_count; i++) {
        begin_provider(f, p->moves[i].name, "filesystem",
                       "The service finds its data at the usual path.");
        if (p->mounts_storage)
            bytes_printf(&f->text, "needs = [\"%s\"]\n", proposal_name(p, "disk"));
        else
            write_needs(f, existing_count, nullptr);
        write_pair(f, "Device", p->moves[i].to);
        write_pair(f, "Directory", p->moves[i].from);
        write_pair(f, "Options", "bind");
    }
}

static void write_volumes(struct file *f)
{
    const struct group_proposal *p = f->p;
    unsigned count = 0;

    VALUE_EACH (volume, value_get(p->found, "volumes")) {
        const char *source = proposal_volume_source(p, volume);
        const char *options = value_text(volume, "options");

        write_item(f, "Volumes", &count,
                   arena_printf(p->a, "%s:%s%s%s", source, value_text(volume, "target"),
                                options[0] != '\0' ? ":" : "", options));
    }
    for (const struct data_move *m = p->moves; m < p->moves + p->move_count; m++)
        if (m->target != NULL)
            write_item(f, "Volumes", &count,
                       arena_printf(p->a, "%s%s:%s", m->to, m->target, m->target));
    end_list(f, count);
    if (!proposal_has_scratch_volumes(p))
        return;
    write_comment(f, "", "Each node creates the named volumes for itself, empty.");
    bytes_append_text(&f->text, "ScratchVolumes = true\n");
}

static void write_guest_settings(struct file *f)
{
    const char *state_path = proposal_state_path(f->p);

    if (state_path == NULL) {
        write_comment(f, "", "Set StatePath to a shared directory, or each move boots the guest.");
        return;
    }
    write_pair(f, "StatePath", state_path);
    if (f->p->home != DATA_STORAGE)
        return;
    write_comment(f, "", "Only one node at a time has the disks, so a move saves the guest.");
    bytes_append_text(&f->text, "LiveMigration = false\n");
}

static void write_own_directories(struct file *f)
{
    const struct group_proposal *p = f->p;
    unsigned count = 0;

    VALUE_EACH (data, p->data)
        if (!value_is_true(data, "shared") && !value_is_true(data, "in_layer"))
            write_item(f, "MayDiffer", &count, value_text(data, "path"));
    end_list(f, count);
}

static void write_probe(struct file *f, const char *kind, const char *value)
{
    write_pair(f, arena_printf(f->p->a, "Ready%s", kind), value);
    write_pair(f, arena_printf(f->p->a, "Check%s", kind), value);
}

static void write_check(struct file *f, const struct value *check)
{
    const struct group_proposal *p = f->p;
    const char *kind = value_text(check, "kind"), *value = value_text(check, "value");
    const char *connects = value_text_or(check, "connects", SIZE_MAX, nullptr);
    bool is_command = strcmp(kind, "Command") == 0;

    write_comment(
        f, "",
        arena_printf(p->a, "The health check %s%s. It has passed on %s.", value_text(check, "asks"),
                     connects != nullptr ? ", and connects to its other ports" : "", p->node));
    write_probe(f, kind,
                is_command && connects != nullptr ? arena_printf(p->a, "%s && %s", value, connects)
                                                  : value);
    if (!is_command && connects != nullptr)
        write_probe(f, "Command", connects);
    write_pair(f, "IsAlivePollInterval", CHECK_INTERVAL);
}

static void write_part(struct file *f, const struct service_part *part)
{
    const struct group_proposal *p = f->p;
    const struct value *properties = value_get_map(part->found, "properties");
    const char *tie = value_text(part->found, "tie");

    begin_resource(f, p->group, part->resource, p->type,
                   tie[0] != '\0' ? arena_printf(p->a, "It belongs to the service: %s.", tie) : "");
    write_needs(f, f->providers.len / sizeof(const char *), part);
    for (uint32_t i = 0; properties != NULL && i < properties->len; i++)
        if (properties->pairs[i].key.type == VALUE_STR)
            write_property(f, properties->pairs[i].key.str, &properties->pairs[i].value);
    if (p->host_name != nullptr && value_is_true(part->found, "refuses_host_name"))
        write_comment(f, "",
                      "This unit cannot have HostName while its ExecStart begins with + or !.");
    else if (p->host_name != nullptr)
        write_pair(f, "HostName", p->host_name);
    if (p->is_container)
        write_volumes(f);
    if (p->is_guest)
        write_guest_settings(f);
    if (p->home == DATA_EACH || p->home == DATA_REPLICATED)
        write_own_directories(f);
    if (value_get_map(part->found, "check") != NULL)
        write_check(f, value_get(part->found, "check"));
}

/* The table of an existing group is left to its export, which has its present settings. */
static void begin_group(struct file *f)
{
    const struct group_proposal *p = f->p;
    unsigned count = 0;

    if (p->existing != nullptr) {
        for (unsigned i = 0; i < p->existing->resource_count; i++)
            if (proposal_needs_resource(p->existing->resources[i]))
                add_provider(f, p->existing->resources[i]->name);
        return;
    }
    if (proposal_extends_group(p))
        return;
    bytes_printf(&f->text, "\n[group.%s]\nstate = \"online\"\n", p->group);
    if (p->home == DATA_REPLICATED)
        write_pair(f, "copies", "all");
    else
        write_item(f, "preferred", &count, p->node);
    end_list(f, count);
}

static void write_groups(struct file *f)
{
    const struct group_proposal *p = f->p;
    bool has_address = p->address != NULL && p->address[0] != '\0';

    begin_group(f);
    size_t existing_count = f->providers.len / sizeof(const char *);

    if (has_address && p->home != DATA_REPLICATED) {
        begin_provider(f, "ip", "address", "Clients use this floating IP.");
        write_pair(f, "Address", p->address);
    }
    write_storage(f, existing_count);
    for (unsigned i = 0; i < p->part_count; i++)
        if (!p->parts[i].is_managed)
            write_part(f, &p->parts[i]);
    if (!has_address || p->home != DATA_REPLICATED)
        return;
    const char *name = proposal_name(p, "ip");

    bytes_printf(&f->text, "\n[group.%s]\nstate = \"online\"\nneeds-here = [\"%s\"]\n", name,
                 p->group);
    begin_resource(f, name, name, "address", "The floating IP is on a node whose copy is healthy.");
    write_pair(f, "Address", p->address);
}

/* ------------------------------------------------------------------ comments */

static void write_remarks(struct file *f)
{
    const struct group_proposal *p = f->p;

    write_comment(f, "",
                  arena_printf(p->a,
                               "Proposed by `holdfast init` for %s on %s. Follow the "
                               "steps at the end before you apply it.",
                               p->service, p->node));
    if (proposal_extends_group(p))
        write_comment(f, "",
                      arena_printf(p->a,
                                   "These resources are added to a group that %s. Apply them only "
                                   "together with its export, as the steps do.",
                                   p->existing != nullptr ? "exists" : "a step creates"));
    for (unsigned i = 0; i < p->note_count; i++)
        write_comment(f, "Note: ", p->notes[i]);
    VALUE_EACH (note, value_get(p->found, "notes"))
        write_comment(f, "Note: ", note->type == VALUE_STR ? note->str : "");
    VALUE_EACH (gap, value_get(p->found, "gaps"))
        write_comment(f, "Not found out: ", gap->type == VALUE_STR ? gap->str : "");
}

static void write_steps(struct file *f, const struct steps *steps)
{
    struct arena *a = f->p->a;

    bytes_append_text(&f->text, "\n# Next steps, as root:\n");
    for (const struct step *s = steps->items; s < steps->items + steps->count; s++) {
        write_comment(f, arena_printf(a, "%u. ", (unsigned)(s - steps->items) + 1), s->text);
        for (unsigned i = 0; i < s->command_count; i++)
            bytes_printf(&f->text, "#        %s\n",
                         sanitize_for_terminal(a, s->commands[i], strlen(s->commands[i])));
    }
}

const char *proposal_format_definition(const struct group_proposal *p, const struct steps *steps)
{
    struct file f = {.p = p};

    write_remarks(&f);
    write_groups(&f);
    write_steps(&f, steps);
    const char *text = arena_strndup(p->a, (const char *)f.text.data, f.text.len);

    bytes_release(&f.text);
    bytes_release(&f.providers);
    return text;
}
