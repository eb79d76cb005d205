#include "node/calls/proposal/proposal.h"

#include "base/format/sanitize.h"
#include "base/format/toml_string.h"
#include "base/text.h"
#include "groupmgr/state/resources/sets.h"
#include "resources/guardian/cleanup/mount_table.h"
#include "resources/schema/filesystem_kinds.h"
#include "resources/schema/given_mirror.h"
#include "resources/schema/types.h"

enum { GROUP_BYTES_MAX = 64, ANSWER_BYTES_MAX = 240, LEVEL_OF_HOST_NAME = 8 };

/* ---------------------------------------------------------------- parameters */

/* mirror:/PATH is an export of a host of that name. */
bool proposal_names_mirror(const char *data)
{
    return strcmp(data, "mirror") == 0 ||
           (text_starts_with(data, "mirror:") && !text_starts_with(data, "mirror:/"));
}

bool proposal_names_storage(const char *data)
{
    return proposal_names_mirror(data) || data[0] == '/' || device_is_tag(data) ||
           filesystem_is_nfs("", data);
}

static const char *check_address(const struct cluster *c, const char *text, struct arena *a)
{
    const struct value_pair pair = {
        {.type = VALUE_STR, .len = (uint32_t)strlen("Address"), .str = "Address"},
        {.type = VALUE_STR, .len = (uint32_t)strlen(text), .str = text}};
    const char *fault = type_start_fault(
        type_find("address"), &(struct value){.type = VALUE_MAP, .len = 1, .pairs = &pair}, a);
    struct ip_address wanted;

    if (fault != NULL || !ip_parse(text, &wanted))
        return arena_printf(a, "%s is no floating IP. Give an unused address, or `none`", text);
    for (const struct node *n = NULL; (n = cluster_next_node(c, n)) != NULL;)
        for (unsigned i = 0; i < n->interface_count; i++)
            if (n->interfaces[i]->facts.address.len == wanted.len &&
                memcmp(n->interfaces[i]->facts.address.bytes, wanted.bytes, wanted.len) == 0)
                return arena_printf(a, "%s is an address of the node %s. Give an unused one", text,
                                    n->name);
    if (cluster_network_count(c) > 0 && network_containing_address(c, &wanted) == NULL)
        return arena_printf(
            a, "%s is in no subnet of the nodes. `holdfast network list` shows them", text);
    return NULL;
}

const char *proposal_check_params(const struct cluster *c, const struct value *params,
                                  struct arena *a)
{
    static const char *const texts[] = {"service", "group", "data", "address", "file"};
    const char *group = value_text(params, "group"), *data = value_text(params, "data");
    const char *address = value_text(params, "address");

    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        const char *text = value_text(params, texts[i]);

        if (strlen(text) > ANSWER_BYTES_MAX ||
            strcmp(sanitize_for_terminal(a, text, strlen(text)), text) != 0)
            return arena_printf(a, "the %s is too long, or has control characters", texts[i]);
    }
    if (value_text(params, "service")[0] == '\0')
        return "name a unit, a container or a guest";
    if (value_array_or_empty(params, "directories")->len > DISCOVERY_DIRECTORIES_MAX)
        return arena_printf(a, "name at most %d directories", DISCOVERY_DIRECTORIES_MAX);
    if (value_array_or_empty(params, "services")->len >= DISCOVERY_UNITS_MAX)
        return arena_printf(a, "name at most %d units", DISCOVERY_UNITS_MAX);
    if (value_number(params, "watch_ms") > PROPOSAL_WATCH_MS_MAX)
        return "a service can be watched for an hour at most";
    if (cluster_group_by_name(c, group) == nullptr &&
        (group[strspn(group, PROPOSAL_NAME_CHARACTERS)] != '\0' || group[0] == '-' ||
         strlen(group) > GROUP_BYTES_MAX))
        return arena_printf(a, "give the group a name of at most %d letters, digits, _ and -",
                            GROUP_BYTES_MAX);
    if (data[0] != '\0' && !proposal_names_storage(data) &&
        !name_is_in_list(data, "none each replicated"))
        return arena_printf(a,
                            "%s is no place for data. Give mirror:DISKS, a shared disk, "
                            "HOST:/EXPORT, a shared directory, `each`, `replicated` or `none`",
                            data);
    return address[0] == '\0' || name_equal(address, "none") ? NULL : check_address(c, address, a);
}

