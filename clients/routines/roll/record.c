/* Stores a rolling restart's progress in the cluster registry, as JSON. Keep the format readable by
 * later versions: an upgrade is often continued by the program that it has installed. */
#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include "api/roll.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/format/json.h"
#include "base/proplist_text.h"
#include "clients/routines/roll/private.h"

#define PLACE_OF(name) TREE_PAIR("key", tree_text(ROLL_KEY)), TREE_PAIR("value", tree_text(name))
#define PLACE PLACE_OF(ROLL_RECORD)

enum { TYPE_STRING = 1, TYPE_BINARY = 3 };

const char *const roll_step_names[] = {"choose", "drain", "command", "return", "resume", NULL};
const char *const roll_until_names[] = {"reboot", "restart", "exit", NULL};
const char *const roll_failback_names[] = {"none", "now", "policy", NULL};

int roll_name_index(const char *const names[], const char *name)
{
    for (int i = 0; names[i] != NULL; i++)
        if (strcmp(names[i], name) == 0)
            return i;
    return -1;
}

/* --------------------------------------------------------------- encoding */

static struct value copy_bytes(struct arena *a, const void *data, size_t len)
{
    return (struct value){.type = VALUE_BIN,
                          .len = (uint32_t)len,
                          .bin = memcpy(arena_alloc(a, len + 1), len > 0 ? data : "", len)};
}

static struct value encode_record(struct arena *a, const struct roll_record *record)
{
    [[gnu::cleanup(bytes_release)]] struct bytes json = BYTES_INIT, wide = BYTES_INIT;
    struct value map = TREE_MAP;

    tree_put(a, &map, "begun_ms", tree_uint(record->begun_ms));
    tree_put(a, &map, "written_ms", tree_uint(clock_wall_ms()));
    tree_put(a, &map, "checksum", tree_uint(record->checksum));
    tree_put(a, &map, "until", tree_text(roll_until_names[record->until]));
    tree_put(a, &map, "failback", tree_uint(record->failback));
    tree_put(a, &map, "pending", record->pending);
    tree_put(a, &map, "done", record->done);
    tree_put(a, &map, "takes_all", tree_bool(record->takes_all));
    tree_put(a, &map, "holder", record->holder);
    tree_put(a, &map, "settings", record->settings);
    tree_put(a, &map, "stop_reason", tree_text(record->stop_reason));
    tree_put(a, &map, "stop_text", tree_text(record->stop_text));
    tree_put(a, &map, "step", tree_text(roll_step_names[record->step]));
    tree_put(a, &map, "node", tree_text(record->node.name));
    tree_put(a, &map, "boot", tree_text(record->node.boot));
    tree_put(a, &map, "incarnation", tree_uint(record->node.incarnation));
    tree_put(a, &map, "index", tree_uint(record->index));
    tree_put(a, &map, "was_paused", tree_bool(record->node.was_paused));
    tree_put(a, &map, "was_avoided", tree_bool(record->node.was_avoided));
    tree_put(a, &map, "is_local", tree_bool(record->node.is_local));
    tree_put(a, &map, "is_cut", tree_bool(record->node.is_cut));
    tree_put(a, &map, "stays_up", tree_bool(record->node.stays_up));
    json_write(&json, &map);
    proplist_text_from_utf8((const char *)json.data, json.len, PROPLIST_UTF16, &wide);
    bytes_append(&wide, "\0", PROPLIST_UTF16);
    return copy_bytes(a, wide.data, wide.len);
}

static bool decode_record(struct arena *a, const struct value *data, struct roll_record *ret)
{
    size_t len = proplist_text_len(data->bin, data->len, PROPLIST_UTF16);
    const char *json = proplist_text_to_utf8(data->bin, len, PROPLIST_UTF16, a), *why;
    const struct value *map;

    if (json == NULL || json_read(json, strlen(json), a, &map, &why) != 0)
        return false;
    int step = roll_name_index(roll_step_names, value_text(map, "step"));
    int until = roll_name_index(roll_until_names, value_text(map, "until"));
    if (step < 0 || until < 0)
        return false;
    *ret = (struct roll_record){.begun_ms = value_number(map, "begun_ms"),
                                .checksum = value_number(map, "checksum"),
                                .until = (enum roll_until)until,
                                .failback = (unsigned)value_number(map, "failback"),
                                .pending = tree_array_at(map, "pending"),
                                .done = tree_array_at(map, "done"),
                                .takes_all = value_is_true(map, "takes_all"),
                                .holder = tree_or_nil(value_get_map(map, "holder")),
                                .index = value_number(map, "index"),
                                .settings = tree_or_nil(value_get_map(map, "settings")),
                                .stop_reason = value_text(map, "stop_reason"),
                                .stop_text = value_text(map, "stop_text"),
                                .step = (enum roll_step)step,
                                .node = {.name = value_text(map, "node"),
                                         .boot = value_text(map, "boot"),
                                         .incarnation = value_number(map, "incarnation"),
                                         .was_paused = value_is_true(map, "was_paused"),
                                         .was_avoided = value_is_true(map, "was_avoided"),
                                         .is_local = value_is_true(map, "is_local"),
                                         .is_cut = value_is_true(map, "is_cut"),
                                         .stays_up = value_is_true(map, "stays_up")}};
    return true;
}

