#include "node/replica/replica.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/log/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "groupmgr/check.h"
#include "net/msgpack.h"
#include "node/replica/history/stories.h"

enum { MARKS_MAX = 64, RECALLED_MAX = 2 * NODES_MAX };

/* The name of a node in this node's files. */
struct recalled {
    uint32_t id;
    char *name;
};

/* The digest of this copy right after a COMMAND_PULSE. */
struct mark {
    uint64_t position;
    uint64_t digest;
};

struct replica {
    struct cluster *cluster;
    struct story_log *story_log;
    struct replica_listener listener;
    struct recalled recalled[RECALLED_MAX];
    unsigned recalled_count;
    uint64_t origin;
    bool live;
    struct replica_rest rest;
    bool pulse_in_entry;          /* The entry being applied held a pulse. */
    struct mark marks[MARKS_MAX]; /* Ring of the last pulses. */
    uint64_t mark_count;

    uint32_t self;
    struct digest_vote copies;
    bool by_majority; /* Functional level 3 was reached. This is kept outside the state, where one
                       * wrong bit could bring back the rule that the leader is right. */
    uint32_t deviant[NODES_MAX]; /* Nodes whose copy is not the majority's; 0: a free entry. */
    char split[512];             /* Why copies cannot be told right from wrong; "": they can. */
};

struct replica *replica_new(const char *node_name, uint32_t self,
                            const struct replica_listener *listener)
{
    struct replica *r = xcalloc(1, sizeof *r);

    r->cluster = cluster_new();
    r->story_log = story_log_new();
    r->listener = *listener;
    r->self = self;
    replica_recall_name(r, self, node_name);
    return r;
}

void replica_free(struct replica *r)
{
    if (r == NULL)
        return;
    cluster_free(r->cluster);
    story_log_free(r->story_log);
    for (unsigned i = 0; i < r->recalled_count; i++)
        free(r->recalled[i].name);
    free(r);
}

struct cluster *replica_cluster(const struct replica *r)
{
    return r->cluster;
}

const struct story_log *replica_story_log(const struct replica *r)
{
    return r->story_log;
}

uint64_t replica_origin(const struct replica *r)
{
    return r->origin;
}

void replica_set_live(struct replica *r)
{
    r->live = true;
    story_log_set_downtime_callback(r->story_log, r->listener.returned, r->listener.data);
}

bool replica_is_live(const struct replica *r)
{
    return r->live;
}

/* ---------------------------------------------------------------------- names */

static const char *recalled_name(const struct replica *r, uint32_t id)
{
    for (unsigned i = 0; i < r->recalled_count; i++)
        if (r->recalled[i].id == id)
            return r->recalled[i].name;
    return NULL;
}

void replica_recall_name(struct replica *r, uint32_t id, const char *name)
{
    if (r->recalled_count < RECALLED_MAX && recalled_name(r, id) == NULL)
        r->recalled[r->recalled_count++] = (struct recalled){id, xstrdup(name)};
}

struct node_label replica_label(const struct replica *r, uint32_t id)
{
    const char *name = cluster_node_name(r->cluster, id);
    struct node_label label;

    if (name == NULL)
        name = recalled_name(r, id);
    if (name == NULL)
        snprintf(label.text, sizeof label.text, "%" PRIu32, id);
    else if (cluster_departed(r->cluster, id, NULL))
        snprintf(label.text, sizeof label.text, "%s (%" PRIu32 ")", name, id);
    else
        snprintf(label.text, sizeof label.text, "%s", name);
    return label;
}

/* --------------------------------------------------------- comparing replicas */

static const struct mark *newest_mark(const struct replica *r)
{
    return r->mark_count > 0 ? &r->marks[(r->mark_count - 1) % MARKS_MAX] : NULL;
}

/* Write the leader's digest, by which all nodes judge their copies below functional level
 * DIGEST_VOTE_LEVEL. */
