#include "node/peers/space.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/log/log.h"
#include "base/memory.h"
#include "consensus/storage/image.h"
#include "consensus/storage/room.h"
#include "consensus/third_vote.h"
#include "net/housekeeping.h"
#include "net/msgpack.h"
#include "node/host/config/config.h"
#include "node/peers/self_report.h"
#include "node/replica/replica.h"

enum { TRANSFER_RETRY_MS = 10000, MEASURE_MS = 10000, LOOK_MS = 5000, SMALL_SET_BYTES = 1024 };
/* While the log rests no write shows a fault, so the disk is probed. */
enum { PROBE_MS = 2000, PROBE_LATE_MS = 500 };

/* With less free space than FULL_BYTES the log cannot prepare its next segment. A disk that was
 * full counts as full until ROOMY_BYTES are free. That is one segment more than FULL_BYTES, since
 * segments are created and removed all the time. */
#define FULL_BYTES (ROOM_SEGMENT_BYTES + ((uint64_t)1 << 20))
#define ROOMY_BYTES (FULL_BYTES + ROOM_SEGMENT_BYTES)

struct space {
    const struct config *config;
    struct replica *replica;
    struct consensus *consensus;
    struct self_report *exposure;
    uv_timer_t timer;
    uint32_t self;
    bool waits;           /* The log waits for its disk, as last reported. */
    uint64_t transfer_ms; /* Boot time of the last transfer of the lead; 0: none. */
    uint64_t measured_ms; /* Boot time of the last measurement of the state; 0: none. */
    /* How full the disk is. Asking may block until the disk answers, so another thread does it. */
    uv_work_t look;
    char *log_dir;
    bool looking, closing;
    bool full;           /* The disk is full, as last reported. */
    uint64_t look_ms;    /* Boot time of the last such check; 0: none. */
    uint64_t free_bytes; /* Result of the last check; belongs to the thread while `looking`. */
    bool probes, fails;  /* The check includes room_probe(), and its result; as `free_bytes`. */
};

static const char *disk_name(const struct space *s)
{
    return s->config->witness_host != 0 ? "the witness disk" : s->config->data_dir;
}

/* Tell the other nodes what is wrong with this node's disk. While its log waits, this node may be
 * declared down although its daemon runs. On a full disk the log uses the segments that it has
 * prepared, and waits when these are used up. */
static void tell_others(const struct space *s)
{
    const char *dir = disk_name(s);
    char *text = NULL;

    if (s->waits)
        text = xasprintf("the node's Raft log is stalled: %s is full or too slow; free some space "
                         "there, and it recovers automatically",
                         dir);
    else if (s->full)
        text = xasprintf(
            "the node's disk is full: free some space in %s before its Raft log stalls", dir);
    self_report_set_problem(s->exposure, TROUBLE_DISK, text);
    free(text);
}

static void tell(struct space *s, uint64_t writing_ms)
{
    bool waits = writing_ms >= s->config->timing.lease_ms;

    if (waits == s->waits || (s->waits && writing_ms >= s->config->timing.pulse_ms))
        return;
    s->waits = waits;
    tell_others(s);
    if (waits)
        log_error("disk",
                  "Raft log writes have stalled for %" PRIu64
                  " ms: %s is full or too slow; running services continue, but no new ones start; "
                  "free some space there",
                  writing_ms, disk_name(s));
    else
        log_info("disk", "Raft log writes have resumed");
}

static void on_look(uv_work_t *work)
{
    struct space *s = work->data;

    s->free_bytes = room_free(s->log_dir);
    s->fails = s->probes && !room_probe(s->log_dir);
}

static void on_looked(uv_work_t *work, int status)
{
    struct space *s = work->data;
    bool full = s->free_bytes < (s->full ? ROOMY_BYTES : FULL_BYTES);

    s->looking = false;
    if (status != 0 || s->closing || full == s->full)
        return;
    s->full = full;
    tell_others(s);
    if (full)
        log_warn("disk", "%s is full, %" PRIu64 " KiB are left: free some space there",
                 disk_name(s), s->free_bytes >> 10);
    else
        log_info("disk", "%s has free space again", disk_name(s));
}

