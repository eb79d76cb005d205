#include "resources/types/postgresql/cluster.h"

#include <poll.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/digest.h"
#include "base/format/shell_quote.h"
#include "base/text.h"
#include "net/message.h"
#include "resources/driver/copy_view.h"

#define SECRET_PREFIX "holdfast-secret-"
#define REACHED_PREFIX "wal-reached-"

enum { APPLY_MS = 2 };

/* Static state is safe: each driver process serves one PostgreSQL instance. */
static const struct value *answer; /* The last reply of attribute.view; in the instance's arena. */
static uint64_t written_index;
static uint64_t digest, former_digest;
static bool is_damaged;

static const char *attribute_name(struct instance *in, const char *prefix)
{
    return instance_text(in, "%s%s", prefix, in->d->copy.instance);
}

/* Get an attribute of `owner`, which is the cluster or one instance; "" if it is missing. */
static const char *get_attribute(struct instance *in, const struct value *owner, const char *prefix)
{
    return copy_view_attribute(in->d, owner, prefix, &in->arena);
}

static const struct value *get_local_instance(const struct instance *in)
{
    return &value_get(answer, "copies")->items[in->view.self];
}

/* ------------------------------------------------------------------ reading */

static bool node_is_distant(struct instance *in, const char *node)
{
    for (const char **name = instance_get_list_property(in, "AsynchronousNodes"); *name != NULL;
         name++)
        if (name_equal(*name, node))
            return true;
    return false;
}

static struct copy parse_instance_state(struct instance *in, const struct value *item)
{
    bool runs = value_is_true(item, "runs");

    return (struct copy){
        .node = value_text(item, "node"),
        .hosts = value_text(item, "hosts"),
        .addresses = value_text(item, "addresses"),
        .is_distant = node_is_distant(in, value_text(item, "node")),
        .is_target = value_is_true(item, "target"),
        .is_wanted = value_is_true(item, "wanted"),
        .runs = runs,
        .has_hung = value_is_true(item, "hung"),
        .is_promoted = value_is_true(item, "promoted"),
        .has_score = runs && get_attribute(in, item, SCORE_PREFIX)[0] != '\0',
        .accepts_loss = strtoull(get_attribute(in, item, CONSENT_PREFIX), NULL, 10),
        .report = status_parse(runs ? get_attribute(in, item, COPY_REPORT_PREFIX) : ""),
    };
}

/* Keep the resource's properties from the daemon's reply: a stop needs them if the daemon dies. */
static void save_properties_and_digest(struct instance *in)
{
    static struct arena kept;
    [[gnu::cleanup(bytes_release)]] struct bytes encoded = BYTES_INIT;
    struct msgpack_sink m;

    msgpack_sink_init(&m, &encoded);
    sink_value(&m.sink, value_get(answer, "properties"));
    arena_release(&kept);
    if (msgpack_read(encoded.data, encoded.len, &kept, &in->d->newest) != 0)
        in->d->newest = in->d->properties;
    former_digest = digest;
    sink_value(&m.sink, value_get(answer, "attributes"));
    sink_value(&m.sink, value_get(answer, "copies"));
    digest = digest_bytes(encoded.data, encoded.len);
}

static bool parse_cluster_view(struct instance *in)
{
    const struct value *copies = value_get_array(answer, "copies");
    const char *record = get_attribute(in, answer, RECORD_PREFIX);
    struct view *v = &in->view;

    if (copies == NULL || copies->len > COPIES_MAX)
        return false;
    save_properties_and_digest(in);
    v->index = value_number(answer, "index");
    v->epoch = value_number(answer, "epoch");
    v->floating = value_text(answer, "floating");
    for (v->count = 0; v->count < copies->len; v->count++)
        v->copies[v->count] = parse_instance_state(in, &copies->items[v->count]);
    int self = copy_find(v, in->d->node);

    v->record = (struct record){0};
    is_damaged = record[0] != '\0' && !replication_record_parse(v, record, &in->arena);
    if (self < 0 || is_damaged)
        return false;
    v->self = (unsigned)self;
    v->copies[self].report = in->report;
    in->password = get_attribute(in, answer, SECRET_PREFIX);
    return true;
}

/* Wait for our last write: the Raft leader confirms a write before this node has applied it. Wait
 * only once: a node whose disk hangs never applies it, and the server must be watched meanwhile. */
static bool refresh_cluster_view(struct instance *in)
{
    bool was_lost = answer == nullptr;

    for (uint64_t begin_ms = clock_boot_ms();; poll(NULL, 0, APPLY_MS)) {
        account_become_root(true);
        answer = copy_view_request(in->d, &in->arena);
        account_become_root(false);
        if (answer != NULL && value_number(answer, "index") >= written_index &&
            parse_cluster_view(in))
            return true;
        if (was_lost || answer == NULL || is_damaged || elapsed_ms(begin_ms) > COPY_VIEW_CALL_MS)
            break;
    }
    answer = NULL;
    in->view = (struct view){0};
    in->password = "";
    return false;
}

bool cluster_read_state(struct instance *in)
{
    arena_release(&in->arena);
    return refresh_cluster_view(in);
}

