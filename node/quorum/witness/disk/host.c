#include "node/quorum/witness/disk/host.h"

#include <stdlib.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log/log.h"
#include "base/memory.h"
#include "base/version.h"
#include "groupmgr/state/indexes.h"
#include "groupmgr/state/resources/promotion.h"
#include "net/housekeeping.h"
#include "net/message.h"
#include "net/rpc/rpc.h"
#include "node/host/config/config.h"
#include "node/host/small_file.h"
#include "node/network/neighbour_watch.h"
#include "node/peers/self_report.h"
#include "node/quorum/lease/pulse.h"
#include "node/quorum/witness/disk/arbiter.h"
#include "node/quorum/witness/disk/private.h"
#include "node/replica/replica.h"
#include "resources/os/subprocess.h"

enum {
    TICK_MS = 250,
    SPAWN_MS = 1000,
    STALE_MS = 2000,      /* Ignore older arbiter polls: a hung one must not delay a failover. */
    SILENT_MS = 10000,    /* An arbiter that does not poll for this long is reported. */
    MISPLACED_MS = 10000, /* Delay before the witness moves to the node that runs the groups. */
    RETRY_MS = 600000,    /* Retry delay after a failed move of the witness. */
};

static const struct cluster *host_cluster_state(const struct witness_host *h)
{
    return replica_cluster(h->config.replica);
}

/* ------------------------------------------------------- where the witness runs */

static bool is_working_voter(const struct witness_host *h, const struct node *n)
{
    enum consensus_role role;

    return n != NULL && n->state != NODE_DOWN && !n->leaving && n->log == LOG_CURRENT &&
           consensus_role_of(h->consensus, n->id, &role) && role == CONSENSUS_VOTER;
}

/* Find another node that can run the witness, and keeps quorum with this node during the move. */
static const struct node *find_other_witness_candidate(const struct witness_host *h)
{
    for (const struct node *n = NULL; (n = cluster_next_node(host_cluster_state(h), n)) != NULL;)
        if (n->id != h->config.self && !n->witness && is_working_voter(h, n) &&
            get_node_reported_problem(h->config.reports, n) == NULL)
            return n;
    return NULL;
}

static const struct node *find_witness_host(const struct witness_host *h)
{
    return find_disk_witness_host(host_cluster_state(h),
                                  find_disk_witness_node(host_cluster_state(h)));
}

static bool node_runs_groups(const struct node *n)
{
    const struct group *g;

    for (unsigned i = 0; (g = node_group_at(n, i)) != NULL; i++)
        if (g->state != GROUP_OFFLINE && g->state != GROUP_FAILED)
            return true;
    return false;
}

/* At most one of two nodes is the better witness host, so the witness never flaps. */
static bool is_better_witness_host(const struct cluster *c, const struct node *n,
                                   const struct node *than)
{
    unsigned outdated = node_count_outdated_data(c, n->id);
    unsigned others_outdated = node_count_outdated_data(c, than->id);

    if (n->paused != than->paused)
        return than->paused;
    if (outdated != others_outdated)
        return outdated < others_outdated;
    return !node_runs_groups(than) && node_runs_groups(n);
}

static bool decide_witness_hand_over(struct witness_host *h)
{
    const struct node *host = find_witness_host(h), *partner = find_other_witness_candidate(h);
    bool can = host != NULL && host->id == h->config.self && partner != NULL;
    uint64_t now = clock_boot_ms();

    if (h->stopping_ms != 0)
        return can && !h->has_left;
    if (host != NULL && host->id != h->config.self)
        h->gave_ms = 0;
    if (!can || !is_better_witness_host(host_cluster_state(h), partner, host)) {
        h->misplaced_ms = 0;
        return false;
    }
    if (h->misplaced_ms == 0)
        h->misplaced_ms = now;
    if (h->gave_ms != 0 && now - h->gave_ms < RETRY_MS)
        return now - h->gave_ms < SILENT_MS; /* Repeat the hand-over: a reply may have been lost. */
    if (!host->paused && now - h->misplaced_ms < MISPLACED_MS)
        return false;
    h->gave_ms = now;
    return true;
}

