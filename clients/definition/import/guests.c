/* Converts a VirtualDomain with allow-migrate to the type vm: OCF agents cannot live-migrate. */
#include "clients/definition/import/private.h"

#define TRANSLATED_PARAMETERS                                                   \
    "config hypervisor force_stop snapshot migration_transport migration_user " \
    "migration_network_suffix remoteuri migrateuri monitor_scripts"

static const struct report_rule rules[] = {
    {"autoset_utilization_* unset_utilization_* *_config_on_stop stateless start_resources",
     FALSE_WORDS, FATE_NOT_NEEDED, "is off"},
    {"migration_downtime migration_speed", "0", FATE_NOT_NEEDED, "is off"},
    {"autoset_utilization_* unset_utilization_*", "*", FATE_CHANGED,
     "is off with the type vm: the group keeps the Needs of the definition"},
    {"migration_downtime migration_speed migrateport shutdown_mode", "*", FATE_CHANGED,
     "is left to libvirt by the type vm"},
    {"*", "*", FATE_DROPPED, "has no equivalent in the type vm"},
};

struct guest {
    struct import *im;
    struct service *service;
    struct list parameters;
    struct value table;
};

static const char *vm_agent_param(const struct guest *g, const char *name)
{
    const struct setting *s = setting_find(g->im, &g->parameters, name);

    return s != NULL ? s->value : "";
}

/* Convert a VirtualDomain URI: replace each %n with {node}. */
static const char *convert_uri_node_placeholder(struct import *im, const char *uri)
{
    const char *text = "";

    for (const char *found; (found = strstr(uri, "%n")) != NULL; uri = found + 2) {
        import_count_work(im, strlen(text));
        text = TEXT(im, "%s%.*s{node}", text, (int)(found - uri), uri);
    }
    return TEXT(im, "%s%s", text, uri);
}

static void set_migration_uris(struct guest *g)
{
    struct import *im = g->im;
    const char *transport = vm_agent_param(g, "migration_transport");
    const char *user = vm_agent_param(g, "migration_user");
    const char *suffix = vm_agent_param(g, "migration_network_suffix");
    const char *remote = vm_agent_param(g, "remoteuri"), *data = vm_agent_param(g, "migrateuri");

    table_set(im, &g->table, "MigrationUri",
              remote[0] != '\0'
                  ? convert_uri_node_placeholder(im, remote)
                  : TEXT(im, "qemu%s%s://%s%s{node}%s/system", transport[0] != '\0' ? "+" : "",
                         transport, user, user[0] != '\0' ? "@" : "", suffix));
    table_set(im, &g->table, "MigrationDataUri",
              data[0] != '\0' ? convert_uri_node_placeholder(im, data)
                              : TEXT(im, "tcp://{node}%s", suffix));
    EACH(cib_node, node, im->nodes)
        if (suffix[0] != '\0' && strchr(node->name, '.') != NULL)
            report(im, setting_find(im, &g->parameters, "migration_network_suffix")->xml,
                   FATE_CHANGED,
                   "the suffix now follows the node's domain. Make those names resolve, or correct "
                   "MigrationUri and MigrationDataUri");
}

/* VirtualDomain runs each word of monitor_scripts as a script, and all must succeed. */
static void set_check_command(struct guest *g)
{
    const char *scripts = vm_agent_param(g, "monitor_scripts");

    if (scripts[0] == '\0')
        return;
    table_set(g->im, &g->table, "CheckCommand",
              TEXT(g->im, "for script in %s; do \"$script\" || exit 1; done", scripts));
    table_put(g->im, &g->table, "CheckFailures", tree_number(1));
    if (tree_find(&g->table, "LooksAlivePollInterval").type != VALUE_NIL)
        table_put(g->im, &g->table, "IsAlivePollInterval",
                  tree_find(&g->table, "LooksAlivePollInterval"));
}

/* Get the directory of the guest's XML file if it is on a cloned Filesystem, or else NULL. Any
 * other directory might be local, and a migration would then lose the guest's memory. */
static const char *find_shared_guest_directory(const struct guest *g)
{
    struct import *im = g->im;
    const char *config = vm_agent_param(g, "config");

    import_count_work(im, im->services.count);
    EACH(service, s, im->services) {
        if (s->is_left_out || s->group->copies != ON_ALL_NODES ||
            strcmp(s->primitive->type, "Filesystem") != 0)
            continue;
        const char *mount = value_text(&s->table, "directory");
        size_t len = strlen(mount);

        if (len > 1 && strncmp(config, mount, len) == 0 &&
            (config[len] == '/' || mount[len - 1] == '/'))
            return arena_strndup(im->arena, config, (size_t)(strrchr(config, '/') - config));
    }
    return NULL;
}