static void look(struct space *s, uint64_t now)
{
    bool rests = replica_rests(s->replica);

    if (s->looking || (s->look_ms != 0 && now - s->look_ms < (rests ? PROBE_MS : LOOK_MS)))
        return;
    s->probes = rests;
    s->look_ms = now;
    s->looking = uv_queue_work(s->timer.loop, &s->look, on_look, on_looked) == 0;
}

bool space_doubts_disk(const struct space *s)
{
    return s->looking ? clock_boot_ms() - s->look_ms >= PROBE_LATE_MS : s->fails;
}

static bool somebody_can_lead(const struct space *s)
{
    const struct cluster *c = replica_cluster(s->replica);
    enum consensus_role role;

    for (const struct node *n = cluster_next_node(c, NULL); n != NULL; n = cluster_next_node(c, n))
        if (n->id != s->self && n->state != NODE_DOWN && !n->leaving && n->log == LOG_CURRENT &&
            consensus_role_of(s->consensus, n->id, &role) && role == CONSENSUS_VOTER)
            return true;
    return false;
}

/* Hand the lead over if this leader cannot write its log: the other nodes write what it commits. Do
 * not hand over while the disk hangs: this node would have to write down the next leader's term
 * before it sends anything more, and would lose its lease. */
static void hand_over(struct space *s, uint64_t writing_ms, uint64_t now)
{
    bool waits = writing_ms >= s->config->timing.pulse_ms;
    bool hangs = waits && consensus_probe_ms(s->consensus) >= s->config->timing.lease_ms / 4;

    if (!consensus_is_settled(s->consensus) || writing_ms < s->config->timing.lease_ms || hangs ||
        (s->transfer_ms != 0 && now - s->transfer_ms < TRANSFER_RETRY_MS) || !somebody_can_lead(s))
        return;
    s->transfer_ms = now;
    log_warn("disk", "this node cannot write its Raft log: transferring leadership");
    consensus_transfer(s->consensus);
}

/* ------------------------------------------------------------------ low space */

bool space_is_lacking(const struct cluster *c, const struct consensus *consensus, char *text,
                      size_t size)
{
    unsigned voters = 0, able = 0, low = 0;
    struct consensus_server server;
    size_t used = 0;

    text[0] = '\0';
    for (unsigned i = 0; consensus_server_at(consensus, i, &server); i++) {
        const struct node *n = cluster_node(c, server.id);

        if (server.role != CONSENSUS_VOTER)
            continue;
        voters++;
        if (n == NULL || n->state == NODE_DOWN)
            continue;
        able += !n->disk_low;
        if (!n->disk_low)
            continue;
        int more = snprintf(text + used, size - used, "%s%s", low > 0 ? ", " : "", n->name);
        used = more > 0 && used + (size_t)more < size ? used + (size_t)more : size - 1;
        low++;
    }
    if (low == 0 || able + consensus_casts_third_vote(consensus) >
                        (voters + consensus_has_third_vote(consensus)) / 2)
        return false;
    snprintf(text + used, size - used,
             " %s no space for the Raft log, and the other nodes are not a quorum: free some space "
             "in the data directory",
             low == 1 ? "has" : "have");
    return true;
}

/* Return whether this is a client's call, and not a node's own report. */
static bool is_call(const struct command *cmd)
{
    return cmd->client != 0 && cmd->kind != COMMAND_NODE_UP;
}

/* ----------------------------------------------------------------- large states */

/* Calls that make the state larger are refused once it has reached this size. The remaining room is
 * for calls that are already under way, and for growth that no call asks for. */
#define STATE_FULL_BYTES (CONSENSUS_STATE_BYTES_MAX / 8 * 7)