/* --------------------------------------------------------------------- names */

const char *proposal_name(const struct group_proposal *p, const char *suffix)
{
    return arena_printf(p->a, "%s-%s", p->prefix, suffix);
}

/* ------------------------------------------------- the parts and their group */

static bool is_same_unit(const char *property, const char *unit)
{
    return text_starts_with(property, unit) &&
           (property[strlen(unit)] == '\0' || strcmp(property + strlen(unit), ".service") == 0);
}

static bool has_type(const struct resource *r, const char *type)
{
    return type_find(r->type) == type_find(type);
}

static bool runs_unit(const struct resource *r, const char *unit)
{
    return has_type(r, "systemd") && is_same_unit(resource_text_property(r, "ServiceName"), unit);
}

static bool mounts_path(const struct resource *r, const char *path)
{
    const char *directory = resource_text_property(r, "Directory");

    return has_type(r, "filesystem") && directory[0] == '/' && path_is_within(path, directory);
}

static bool mounts_below(const struct resource *r, const char *path)
{
    return has_type(r, "filesystem") && path[0] == '/' &&
           path_is_within(resource_text_property(r, "Directory"), path);
}

static bool has_address(const struct resource *r, const char *address)
{
    struct ip_address own, wanted;

    return has_type(r, "address") && ip_parse(address, &wanted) &&
           ip_parse(resource_text_property(r, "Address"), &own) && own.len == wanted.len &&
           memcmp(own.bytes, wanted.bytes, own.len) == 0;
}

/* Sets are left out: their copies run on many nodes, and so tie a service to no group. */
static const struct resource *find_resource(const struct group_proposal *p,
                                            bool (*matches)(const struct resource *, const char *),
                                            const char *text)
{
    for (const struct group *g = nullptr; (g = cluster_next_group(p->cluster, g)) != nullptr;)
        for (unsigned i = 0; !group_is_set(g) && i < g->resource_count; i++)
            if (g->resources[i]->original == nullptr && matches(g->resources[i], text))
                return g->resources[i];
    return nullptr;
}

/* `reason` is a clause that says why the service belongs to the resource `r`. */
static const char *join_group_of(struct group_proposal *p, const struct resource *r,
                                 const char *reason)
{
    if (p->existing == nullptr && p->group == nullptr)
        p->existing = r->group;
    return p->existing == r->group
               ? nullptr
               : arena_printf(p->a,
                              "%s, and the resource %s is in the group %s. Add the service to that "
                              "group with --group, or part them with --without or --directories",
                              reason, r->name, r->group->name);
}

static const char *add_other_parts(struct group_proposal *p)
{
    const char *fault = nullptr;

    VALUE_EACH (unit, value_get(p->found, "others")) {
        struct service_part part = {.found = unit, .name = value_text(unit, "name")};
        const struct resource *r = find_resource(p, runs_unit, part.name);

        if (p->part_count == DISCOVERY_UNITS_MAX ||
            (r == nullptr && value_is_true(unit, "managed")))
            continue;
        if (r != nullptr) {
            part.is_managed = true;
            part.resource = r->name;
        }
        if (r != nullptr && fault == nullptr)
            fault =
                join_group_of(p, r, value_text_or(unit, "tie", SIZE_MAX, "you have named both"));
        p->parts[p->part_count++] = part;
    }
    return fault;
}