static void write_own_digest(const struct mark *m, struct sink *s)
{
    sink_map(s, 3);
    sink_kv_uint(s, "check", 1);
    sink_kv_uint(s, "position", m->position);
    sink_kv_uint(s, "digest", m->digest);
}

bool replica_write_check(struct replica *r, struct bytes *out)
{
    const struct mark *m = newest_mark(r);
    const struct ballot *b = r->by_majority ? digest_vote_pick_next_ballot(&r->copies) : NULL;
    struct msgpack_sink sink;

    if (m == NULL || (r->by_majority && b == NULL))
        return false;
    msgpack_sink_init(&sink, out);
    if (b != NULL)
        ballot_write(b, &sink.sink);
    else
        write_own_digest(m, &sink.sink);
    return true;
}

void replica_hear_digest(struct replica *r, uint32_t node, uint64_t position, uint64_t digest)
{
    digest_vote_add(&r->copies, node, position, digest);
}

static const struct mark *mark_of(const struct replica *r, uint64_t position)
{
    for (unsigned i = 0; i < MARKS_MAX; i++)
        if (r->marks[i].position == position && position != 0)
            return &r->marks[i];
    return NULL;
}

static void compare_with(struct replica *r, uint64_t position, uint64_t digest)
{
    const struct mark *m = mark_of(r, position);
    char message[256];

    if (m == NULL || m->digest == digest)
        return;
    snprintf(message, sizeof message,
             "at position %" PRIu64 " this node's replica has digest %016" PRIx64
             ", the leader's has %016" PRIx64,
             position, m->digest, digest);
    r->listener.diverged(message, r->listener.data);
}

/* Write the names of the nodes that voted for `digest`. */
static void name_voters(const struct replica *r, const struct ballot *b, uint64_t digest,
                        char *text, size_t size)
{
    size_t len = 0;

    text[0] = '\0';
    for (unsigned i = 0; i < b->count && len < size; i++)
        if (b->votes[i].digest == digest)
            len += (size_t)snprintf(text + len, size - len, "%s%s", len > 0 ? ", " : "",
                                    replica_label(r, b->votes[i].node).text);
}

/* Get the place of `node` among the deviants. A new deviant takes a free place, or else the place
 * of the former member with the lowest id. Returns NULL if members have all places. */
static uint32_t *deviant_place(struct replica *r, uint32_t node)
{
    uint32_t *place = NULL;

    for (unsigned i = 0; i < NODES_MAX; i++) {
        uint32_t *at = &r->deviant[i];

        if (*at == node)
            return at;
        if ((place == NULL || *at < *place) && cluster_node(r->cluster, *at) == NULL)
            place = at;
    }
    return place;
}

/* Note whether a node's copy deviates, and log it once. The note ends when that copy was replaced,
 * and agrees again. */
static void note_deviant(struct replica *r, const struct ballot *b, const struct vote *v,
                         bool deviates)
{
    uint32_t *place = deviant_place(r, v->node);

    if (place == NULL || (*place == v->node) == deviates)
        return;
    *place = deviates ? v->node : 0;
    if (deviates)
        log_error("replica",
                  "at position %" PRIu64 " the replica of node %s differs from the majority's: its "
                  "daemon exits; see its log for how to recover",
                  b->position, replica_label(r, v->node).text);
}

static void judge_own(const struct replica *r, const struct ballot *b, uint64_t digest)
{
    const struct mark *m = mark_of(r, b->position);
    char names[128], message[400];

    if (m == NULL)
        return;
    if (m->digest == digest) {
        r->listener.confirmed(b->position, r->listener.data);
        return;
    }
    name_voters(r, b, digest, names, sizeof names);
    snprintf(message, sizeof message,
             "at position %" PRIu64 " this node's replica has digest %016" PRIx64
             ", that of the majority (%s) has %016" PRIx64,
             b->position, m->digest, names, digest);
    r->listener.outvoted(b->position, message, r->listener.data);
}

