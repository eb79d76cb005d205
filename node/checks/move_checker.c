#include "node/checks/move_checker.h"

#include <stdlib.h>
#include <utlist.h>

#include "base/log/log.h"
#include "base/memory.h"
#include "groupmgr/state/placement/move_check.h"
#include "net/housekeeping.h"
#include "net/message.h"
#include "node/checks/standby_check.h"
#include "node/peers/inquiry.h"
#include "node/peers/relay/relay.h"
#include "node/replica/replica.h"
#include "node/services/executor/guest_move.h"

enum { TICK_MS = 1000, POLL_MS = 100, DIAL_MS = 3000, REPORT_MS = 10000, LACK_BYTES_MAX = 500 };

struct move_checker {
    struct standby_config config;
    uv_timer_t timer;
    bool closing;
    struct asking *askings;
};

/* The question to the target about one resource. */
struct subject {
    uint64_t resource;
    bool keeps_memory;
    bool is_answered;
};

/* One check. It stays listed until the state no longer awaits it, so that it is made only once. */
struct asking {
    struct inquiry inquiry;
    struct move_checker *checker;
    uint64_t group, number;
    uint32_t target;
    struct subject *subjects;
    unsigned count, asked;
    char *reason; /* Why the target is unfit; NULL: nothing is known against it. */
    bool is_inquiring, is_reporting, has_failed;
    struct asking *next;
};

static const struct cluster *state_of(const struct move_checker *m)
{
    return replica_cluster(m->config.replica);
}

/* Get the group that still waits for this very check; NULL: none. */
static const struct group *find_waiting_group(const struct asking *k)
{
    const struct group *g = cluster_group(state_of(k->checker), k->group);

    return g != NULL && !k->checker->closing && group_awaited_move_check(g) == k->number &&
                   g->operation.target == k->target
               ? g
               : NULL;
}

static bool defect_prevents_move(enum result_kind kind, bool keeps_memory)
{
    return kind == RESULT_CANNOT_START || (kind == RESULT_GUEST_MEMORY && keeps_memory);
}

/* Get the periodic result of the target that would prevent the move; NULL: there is none. */
static const struct check_result *find_known_lack(const struct asking *k, uint64_t resource,
                                                  bool keeps_memory)
{
    RESULTS_EACH (defect, check_record_defects(k->checker->config.record))
        if (defect->node == k->target && defect->resource == resource &&
            defect_prevents_move(defect->kind, keeps_memory))
            return defect;
    return NULL;
}

static void record_lack(struct asking *k, const struct subject *s, const char *lack)
{
    const struct cluster *c = state_of(k->checker);
    const struct resource *r = cluster_resource(c, s->resource);

    if (k->reason == NULL && r != NULL && find_waiting_group(k) != NULL)
        k->reason = xasprintf(FORMAT_TARGET_UNFIT, r->name, cluster_node_name(c, k->target), lack);
}

/* ------------------------------------------------------------ asking the target */

static bool ask_about(struct asking *k, const struct subject *s)
{
    struct message m;
    struct sink *out = message_begin_map(&m);

    sink_kv_uint(out, "resource", s->resource);
    sink_kv_bool(out, "keeps_memory", s->keeps_memory);
    bool is_sent = inquiry_ask(&k->inquiry, k->target, "peer.move_check", message_bytes(&m),
                               MOVE_CHECK_MS_MAX);

    message_release(&m);
    return is_sent;
}

static bool poll_target(void *data)
{
    struct asking *k = data;
    uint64_t elapsed_ms = inquiry_elapsed_ms(&k->inquiry);

    if (find_waiting_group(k) == NULL || k->reason != NULL || elapsed_ms >= MOVE_CHECK_MS_MAX ||
        cluster_node(state_of(k->checker), k->target)->state == NODE_DOWN)
        return false;
    if (inquiry_is_waiting(&k->inquiry))
        return true;
    if (k->asked == k->count)
        return false;
    if (!ask_about(k, &k->subjects[k->asked]))
        return elapsed_ms < DIAL_MS;
    k->asked++;
    return true;
}

static void on_target_answer(const struct inquiry_answer *answer, void *data)
{
    struct asking *k = data;
    struct subject *s = &k->subjects[k->asked - 1]; /* One question is open at a time. */
    const char *lack;

    s->is_answered =
        answer->code == 0 && value_get_str(answer->result, "lack", LACK_BYTES_MAX, &lack);
    if (s->is_answered && defect_prevents_move(standby_answer_kind(lack), s->keeps_memory))
        record_lack(k, s, lack);
    inquiry_poll_soon(&k->inquiry);
}

/* ---------------------------------------------------------------------- reporting */

static void on_reported(uint32_t code, const struct reply *, void *data)
{
    struct asking *k = data;

    k->is_reporting = false;
    k->has_failed = code != 0;
}