bool witness_host_prepare_shutdown(struct witness_host *h)
{
    const struct node *witness = find_disk_witness_node(host_cluster_state(h)),
                      *host = find_witness_host(h);
    uint64_t limit_ms = WITNESS_MOVE_MS + UINT64_C(10) * h->config.config->timing.election_ms;
    uint64_t now = clock_boot_ms();

    if (h->stopping_ms == 0)
        h->stopping_ms = now;
    if (h->has_left || witness == NULL || witness->id == h->config.self)
        return true;
    /* Also wait for a witness that has just gone down: it may be moving to either node. */
    bool waits = host != NULL ? host->id == h->config.self || witness->leaving
                              : replica_now_ms(h->config.replica) - witness->since_ms < limit_ms;
    h->has_left =
        !waits || find_other_witness_candidate(h) == NULL || now - h->stopping_ms >= limit_ms;
    return h->has_left;
}

/* Pass the Raft leadership from the witness, which may win an election by its longer log, to a
 * regular node: a hung witness disk would delay lease renewals. Do not while a node stops or is
 * fenced, since that node would transfer the leadership back. */
static void transfer_witness_leadership(struct witness_host *h, uint64_t now)
{
    bool has_successor = false;

    if (!consensus_is_settled(h->consensus))
        h->passed_ms = now;
    /* Transfer the leadership after half a lease: later, the witness would change the voters. */
    if (now - h->passed_ms < h->config.config->timing.lease_ms / 2)
        return;
    for (const struct node *n = NULL; (n = cluster_next_node(host_cluster_state(h), n)) != NULL;) {
        if ((n->state != NODE_DOWN && n->leaving) || n->fencing.state == FENCING_UNDER_WAY)
            return;
        has_successor |= !n->witness && is_working_voter(h, n) &&
                         get_node_silence_ms(h->config.pulse, n->id) == 0;
    }
    if (!has_successor)
        return;
    h->passed_ms = now;
    consensus_transfer(h->consensus);
}

/* ------------------------------------------------------------------ the arbiter */

/* Get the witness disk setting as text; NULL while the replica may still be replaying its log. */
static const char *format_witness_setting(const struct witness_host *h,
                                          char text[WITNESS_TEXT_BYTES])
{
    struct witness_setting s;

    if (!replica_is_live(h->config.replica))
        return NULL;
    if (!witness_setting_read_from_state(host_cluster_state(h), &s))
        return "";
    snprintf(text, WITNESS_TEXT_BYTES, WITNESS_FORMAT, s.disk, s.port, s.uuid);
    return text;
}

/* In the witness daemon: return whether its host should keep the disk. An evicted host must not. */
static bool host_should_keep_disk(const struct witness_host *h)
{
    const struct config *c = h->config.config;

    return consensus_writing_ms(h->consensus) < c->timing.lease_ms &&
           !cluster_departed(host_cluster_state(h), c->witness_host, NULL);
}

bool witness_host_competes_for_disk(const struct witness_host *h)
{
    return h->challenges && h->has_file && clock_boot_ms() - h->polled_ms < SILENT_MS;
}

bool witness_host_may_yield_disk(const struct witness_host *h)
{
    return h->may_yield && clock_boot_ms() - h->polled_ms < STALE_MS;
}

void witness_host_serve_poll(struct witness_host *h, struct rpc_request *r,
                             const struct value *params, bool quorum)
{
    const struct node *witness = find_disk_witness_node(host_cluster_state(h));
    char text[WITNESS_TEXT_BYTES], version[VERSION_BYTES_MAX + 1];
    const char *trouble = value_text_or(params, "trouble", SELF_REPORT_TEXT_BYTES_MAX, NULL);
    const char *uuid = value_text_or(params, "uuid", WITNESS_UUID_DIGITS, "");
    const char *setting = format_witness_setting(h, text);
    bool is_sure = quorum && setting != NULL;
    struct message m;
    struct sink *s = message_begin_map(&m);

    self_report_set_problem(h->config.reports, TROUBLE_WITNESS, trouble);
    snprintf(h->uuid, sizeof h->uuid, "%s", uuid);
    h->polled_ms = clock_boot_ms();
    h->challenges = value_is_true(params, "challenges");
    h->has_file = setting == NULL || setting[0] != '\0';
    if (h->config.config->witness_host != 0)
        quorum &= host_should_keep_disk(h);
    program_version(version);
    bool is_contested = h->challenges || value_is_true(params, "challenged");
    unsigned rank = is_contested ? neighbour_watch_rate_reachability(h->config.neighbours) : 0;
    h->may_yield = value_is_true(params, "may_yield") && rank < NEIGHBOUR_RANK_MAX;
    if (is_contested)
        sink_kv_uint(s, "rank", rank);
    sink_kv_uint(s, "node", h->config.self);
    sink_kv_uint(s, "level", cluster_level(host_cluster_state(h))); /* For an arbiter of 0.5.0. */
    sink_kv_str(s, "version", version);
    sink_kv_bool(s, "quorum", quorum);
    sink_kv_bool(s, "stopping", h->stopping_ms != 0);
    sink_kv_str(s, "setting", setting);
    sink_kv_bool(s, "missing",
                 is_sure && (find_witness_host(h) == NULL || witness->log != LOG_CURRENT));
    sink_kv_bool(s, "no_member", is_sure && witness == NULL);
    sink_kv_bool(s, "spare", is_sure && find_other_witness_candidate(h) != NULL);
    sink_kv_bool(s, "hand_over", is_sure && decide_witness_hand_over(h));
    message_reply(r, &m);
}

