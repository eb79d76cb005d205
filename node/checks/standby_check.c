/* One standby check: writes the input (resources/driver/standby_question.h), and runs the checking
 * program. That is the type's driver, or holdfast-monitor for a plain process.
 *
 * Whether a start would fail depends only on settings, not on what runs where. Otherwise a failover
 * could look like a repair, and cause the next failover. */
#include <stdlib.h>
#include <string.h>

#include "base/disk_guard.h"
#include "base/format/scan.h"
#include "base/memory.h"
#include "base/secret.h"
#include "base/text.h"
#include "groupmgr/state/management.h"
#include "groupmgr/state/placement/group_dependencies.h"
#include "groupmgr/state/resources/held_guest.h"
#include "groupmgr/state/resources/role.h"
#include "groupmgr/state/resources/sets.h"
#include "net/message.h"
#include "net/rpc/rpc.h"
#include "node/checks/standby_state.h"
#include "node/host/config/config.h"
#include "node/peers/peers.h"
#include "node/replica/replica.h"
#include "node/services/copy_meta.h"
#include "node/services/disk_settings.h"
#include "node/services/executor/guest_move.h"
#include "node/services/executor/stop_timeouts.h"
#include "node/services/groups_together.h"
#include "node/services/redact.h"
#include "resources/driver/handler/driven.h"
#include "resources/driver/handler/driver_program.h"
#include "resources/driver/standby_question.h"
#include "resources/os/foreign_text.h"
#include "resources/os/subprocess.h"
#include "resources/schema/copy.h"
#include "resources/schema/disk_order.h"
#include "resources/schema/types.h"

enum { PROVIDERS_SEEN_MAX = 200, SECRET_FILES_MAX = 64, OUTPUT_BYTES_MAX = 10240 };
enum { PROBE_MS_MAX = 120000 }; /* A probe may run an agent's monitor and validate-all. */
enum { RUNNING_XML_BYTES_MAX = 512 << 10, RUNNING_XML_MS = 5000 };

struct standby_check {
    struct standby_config config;
    struct subprocess *process; /* NULL while the owner is asked for the running guest. */
    bool is_killed;
    struct bytes question;
    char *output; /* Owned; has room for `len_max` bytes and a NUL. */
    size_t len, len_max;
    char lack[LACK_BYTES_MAX + 1];
    uint64_t resource;
    uint32_t guest_owner; /* The node to ask for the running guest; 0: no second check is due. */
    bool has_missed_guest;
    uint64_t config_test;
    char config_failure[LACK_BYTES_MAX + 1];
    standby_check_done done;
    void *data;
};

/* ----------------------------------------------------------- input of a check */

static void write_group_mount_points(const struct resource *r, struct sink *s)
{
    const struct group *g = r->group;

    sink_kv_array_begin(s, "mounts");
    for (unsigned i = 0; i < g->resource_count; i++)
        if (g->resources[i] != r && resource_mount_point(g->resources[i]) != NULL)
            sink_str(s, resource_mount_point(g->resources[i]));
    sink_end(s);
}

bool resource_may_create_prerequisites(const struct resource *r)
{
    return resource_mount_point(r) == NULL && !name_equal(r->type, "IP Address") &&
           !name_equal(r->type, "ocf:heartbeat:IPaddr2") && !name_equal(r->type, "Dummy") &&
           !name_equal(r->type, "Physical Disk") && !name_equal(r->type, "Network Name");
}

/* Return whether `r` depends on a program, directly or not, or has too many providers to check. */
bool resource_depends_on_program(const struct resource *r)
{
    const struct resource *seen[PROVIDERS_SEEN_MAX] = {r};

    for (unsigned next = 0, count = 1; next < count; next++) {
        for (unsigned i = 0; i < seen[next]->provider_count; i++) {
            if (count == PROVIDERS_SEEN_MAX ||
                resource_may_create_prerequisites(seen[next]->providers[i]))
                return true;
            seen[count++] = seen[next]->providers[i];
        }
    }
    return false;
}

