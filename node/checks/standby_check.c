/* One standby check: writes the input (resources/driver/standby_question.h), and runs the checking
 * program. That is the type's driver, or holdfast-monitor for a plain process.
 *
 * Whether a start would fail depends only on settings, not on what runs where. Otherwise a failover
 * could look like a repair, and cause the next failover. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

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
#include "groupmgr/state/snapshot/state_paths.h"
#include "net/message.h"
#include "net/rpc/rpc.h"
#include "node/checks/check_process.h"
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
#include "resources/driver/standby_question.h"
#include "resources/os/foreign_text.h"
#include "resources/schema/copy.h"
#include "resources/schema/disk_order.h"
#include "resources/schema/types.h"

enum { PROVIDERS_SEEN_MAX = 200, SECRET_FILES_MAX = 64, OUTPUT_BYTES_MAX = 10240 };
enum { TASK_OUTPUT_BYTES_MAX = 512 << 10, LACK_BYTES_MAX = 500 };
/* A driver keeps to the timeouts of an agent's monitor and stop. These are for one that hangs. */
enum { PROBE_MS_MAX = 120000, STOP_MS_MAX = 1800000 };
enum { RUNNING_XML_MS = 5000, REQUESTS_MAX = 8 };

struct standby_check {
    struct standby_answer answer;
    enum standby_depth depth;
    const struct value *question;  /* In `arena`, like the texts of `answer`. */
    struct check_process *process; /* NULL while the owner is asked for the running guest. */
    uint32_t guest_owner; /* The node to ask for the running guest; 0: no second check is due. */
    bool is_requested;
    struct arena arena;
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
    bool is_thorough = depth == STANDBY_THOROUGH || depth == STANDBY_DEEP || depth >= STANDBY_PROBE;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    sink_map_begin(s);
    sink_kv_bool(s, "probe", depth >= STANDBY_PROBE);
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
    if (resource_guest_directory(r).name[0] != '\0') {
        const struct value paths = guest_list_state_paths(r, &a);

        sink_kv_uint(s, "guest_files", resource_guest_files(r));
        sink_str(s, "state_paths");
        sink_value(s, &paths);
    }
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
    if (depth >= STANDBY_FIND) {
        sink_kv_uint(s, "daemon", (uint64_t)getpid());
        sink_kv_bool(s, "stops", depth != STANDBY_FIND);
        sink_kv_bool(s, "boot_only", depth == STANDBY_STOP_IF_FROM_BOOT);
    }
    sink_end(s);
}

void standby_write_check_input(const struct cluster *c, const struct resource *r, struct sink *s)
{
    write_check_input(c, r, STANDBY_REGULAR, 0, s);
}

static const struct value *make_question(const struct standby_config *config,
                                         const struct resource *r, enum standby_depth depth,
                                         struct arena *a)
{
    static const struct value empty = {.type = VALUE_MAP}; /* An empty input fails the check. */
    struct message m;

    write_check_input(replica_cluster(config->replica), r, depth, config->self, message_begin(&m));
    const struct value *question = message_to_value(&m, a);

    return question != NULL ? question : &empty;
}

static void write_input_pairs(const struct config *file, const struct value *question,
                              struct sink *s)
{
    sink_kv_str(s, "node", file->node);
    sink_kv_str(s, "dir", file->data_dir);
    sink_kv_str(s, "self_fence", file->self_fence);
    sink_kv_str(s, "watchdog", file->watchdog);
    for (uint32_t i = 0; i < question->len; i++) {
        sink_value(s, &question->pairs[i].key);
        sink_value(s, &question->pairs[i].value);
    }
}

const struct value *standby_check_input(const struct standby_config *config,
                                        const struct resource *r, enum standby_depth depth,
                                        struct arena *a)
{
    struct message input;

    write_input_pairs(config->file, make_question(config, r, depth, a), message_begin_map(&input));
    return message_to_value(&input, a);
}

/* -------------------------------------------------- running the check process */

static const char *copy_sanitized_line(struct standby_check *k, const char *from)
{
    char *line = arena_alloc(&k->arena, LACK_BYTES_MAX + 1);

    memcpy(line, from, MIN(strcspn(from, "\n"), (size_t)LACK_BYTES_MAX));
    foreign_text_sanitize(line, LACK_BYTES_MAX + 1);
    return line;
}

