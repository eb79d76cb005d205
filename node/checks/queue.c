#include "node/checks/queue.h"

#include <stdlib.h>
#include <sys/param.h>
#include <utlist.h>

#include "base/log/log.h"
#include "base/memory.h"
#include "node/checks/standby_state.h"
#include "node/checks/verdict_report.h"
#include "node/replica/replica.h"

enum { VISITS_PER_TICK = 2000, RUNNING_MAX = 8, ASKED_MS = 120000 };

/* Each urgency has a lane of its own, so that a busy one delays no other. */
enum lane { LANE_FAILED, LANE_SUSPECT, LANE_ROUTINE, LANE_COUNT };

const struct standby_config *check_job_config(const struct check_job *job)
{
    return &job->standby->config;
}

const struct cluster *check_job_cluster(const struct check_job *job)
{
    return replica_cluster(check_job_config(job)->replica);
}

const struct resource *check_job_resource(const struct check_job *job)
{
    return job->standby->closing ? nullptr
                                 : cluster_resource(check_job_cluster(job), job->resource);
}

static uint64_t now_ms(const struct check_job *job)
{
    return uv_now(check_job_config(job)->loop);
}

bool check_job_follow(struct check_job *job, uint64_t inputs)
{
    bool has_changed = inputs != job->inputs;

    job->inputs = inputs;
    job->due_ms = has_changed ? 0 : job->due_ms;
    return has_changed;
}

/* -------------------------------------------------------------------- results */

static bool job_makes(const struct check_job *job, enum check_id check)
{
    return check == job->check || (job->check != 0 && check_table[check].made_by == job->check);
}

static bool record_has_fault(const struct check_job *job)
{
    for (enum check_id check = job->check; check < CHECK_COUNT; check++)
        if (job_makes(job, check) &&
            check_results_first_fault(
                check_record_own(check_job_config(job)->record, check, job->resource)) != nullptr)
            return true;
    return false;
}

static void log_change(const struct resource *r, enum check_id check,
                       const struct check_result *before, const struct check_result *after)
{
    if (after != nullptr && after->kind <= RESULT_NO_IMAGE)
        log_info("standby", "takeover check: %s %s on this node: %s", r->name,
                 after->kind == RESULT_CANNOT_START ? "would fail to start" : "may not work",
                 after->text);
    else if (before != nullptr && before->kind <= RESULT_NO_IMAGE)
        log_info("standby", "takeover check: %s passes the check of its %s on this node again",
                 r->name, check_table[check].name);
}

void check_job_record(struct check_job *job, enum check_id check, const struct check_results *found)
{
    struct check_record *rec = check_job_config(job)->record;
    const struct resource *r = check_job_resource(job);
    enum start_verdict verdict = r != nullptr ? check_record_verdict(rec, r->id) : VERDICT_FIT;
    [[gnu::cleanup(check_results_release)]] struct check_results last = {};

    check_results_add_all(&last, check_record_own(rec, check, job->resource));
    job->has_recorded = true;
    job->is_in_doubt |= check_record_put(rec, check, job->resource, found, job->is_second_look);
    const struct check_results *own = check_record_own(rec, check, job->resource);
    const struct check_result *before = check_results_first_fault(&last),
                              *after = check_results_first_fault(own);

    if ((before == nullptr && after == nullptr) || check_results_equal(&last, own))
        return;
    job->has_fault = record_has_fault(job);
    job->changed_ms = now_ms(job);
    if (r == nullptr)
        return;
    if (found != nullptr)
        log_change(r, check, before, after);
    /* A defect seldom comes alone, and a repair may have cured what another check has found. */
    for (enum check_id other = CHECK_PREREQUISITES; other < CHECK_COUNT; other++) {
        struct check_job *sibling = queue_find(job->standby, other, r->id);

        if (sibling != nullptr && sibling != job && found != nullptr &&
            (sibling->has_fault || job->check == CHECK_FILES))
            sibling->due_ms = 0;
    }
    if (check_record_verdict(rec, r->id) != verdict)
        verdict_report(job->standby, r, verdict, check_record_verdict(rec, r->id),
                       found != nullptr);
}

void check_job_note(struct check_job *job, enum result_kind kind, const char *text)
{
    struct check_result one = {.kind = kind, .text = text};

    check_job_record(job, job->check, &(struct check_results){&one, 1, 1});
}

void check_job_forget(struct check_job *job)
{
    for (enum check_id check = job->check; check < CHECK_COUNT; check++)
        if (job_makes(job, check))
            check_job_record(job, check, nullptr);
    job->confirm_at_ms = 0;
    job->is_in_doubt = false;
}

/* -------------------------------------------------------------------- running */

