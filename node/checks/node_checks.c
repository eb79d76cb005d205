#include "node/checks/node_checks.h"

#include <stdlib.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/memory.h"
#include "base/os/reset_mark.h"
#include "net/rpc/rpc.h"
#include "node/checks/drift.h"
#include "node/checks/prerequisites.h"
#include "node/checks/standby_state.h"
#include "node/peers/peers.h"
#include "node/replica/replica.h"

enum { PERIODS_VALID = 4 };

/* ---------------------------------------------------------------- inspections */

enum check_need inspection_need(struct check_job *job, const struct resource *)
{
    const struct standby_config *config = check_job_config(job);
    const struct node *self = cluster_node(check_job_cluster(job), config->self);
    uint64_t checked_ms = check_record_time_ms(config->record, config->self, job->check);
    uint64_t valid_ms = PERIODS_VALID * (uint64_t)check_table[job->check].period_ms;

    if (self->state == NODE_DOWN || self->leaving || !replica_is_live(config->replica) ||
        job->standby->inspect == nullptr)
        return NEED_WAIT;
    return valid_ms != 0 && checked_ms != 0 && clock_boot_ms() > checked_ms + valid_ms
               ? NEED_NOTHING
               : NEED_RUN;
}

void inspection_run(struct check_job *job, const struct resource *)
{
    job->standby->inspect(job, job->standby->inspector);
}

/* ----------------------------------------------------------------------- gaps */

static const enum result_kind gap_kinds[] = {RESULT_FAULT, RESULT_NOT_POSSIBLE, RESULT_PENDING};

/* Get the position in `gap_kinds` of the gap that one check leaves; their number: none. */
static unsigned rank_gap(const struct check_results *own, const struct node *n,
                         const struct resource *r, enum check_id check)
{
    if (own->count == 0)
        return check_is_expected(n, r, check) ? 2 : COUNT(gap_kinds);
    if (check_results_first_fault(own) != nullptr)
        return 0;
    /* Most services name no port. That limit is the rule, so only cluster.readiness shows it. */
    bool counts = own->items[0].kind == RESULT_NOT_POSSIBLE &&
                  (check != CHECK_FIREWALL || check_is_expected(n, r, check));

    return counts ? 1 : COUNT(gap_kinds);
}

struct check_result gap_find(const struct check_record *rec, const struct node *n,
                             const struct resource *r)
{
    struct check_result worst = {
        .resource = r->id, .kind = RESULT_PASSED, .rank = COUNT(gap_kinds)};

    for (enum check_id check = CHECK_PREREQUISITES; check <= CHECK_PROBE; check++) {
        unsigned rank = rank_gap(check_record_own(rec, check, r->id), n, r, check);

        if (rank < worst.rank)
            worst = (struct check_result){
                .resource = r->id, .check = check, .kind = gap_kinds[rank], .rank = rank};
    }
    return worst;
}

/* The summary waits for the end of a pass through the groups. */
enum check_need gaps_need(struct check_job *job, const struct resource *)
{
    return job->standby->queue.next_group == 0 && replica_is_live(check_job_config(job)->replica)
               ? NEED_RUN
               : NEED_WAIT;
}

void gaps_run(struct check_job *job, const struct resource *)
{
    const struct node *self = cluster_node(check_job_cluster(job), check_job_config(job)->self);
    [[gnu::cleanup(check_results_release)]] struct check_results all = {};
    struct check_result gaps[COUNT(gap_kinds)][GAPS_LISTED_MAX];
    unsigned counts[COUNT(gap_kinds)] = {}, total = 0;
    uint64_t oldest_ms = clock_boot_ms();

    for (const struct check_job *quick = job->standby->queue.jobs[CHECK_PREREQUISITES];
         quick != nullptr; quick = quick->hh.next) {
        const struct prerequisites_state *state = (const void *)quick->state;

        if (!state->is_needed || !state->is_standby || check_job_resource(quick) == nullptr)
            continue;
        const struct check_result gap =
            gap_find(check_job_config(job)->record, self, check_job_resource(quick));

        oldest_ms = quick->has_fault ? oldest_ms : MIN(oldest_ms, state->proved_ms);
        total += gap.kind != RESULT_PASSED;
        if (gap.kind != RESULT_PASSED && counts[gap.rank] < GAPS_LISTED_MAX)
            gaps[gap.rank][counts[gap.rank]++] = gap;
    }
    for (unsigned rank = 0; rank < COUNT(gap_kinds); rank++)
        for (unsigned i = 0; i < counts[rank] && all.count < GAPS_LISTED_MAX; i++)
            check_results_append(&all, &gaps[rank][i]);
    check_results_append(
        &all, &(struct check_result){.kind = oldest_ms != 0 ? RESULT_PASSED : RESULT_PENDING,
                                     .omitted = total - all.count,
                                     .checked_ms = oldest_ms});
    check_job_record(job, job->check, &all);
    check_job_finish(job);
}

/* ---------------------------------------------------------------------- clock */

static const struct node *find_first_live_node(const struct cluster *c)
{
    const struct node *first = cluster_next_node(c, nullptr);

    while (first != nullptr && first->state == NODE_DOWN)
        first = cluster_next_node(c, first);
    return first;
}

struct clock_question {
    struct check_job *job;
    uint32_t node;
    uint64_t asked_ms;
};

static void on_clock_answer(uint32_t code, const char *, const struct value *result, void *data)
{
    struct clock_question *q = data;
    struct clock_offset offset = clock_offset_read(result, q->asked_ms);
    struct check_result fault = {
        .kind = RESULT_FAULT, .resource = q->node, .value = (uint64_t)llabs(offset.ahead_ms)};

    if (code == 0 && clock_offsets_differ(offset, (struct clock_offset){}))
        check_job_record(q->job, CHECK_CLOCK, &(struct check_results){&fault, 1, 1});
    else if (code == 0)
        check_job_forget(q->job);
    check_job_finish(q->job);
    free(q);
}

void clock_run(struct check_job *job, const struct resource *)
{
    const struct node *first = find_first_live_node(check_job_cluster(job));
    bool is_first = first == nullptr || first->id == check_job_config(job)->self;
    struct rpc_conn *conn = is_first ? nullptr : peers_get(check_job_config(job)->peers, first->id);

    if (is_first)
        check_job_forget(job);
    if (conn == nullptr) {
        check_job_finish_with_period(job, 0);
        return;
    }
    struct clock_question *q = xmalloc(sizeof *q);

    *q = (struct clock_question){job, first->id, clock_boot_ms()};
    rpc_call(conn, "peer.clock", nullptr, check_table[job->check].limit_ms, on_clock_answer, q);
}

/* ------------------------------------------------------------- root directory */

/* Containers of one host share its boot, but each has a root directory of its own. */
uint64_t identify_root_directory(void)
{
    struct {
        char boot[BOOT_ID_BYTES];
        uint64_t device, inode;
    } identity = {};
    struct stat root;

    boot_id(identity.boot);
    if (strcmp(identity.boot, "unknown") == 0 || stat("/", &root) != 0)
        return 0;
    identity.device = root.st_dev;
    identity.inode = root.st_ino;
    return digest_bytes(&identity, sizeof identity);
}

void root_directory_run(struct check_job *job, const struct resource *)
{
    struct check_result one = {.value = job->standby->root_directory};

    check_job_record(job, job->check, &(struct check_results){&one, 1, 1});
    check_job_finish(job);
}