/* Read the line about the configuration test, if there is one, and return the rest. */
static char *read_config_test(struct standby_check *k, char *output)
{
    const char *at = output;
    uint64_t test = CONFIG_TEST_NONE;

    if (!scan_text(&at, CONFIG_TEST_LINE) || strchr(at, '\n') == NULL)
        return output;
    if (scan_u64(&at, &test) && scan_text(&at, " "))
        k->answer.config_failure = copy_sanitized_line(k, at);
    k->answer.config_test = test < CONFIG_TEST_OUTCOME_COUNT ? (unsigned)test : CONFIG_TEST_NONE;
    return strchr(output, '\n') + 1;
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

static void finish_check(struct standby_check *k)
{
    struct disk_report *disk = &k->answer.disk;
    const char *lack = k->answer.lack != NULL ? k->answer.lack : "";

    if (is_missing_prerequisite(lack)) /* The disk prediction is then void. */
        disk->guard = DISK_GUARD_UNKNOWN;
    disk->why = disk->guard != DISK_GUARD_UNKNOWN ? copy_sanitized_line(k, disk->why) : lack;
    k->answer.standby->requested_checks -= k->is_requested;
    k->done(&k->answer, k->data);
    arena_release(&k->arena);
    free(k);
}

static unsigned choose_limit_ms(const struct standby_check *k)
{
    if (k->depth >= STANDBY_STOP)
        return STOP_MS_MAX;
    if (value_is_true(k->question, "probe"))
        return PROBE_MS_MAX;
    return value_is_str(value_get(k->question, "task"), STANDBY_TASK_TAKE_OVER)
               ? STANDBY_TAKE_OVER_MS
               : check_table[CHECK_PREREQUISITES].limit_ms;
}

static void run_program(struct standby_check *k, const char *running_xml,
                        void (*done)(bool has_succeeded, char *output, size_t len, void *data))
{
    const struct type *t = type_find(value_text_or(k->question, "type", NAME_BYTES_MAX, ""));
    const struct check_program program = {
        t != NULL ? t->driver : NULL, k->depth >= STANDBY_FIND ? "unmanaged" : "could-start",
        choose_limit_ms(k),
        value_get(k->question, "task") != NULL ? TASK_OUTPUT_BYTES_MAX : OUTPUT_BYTES_MAX, done};
    struct message input;
    struct sink *s = message_begin_map(&input);

    write_input_pairs(k->answer.standby->config.file, k->question, s);
    if (running_xml != NULL)
        sink_kv_str(s, "running_xml", running_xml);
    k->process = check_process_start(k->answer.standby, program, &input, k);
}

/* ------------------------------------------ the second check of a running guest */

static bool is_cancelled(const struct standby_check *k)
{
    return k->answer.is_killed || k->answer.standby->closing;
}

static void finish_without_guest(struct standby_check *k)
{
    k->answer.has_missed_guest = true;
    k->answer.lack = is_cancelled(k) ? NULL : k->answer.lack;
    finish_check(k);
}

static void on_guest_check_exit(bool has_succeeded, char *output, size_t, void *data)
{
    struct standby_check *k = data;

    if (!has_succeeded) {
        finish_without_guest(k);
        return;
    }
    const char *lack = copy_sanitized_line(k, read_config_test(k, output));

    if (is_missing_prerequisite(lack))
        k->answer.lack =
            copy_sanitized_line(k, arena_printf(&k->arena, STANDBY_RUNNING_GUEST "%s", lack));
    finish_check(k);
}

static void on_running_xml(uint32_t code, const char *, const struct value *result, void *data)
{
    struct standby_check *k = data;
    const char *xml;

    if (code == 0 && !is_cancelled(k) && value_get_str(result, "xml", TASK_OUTPUT_BYTES_MAX, &xml))
        run_program(k, xml, on_guest_check_exit);
    else
        finish_without_guest(k);
}

static void ask_owner_for_running_xml(struct standby_check *k)
{
    struct rpc_conn *conn =
        is_cancelled(k) ? NULL : peers_get(k->answer.standby->config.peers, k->guest_owner);
    struct message params;

    k->answer.disk = (struct disk_report){};
    if (conn == NULL) {
        finish_without_guest(k);
        return;
    }
    sink_kv_uint(message_begin_map(&params), "resource", k->answer.resource);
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

static void on_check_exit(bool has_succeeded, char *output, size_t len, void *data)
{
    struct standby_check *k = data;
    char *rest = read_config_test(k, output);

    k->process = NULL;
    if (has_succeeded) {
        k->answer.output = len < TASK_OUTPUT_BYTES_MAX ? arena_strdup(&k->arena, output) : NULL;
        k->answer.lack =
            copy_sanitized_line(k, standby_parse_disk_prediction(rest, &k->answer.disk));
    }
    if (has_succeeded && k->guest_owner != 0 && !is_missing_prerequisite(k->answer.lack))
        ask_owner_for_running_xml(k);
    else
        finish_check(k);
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

static struct standby_check *check_new(struct standby *s, standby_check_done done, void *data)
{
    struct standby_check *k = xmalloc(sizeof *k);

    *k = (struct standby_check){
        .answer = {.standby = s, .config_failure = ""}, .done = done, .data = data};
    return k;
}

struct standby_check *standby_check_start(struct standby *s, const struct resource *r,
                                          enum standby_depth depth, standby_check_done done,
                                          void *data)
{
    struct standby_check *k = check_new(s, done, data);

    k->answer.resource = r->id;
    k->depth = depth;
    k->question = make_question(&s->config, r, depth, &k->arena);
    k->guest_owner = needs_second_check(r, depth, s->config.self) ? r->group->owner : 0;
    run_program(k, NULL, on_check_exit);
    return k;
}

void standby_check_on_request(struct standby *s, const struct value *question,
                              standby_check_done done, void *data)
{
    if (s == NULL || s->closing || question == NULL || s->requested_checks == REQUESTS_MAX) {
        done(&(struct standby_answer){.disk.why = ""}, data);
        return;
    }
    struct standby_check *k = check_new(s, done, data);

    s->requested_checks++;
    k->is_requested = true;
    k->question = value_copy(&k->arena, question);
    run_program(k, NULL, on_check_exit);
}

void standby_check_kill(struct standby_check *k)
{
    k->answer.is_killed = true;
    if (k->process != NULL)
        check_process_kill(k->process);
}