static void start_job(struct check_job *job, const struct resource *r)
{
    job->is_running = true;
    job->is_second_look = job->confirm_at_ms != 0 && now_ms(job) >= job->confirm_at_ms;
    job->is_answering = job->is_asked;
    job->is_asked = job->is_in_doubt = job->has_recorded = false;
    job->began_ms = now_ms(job);
    job->due_ms = UINT64_MAX;
    job->standby->queue.running[check_table[job->check].cost]++;
    check_table[job->check].run(job, r);
}

void check_job_run_now(struct check_job *job)
{
    job->due_ms = 0;
    if (!job->is_running)
        start_job(job, check_job_resource(job));
}

void check_job_start_program(struct check_job *job, const struct resource *r,
                             enum standby_depth depth, standby_check_done done)
{
    job->program = standby_check_start(job->standby, r, depth, done, job);
    DL_APPEND(job->standby->queue.with_program, job);
}

void check_job_forget_program(struct check_job *job)
{
    if (job->program != nullptr)
        DL_DELETE(job->standby->queue.with_program, job);
    job->program = nullptr;
}

void check_job_finish_with_period(struct check_job *job, unsigned period_ms)
{
    const struct check_row *row = &check_table[job->check];
    bool is_batched = row->scope == SCOPE_RESOURCE && row->cost == COST_BATCH;
    uint64_t next_ms = job->began_ms + period_ms - (is_batched ? job->began_ms % period_ms : 0);

    job->is_in_doubt |= !job->has_recorded && job->confirm_at_ms != 0;
    if (!job->is_in_doubt)
        job->confirm_at_ms = 0;
    else if (job->confirm_at_ms == 0 || job->is_second_look)
        job->confirm_at_ms = now_ms(job) + row->confirm_ms;
    job->due_ms = MIN(job->due_ms, job->is_in_doubt ? job->confirm_at_ms : next_ms);
    job->is_running = job->is_second_look = job->is_answering = false;
    check_job_forget_program(job);
    job->standby->queue.running[row->cost]--;
}

void check_job_finish(struct check_job *job)
{
    const struct check_row *row = &check_table[job->check];
    bool hurries = job->has_fault && row->fault_period_ms != 0;

    check_job_finish_with_period(job, hurries ? row->fault_period_ms : row->period_ms);
}

/* ----------------------------------------------------------------------- jobs */

struct check_job *queue_find(const struct standby *s, enum check_id check, uint64_t resource)
{
    struct check_job *job = nullptr;

    if (s != nullptr)
        HASH_FIND(hh, s->queue.jobs[check], &resource, sizeof resource, job);
    return job;
}

static struct check_job *find_or_add(struct standby *s, enum check_id check, uint64_t resource)
{
    const struct check_row *row = &check_table[check];
    struct check_job *job = queue_find(s, check, resource);

    if (job == nullptr) {
        job = xcalloc(1, sizeof *job + row->state_bytes);
        job->standby = s;
        job->check = check;
        job->resource = resource;
        job->due_ms = row->starts_late ? now_ms(job) + row->period_ms : 0;
        HASH_ADD(hh, s->queue.jobs[check], resource, sizeof resource, job);
    }
    job->pass = s->queue.pass;
    return job;
}

static const struct node *own_node(const struct standby *s)
{
    return cluster_node(replica_cluster(s->config.replica), s->config.self);
}

struct check_job *queue_find_or_add(struct standby *s, enum check_id check,
                                    const struct resource *r)
{
    const struct check_row *row = &check_table[check];

    if (s == nullptr || s->closing || own_node(s) == nullptr)
        return nullptr;
    if (row->scope == SCOPE_NODE)
        return find_or_add(s, check, 0);
    return r != nullptr && row->covers(own_node(s), r) &&
                   (row->is_for_all_nodes || node_may_run_resource(own_node(s), r))
               ? find_or_add(s, check, r->id)
               : nullptr;
}

void queue_hurry(struct standby *s, enum check_id check, uint64_t resource)
{
    struct check_job *job = queue_find(s, check, resource);

    if (job != nullptr)
        job->due_ms = 0;
}

static void free_unvisited_jobs(struct standby *s, enum check_id check)
{
    const struct check_row *row = &check_table[check];

    for (struct check_job *job = s->queue.jobs[check], *next; job != nullptr; job = next) {
        next = job->hh.next;
        if (job->pass == s->queue.pass || (job->is_running && !s->closing))
            continue;
        if (row->release != nullptr)
            row->release(job);
        check_job_forget(job);
        /* NOLINTNEXTLINE(clang-analyzer-*): it does not follow uthash's links. */
        HASH_DEL(s->queue.jobs[check], job);
        free(job);
    }
}

/* ---------------------------------------------------------------------- ticks */

static bool job_has_results(const struct check_job *job)
{
    return job->confirm_at_ms != 0 || job->has_fault ||
           check_record_own(check_job_config(job)->record, job->check, job->resource)->count > 0;
}