static void note_split(struct replica *r, const struct ballot *b)
{
    bool known = r->split[0] != '\0';
    char with[128], against[128];
    unsigned other = 0;

    while (other + 1 < b->count && b->votes[other].digest == b->votes[0].digest)
        other++;
    name_voters(r, b, b->votes[0].digest, with, sizeof with);
    name_voters(r, b, b->votes[other].digest, against, sizeof against);
    snprintf(r->split, sizeof r->split,
             "the replicas on %s and on %s differ, and neither has a majority: all nodes keep "
             "running. Restart holdfastd on each in turn to reload them from disk; if they still "
             "differ, replace one: `holdfast node join --replace`",
             with, against);
    if (!known)
        log_error("replica", "at position %" PRIu64 " %s", b->position, r->split);
}

static void judge(struct replica *r, const struct value *v)
{
    struct replica_holder holders[NODES_MAX];
    struct ballot b;
    uint64_t digest;

    if (r->listener.holders == NULL || !ballot_read(v, &b))
        return;
    switch (ballot_find_majority_digest(&b, holders, r->listener.holders(holders, r->listener.data),
                                        &digest)) {
    case DIGEST_VOTE_OPEN:
        break;
    case DIGEST_VOTE_SPLIT:
        note_split(r, &b);
        break;
    case DIGEST_VOTE_DECIDED:
        r->split[0] = '\0';
        for (unsigned i = 0; i < b.count; i++)
            note_deviant(r, &b, &b.votes[i], b.votes[i].digest != digest);
        judge_own(r, &b, digest);
        break;
    }
}

bool replica_is_deviant(const struct replica *r, uint32_t node)
{
    for (unsigned i = 0; i < NODES_MAX; i++)
        if (r->deviant[i] == node && node != 0)
            return true;
    return false;
}

const char *replica_split(const struct replica *r)
{
    return r->split[0] != '\0' ? r->split : NULL;
}

bool replica_is_agreed(const struct replica *r)
{
    const struct ballot *b = &r->copies.ballots[(r->copies.next - 1) % BALLOTS_KEPT];

    for (unsigned i = 1; i < b->count; i++)
        if (b->votes[i].digest != b->votes[0].digest)
            return false;
    return cluster_digest_is_near(r->cluster);
}

/* -------------------------------------------------------- while the log rests */

struct replica_rest replica_rest(const struct replica *r)
{
    return r->rest;
}

bool replica_rests(const struct replica *r)
{
    return r->rest.from_ms != 0;
}

void replica_confirm_rest(struct replica *r, uint64_t until_ms)
{
    if (replica_rests(r) && until_ms > r->rest.began_ms + r->rest.ms)
        r->rest.ms = (uint32_t)(until_ms - r->rest.began_ms);
}

bool replica_check_at_rest(struct replica *r)
{
    const struct mark *m = newest_mark(r);

    r->listener.applied(r->listener.data);
    if (m == NULL || !cluster_digest_is_near(r->cluster))
        return false;
    cluster_reread(r->cluster);
    return cluster_digest(r->cluster) == m->digest;
}

uint64_t replica_now_ms(const struct replica *r)
{
    return cluster_now_ms(r->cluster) + (replica_rests(r) ? clock_boot_ms() - r->rest.began_ms : 0);
}

/* ------------------------------------------------------------------- applying */

/* Get the objects of event `e`. `n` is its node, or NULL if that has left the cluster. */
static struct log_about objects_of(const struct cluster *c, const struct event *e,
                                   const struct node *n)
{
    struct log_about about = {.node = n != NULL ? n->name : NULL, .index = e->index};

    if (e->object == OBJECT_NODE)
        about.node = e->name;
    if (e->object == OBJECT_GROUP)
        about.group = e->name;
    if (e->object == OBJECT_RESOURCE) {
        const struct resource *r = cluster_resource(c, e->id);

        about.resource = e->name;
        about.group = r != NULL ? r->group->name : NULL;
    }
    return about;
}

/* Log one line per transition, so that the log reads as the state diagram. The number of lines is
 * limited: when a node with all 65,536 resources is lost, writing them all would take longer than a
 * turn of the loop may last. */