/* A directory that a group mounts already is neither copied nor mounted again. */
static const char *select_data(struct group_proposal *p)
{
    const struct value *all = value_array_or_empty(p->found, "data");
    struct value *data = arena_alloc(p->a, (1 + all->len) * sizeof *data), *items = data + 1;
    const char *fault = nullptr;

    *data = (struct value){.type = VALUE_ARRAY, .items = items};
    p->data = data;
    VALUE_EACH (directory, all) {
        const char *path = value_text(directory, "path");
        const struct resource *r =
            value_is_true(directory, "in_layer") ? nullptr : find_resource(p, mounts_path, path);
        const char **list = value_is_true(directory, "in_layer") ? &p->layer_data : &p->local_data;

        if (r == nullptr && !value_is_true(directory, "shared"))
            *list = *list == nullptr ? path : arena_printf(p->a, "%s, %s", *list, path);
        if (r == nullptr)
            items[data->len++] = *directory;
        else if (fault == nullptr)
            fault = join_group_of(p, r, arena_printf(p->a, "the service has data in %s", path));
    }
    return fault;
}

static const char *choose_group(struct group_proposal *p, const char *named)
{
    p->group = named[0] != '\0' ? named : nullptr;
    p->existing = cluster_group_by_name(p->cluster, named);
    p->parts[p->part_count++] = (struct service_part){.found = p->found, .name = p->service};
    const char *of_parts = add_other_parts(p), *of_data = select_data(p);
    const struct group *g = p->existing;

    p->prefix =
        p->group != nullptr && g == nullptr ? p->group : toml_make_bare_key(p->service, p->a);
    p->group = g != nullptr ? g->name : p->prefix;
    p->parts[0].resource = p->is_guest ? p->prefix : proposal_name(p, "app");
    for (struct service_part *part = p->parts + 1; part < p->parts + p->part_count; part++)
        if (!part->is_managed)
            part->resource = proposal_name(p, toml_make_bare_key(part->name, p->a));
    return of_parts != nullptr ? of_parts : of_data;
}

/* The data is copied to storage that the group has mounted, and what it mounts hides no other. */
static const char *check_existing_group(const struct group_proposal *p)
{
    const struct group *g = p->existing;
    const struct node *here = cluster_node_by_name(p->cluster, p->node);

    if (group_is_set(g) || g->set != nullptr || p->home == DATA_REPLICATED)
        return arena_printf(p->a,
                            "the service cannot be added to %s, because one of them runs on "
                            "several nodes. Choose a new name with --group",
                            g->name);
    if (here == nullptr || g->owner != here->id || (g->resource_count > 0 && !g->persistent_online))
        return arena_printf(p->a,
                            "the service is to join the group %s, which does not run here. Move "
                            "that group here, start it, and repeat the command",
                            g->name);
    return nullptr;
}

const struct service_part *proposal_find_part(const struct group_proposal *p,
                                              const struct value *name)
{
    for (unsigned i = 0; i < p->part_count; i++)
        if (value_is_str(name, p->parts[i].name))
            return &p->parts[i];
    return nullptr;
}

bool proposal_needs_resource(const struct resource *r)
{
    return (has_type(r, "address") || has_type(r, "filesystem")) && r->state != RESOURCE_OFFLINE;
}

/* ---------------------------------------------------------------------- data */

static void add_note(struct group_proposal *p, const char *text)
{
    if (p->note_count < PROPOSAL_NOTES_MAX)
        p->notes[p->note_count++] = text;
}

static bool has_local_data(const struct group_proposal *p)
{
    return p->local_data != NULL || p->layer_data != NULL;
}

static bool name_is_used(const struct group_proposal *p, const char *name)
{
    for (unsigned i = 0; i < p->move_count; i++)
        if (name_equal(p->moves[i].name, name))
            return true;
    for (unsigned i = 0; i < p->part_count; i++)
        if (name_equal(p->parts[i].resource, proposal_name(p, name)))
            return true;
    return name_is_in_list(name, "ip disk app primary mirror");
}

static void add_move(struct group_proposal *p, const struct value *data)
{
    const char *path = value_text(data, "path");
    const char *name = toml_make_bare_key(value_text_or(data, "target", SIZE_MAX, path), p->a);

    while (name_is_used(p, name))
        name = arena_printf(p->a, "%s-%u", name, p->move_count + 1);
    p->moves[p->move_count++] =
        (struct data_move){.from = path,
                           .to = arena_printf(p->a, "%s/%s", p->copies, name),
                           .name = name,
                           .target = value_is_true(data, "in_layer") ? path : NULL};
}