static bool is_reservable_disk(const struct resource *r)
{
    enum disk_fencing fencing = DISK_FENCING_AUTO;

    disk_fencing_parse(resource_text_property(r, "DiskFencing"), &fencing);
    return name_equal(r->type, "Physical Disk") &&
           (fencing == DISK_FENCING_AUTO || fencing == DISK_FENCING_RESERVATION);
}

static void encode_disk_dependencies(const struct resource *r, struct sink *s)
{
    const struct resource *seen[PROVIDERS_SEEN_MAX] = {r};
    unsigned count = 1;

    for (unsigned next = 0; next < count; next++)
        for (unsigned i = 0; i < seen[next]->provider_count && count < PROVIDERS_SEEN_MAX; i++)
            seen[count++] = seen[next]->providers[i];
    sink_kv_array_begin(s, "disks");
    for (unsigned i = 1; i < count; i++)
        if (is_reservable_disk(seen[i]))
            sink_str(s, resource_text_property(seen[i], "Device"));
    sink_end(s);
}

struct secret_files {
    const char *paths[SECRET_FILES_MAX];
    unsigned count;
    struct arena *a;
};

static bool collect_secret_file_path(const struct secret_place *place, void *data)
{
    struct secret_files *files = data;

    if (!place->is_former && secret_path(place->value) != NULL)
        files->paths[files->count++] = arena_printf(files->a, "%s", secret_path(place->value));
    return files->count < SECRET_FILES_MAX;
}

/* Every user may read the results of periodic checks, so these get only the paths of secret files.
 * A DNS name is the exception: its check needs the key, and quotes no program's output. */
static bool check_gets_secrets(const struct resource *r, bool is_thorough)
{
    return name_equal(r->type, "Network Name") || (is_thorough && strncmp(r->type, "ocf:", 4) == 0);
}

static void write_properties(const struct cluster *c, const struct resource *r, bool with_secrets,
                             struct arena *a, struct sink *s)
{
    const struct type *t = get_type_for_redaction(c, r, a);
    const struct value all = make_property_map(NULL, r, a);
    struct secret_files files = {.a = a};

    sink_kv_bool(s, "has_secrets", with_secrets);
    sink_kv_map_begin(s, "properties");
    for (uint32_t i = 0; i < all.len; i++) {
        if (!with_secrets && property_is_secret(t, all.pairs[i].key.str))
            continue;
        sink_value(s, &all.pairs[i].key);
        sink_value(s, &all.pairs[i].value);
    }
    sink_end(s);
    secrets_visit_resource(c, r, collect_secret_file_path, &files);
    sink_kv_array(s, "secret_files", files.count);
    for (unsigned i = 0; i < files.count; i++)
        sink_str(s, files.paths[i]);
}

static bool group_has_type(const struct group *g, const char *type, const char *other)
{
    for (unsigned i = 0; i < g->resource_count; i++)
        if (name_equal(g->resources[i]->type, type) || name_equal(g->resources[i]->type, other))
            return true;
    return false;
}

/* Write the addresses that `r` depends on, unless it depends on anything else, too. */
static void write_address_dependencies(const struct resource *r, struct sink *s)
{
    if (r->provider_count == 0 || group_definition(r->group)->provider_count > 0)
        return;
    for (unsigned i = 0; i < r->provider_count; i++)
        if (!name_equal(r->providers[i]->type, ADDRESS_TYPE) || r->providers[i]->provider_count > 0)
            return;
    sink_kv_array(s, "only_addresses", r->provider_count);
    for (unsigned i = 0; i < r->provider_count; i++)
        sink_str(s, resource_text_property(r->providers[i], "Address"));
}

bool group_follows_another(const struct group *g)
{
    g = group_definition(g);
    for (unsigned i = 0; i < g->provider_count; i++)
        if (group_dependency_kind(&g->providers[i]) == GROUP_DEPENDENCY_SAME_NODE)
            return true;
    return false;
}