static void log_changes(const struct replica *r)
{
    enum { LINES_MAX = 1024 };
    unsigned count = cluster_change_count(r->cluster);
    unsigned told = count < LINES_MAX ? count : LINES_MAX;

    log_hold(); /* Write the lines together: a thousand groups may move at once. */
    for (unsigned i = 0; i < told; i++) {
        const struct event *e = cluster_change(r->cluster, i);
        const struct node *n = cluster_node(r->cluster, e->node);
        char move[NAME_BYTES_MAX + 64];

        move[0] = '\0';
        /* Skip settings: they are not a transition, and a client may change them a thousand times a
         * second. `holdfast events` has them. */
        if (e->cause == CAUSE_CONFIGURED)
            continue;
        if (e->object == OBJECT_NETWORK)
            snprintf(move, sizeof move, "%s -> %s, ", event_state_name(e, e->from),
                     event_state_name(e, e->to));
        else if (e->object != OBJECT_CLUSTER) /* The cluster has neither a state nor a place. */
            snprintf(move, sizeof move, "%s -> %s on %s, ", event_state_name(e, e->from),
                     event_state_name(e, e->to), n != NULL ? n->name : "-");
        const struct log_about about = objects_of(r->cluster, e, n);
        log_write_about(LOG_INFO_, "state", &about, "[%" PRIu64 "] %s %s: %s%s%s%s%s%s%s%s",
                        e->index, object_kind_name(e->object), e->name, move, cause_name(e->cause),
                        e->code != 0 ? ", " : "", e->code != 0 ? error_name(e->code) : "",
                        e->text != NULL ? ": " : "", e->text != NULL ? e->text : "",
                        e->by != NULL ? "; by " : "", e->by != NULL ? e->by->name : "");
    }
    if (told < count)
        log_info("state",
                 "[%" PRIu64 "] and %u more change%s by the same command, not logged: `holdfast "
                 "group list` and `holdfast why GROUP` show the results",
                 cluster_change(r->cluster, told)->index, count - told, plural_s(count - told));
    log_release();
}

static void apply_command(struct replica *r, uint64_t stamp_ms, const struct value *v,
                          struct arena *arena, struct proposal *p)
{
    struct command cmd;
    struct reply reply = {0};

    /* Commands were checked before they were proposed. A committed command that this version cannot
     * read would make this copy differ from the others. */
    if (command_read(v, arena, &cmd) != 0)
        r->listener.diverged("a committed command is not readable by this version",
                             r->listener.data);
    cluster_apply(r->cluster, stamp_ms, &cmd, &reply);
    story_log_on_command(r->story_log, r->cluster, &cmd);
    if (cmd.kind == COMMAND_PULSE)
        r->pulse_in_entry = true;
    r->rest = (struct replica_rest){0};
    if (cmd.kind == COMMAND_PULSE && cmd.pulse.rests && r->live)
        r->rest = (struct replica_rest){cluster_now_ms(r->cluster), clock_boot_ms(), 0};
    if (r->live)
        log_changes(r);
    if (p != NULL)
        p->reply = reply;
    r->listener.command(&cmd, &reply, r->listener.data);
}

static uint64_t origin_of(uint64_t stamp_ms, const uint8_t *command, size_t len)
{
    uint64_t words[] = {stamp_ms, digest_bytes(command, len)};

    return digest_bytes(words, sizeof words) | 1;
}

void replica_apply(struct replica *r, uint64_t, uint64_t stamp_ms, const uint8_t *command,
                   size_t len, void *request)
{
    [[gnu::cleanup(arena_release)]] struct arena arena = {0};
    const struct value *v;
    uint64_t at, digest;

    if (cluster_index(r->cluster) == 0 && r->origin == 0)
        r->origin = origin_of(stamp_ms, command, len);
    if (msgpack_read(command, len, &arena, &v) != 0)
        r->listener.diverged("a committed command is not MessagePack", r->listener.data);
    if (value_get(v, "check") == NULL)
        apply_command(r, stamp_ms, v, &arena, request);
    else if (!value_get_uint(v, "digest", &digest))
        judge(r, v);
    else if (!r->by_majority && value_get_uint(v, "position", &at))
        compare_with(r, at, digest);
}