static void report_result(void *data)
{
    struct asking *k = data;
    const struct standby_config *config = &k->checker->config;
    const struct group *g = find_waiting_group(k);
    bool is_whole = true;

    if (g == NULL)
        return;
    for (const struct subject *s = k->subjects; s < k->subjects + k->count; s++) {
        const struct check_result *known = find_known_lack(k, s->resource, s->keeps_memory);

        if (!s->is_answered && known != NULL)
            record_lack(k, s, known->text);
        is_whole &= s->is_answered;
    }
    if (!is_whole && k->reason == NULL)
        log_info("standby", "%s has not finished the check before the move of %s: moving unchecked",
                 cluster_node_name(state_of(k->checker), k->target), g->name);
    const struct report report = {.resource = g->resources[0]->id,
                                  .operation = k->number,
                                  .event =
                                      k->reason != NULL ? REPORT_TARGET_UNFIT : REPORT_TARGET_FITS,
                                  .code = k->target,
                                  .text = k->reason};
    const struct command cmd = {
        .kind = COMMAND_REPORT,
        .report = {.node = config->self,
                   .incarnation = cluster_node(state_of(k->checker), config->self)->incarnation,
                   .reports = {&report, 1}}};

    k->is_reporting = relay_change(config->relay, &cmd, REPORT_MS, on_reported, k);
}

static void on_inquiry_released(void *data)
{
    ((struct asking *)data)->is_inquiring = false;
}

/* ------------------------------------------------------------- following the state */

static void list_subjects(struct asking *k, const struct group *g)
{
    unsigned count;
    const struct resource **moving = move_list_resources(g, &count);

    k->subjects = xcalloc(count + 1, sizeof *k->subjects);
    for (unsigned i = 0; i < count; i++)
        if (resource_needs_move_check(moving[i]) ||
            find_known_lack(k, moving[i]->id, false) != NULL)
            k->subjects[k->count++] = (struct subject){
                .resource = moving[i]->id, .keeps_memory = guest_move_keeps_memory(moving[i], g)};
    free(moving);
}

static void begin_check_unless_begun(struct move_checker *m, const struct group *g)
{
    static const struct inquiry_plan plan = {.poll_ms = POLL_MS,
                                             .poll = poll_target,
                                             .answered = on_target_answer,
                                             .done = report_result,
                                             .release = on_inquiry_released};
    struct asking *k;

    for (k = m->askings; k != NULL; k = k->next)
        if (!k->has_failed && find_waiting_group(k) == g)
            return;
    k = xmalloc(sizeof *k);
    *k = (struct asking){.checker = m,
                         .group = g->id,
                         .number = group_awaited_move_check(g),
                         .target = g->operation.target,
                         .is_inquiring = true};
    list_subjects(k, g);
    LL_PREPEND(m->askings, k);
    inquiry_start(&k->inquiry, &plan, m->config.peers, k);
}

static void asking_free(struct asking *k)
{
    free(k->subjects);
    free(k->reason);
    free(k);
}

static void forget_finished_checks(struct move_checker *m)
{
    for (struct asking **link = &m->askings, *k; (k = *link) != NULL;) {
        if (k->is_inquiring || k->is_reporting ||
            (!k->has_failed && find_waiting_group(k) != NULL)) {
            link = &k->next;
        } else {
            *link = k->next;
            asking_free(k);
        }
    }
}

void move_checker_on_state_change(struct move_checker *m)
{
    const struct group *g;

    /* While the Raft log is replayed, the state awaits checks that were answered long ago. */
    if (m == NULL || m->closing || !replica_is_live(m->config.replica))
        return;
    forget_finished_checks(m);
    for (unsigned i = 0; (g = cluster_group_awaiting_move_check(state_of(m), i)) != NULL; i++)
        if (g->owner == m->config.self)
            begin_check_unless_begun(m, g);
}

/* No command need follow a failed report, or the installation of a snapshot. */
static void on_tick(uv_timer_t *timer)
{
    housekeeping_schedule(timer, on_tick, TICK_MS);
    move_checker_on_state_change(timer->data);
}

struct move_checker *move_checker_open(const struct standby_config *config)
{
    struct move_checker *m = xmalloc(sizeof *m);

    *m = (struct move_checker){.config = *config};
    uv_timer_init(config->loop, &m->timer);
    m->timer.data = m;
    housekeeping_schedule(&m->timer, on_tick, TICK_MS);
    return m;
}

void move_checker_close(struct move_checker *m)
{
    m->closing = true;
    uv_close((uv_handle_t *)&m->timer, NULL);
}

void move_checker_free(struct move_checker *m)
{
    for (struct asking *k = m->askings, *next; k != NULL; k = next) {
        next = k->next;
        asking_free(k);
    }
    free(m);
}