/* Write what a configuration test may miss on a standby. */
static void write_config_test_excuses(const struct resource *r, struct sink *s)
{
    const struct strings *paths = &resource_definition(r)->may_be_missing;
    const struct groups_together together = find_groups_together(r->group);

    write_texts_of_resources(&together, "provider_mounts", resource_mount_point, s);
    write_texts_of_resources(&together, "floating_addresses", resource_floating_address, s);
    sink_kv_array_begin(s, "may_be_missing");
    for (size_t at = 0; at < paths->len; at += strlen(paths->text + at) + 1)
        sink_str(s, paths->text + at);
    sink_end(s);
}

static void write_thorough_check_input(const struct resource *r, uint32_t self, struct arena *a,
                                       struct sink *s)
{
    struct copy_terms copy = {0};

    if (r->original != NULL)
        copy = (struct copy_terms){.instance = r->original->name,
                                   .meta = format_clone_meta_attributes(copy_meta(r), a),
                                   .promotable = resource_promotion(r) != NULL};
    sink_kv_bool(s, "thorough", true);
    sink_kv_bool(s, "has_providers",
                 r->provider_count > 0 || group_definition(r->group)->provider_count > 0);
    sink_kv_bool(s, "follows_group", group_follows_another(r->group));
    write_address_dependencies(r, s);
    write_config_test_excuses(r, s);
    sink_kv_bool(s, "runs_elsewhere", r->state == RESOURCE_ONLINE && r->group->owner != self);
    sink_kv_uint(s, "suspend_ms",
                 r->lease_loss_action != LEASE_LOSS_STOP ? r->suspend_timeout_ms : 0);
    sink_kv_bool(s, "has_guest",
                 group_has_type(r->group, "Virtual Machine", "ocf:heartbeat:VirtualDomain"));
    sink_kv_bool(s, "activates_volumes",
                 group_has_type(r->group, "ocf:heartbeat:LVM-activate", "ocf:heartbeat:LVM"));
    clone_parameters_write(&copy, s);
}

static void write_check_input(const struct cluster *c, const struct resource *r,
                              enum standby_depth depth, uint32_t self, struct sink *s)
{
    const struct disk_order disk = disk_settings_for_next_start(r);
    bool is_thorough = depth == STANDBY_THOROUGH || depth == STANDBY_DEEP || depth == STANDBY_PROBE;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    sink_map_begin(s);
    sink_kv_bool(s, "probe", depth == STANDBY_PROBE);
    sink_kv_bool(s, "released", cluster_is_released(c));
    sink_kv_uint(s, "budget_ms", r->terminate_budget_ms);
    sink_kv_str(s, "type", r->type);
    sink_kv_str(s, "group", r->group->name);
    sink_kv_str(s, "resource", r->name);
    sink_kv_uint(s, "id", r->id);
    sink_kv_bool(s, "has_maker", depth != STANDBY_STRICT && resource_depends_on_program(r));
    sink_kv_bool(s, "guards",
                 depth == STANDBY_REGULAR && must_block_manual_unit_start(r, self) &&
                     !cluster_is_released(c));
    disk_fencing_request_write(&disk, s);
    write_group_mount_points(r, s);
    encode_disk_dependencies(r, s);
    write_properties(c, r, check_gets_secrets(r, is_thorough), &a, s);
    if (resource_held_guest(r) != NULL)
        sink_kv_str(s, "definition", held_guest_newest(resource_held_guest(r))->xml);
    if (is_thorough)
        write_thorough_check_input(r, self, &a, s);
    sink_kv_bool(s, "runs_here",
                 depth == STANDBY_CONFIG_TEST || resource_is_active_on_node(r, self));
    sink_kv_bool(s, "is_copy", r->original != NULL);
    sink_kv_bool(s, "may_start_at_boot", copy_may_start_at_boot(r));
    sink_kv_bool(s, "periodic", depth == STANDBY_DEEP);
    sink_kv_bool(s, "observe", depth == STANDBY_DEEP || depth == STANDBY_CONFIG_TEST);
    sink_kv_bool(s, "before_move", depth == STANDBY_BEFORE_START || depth == STANDBY_BEFORE_RESUME);
    if (depth == STANDBY_RUNNING_XML)
        sink_kv_str(s, "task", "running-xml");
    sink_end(s);
}