static bool is_device_of(const struct group_proposal *p, const struct resource *r)
{
    const char *device = resource_text_property(r, "Device");

    return device[0] != '\0' &&
           (strcmp(device, p->storage) == 0 ||
            value_is_str(value_get(value_get(p->found, "storage"), "used_as"), device));
}

/* Take the storage of the existing group, unless the user has named another. A group without a disk
 * binds directories of a shared one. */
static bool reuse_storage(struct group_proposal *p)
{
    for (unsigned i = 0; p->existing != nullptr && i < p->existing->resource_count; i++) {
        const struct resource *r = p->existing->resources[i];
        const char *device = resource_text_property(r, "Device"),
                   *copies = strstr(device, "/data/");
        bool is_bind = strstr(resource_text_property(r, "Options"), "bind") != nullptr;

        if (!has_type(r, "filesystem") || !proposal_needs_resource(r))
            continue;
        if (!is_bind && (p->storage == nullptr || is_device_of(p, r))) {
            p->shares_disk = true;
            p->storage = p->directory = resource_text_property(r, "Directory");
        } else if (is_bind && p->storage == nullptr && copies != nullptr &&
                   find_resource(p, mounts_path, device) == nullptr) {
            p->storage = p->directory = arena_strndup(p->a, device, (size_t)(copies - device));
        }
        if (p->directory != nullptr)
            return true;
    }
    return false;
}

/* The data gets directories of its own on the storage. So the service never sees lost+found, and
 * cannot start empty on a disk to which nothing was copied. */
static const char *plan_copies(struct group_proposal *p, const char *name)
{
    p->home = DATA_STORAGE;
    p->copies = arena_printf(p->a, "%s/%s", p->directory, name);
    VALUE_EACH (data, p->data) {
        const struct resource *inner = find_resource(p, mounts_below, value_text(data, "path"));

        if (value_is_true(data, "shared") || p->move_count == DISCOVERY_DIRECTORIES_MAX)
            continue;
        if (inner != nullptr && !value_is_true(data, "in_layer"))
            return arena_printf(p->a,
                                "%s cannot move, because the resource %s mounts a directory in it. "
                                "Name the directories beside that one with --directories",
                                value_text(data, "path"), inner->name);
        add_move(p, data);
    }
    return nullptr;
}

static bool is_mirror_disk(const struct group_proposal *p, struct mirror_disk disk)
{
    const struct node *n =
        disk.node != nullptr ? cluster_node_by_name(p->cluster, disk.node) : nullptr;

    return n != nullptr && !n->witness && strchr(disk.path, ',') == nullptr;
}

/* The names and paths are those of clients/definition/mirror.h. */
static const char *plan_mirror(struct group_proposal *p, const char *answer)
{
    char *rest = arena_strdup(p->a, answer);

    strsep(&rest, ":");
    const char *first = strsep(&rest, ","), *second = rest;
    const struct mirror_disk one = given_parse_mirror_disk(second != nullptr ? first : "", p->a);
    const struct mirror_disk other = given_parse_mirror_disk(second != nullptr ? second : "", p->a);

    if (!is_mirror_disk(p, one) || !is_mirror_disk(p, other) || name_equal(one.node, other.node) ||
        (!name_equal(one.node, p->node) && !name_equal(other.node, p->node)))
        return arena_printf(p->a,
                            "name a blank disk of %s and one of another node, as in "
                            "mirror:%s:/dev/sdb,NODE:/dev/sdb",
                            p->node, p->node);
    if (p->existing != nullptr)
        return arena_printf(p->a,
                            "the group %s exists. Give it a mirror with `holdfast mirror "
                            "create`, if it has none, and then leave --data out",
                            p->group);
    if (strcmp(p->group, toml_make_bare_key(p->group, p->a)) != 0)
        return "give the group a name without a dash at its end or beside another, with --group";
    p->mirror_disks[0] = first;
    p->mirror_disks[1] = second;
    p->directory = arena_printf(p->a, MIRROR_MOUNT_PARENT "/%s", p->group);
    return plan_copies(p, MIRROR_DATA_DIRECTORY);
}