static bool arbiter_runs(struct witness_host *h)
{
    if (h->arbiter.pid != 0 && spawn_poll(&h->arbiter, 0) && h->arbiter.signal != 0)
        log_warn("witness", "the arbiter of the witness disk was killed by signal %d",
                 h->arbiter.signal);
    return h->arbiter.pid != 0;
}

/* The new arbiter process exits at once if the arbiter of a previous daemon still runs. */
static void spawn_arbiter(struct witness_host *h)
{
    const struct config *c = h->config.config;
    const char *args[] = {"holdfast-arbiter",
                          "--witness-arbiter",
                          "--config",
                          c->path,
                          c->log_format != NULL ? "--log-format" : NULL,
                          c->log_format,
                          NULL};
    const struct spawn_plan plan = {.argv = args,
                                    .path = OWN_PROGRAM,
                                    .input = SPAWN_NULL,
                                    .output = SPAWN_NULL,
                                    .errors = c->log == NULL ? SPAWN_INHERIT : SPAWN_NULL,
                                    .group = SPAWN_OWN_SESSION,
                                    .limit_ms = SPAWN_FOREVER};

    if (spawn_start_and_await(&h->arbiter, &plan) != 0)
        log_error("witness", "cannot start the arbiter of the witness disk: %s",
                  uv_strerror(-h->arbiter.error));
}

static void supervise_arbiter(struct witness_host *h, uint64_t now)
{
    char text[WITNESS_TEXT_BYTES];
    const char *setting = format_witness_setting(h, text);
    bool is_removed = setting != NULL && setting[0] == '\0';
    bool has_child = arbiter_runs(h);

    if (is_removed && h->spawned_ms != 0)
        self_report_set_problem(h->config.reports, TROUBLE_WITNESS, NULL);
    if (!h->has_file && (setting == NULL || is_removed)) {
        h->polled_ms = now;
        return;
    }
    if (now - h->polled_ms >= SILENT_MS && !is_removed)
        self_report_set_problem(h->config.reports, TROUBLE_WITNESS,
                                "the node cannot run the disk witness: its arbiter process hangs "
                                "or cannot start. Check its connection to the witness disk, and "
                                "run `holdfastd --check` there");
    if (has_child || now - h->spawned_ms < SPAWN_MS ||
        (h->spawned_ms != 0 && now - h->polled_ms < SPAWN_MS))
        return;
    h->spawned_ms = now;
    spawn_arbiter(h);
}

/* -------------------------------------------------------------------- lifecycle */

static void on_witness_host_timer(uv_timer_t *timer)
{
    struct witness_host *h = timer->data;

    housekeeping_schedule(timer, on_witness_host_timer, TICK_MS);
    if (h->config.config->witness_host != 0)
        transfer_witness_leadership(h, clock_boot_ms());
    else if (!config_self(h->config.config)->witness)
        supervise_arbiter(h, clock_boot_ms());
}

struct witness_host *witness_host_open(const struct witness_host_config *config)
{
    struct witness_host *h = xcalloc(1, sizeof *h);
    char *text = small_file_read(config->config->data_dir, ARBITER_FILE);

    h->config = *config;
    h->has_file = text != NULL;
    free(text);
    uv_timer_init(config->loop, &h->timer);
    h->timer.data = h;
    return h;
}

void witness_host_start(struct witness_host *h, struct consensus *consensus)
{
    h->consensus = consensus;
    h->polled_ms = clock_boot_ms();
    uv_timer_start(&h->timer, on_witness_host_timer, 0, 0);
}

void witness_host_close(struct witness_host *h)
{
    uv_close((uv_handle_t *)&h->timer, NULL);
    spawn_release(&h->arbiter); /* It outlives this daemon. */
    if (h->step != NULL)
        subprocess_kill(h->step);
}

void witness_host_free(struct witness_host *h)
{
    free(h);
}