void standby_write_check_input(const struct cluster *c, const struct resource *r, struct sink *s)
{
    write_check_input(c, r, STANDBY_REGULAR, 0, s);
}

static void write_pairs(const struct value *map, struct sink *s)
{
    for (uint32_t i = 0; i < map->len; i++) {
        sink_value(s, &map->pairs[i].key);
        sink_value(s, &map->pairs[i].value);
    }
}

static void write_input_with_node_settings(const struct config *file, const struct value *question,
                                           struct sink *s)
{
    sink_map_begin(s);
    sink_kv_str(s, "node", file->node);
    sink_kv_str(s, "dir", file->data_dir);
    sink_kv_str(s, "self_fence", file->self_fence);
    sink_kv_str(s, "watchdog", file->watchdog);
    write_pairs(question, s);
    sink_end(s);
}

const struct value *standby_check_input(const struct standby_config *config,
                                        const struct resource *r, enum standby_depth depth,
                                        struct arena *a)
{
    struct message question, input;

    write_check_input(replica_cluster(config->replica), r, depth, config->self,
                      message_begin(&question));
    const struct value *v = message_to_value(&question, a);

    write_input_with_node_settings(config->file, v != NULL ? v : &(struct value){.type = VALUE_MAP},
                                   message_begin(&input));
    return message_to_value(&input, a);
}

/* -------------------------------------------------- running the check process */

static void on_check_output(bool is_error, const char *text, size_t len, void *data)
{
    struct standby_check *k = data;
    size_t taken = len < k->len_max - k->len ? len : k->len_max - k->len;

    if (is_error)
        return;
    memcpy(k->output + k->len, text, taken);
    k->len += taken;
}

static void copy_sanitized_line(char to[LACK_BYTES_MAX + 1], const char *from)
{
    size_t len = strcspn(from, "\n");

    memcpy(to, from, len < LACK_BYTES_MAX ? len : LACK_BYTES_MAX);
    foreign_text_sanitize(to, LACK_BYTES_MAX + 1);
}

/* Read the line about the configuration test, if there is one, and return the rest. */
static char *read_config_test(struct standby_check *k)
{
    const char *at = k->output;

    if (!scan_text(&at, CONFIG_TEST_LINE) || strchr(at, '\n') == NULL)
        return k->output;
    if (scan_u64(&at, &k->config_test) && scan_text(&at, " "))
        copy_sanitized_line(k->config_failure, at);
    return strchr(k->output, '\n') + 1;
}

/* Return whether `lack` is a missing prerequisite. "WORD=..." is just a warning. */
static bool is_missing_prerequisite(const char *lack)
{
    return lack[0] != '\0' && lack[strcspn(lack, " =")] != '=';
}

enum result_kind standby_answer_kind(const char *lack)
{
    if (!is_missing_prerequisite(lack))
        return RESULT_PASSED;
    if (text_starts_with(lack, STANDBY_NOT_USABLE))
        return RESULT_UNUSABLE;
    return text_starts_with(lack, STANDBY_RUNNING_GUEST) ? RESULT_GUEST_MEMORY
                                                         : RESULT_CANNOT_START;
}

static void finish_check(struct standby_check *k, const char *lack, struct disk_report disk)
{
    char why[LACK_BYTES_MAX + 1] = "";

    if (is_missing_prerequisite(k->lack)) /* It voids the disk prediction. */
        disk.guard = DISK_GUARD_UNKNOWN;
    copy_sanitized_line(why, disk.guard != DISK_GUARD_UNKNOWN ? disk.why : k->lack);
    disk.why = why;
    k->done(lack, &disk, k->data);
    bytes_release(&k->question);
    free(k->output);
    free(k);
}