static void set_offline_action(struct guest *g)
{
    const char *snapshot = vm_agent_param(g, "snapshot");
    const char *directory = snapshot[0] != '\0' ? snapshot : find_shared_guest_directory(g);

    table_set(g->im, &g->table, "OfflineAction",
              is_true(vm_agent_param(g, "force_stop")) ? "turn-off"
              : snapshot[0] != '\0'                    ? "save"
                                                       : "shut-down-force");
    /* Treat a guest that shuts itself down as failed, as VirtualDomain's monitor action does. */
    table_set(g->im, &g->table, "ShutdownAction", "fail");
    if (directory != NULL)
        table_set(g->im, &g->table, "StatePath", directory);
    report_todo(g->im,
                directory != NULL
                    ? TEXT(g->im,
                           "check that all nodes can write to %s, the StatePath of %s, and that it "
                           "has space for the guest's memory",
                           directory, g->service->name)
                    : TEXT(g->im,
                           "set StatePath of %s to a directory that all nodes share. Until then, a "
                           "move shuts the guest down instead of migrating it",
                           g->service->name));
    if (snapshot[0] != '\0')
        report(g->im, setting_find(g->im, &g->parameters, "snapshot")->xml, FATE_CHANGED,
               "this directory becomes the StatePath, which all nodes must share. A state that the "
               "agent has saved is not resumed");
}

static void make_vm_table(struct guest *g)
{
    const struct service *s = g->service;

    table_set(g->im, &g->table, "type", "vm");
    table_set(g->im, &g->table, "Domain", vm_agent_param(g, "config"));
    table_set(g->im, &g->table, "LiveMigration", "on");
    for (uint32_t i = 0; i < s->table.len; i++)
        if (word_in(s->table.pairs[i].key.str, NEUTRAL_KEYS " StopTimeout"))
            table_put(g->im, &g->table, s->table.pairs[i].key.str, s->table.pairs[i].value);
    if (s->transfer_ms > 0)
        table_set(g->im, &g->table, "TransferTimeout", duration_text(g->im, s->transfer_ms));
    set_migration_uris(g);
    set_check_command(g);
}

/* Return whether the guest must stop before a resource that moves with it. */
static bool guest_depends_on_moving_resource(const struct service *s)
{
    EACH(link, l, s->group->dependencies)
        if (l->is_same_node && l->provider->group->copies == 0)
            return true;
    return s->needs.count > 0;
}

/* Get why the resource type vm cannot replace the VirtualDomain agent, or NULL. */
static const char *why_vm_type_unusable(struct guest *g)
{
    const char *hypervisor = vm_agent_param(g, "hypervisor");

    if (hypervisor[0] != '\0' && strcmp(hypervisor, "qemu:///system") != 0)
        return "it runs only guests of qemu:///system";
    if (vm_agent_param(g, "backingfile")[0] != '\0' ||
        is_true(vm_agent_param(g, "start_resources")))
        return "it prepares no disks or networks";
    if (vm_agent_param(g, "config")[0] != '/')
        return "config is not an absolute path";
    EACH(setting, p, g->parameters)
        if (word_in(p->name, TRANSLATED_PARAMETERS) &&
            (strpbrk(p->value, "{}'\"`$;&|<>()\\\n") != NULL ||
             strcmp(setting_value_or_mask(g->im, p, g->service->name), p->value) != 0 ||
             (word_in(p->name, "snapshot") && p->value[0] != '/' && p->value[0] != '\0')))
            return TEXT(g->im, "it cannot take the value of %s", p->name);
    return NULL;
}

static void translate_guest(struct import *im, struct service *s)
{
    struct guest g = {im, s, gather_nvpairs(im, s->primitive, "instance_attributes"), TREE_MAP};
    const char *obstacle = why_vm_type_unusable(&g);

    if (guest_depends_on_moving_resource(s)) {
        report(im, s->migration, FATE_CHANGED,
               "%s needs a resource that moves with it, so a move is a stop and a start", s->name);
        return;
    }
    if (obstacle != NULL) {
        report(im, s->migration, FATE_DROPPED,
               "only the type vm migrates, and %s. A move of %s is a stop and a start", obstacle,
               s->name);
        return;
    }
    make_vm_table(&g);
    set_offline_action(&g);
    s->table = g.table;
    EACH(setting, p, g.parameters)
        p->is_taken = word_in(p->name, TRANSLATED_PARAMETERS);
    settings_report_unused(im, &g.parameters, rules);
    report(im, s->primitive->xml, FATE_CHANGED, "%s has the type vm, for live migration", s->name);
}

void guests_translate(struct import *im)
{
    EACH(service, s, im->services)
        if (s->migration != NULL && !s->is_left_out)
            translate_guest(im, s);
}