/* --------------------------------------------------------------- registry */

/* Read the rolling restart's encoded progress from the registry into r->poll; nil: none. */
static bool read_record_bytes(struct roll *r, struct value *ret)
{
    const struct value reads = {.type = VALUE_ARRAY, .len = 1, .items = TREE_OF(PLACE)};
    const struct value *answer =
        roll_call_api(r, "registry.read", false, TREE_OF(TREE_PAIR("reads", reads)));
    const uint8_t *data;
    size_t len;

    if (answer == NULL)
        return false;
    *ret = TREE_NIL;
    if (answer->type == VALUE_ARRAY && answer->len == 1 &&
        value_get_bin(&answer->items[0], "data", &data, &len))
        *ret = copy_bytes(&r->poll, data, len);
    return true;
}

static bool decode_stored_roll_record(struct roll *r, const struct value *data)
{
    struct arena *a = r->arena;

    r->stored = data->type == VALUE_NIL ? TREE_NIL : copy_bytes(a, data->bin, data->len);
    return data->type == VALUE_NIL || decode_record(a, data, &r->record) ||
           roll_set_blocker(r, (struct roll_blocker){
                                   BLOCKER_FATAL, "record-invalid", NULL,
                                   "this version cannot read the saved progress of `cluster roll`",
                                   "holdfast cluster roll --abort --force"});
}

bool roll_load_record(struct roll *r)
{
    struct value data;

    return read_record_bytes(r, &data) && decode_stored_roll_record(r, &data);
}

static bool fail_roll_on_lost_ownership(struct roll *r)
{
    return roll_set_blocker(
        r, (struct roll_blocker){BLOCKER_FATAL, "roll-taken", NULL,
                                 "another process has taken over or aborted the roll",
                                 "`holdfast cluster roll` shows its progress"});
}

static bool bytes_are_equal(const struct value *a, const struct value *b)
{
    return a->type == b->type && a->len == b->len &&
           (a->len == 0 || memcmp(a->bin, b->bin, a->len) == 0);
}

bool roll_record_is_ours(struct roll *r)
{
    struct value data;

    return read_record_bytes(r, &data) &&
           (bytes_are_equal(&data, &r->stored) || fail_roll_on_lost_ownership(r));
}

bool roll_save_record(struct roll *r, const struct roll_record *next)
{
    const struct value data = next != NULL ? encode_record(&r->poll, next) : TREE_NIL;
    const char *condition = r->stored.type == VALUE_NIL ? "absent" : "equal";
    const struct value items[] = {
        *TREE_OF(TREE_PAIR("do", tree_text(condition)), PLACE, TREE_PAIR("data", r->stored)),
        *TREE_OF(TREE_PAIR("do", tree_text(next != NULL ? "set" : "delete")), PLACE,
                 TREE_PAIR("type", tree_uint(TYPE_STRING)), TREE_PAIR("data", data)),
        *TREE_OF(TREE_PAIR("do", tree_text("delete")), PLACE_OF(ROLL_HEARTBEAT))};
    const struct value steps = {.type = VALUE_ARRAY, .len = 3, .items = items};
    struct value found;

    if (roll_call_api(r, "registry.write", true, TREE_OF(TREE_PAIR("steps", steps))) != NULL)
        return decode_stored_roll_record(r, &data);
    if (r->refused == ERROR_CLUSTER_DATABASE_UPDATE_CONDITION_FAILED)
        return fail_roll_on_lost_ownership(r);
    /* Read the record back: the write may have succeeded, and only its answer got lost. If it is
     * applied even later, this process assumes another writer and stops, which is safe. */
    return read_record_bytes(r, &found) && bytes_are_equal(&found, &data) &&
           decode_stored_roll_record(r, &data);
}