static void run_program(struct standby_check *k, const struct value *question,
                        void (*on_exit)(int end, void *data))
{
    const struct type *t = type_find(value_text_or(question, "type", NAME_BYTES_MAX, ""));
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const char *driver = t != NULL && t->driver != NULL ? driver_program(t->driver, &a) : NULL;
    char *program = arena_printf(&a, "%s", driver != NULL ? driver : k->config.file->monitor);
    bool is_take_over = value_is_str(value_get(question, "task"), STANDBY_TASK_TAKE_OVER);
    const struct subprocess_plan plan = {
        .args = (char *[]){program, (char[]){"could-start"}, NULL},
        .input = &k->question,
        .timeout_ms = value_is_true(question, "probe") ? PROBE_MS_MAX
                      : is_take_over                   ? STANDBY_TAKE_OVER_MS
                                                       : check_table[CHECK_PREREQUISITES].limit_ms,
        .printed = on_check_output,
        .done = on_exit,
        .data = k};

    free(k->output);
    k->len = 0;
    k->len_max = value_get(question, "task") != NULL ? RUNNING_XML_BYTES_MAX : OUTPUT_BYTES_MAX;
    k->output = xcalloc(1, k->len_max + 1);
    subprocess_start(k->config.loop, &plan, &k->process);
}

/* ------------------------------------------ the second check of a running guest */

static void finish_without_guest(struct standby_check *k)
{
    k->has_missed_guest = true;
    finish_check(k, k->is_killed ? NULL : k->lack, (struct disk_report){0});
}

static void on_guest_check_exit(int end, void *data)
{
    struct standby_check *k = data;
    char lack[LACK_BYTES_MAX + 1] = "";

    if (end != 0) {
        finish_without_guest(k);
        return;
    }
    copy_sanitized_line(lack, read_config_test(k));
    if (is_missing_prerequisite(lack)) {
        char *whole = xasprintf(STANDBY_RUNNING_GUEST "%s", lack);

        memset(k->lack, 0, sizeof k->lack);
        copy_sanitized_line(k->lack, whole);
        free(whole);
    }
    finish_check(k, k->lack, (struct disk_report){0});
}

static void on_running_xml(uint32_t code, const char *, const struct value *result, void *data)
{
    struct standby_check *k = data;
    struct bytes first = k->question;
    const struct value *question;
    const char *xml;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    struct msgpack_sink m;

    if (code != 0 || k->is_killed || !value_get_str(result, "xml", RUNNING_XML_BYTES_MAX, &xml) ||
        msgpack_read(first.data, first.len, &a, &question) != 0) {
        finish_without_guest(k);
        return;
    }
    k->question = (struct bytes)BYTES_INIT;
    msgpack_sink_init(&m, &k->question);
    sink_map_begin(&m.sink);
    write_pairs(question, &m.sink);
    sink_kv_str(&m.sink, "running_xml", xml);
    sink_end(&m.sink);
    run_program(k, question, on_guest_check_exit);
    bytes_release(&first);
}

static void ask_owner_for_running_xml(struct standby_check *k)
{
    struct rpc_conn *conn = k->is_killed ? NULL : peers_get(k->config.peers, k->guest_owner);
    struct message params;

    if (conn == NULL) {
        finish_without_guest(k);
        return;
    }
    sink_kv_uint(message_begin_map(&params), "resource", k->resource);
    message_call(conn, "peer.running_xml", &params, RUNNING_XML_MS, on_running_xml, k);
}

static bool needs_second_check(const struct resource *r, enum standby_depth depth, uint32_t self)
{
    bool is_ordinary =
        depth == STANDBY_REGULAR || depth == STANDBY_THOROUGH || depth == STANDBY_DEEP;

    return r->group->owner != self &&
           (depth == STANDBY_BEFORE_RESUME || (is_ordinary && guest_move_keeps_memory(r, NULL)));
}