bool cluster_record_is_damaged(void)
{
    return is_damaged;
}

bool cluster_state_has_changed(void)
{
    return digest != former_digest;
}

struct copy_report cluster_get_own_status(struct instance *in)
{
    return status_parse(get_attribute(in, get_local_instance(in), COPY_REPORT_PREFIX));
}

const char *cluster_get_note(struct instance *in, const char *prefix)
{
    return get_attribute(in, answer, prefix);
}

uint64_t cluster_newest_position(struct instance *in)
{
    const struct copy_report r = status_parse(cluster_get_note(in, REACHED_PREFIX));

    return r.system == in->database.system && r.lineage == in->database.lineage ? r.position : 0;
}

uint64_t cluster_primary_position(struct instance *in)
{
    return status_parse(cluster_get_note(in, REACHED_PREFIX)).timeline == in->database.timeline
               ? cluster_newest_position(in)
               : 0;
}

const char *cluster_delete_command(struct instance *in, const char *prefix)
{
    return instance_text(in, "`holdfast attribute delete %s`",
                         shell_operand(attribute_name(in, prefix)).text);
}

/* ------------------------------------------------------------------ writing */

enum scope { OF_CLUSTER, OF_INCARNATION, OF_NODE, OF_PRIMARY_INCARNATION };

/* `value` "" deletes the attribute. `ret_index` gets the index of the write, if one was needed. */
static bool commit_attribute(struct instance *in, enum scope scope, const char *prefix,
                             const char *value, uint64_t *ret_index)
{
    if (answer == NULL)
        return false;
    unsigned copy = scope == OF_PRIMARY_INCARNATION ? in->view.record.primary : in->view.self;
    const struct copy_attribute attribute = {
        .copy = scope == OF_CLUSTER ? nullptr : &value_get(answer, "copies")->items[copy],
        .prefix = prefix,
        .is_transient = scope != OF_CLUSTER && scope != OF_NODE};

    account_become_root(true);
    const char *error = copy_view_commit(in->d, answer, attribute, value, ret_index, &in->arena);

    account_become_root(false);
    return error == nullptr;
}

/* Commit the attribute, and wait until the local cluster state includes the write. */
static bool write_attribute(struct instance *in, enum scope scope, const char *prefix,
                            const char *value)
{
    uint64_t index = 0;
    bool is_committed = commit_attribute(in, scope, prefix, value, &index);

    if (index == 0)
        return is_committed;
    written_index = index;
    in->is_busy = true;
    return refresh_cluster_view(in);
}

bool cluster_write_replication_record(struct instance *in, struct record r)
{
    if (answer == NULL)
        return false;
    /* Use the Raft index as the version: unlike a counter, it survives deleting the record. */
    r.version = in->view.index;
    r.epoch = in->view.epoch;
    return write_attribute(in, OF_CLUSTER, RECORD_PREFIX,
                           replication_record_format(&in->view, &r, &in->arena)) &&
           in->view.record.version == r.version;
}

bool cluster_write_password(struct instance *in, const char *password)
{
    return write_attribute(in, OF_CLUSTER, SECRET_PREFIX, password);
}

bool cluster_write_note(struct instance *in, const char *prefix, const char *value)
{
    uint64_t index = 0;

    return commit_attribute(in, OF_CLUSTER, prefix, value, &index);
}

bool cluster_write_primary_position(struct instance *in, uint64_t position)
{
    const struct copy_report r = {.role = ROLE_PRIMARY,
                                  .system = in->database.system,
                                  .lineage = in->database.lineage,
                                  .timeline = in->database.timeline,
                                  .position = position};

    return cluster_write_note(in, REACHED_PREFIX,
                              position != 0 ? status_format(&r, &in->arena) : "");
}

bool cluster_publish_own_status(struct instance *in)
{
    in->report.protocol = DRIVER_PROTOCOL;
    in->view.copies[in->view.self].report = in->report;
    return write_attribute(in, OF_INCARNATION, COPY_REPORT_PREFIX,
                           status_format(&in->report, &in->arena));
}

bool cluster_write_score(struct instance *in, unsigned score)
{
    const char *text = score != 0 ? instance_text(in, "%u", score) : "";
    bool is_written = write_attribute(in, OF_INCARNATION, SCORE_PREFIX, text);

    /* A former OCF resource of the same name may have left a permanent promotion score. */
    if (answer != NULL &&
        strcmp(get_attribute(in, get_local_instance(in), SCORE_PREFIX), text) != 0)
        write_attribute(in, OF_NODE, SCORE_PREFIX, "");
    return is_written;
}

bool cluster_delete_score_of_primary(struct instance *in)
{
    uint64_t index = 0;

    return commit_attribute(in, OF_PRIMARY_INCARNATION, SCORE_PREFIX, "", &index);
}

void cluster_delete_score_and_status(struct instance *in)
{
    if (write_attribute(in, OF_INCARNATION, COPY_REPORT_PREFIX, ""))
        cluster_write_score(in, 0);
}

void cluster_delete_data_loss_consent(struct instance *in)
{
    write_attribute(in, OF_NODE, CONSENT_PREFIX, "");
}