static const char *plan_storage(struct group_proposal *p)
{
    const struct value *storage = value_get(p->found, "storage");

    if (!has_local_data(p) && !p->asks_for_homes)
        return arena_printf(p->a, "%s has no known data on %s that could move to %s.%s", p->service,
                            p->node, p->storage,
                            p->is_container || p->is_guest
                                ? " Leave --data out, to see what was found"
                                : " Name its directories with --directories");
    if (proposal_names_mirror(p->storage))
        return plan_mirror(p, p->storage);
    p->home = DATA_STORAGE;
    p->mounts_storage = !value_is_str(value_get(storage, "kind"), "directory");
    p->directory = value_text_or(storage, "mounted_at", SIZE_MAX, NULL);
    if (p->directory != NULL)
        return NULL;
    const char *parent = p->mounts_storage ? DISCOVERY_STORAGE_PARENT : p->storage;

    p->directory = arena_printf(p->a, "%s%s%s", parent,
                                parent[strlen(parent) - 1] == '/' ? "" : "/", p->prefix);
    return plan_copies(p, "data");
}

bool proposal_extends_group(const struct group_proposal *p)
{
    return p->existing != nullptr || p->mirror_disks[0] != nullptr;
}

static void decide_host_name(struct group_proposal *p)
{
    const char *name = value_text(p->found, "host_name");
    const char *sign = value_text(p->found, "bears_host_name");

    if (name[0] == '\0' || p->home == DATA_EACH || p->home == DATA_REPLICATED ||
        (p->home == DATA_NONE && p->existing == nullptr))
        return;
    if (cluster_level(p->cluster) >= LEVEL_OF_HOST_NAME)
        p->host_name = name;
    add_note(
        p, arena_printf(p->a, "The data may depend on the host name, because %s bears it. %s", sign,
                        p->host_name != nullptr
                            ? "With HostName, the service keeps that name on every node."
                            : "Raise the cluster's functional level, and repeat the command."));
}

static void note_consequences(struct group_proposal *p)
{
    const char *local = p->local_data, *layer = p->layer_data;
    bool is_device = value_is_str(value_get(value_get(p->found, "storage"), "kind"), "device");

    if (p->is_incomplete)
        add_note(p, "Values of the container's environment and commands that could be passwords "
                    "are withheld. Every user of the cluster can read the definition.");
    if (strcmp(p->type, "podman") == 0 && value_is_true(p->found, "restarts"))
        add_note(p, "The old container has a restart policy, so podman-restart.service can start "
                    "it at boot, beside the new one. Remove it once you trust the new one.");
    if (p->home == DATA_NONE && local != NULL)
        add_note(p,
                 arena_printf(p->a,
                              "You have said that there is no data. If the service writes some to "
                              "%s, its group stays on that node.",
                              local));
    if (p->home == DATA_EACH)
        add_note(p, "Each node keeps its own data. After a move, clients do not see what they "
                    "have stored on the former node.");
    if (p->home == DATA_REPLICATED)
        add_note(p, "The service runs on all nodes. Holdfast neither sets up its replication nor "
                    "checks it, and a floating IP goes to any healthy copy, not to a primary.");
    if (p->home != DATA_STORAGE && p->home != DATA_UNDECIDED && layer != NULL)
        add_note(p, arena_printf(p->a,
                                 "The files in %s are in no volume, so the cluster's container "
                                 "starts without them, and loses its own at each stop.",
                                 layer));
    if ((p->home == DATA_STORAGE && !is_device && !p->shares_disk &&
         p->mirror_disks[0] == nullptr) ||
        (p->home == DATA_SHARED && p->data->len > 0))
        add_note(p, "A node that has only hung could still write to this storage, so a failover "
                    "waits for fencing: see docs/how-to/fencing.md.");
}