/* ------------------------------------------------------------------ one check */

static void on_check_exit(int end, void *data)
{
    struct standby_check *k = data;
    struct disk_report disk = {0};
    char *answer = read_config_test(k);

    k->process = NULL;
    if (end == 0)
        copy_sanitized_line(k->lack, standby_parse_disk_prediction(answer, &disk));
    if (end == 0 && k->guest_owner != 0 && !is_missing_prerequisite(k->lack))
        ask_owner_for_running_xml(k);
    else
        finish_check(k, end == 0 ? k->lack : NULL, disk);
}

bool standby_check_missed_guest(const struct standby_check *k)
{
    return k->has_missed_guest;
}

const char *standby_check_running_xml(const struct standby_check *k)
{
    return k->output[0] == '<' && k->len < k->len_max && utf8_is_valid(k->output, k->len)
               ? k->output
               : NULL;
}

const char *standby_check_output(const struct standby_check *k)
{
    return k->output;
}

enum config_test_outcome standby_check_config_test(const struct standby_check *k,
                                                   const char **ret_failure)
{
    *ret_failure = k->config_failure;
    return k->config_test < CONFIG_TEST_OUTCOME_COUNT ? (unsigned)k->config_test : CONFIG_TEST_NONE;
}

bool must_block_manual_unit_start(const struct resource *r, uint32_t node)
{
    const struct resource *copy;

    if (node == 0 || type_find(r->type) != type_find("systemd"))
        return false;
    if (r->original == nullptr || r->state == RESOURCE_ONLINE || copy_may_start_at_boot(r))
        return r->state == RESOURCE_ONLINE && (r->group->owner != node || r->original != nullptr);
    for (unsigned i = 0; (copy = clone_instance_at(r->original, i)) != nullptr; i++)
        if (copy->state == RESOURCE_ONLINE)
            return true;
    return false;
}

const char *find_missing_type_or_setting(const struct standby_config *config,
                                         const struct resource *r, struct arena *a)
{
    const struct node *self = cluster_node(replica_cluster(config->replica), config->self);
    const char *how = config->file->self_fence;

    if (self != NULL && !node_has_type_of(self, r))
        return arena_printf(a, "the resource type %s is not installed", r->type);
    if (r->self_fencing != 0 && (how == NULL || strcmp(how, "watchdog") != 0))
        return "SelfFencing is set, but the node's configuration has no [fencing] self = watchdog";
    return NULL;
}

struct standby_check *standby_check_start(const struct standby_config *config,
                                          const struct resource *r, enum standby_depth depth,
                                          standby_check_done done, void *data)
{
    const struct value empty = {.type = VALUE_MAP}; /* Fallback input; makes the check fail. */
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    struct message m;

    write_check_input(replica_cluster(config->replica), r, depth, config->self, message_begin(&m));
    const struct value *question = message_to_value(&m, &a);
    struct standby_check *k =
        standby_check_start_with_input(config, question != NULL ? question : &empty, done, data);

    k->resource = r->id;
    k->guest_owner = needs_second_check(r, depth, config->self) ? r->group->owner : 0;
    return k;
}

struct standby_check *standby_check_start_with_input(const struct standby_config *config,
                                                     const struct value *question,
                                                     standby_check_done done, void *data)
{
    struct standby_check *k = xmalloc(sizeof *k);
    struct msgpack_sink m;

    *k = (struct standby_check){.config = *config, .done = done, .data = data};
    msgpack_sink_init(&m, &k->question);
    write_input_with_node_settings(config->file, question, &m.sink);
    run_program(k, question, on_check_exit);
    return k;
}

void standby_check_kill(struct standby_check *k)
{
    k->is_killed = true;
    if (k->process != NULL)
        subprocess_kill(k->process);
}
