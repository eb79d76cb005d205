#include "node/checks/standby.h"

#include <stdlib.h>

#include "base/memory.h"
#include "net/housekeeping.h"
#include "net/message.h"
#include "net/rpc/rpc.h"
#include "node/checks/check_process.h"
#include "node/checks/guest_sync.h"
#include "node/checks/node_checks.h"
#include "node/checks/standby_state.h"
#include "node/peers/peers.h"
#include "node/replica/replica.h"

enum { TICK_MS = 1000, REPEAT_MS = 5000, REPEAT_WITHOUT_FAULTS_MS = 10000, FORGET_MS = 30000 };

const struct check_record *standby_record(const struct standby *s)
{
    return s != NULL ? s->config.record : NULL;
}

void standby_on_state_change(struct standby *s, const struct command *cmd)
{
    if (s == NULL || s->closing)
        return;
    probes_note_join(s);
    queue_kill_obsolete_checks(s);
    if (cmd != NULL)
        guest_sync_on_command(s, cmd);
}

void standby_flush(struct standby *s)
{
    if (s == NULL)
        return;
    survey_queue_run(s->describing);
    comparer_flush(s);
}

void standby_set_inspector(struct standby *s, void (*inspect)(struct check_job *job, void *data),
                           void *data)
{
    if (s == NULL)
        return;
    s->inspect = inspect;
    s->inspector = data;
}

/* ---------------------------------------------------- the exchange of results */

static void notify_other_nodes(struct standby *s, uint64_t now_ms)
{
    const struct cluster *c = replica_cluster(s->config.replica);
    struct message m;
    bool has_faults = check_record_write(s->config.record, message_begin(&m));

    s->send_at_ms = now_ms + (has_faults ? REPEAT_MS : REPEAT_WITHOUT_FAULTS_MS);
    for (const struct node *n = NULL; (n = cluster_next_node(c, n)) != NULL;) {
        struct rpc_conn *conn = n->id != s->config.self ? peers_get(s->config.peers, n->id) : NULL;

        if (conn != NULL)
            rpc_notify(conn, "peer.lacks", message_bytes(&m));
        else if (n->id != s->config.self && n->state != NODE_DOWN) /* A connection is coming. */
            s->send_at_ms = now_ms + 1;
    }
    message_release(&m);
}

static void exchange_results(struct standby *s)
{
    uint64_t now_ms = uv_now(s->config.loop), incarnations = 0;
    const struct cluster *c = replica_cluster(s->config.replica);

    for (const struct node *n = NULL; (n = cluster_next_node(c, n)) != NULL;)
        incarnations += n->incarnation;
    if (check_record_publish(s->config.record) || now_ms >= s->send_at_ms ||
        incarnations != s->incarnations)
        notify_other_nodes(s, now_ms);
    s->incarnations = incarnations;
    for (struct received *h = s->received; h < s->received + NODES_MAX; h++) {
        if (h->node == 0 || now_ms < h->at_ms + FORGET_MS)
            continue;
        check_record_read(s->config.record, h->node, NULL);
        *h = (struct received){0};
    }
}

/* Get the entry for the results of node `id`; failing that a free entry, or the oldest. */
static struct received *find_peer_entry(struct standby *s, uint32_t id)
{
    struct received *oldest = s->received;

    for (struct received *h = s->received; h < s->received + NODES_MAX; h++) {
        if (h->node == id)
            return h;
        oldest = h->at_ms < oldest->at_ms ? h : oldest;
    }
    return oldest;
}

void standby_on_peer_results(struct standby *s, uint32_t id, const struct value *params)
{
    if (s == NULL || id == 0 || id == s->config.self)
        return;
    struct received *h = find_peer_entry(s, id);

    if (h->node != id)
        check_record_read(s->config.record, h->node, NULL);
    check_record_read(s->config.record, id, params);
    *h = (struct received){.node = id, .at_ms = uv_now(s->config.loop)};
}

/* ---------------------------------------------------------- checks on request */

void standby_recheck_if_result_differs(struct standby *s, uint64_t resource, bool lacks)
{
    for (enum check_id check = CHECK_PREREQUISITES; check <= CHECK_CONFIGURATION; check++) {
        struct check_job *job = queue_find(s, check, resource);

        if (job != NULL &&
            (lacks ? check == CHECK_PREREQUISITES && !job->has_fault : job->has_fault))
            job->due_ms = 0;
    }
}

/* -------------------------------------------------------- opening and closing */

static void on_tick(uv_timer_t *timer)
{
    struct standby *s = timer->data;

    housekeeping_schedule(timer, on_tick, TICK_MS);
    if (cluster_node(replica_cluster(s->config.replica), s->config.self) == NULL)
        return;
    standby_on_state_change(s, NULL); /* The node may have lost its lease. */
    queue_tick(s);
    probes_tick(s);
    standby_flush(s);
    exchange_results(s);
}

struct standby *standby_open(const struct standby_config *config)
{
    struct standby *s = xcalloc(1, sizeof *s);

    s->config = *config;
    s->root_directory = identify_root_directory();
    s->unmanaged.follows_boot = machine_has_just_booted();
    s->describing = survey_queue_new(&s->config, &description_plan);
    s->comparing = survey_queue_new(&s->config, &comparison_plan);
    uv_timer_init(config->loop, &s->timer);
    s->timer.data = s;
    housekeeping_schedule(&s->timer, on_tick, TICK_MS);
    return s;
}

void standby_close(struct standby *s)
{
    s->closing = true;
    uv_close((uv_handle_t *)&s->timer, NULL);
    check_process_kill_all(s);
    survey_queue_close(s->describing);
    survey_queue_close(s->comparing);
    describer_end_calls(s);
    probes_advance_requests(s);
}

void standby_free(struct standby *s)
{
    queue_free(s);
    survey_queue_free(s->describing);
    survey_queue_free(s->comparing);
    check_results_release(&s->unmanaged.in_pass);
    free(s);
}