static const char *decide_data(struct group_proposal *p, const char *answer)
{
    bool has_data = p->data->len > 0;

    p->storage = proposal_names_storage(answer) ? answer : nullptr;
    p->asks_for_homes = (answer[0] == '\0' || p->storage != nullptr) &&
                        value_array_or_empty(p->found, "homes")->len > 0;
    if ((answer[0] == '\0' || p->storage != nullptr) && p->existing != nullptr) {
        if (!has_local_data(p)) {
            p->home = has_data || p->is_guest ? DATA_SHARED : DATA_NONE;
            return nullptr;
        }
        if (reuse_storage(p))
            return plan_copies(p, arena_printf(p->a, "data-%s", p->prefix));
    }
    if (has_data && !has_local_data(p) &&
        value_is_str(value_get(value_get(p->found, "storage"), "kind"), "directory")) {
        p->home = DATA_SHARED;
        return NULL;
    }
    if (p->storage != nullptr)
        return plan_storage(p);
    if (p->is_guest && answer[0] != '\0' && (has_local_data(p) || !name_equal(answer, "none")))
        return "a guest's disks must be on storage that all nodes can reach. Name that with --data";
    if (name_equal(answer, "each") || name_equal(answer, "replicated"))
        p->home = name_equal(answer, "each") ? DATA_EACH : DATA_REPLICATED;
    else if ((has_data || p->is_guest) && !has_local_data(p))
        p->home = DATA_SHARED;
    else if (name_equal(answer, "none"))
        p->home = DATA_NONE;
    return NULL;
}

bool proposal_binds_directories(const struct group_proposal *p)
{
    return !p->is_container && p->move_count > 0;
}

const char *proposal_volume_source(const struct group_proposal *p, const struct value *volume)
{
    const char *path = value_text(volume, "path");

    for (const struct data_move *m = p->moves; m < p->moves + p->move_count; m++)
        if (m->target == NULL && path_is_within(path, m->from) &&
            !value_is_true(volume, "mounted_on_use"))
            return arena_printf(p->a, "%s%s", m->to, path + strlen(m->from));
    return value_text(volume, "source");
}

static bool must_follow_group(const struct group_proposal *p, const struct value *volume)
{
    VALUE_EACH (data, value_get(p->found, "data"))
        if ((p->home == DATA_STORAGE || value_is_true(data, "shared")) &&
            path_is_within(value_text(volume, "path"), value_text(data, "path")))
            return true;
    return value_is_true(volume, "mounted_on_use");
}

bool proposal_has_scratch_volumes(const struct group_proposal *p)
{
    bool has_named_volume = false;

    VALUE_EACH (volume, value_get(p->found, "volumes")) {
        if (proposal_volume_source(p, volume)[0] == '/')
            continue;
        if (must_follow_group(p, volume))
            return false;
        has_named_volume = true;
    }
    return has_named_volume;
}

bool proposal_value_is_incomplete(const struct value *v)
{
    VALUE_EACH (item, v)
        if (proposal_value_is_incomplete(item))
            return true;
    return v->type == VALUE_STR && strstr(v->str, DISCOVERY_WITHHELD) != NULL;
}

const char *proposal_state_path(const struct group_proposal *p)
{
    const struct value *first = value_next_item(value_get(p->found, "data"), NULL);

    if (p->home == DATA_STORAGE)
        return arena_printf(p->a, "%s/states", p->directory);
    return first != NULL ? arena_printf(p->a, "%s/states", value_text(first, "path")) : NULL;
}

/* ------------------------------------------------------------------ conflicts */

/* Get what the resource has that the proposal needs, too; NULL if nothing. */
static const char *find_overlap(const struct group_proposal *p, const struct resource *r)
{
    if (has_type(r, p->type) && !p->is_container &&
        is_same_unit(resource_text_property(r, p->is_guest ? "Domain" : "ServiceName"), p->service))
        return p->service;
    if (p->address != NULL && has_address(r, p->address))
        return p->address;
    return p->mounts_storage && is_device_of(p, r) ? p->storage : NULL;
}

static bool is_taken(const struct group_proposal *p, const char *name)
{
    return cluster_resource_by_name(p->cluster, name) != NULL ||
           cluster_group_by_name(p->cluster, name) != NULL;
}