static bool job_is_due(struct check_job *job, const struct resource *r)
{
    const struct check_row *row = &check_table[job->check];
    enum check_need need = row->need != nullptr ? row->need(job, r) : NEED_RUN;

    if (need == NEED_NOTHING && job_has_results(job)) {
        check_job_forget(job);
        job->due_ms = row->starts_late ? now_ms(job) + row->period_ms : 0;
    }
    job->is_asked &= need == NEED_RUN;
    return need == NEED_RUN && !job->is_running && now_ms(job) >= job->due_ms;
}

void queue_ask(struct standby *s, enum check_id check, const struct resource *r)
{
    struct check_job *job = queue_find_or_add(s, check, r);

    if (job == nullptr)
        return;
    job->asked_until_ms = now_ms(job) + ASKED_MS;
    job->is_asked = true;
    job->due_ms = 0;
    if (job_is_due(job, r))
        start_job(job, r);
}

bool queue_has_answered(const struct standby *s, enum check_id check, uint64_t resource)
{
    const struct check_job *job = queue_find(s, check, resource);

    return job == nullptr || (!job->is_asked && !job->is_answering);
}

static enum lane lane_of(const struct check_job *job)
{
    if (job->is_urgent)
        return LANE_FAILED;
    return job->has_fault || job->confirm_at_ms != 0 ? LANE_SUSPECT : LANE_ROUTINE;
}

/* Start the batched jobs of `r` that are due. Of the others, choose those that have waited longest.
 * The later row wins a tie, since it may make the earlier one's run needless. */
static void visit_resource(struct standby *s, const struct node *self, const struct resource *r,
                           bool may_own, struct check_job *chosen[COST_COUNT][LANE_COUNT])
{
    bool could_take_over = self->state != NODE_DOWN && !self->leaving;

    for (enum check_id check = 0; check < CHECK_COUNT; check++) {
        const struct check_row *row = &check_table[check];

        if (row->covers == nullptr || !(may_own || row->is_for_all_nodes) || !row->covers(self, r))
            continue;
        struct check_job *job = find_or_add(s, check, r->id);

        if (!(could_take_over || row->is_for_all_nodes) || !job_is_due(job, r))
            continue;
        struct check_job **rival = &chosen[row->cost][lane_of(job)];

        if (row->cost == COST_BATCH)
            start_job(job, r);
        else if (*rival == nullptr || job->due_ms < (*rival)->due_ms ||
                 (job->due_ms == (*rival)->due_ms && job->resource == (*rival)->resource))
            *rival = job;
    }
}

/* Continue the pass through the groups. If the next group was deleted, start over. */
static void visit_groups(struct standby *s, const struct node *self)
{
    const struct cluster *c = replica_cluster(s->config.replica);
    const struct group *g = cluster_group(c, s->queue.next_group);
    struct check_job *chosen[COST_COUNT][LANE_COUNT] = {};

    g = g != nullptr ? g : cluster_next_group(c, nullptr);
    for (unsigned visits = 0; g != nullptr && visits < VISITS_PER_TICK;
         g = cluster_next_group(c, g)) {
        bool is_allowed = !self->witness && group_is_allowed_on(g, self);

        for (unsigned i = 0; i < g->resource_count; i++)
            visit_resource(s, self, g->resources[i],
                           is_allowed && !resource_is_unused_on(g->resources[i], self), chosen);
        visits += 1 + g->resource_count;
    }
    s->queue.next_group = g != nullptr ? g->id : 0;
    for (enum check_cost cost = COST_PROCESS; cost < COST_COUNT; cost++)
        for (enum lane lane = 0; lane < LANE_COUNT; lane++)
            if (chosen[cost][lane] != nullptr && s->queue.running[cost] < RUNNING_MAX)
                check_job_run_now(chosen[cost][lane]);
    if (g != nullptr)
        return;
    for (enum check_id check = 0; check < CHECK_COUNT; check++)
        if (check_table[check].scope == SCOPE_RESOURCE)
            free_unvisited_jobs(s, check);
    s->queue.pass++;
}

void queue_tick(struct standby *s)
{
    /* Check no resource while replaying the Raft log. That would act on an old state, and could
     * reinstall the systemd drop-ins that `cluster release` has removed. */
    if (replica_is_live(s->config.replica))
        visit_groups(s, own_node(s));
    for (enum check_id check = 0; check < CHECK_COUNT; check++) {
        if (check_table[check].scope != SCOPE_NODE || check_table[check].run == nullptr)
            continue;
        struct check_job *job = find_or_add(s, check, 0);

        if (job_is_due(job, nullptr))
            start_job(job, nullptr);
    }
}

void queue_kill_obsolete_checks(struct standby *s)
{
    for (struct check_job *job = s->queue.with_program; job != nullptr; job = job->next)
        if (check_table[job->check].is_obsolete != nullptr &&
            check_table[job->check].is_obsolete(job))
            standby_check_kill(job->program);
}

void queue_free(struct standby *s)
{
    s->queue.pass++;
    for (enum check_id check = 0; check < CHECK_COUNT; check++)
        free_unvisited_jobs(s, check);
}