static bool is_creation(enum command_kind kind)
{
    return kind == COMMAND_GROUP_CREATE || kind == COMMAND_RESOURCE_CREATE ||
           kind == COMMAND_FENCE_CREATE || kind == COMMAND_GUEST_DEFINE;
}

/* A small call that sets properties does not count: it may replace a text by a shorter one, and so
 * make the state smaller. */
static bool makes_state_larger(const struct command *cmd, size_t len)
{
    return is_creation(cmd->kind) || (command_has_settings(cmd) &&
                                      cmd->settings.properties.count > 0 && len > SMALL_SET_BYTES);
}

/* Measure the state again. The known size is only an upper bound: something may have been deleted
 * since the last snapshot. */
static void measure(struct space *s)
{
    uint64_t now = clock_boot_ms();

    if (s->measured_ms != 0 && now - s->measured_ms < MEASURE_MS)
        return;
    s->measured_ms = now;
    consensus_measure(s->consensus);
}

static bool is_full(struct space *s, const struct command *cmd, size_t len, struct reply *ret_reply)
{
    uint64_t bytes = consensus_state_bytes(s->consensus);

    if (bytes < STATE_FULL_BYTES || !makes_state_larger(cmd, len))
        return false;
    measure(s);
    *ret_reply = (struct reply){.code = ERROR_NOT_ENOUGH_QUOTA};
    snprintf(ret_reply->detail, sizeof ret_reply->detail,
             "the cluster's state has up to %" PRIu64 " MiB, and %" PRIu64
             " MiB is the limit: delete resources, or shorten their properties, and try again in "
             "%u s",
             bytes >> 20, (uint64_t)STATE_FULL_BYTES >> 20, MEASURE_MS / 1000);
    return true;
}

/* ------------------------------------------------------------------ refusing */

bool space_refuses(struct space *s, const uint8_t *command, size_t len, struct reply *ret_reply)
{
    const struct cluster *c = replica_cluster(s->replica);
    struct reply low = {.code = ERROR_DISK_FULL};
    [[gnu::cleanup(arena_release)]] struct arena arena = {0};
    const struct value *v;
    struct command cmd;
    bool is_low = space_is_lacking(c, s->consensus, low.detail, sizeof low.detail);

    if (!is_low && consensus_state_bytes(s->consensus) < STATE_FULL_BYTES)
        return false;
    bool refused = msgpack_read(command, len, &arena, &v) == 0 &&
                   command_read(v, &arena, &cmd) == 0 && is_call(&cmd) &&
                   !cluster_knows_call(c, cmd.client, cmd.seq) &&
                   (is_low || is_full(s, &cmd, len, ret_reply));
    if (refused && is_low)
        *ret_reply = low;
    return refused;
}

static void on_timer(uv_timer_t *timer)
{
    struct space *s = timer->data;
    uint64_t writing_ms = consensus_writing_ms(s->consensus), now = clock_boot_ms();

    housekeeping_schedule(timer, on_timer, s->config->timing.pulse_ms);
    tell(s, writing_ms);
    hand_over(s, writing_ms, now);
    look(s, now);
}

struct space *space_open(uv_loop_t *loop, const struct config *config, struct replica *replica)
{
    struct space *s = xcalloc(1, sizeof *s);

    s->config = config;
    s->replica = replica;
    s->self = config_self(config)->id;
    s->log_dir = xasprintf("%s/raft", config->data_dir);
    uv_timer_init(loop, &s->timer);
    s->timer.data = s;
    s->look.data = s;
    return s;
}

void space_start(struct space *s, struct consensus *consensus, struct self_report *exposure)
{
    s->consensus = consensus;
    s->exposure = exposure;
    housekeeping_schedule(&s->timer, on_timer, s->config->timing.pulse_ms);
}

void space_close(struct space *s)
{
    s->closing = true;
    uv_close((uv_handle_t *)&s->timer, NULL);
}

void space_free(struct space *s)
{
    free(s->log_dir);
    free(s);
}