/* Digest this copy after a pulse. If that would take long now, leave it to one of the next
 * pulses. */
static void digest_copy(struct replica *r, uint64_t position)
{
    if (!cluster_digest_is_near(r->cluster))
        return;
    cluster_reread(r->cluster);
    uint64_t digest = cluster_digest(r->cluster);

    r->marks[r->mark_count++ % MARKS_MAX] = (struct mark){.position = position, .digest = digest};
    digest_vote_begin(&r->copies, position, r->self, digest);
    if (r->listener.digested != NULL)
        r->listener.digested(position, digest, r->listener.data);
}

void replica_applied(struct replica *r, uint64_t position)
{
    r->by_majority |= cluster_level(r->cluster) >= DIGEST_VOTE_LEVEL;
    if (r->pulse_in_entry) {
        r->pulse_in_entry = false;
        digest_copy(r, position);
    }
    r->listener.applied(r->listener.data);
}

/* ------------------------------------------------------------------ snapshots */

void replica_snapshot(const struct replica *r, struct bytes *out)
{
    struct msgpack_sink sink;

    msgpack_sink_init(&sink, out);
    cluster_write(r->cluster, &sink.sink);
}

/* Read a state. *ret_fault gets the reason for an error, a violation of the policy, or "". */
static uint32_t decode_state(const uint8_t *state, size_t len, struct cluster **ret,
                             struct state_fault *ret_fault)
{
    struct arena arena = {0};
    const struct value *v;
    uint32_t code = msgpack_read(state, len, &arena, &v);

    *ret_fault = (struct state_fault){"it is not MessagePack"};
    if (code == 0)
        code = cluster_read_with_fault(v, ret, ret_fault);
    arena_release(&arena);
    if (code == 0 && verify_policy(*ret, ret_fault))
        ret_fault->text[0] = '\0';
    return code;
}

bool replica_read_back(const uint8_t *state, size_t len, struct state_fault *ret_fault)
{
    struct cluster *c;

    if (decode_state(state, len, &c, ret_fault) != 0)
        return false;
    cluster_free(c);
    return true;
}

void replica_report_policy_fault(struct cluster *c, const char *fault)
{
    log_warn("replica",
             "the cluster state in a snapshot breaks one of Holdfast's own rules: %s. The node "
             "keeps running. This is a fault in Holdfast: please report it",
             fault);
    suspect_policy_fault(c);
}

uint32_t replica_read(const uint8_t *state, size_t len, struct cluster **ret)
{
    struct state_fault fault;
    uint32_t code = decode_state(state, len, ret, &fault);

    if (code != 0) {
        log_error("replica", "a snapshot cannot be read: %s", fault.text);
        return code;
    }
    if (fault.text[0] != '\0')
        replica_report_policy_fault(*ret, fault.text);
    cluster_digest(*ret); /* Otherwise the next pulse would digest all objects at once. */
    return 0;
}

struct cluster *replica_replace(struct replica *r, struct cluster *c)
{
    struct cluster *former = r->cluster;

    r->cluster = c;
    story_log_on_snapshot(r->story_log, c);
    r->mark_count = 0;
    r->rest = (struct replica_rest){0};
    memset(r->marks, 0, sizeof r->marks);
    r->copies = (struct digest_vote){0};
    r->by_majority |= cluster_level(r->cluster) >= DIGEST_VOTE_LEVEL;
    r->listener.restored(r->listener.data);
    return former;
}

uint32_t replica_restore(struct replica *r, const uint8_t *state, size_t len)
{
    struct cluster *c;
    uint32_t code = replica_read(state, len, &c);

    if (code == 0)
        cluster_free(replica_replace(r, c));
    return code;
}