/* ----------------------------------------- the process that runs the roll */

/* The heartbeat has its own registry value. If it were part of the progress record, one unanswered
 * heartbeat write would stop the rolling restart. */
void roll_send_heartbeat(struct roll *r)
{
    uint64_t now_ms = clock_boot_ms();

    if (r->status == NULL || now_ms < r->heartbeat_ms + ROLL_HEARTBEAT_MS)
        return;
    const struct value items[] = {
        *TREE_OF(TREE_PAIR("do", tree_text("equal")), PLACE, TREE_PAIR("data", r->stored)),
        *TREE_OF(TREE_PAIR("do", tree_text("set")), PLACE_OF(ROLL_HEARTBEAT),
                 TREE_PAIR("type", tree_uint(TYPE_BINARY)),
                 TREE_PAIR("data", copy_bytes(&r->poll, &now_ms, sizeof now_ms)))};
    const struct value steps = {.type = VALUE_ARRAY, .len = 2, .items = items};

    r->heartbeat_ms = now_ms;
    roll_call_api(r, "registry.write", true, TREE_OF(TREE_PAIR("steps", steps)));
}

/* Identify the kernel and the namespace in which process ids have their meaning. */
static const char *pid_namespace_id(struct roll *r)
{
    struct stat s;

    return arena_printf(r->arena, "%s/%llu", r->boot,
                        stat("/proc/self/ns/pid", &s) == 0 ? (unsigned long long)s.st_ino : 0);
}

struct value roll_describe_this_process(struct roll *r)
{
    struct arena *a = r->arena;
    char *host = arena_alloc(a, HOST_NAME_MAX + 2);
    struct value holder = TREE_MAP;

    gethostname(host, HOST_NAME_MAX + 1);
    tree_put(a, &holder, "host", tree_text(host));
    /* A server outlives its runs, so its process id proves nothing. */
    if (r->program->command == NULL)
        tree_put(a, &holder, "caller", tree_text(r->caller));
    else
        tree_put(a, &holder, "space", tree_text(pid_namespace_id(r)));
    tree_put(a, &holder, "pid", tree_number(getpid()));
    tree_put(a, &holder, "heartbeat", tree_bool(true));
    return holder;
}

bool roll_is_held_for_caller(const struct roll *r)
{
    return r->stored.type != VALUE_NIL && value_get(&r->record.holder, "caller") != NULL;
}

bool roll_awaits_work(const struct roll *r)
{
    return roll_is_held_for_caller(r) && r->record.step == ROLL_COMMAND;
}

/* Missing heartbeats do not prove that the process is gone: it may still run the user's command.
 * A holder without a command can be replaced at any time: it stops at its next look at the record.
 */
bool roll_owner_process_is_gone(struct roll *r)
{
    const struct value *holder = &r->record.holder;
    const struct roll_node *node = &r->record.node;
    pid_t pid = (pid_t)(value_number(holder, "pid") & INT_MAX);

    if (holder->type == VALUE_NIL)
        return true;
    if (roll_awaits_work(r))
        return roll_set_blocker(
            r, (struct roll_blocker){
                   BLOCKER_FATAL, "roll-running", value_text(holder, "host"),
                   arena_printf(&r->poll, "the roll waits until %s has finished the work on %s",
                                value_text(holder, "caller"), node->name),
                   "continue it in the console or over REST; if nobody works on that node, add "
                   "--force"});
    if (roll_is_held_for_caller(r) && find_cluster_mode(r->status, "roll-stopped") != NULL)
        return true;
    if (strcmp(value_text(holder, "space"), pid_namespace_id(r)) == 0) {
        if (kill(pid, 0) != 0 && errno == ESRCH)
            return true;
    } else if (node->is_local) {
        const char *boot = roll_read_boot_id(r, node->name);

        if (boot != NULL && strcmp(boot, node->boot) != 0)
            return true;
    }
    const char *text = roll_is_held_for_caller(r)
                           ? arena_printf(&r->poll, "holdfast-web on %s runs the roll for %s",
                                          value_text(holder, "host"), value_text(holder, "caller"))
                           : arena_printf(&r->poll, "process %d on %s runs `cluster roll`",
                                          (int)pid, value_text(holder, "host"));
    return roll_set_blocker(
        r, (struct roll_blocker){BLOCKER_FATAL, "roll-running", value_text(holder, "host"), text,
                                 "wait for that process, or stop it; if it is gone, add --force"});
}