static const char *find_taken_name(const struct group_proposal *p)
{
    for (unsigned i = 0; i < p->part_count; i++)
        if (!p->parts[i].is_managed && is_taken(p, p->parts[i].resource))
            return p->parts[i].resource;
    for (unsigned i = 0; i < p->move_count; i++)
        if (is_taken(p, proposal_name(p, p->moves[i].name)))
            return proposal_name(p, p->moves[i].name);
    if (p->address != NULL && p->address[0] != '\0' && is_taken(p, proposal_name(p, "ip")))
        return proposal_name(p, "ip");
    if (p->mounts_storage && is_taken(p, proposal_name(p, "disk")))
        return proposal_name(p, "disk");
    return p->existing == nullptr && cluster_group_by_name(p->cluster, p->group) != NULL ? p->group
                                                                                         : NULL;
}

/* `apply` would reset the settings of an object that exists. */
static const char *find_conflict(const struct group_proposal *p)
{
    for (const struct group *g = NULL; (g = cluster_next_group(p->cluster, g)) != NULL;) {
        for (unsigned i = 0; i < g->resource_count; i++) {
            const char *overlap = find_overlap(p, g->resources[i]);

            if (overlap != NULL)
                return arena_printf(p->a,
                                    "%s belongs to the resource %s of the group %s already. "
                                    "`holdfast export` prints its definition",
                                    overlap, g->resources[i]->name, g->name);
        }
    }
    const char *taken = find_taken_name(p);

    return taken == NULL
               ? NULL
               : arena_printf(p->a, "the name %s is taken. Name another group with --group", taken);
}

/* ------------------------------------------------------------------ the whole */

/* A guest has addresses of its own. */
bool proposal_asks_for_address(const struct group_proposal *p)
{
    return p->address == NULL && !p->is_guest &&
           (value_array_or_empty(p->found, "ports")->len > 0 ||
            !value_is_true(p->found, "running"));
}

/* The floating IP of an existing group serves the added service, too. */
static void decide_address(struct group_proposal *p, const char *answer)
{
    if (answer[0] != '\0')
        p->address = name_equal(answer, "none") ? "" : answer;
    for (unsigned i = 0; p->existing != nullptr && i < p->existing->resource_count; i++)
        if (answer[0] == '\0' ? has_type(p->existing->resources[i], "address")
                              : has_address(p->existing->resources[i], answer))
            p->address = "";
}

const char *proposal_make(struct group_proposal *p, const struct cluster *c, const char *node,
                          const struct value *params, const struct value *found, struct arena *a)
{
    const char *file = value_text(params, "file"), *type = value_text(found, "type");
    const struct value *properties = value_get_map(found, "properties");

    *p = (struct group_proposal){.a = a,
                                 .cluster = c,
                                 .found = found,
                                 .node = node,
                                 .type = type,
                                 .service = value_text(found, "name"),
                                 .is_container = name_is_in_list(type, "docker podman"),
                                 .is_guest = strcmp(type, "vm") == 0};
    if (value_text(found, "refusal")[0] != '\0')
        return value_text(found, "refusal");
    if (type_find(type) == NULL ||
        (value_get(found, "others") == NULL && value_array_or_empty(params, "services")->len > 0))
        return "the node has not understood the request";
    for (uint32_t i = 0; properties != NULL && i < properties->len; i++)
        p->is_incomplete |= proposal_value_is_incomplete(&properties->pairs[i].value);
    const char *fault = choose_group(p, value_text(params, "group"));

    p->file = file[0] != '\0' ? file : arena_printf(a, "%s.toml", p->prefix);
    decide_address(p, value_text(params, "address"));
    if (p->is_guest && p->address != NULL && p->address[0] != '\0')
        return "a guest takes its own addresses along, and needs no floating IP. Leave --address "
               "out";
    const char *of_data = decide_data(p, value_text(params, "data")), *conflict = find_conflict(p);

    decide_host_name(p);
    note_consequences(p);
    if (fault == nullptr && p->existing != nullptr)
        fault = check_existing_group(p);
    if (fault == nullptr)
        fault = of_data;
    /* If the service is a resource already, report that conflict, which causes any other fault. */
    return conflict != nullptr && (fault == nullptr || value_is_true(found, "managed")) ? conflict
                                                                                        : fault;
}
