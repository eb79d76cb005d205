#include "node/checks/prerequisites.h"

#include <stdio.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/format/scan.h"
#include "groupmgr/state/cluster_stop.h"
#include "net/message.h"
#include "net/rpc/rpc.h"
#include "node/checks/files/comparer.h"
#include "node/checks/ports.h"
#include "node/checks/standby_state.h"
#include "node/checks/verdict_report.h"
#include "node/peers/peers.h"
#include "node/services/disk_settings.h"
#include "node/services/executor/guest_move.h"
#include "resources/driver/standby_question.h"

enum {
    /* The periods that replace those of the row. */
    FAILED_MS = 1000,      /* A prerequisite is missing, and a start has failed. */
    GUEST_MS = 15000,      /* Only the running guest does not fit. */
    COMPARED_MS = 45000,   /* All files of the resource are compared as well. */
    SILENT_CHECKS_MAX = 3, /* In a row, before a check without an answer counts as failed. */
    EXCUSED_MS = 600000,
};

static bool is_running_here(const struct check_job *job, const struct resource *r)
{
    return resource_is_active_on_node(r, check_job_config(job)->self);
}

/* A set has no standby, so an Online copy is checked for its next restart. The checks of these
 * types read only files and settings, so the running service does not disturb them. */
static bool run_prevents_check(uint32_t self, const struct resource *r)
{
    if (!resource_is_active_on_node(r, self) || r->original == nullptr ||
        r->state != RESOURCE_ONLINE)
        return resource_is_active_on_node(r, self);
    const struct type *t = type_find(r->type);

    return t != type_find("systemd") && t != type_find("process") && t != type_find("script");
}

static bool node_may_have_to_start(uint32_t self, const struct resource *r)
{
    return resource_is_desired(r) && standby_check_applies(r) &&
           !(r->state == RESOURCE_ONLINE && run_prevents_check(self, r));
}

/* Get the resource of a check that has ended; null if its answer no longer counts. */
static const struct resource *find_checked_resource(const struct check_job *job)
{
    const struct resource *r = check_job_resource(job);

    return r != nullptr && !run_prevents_check(check_job_config(job)->self, r) ? r : nullptr;
}

/* -------------------------------------------------------------- prerequisites */

static struct prerequisites_state *state_of(struct check_job *job)
{
    return (void *)job->state;
}

static bool has_guest_fault(const struct check_job *job)
{
    const struct check_results *own =
        check_record_own(check_job_config(job)->record, job->check, job->resource);

    return own->count > 0 && own->items[0].kind == RESULT_GUEST_MEMORY;
}

bool prerequisites_cover(const struct node *self, const struct resource *r)
{
    return node_may_have_to_start(self->id, r) || disk_protection_depends_on_node(r);
}

static void record_disk_prediction(struct check_job *job, const struct disk_report *disk)
{
    struct check_result one = {
        .text = disk->why, .prediction = {state_of(job)->disk.fencing, disk->guard, disk->flags}};

    check_job_record(job, CHECK_DISK_GUARD, &(struct check_results){&one, 1, 1});
}

/* A disk is followed also while it is offline or runs here, so that its protection is known. */
static void follow_disk(struct check_job *job, const struct resource *r)
{
    struct prerequisites_state *state = state_of(job);

    if (is_running_here(job, r) || resource_must_reserve_disk(r) != state->disk.must_reserve)
        job->due_ms = 0;
    if (r->state != RESOURCE_ONLINE || !is_running_here(job, r) ||
        r->disk.guard == DISK_GUARD_UNKNOWN)
        return;
    state->disk.fencing = r->disk.fencing;
    record_disk_prediction(job,
                           &(struct disk_report){r->disk.guard, r->disk.flags, r->disk.reason});
}

enum check_need prerequisites_need(struct check_job *job, const struct resource *r)
{
    struct prerequisites_state *state = state_of(job);
    uint32_t self = check_job_config(job)->self;
    bool is_needed = node_may_have_to_start(self, r);

    job->is_urgent = r->state == RESOURCE_FAILED || start_was_refused_on(r, self);
    bool has_new_failure = job->is_urgent && state->failure != r->operation;
    bool start_may_disprove =
        job->has_fault && r->original != nullptr && state->is_standby && is_running_here(job, r);
    bool has_new_settings = state->settings != r->group->changed_index;

    /* Each boot may give a guest another CPU or machine type. */
    check_job_follow(job, guest_move_keeps_memory(r, nullptr) ? r->operation : 0);
    if (has_new_failure || start_may_disprove || has_new_settings ||
        is_needed != state->is_needed ||
        (!state->has_blocked_start && must_block_manual_unit_start(r, self)))
        job->due_ms = 0;
    if (state->is_needed && !is_needed)
        check_job_record(job, job->check, nullptr);
    if (resource_has_disk(r))
        follow_disk(job, r);
    state->failure = job->is_urgent ? r->operation : state->failure;
    state->proved_ms = has_new_settings ? 0 : state->proved_ms;
    state->early_retries = r->state == RESOURCE_ONLINE ? 0 : state->early_retries;
    state->settings = r->group->changed_index;
    state->is_needed = is_needed;
    state->is_standby = !is_running_here(job, r);
    return run_prevents_check(self, r) ? NEED_WAIT : NEED_RUN;
}

static unsigned choose_period_ms(struct check_job *job, const struct resource *r)
{
    const struct check_row *row = &check_table[job->check];

    if (job->has_fault && has_guest_fault(job))
        return GUEST_MS;
    if (job->has_fault)
        return job->is_urgent ? FAILED_MS : row->fault_period_ms;
    if (state_of(job)->silent_checks > 0 ||
        (r != nullptr && start_refusal_may_be_cleared(r, check_job_config(job)->self)))
        return row->fault_period_ms;
    return comparison_is_complete(job->standby, job->resource) ? COMPARED_MS : row->period_ms;
}

/* Record a driver's `answer`, or else that another program has a port of the resource. */
static void record_answer(struct check_job *job, const struct resource *r, const char *answer)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {};
    enum result_kind kind = standby_answer_kind(answer);
    struct port_conflict port = {};
    bool had_fault = job->has_fault;

    state_of(job)->proved_ms = clock_boot_ms();
    if (!state_of(job)->is_needed)
        return;
    if (kind != RESULT_CANNOT_START && !is_running_here(job, r))
        port = find_port_conflict(check_job_cluster(job), check_job_config(job)->self, r,
                                  type_find(r->type));
    if (port.property != nullptr && !port.may_be_meant)
        check_job_note(job, RESULT_CANNOT_START,
                       arena_printf(&a, "another program uses port %u, which %s names",
                                    (unsigned)port.number, port.property));
    else
        check_job_note(job, kind, result_is_fault(kind) ? answer : "");
    if (!had_fault && !job->has_fault)
        verdict_report_pass(job->standby, r);
}

static void on_prerequisites_checked(const struct standby_answer *said, void *data)
{
    struct check_job *job = data;
    const char *answer = said->lack;
    struct prerequisites_state *state = state_of(job);
    const struct resource *r = find_checked_resource(job);

    if (r != nullptr && answer == nullptr) {
        if (++state->silent_checks >= SILENT_CHECKS_MAX && state->is_needed)
            check_job_note(job, RESULT_CANNOT_START, "the program that checks it fails or hangs");
    } else if (r != nullptr) {
        /* Without the owner's answer, a known difference of the running guest stays. */
        bool keeps_result = answer[0] == '\0' && said->has_missed_guest && has_guest_fault(job) &&
                            r->state == RESOURCE_ONLINE;

        state->silent_checks = 0;
        if (state->disk.fencing != DISK_FENCING_NONE)
            record_disk_prediction(job, &said->disk);
        if (!keeps_result)
            record_answer(job, r, answer);
    }
    check_job_finish_with_period(job, choose_period_ms(job, r));
}

void prerequisites_run(struct check_job *job, const struct resource *r)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {};
    const char *lack = find_missing_type_or_setting(check_job_config(job), r, &a);

    state_of(job)->has_blocked_start |=
        must_block_manual_unit_start(r, check_job_config(job)->self);
    state_of(job)->disk = disk_settings_for_next_start(r);
    if (lack == nullptr && standby_check_has_program(r)) {
        check_job_start_program(job, r, STANDBY_REGULAR, on_prerequisites_checked);
        return;
    }
    record_answer(job, r, lack != nullptr ? lack : "");
    check_job_finish_with_period(job, choose_period_ms(job, r));
}

/* -------------------------------------------------------------- configuration */

/* The check of a disk would test the owner's reservation. */
bool configuration_covers(const struct node *, const struct resource *r)
{
    return resource_is_desired(r) && standby_check_applies(r) && !resource_has_disk(r) &&
           standby_check_has_program(r);
}

/* The check may run the service's own tests, so it is made only while the resource runs well on
 * another node, or as a copy. */
enum check_need configuration_need(struct check_job *job, const struct resource *r)
{
    const struct check_job *quick = queue_find(job->standby, CHECK_PREREQUISITES, r->id);
    bool has_new_settings = job->has_fault && check_job_follow(job, r->group->changed_index);

    /* A fault goes if a start has disproved it, the quick check has one, or no check could tell. */
    if (!node_may_have_to_start(check_job_config(job)->self, r) || quick == nullptr ||
        quick->has_fault || (has_new_settings && r->state != RESOURCE_ONLINE))
        return job->has_fault || job->confirm_at_ms != 0 ? NEED_NOTHING : NEED_WAIT;
    return r->state == RESOURCE_ONLINE && r->group->operation.kind == OPERATION_NONE ? NEED_RUN
                                                                                     : NEED_WAIT;
}

static void note_excused_test(struct check_job *job)
{
    check_job_note(job, RESULT_NOT_POSSIBLE,
                   "the test does not pass on the owner either: " STANDBY_DETAILS);
}

static void on_owner_tested(uint32_t code, const char *, const struct value *result, void *data)
{
    struct check_job *job = data;
    struct configuration_state *state = (void *)job->state;
    const struct resource *r = find_checked_resource(job);
    [[gnu::cleanup(arena_release)]] struct arena a = {};

    if (r != nullptr && code == 0 && value_is_str(value_get(result, "outcome"), "passed")) {
        check_job_note(job, RESULT_UNFIT,
                       arena_printf(&a, "unlike on %s, %s: " STANDBY_DETAILS,
                                    cluster_node_name(check_job_cluster(job), r->group->owner),
                                    state->failure));
    } else if (r != nullptr && code == 0) {
        state->excused_run_ms = r->since_ms;
        state->excused_until_ms = clock_boot_ms() + EXCUSED_MS;
        note_excused_test(job);
    }
    check_job_finish(job);
}

/* A test may fail for what only a start provides, so it counts only if it passes on the owner. */
static void judge_failed_test(struct check_job *job, const struct resource *r, const char *failure)
{
    struct configuration_state *state = (void *)job->state;
    bool is_excused = is_running_here(job, r) || (state->excused_run_ms == r->since_ms &&
                                                  clock_boot_ms() < state->excused_until_ms);
    struct rpc_conn *conn =
        is_excused ? nullptr : peers_get(check_job_config(job)->peers, r->group->owner);
    struct message params;

    if (is_excused)
        note_excused_test(job);
    if (conn == nullptr) {
        check_job_finish(job);
        return;
    }
    snprintf(state->failure, sizeof state->failure, "%s", failure);
    check_job_forget_program(job);
    sink_kv_uint(message_begin_map(&params), "resource", r->id);
    message_call(conn, "peer.config_test", &params, check_table[job->check].limit_ms,
                 on_owner_tested, job);
}

/* Record the fault in a driver's `answer`. Nobody has asked, so its doubts do not count. Returns
 * false if there is none. */
static bool record_deep_fault(struct check_job *job, const char *answer)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {};

    if (scan_text(&answer, STANDBY_UNWATCHED))
        check_job_note(job, RESULT_CANNOT_START,
                       arena_printf(&a, "CheckCommand cannot run: %s", answer));
    else if (scan_text(&answer, STANDBY_PULLS))
        check_job_note(job, RESULT_NO_IMAGE,
                       arena_printf(&a, "a start would depend on a registry: %s", answer));
    else if (result_is_fault(standby_answer_kind(answer)))
        check_job_note(job, standby_answer_kind(answer), answer);
    else
        return false;
    return true;
}

static void on_configuration_checked(const struct standby_answer *said, void *data)
{
    struct check_job *job = data;
    struct check_job *quick = queue_find(job->standby, CHECK_PREREQUISITES, job->resource);
    const struct resource *r = find_checked_resource(job);
    enum config_test_outcome test = said->config_test;

    if (r == nullptr || said->lack == nullptr || record_deep_fault(job, said->lack)) {
        const struct check_result *fault = check_results_first_fault(
            check_record_own(check_job_config(job)->record, job->check, job->resource));

        if (!job->has_fault) /* The quick check may find the cause, and needs no second look. */
            queue_hurry(job->standby, CHECK_PREREQUISITES, job->resource);
        if (fault != nullptr && fault->kind == RESULT_NO_IMAGE) /* This may be meant, and last. */
            check_job_finish_with_period(job, check_table[CHECK_PREREQUISITES].period_ms);
        else
            check_job_finish(job);
        return;
    }
    if (quick != nullptr && !quick->has_fault)
        record_answer(quick, r, "");
    if (test == CONFIG_TEST_FAILED) {
        judge_failed_test(job, r, said->config_failure);
        return;
    }
    if (test == CONFIG_TEST_NONE)
        check_job_note(job, RESULT_NOT_NEEDED, "the service has no known test");
    else
        check_job_note(job, test == CONFIG_TEST_PASSED ? RESULT_PASSED : RESULT_NOT_POSSIBLE,
                       config_test_describe_gap(test));
    check_job_finish(job);
}

/* This check includes the quick one, and takes the place of its next run. */
void configuration_run(struct check_job *job, const struct resource *r)
{
    struct check_job *quick = queue_find(job->standby, CHECK_PREREQUISITES, r->id);

    if (!job->has_fault && !quick->is_running && quick->due_ms != 0)
        quick->due_ms = job->began_ms + choose_period_ms(quick, r);
    check_job_start_program(job, r, STANDBY_DEEP, on_configuration_checked);
}

bool configuration_is_obsolete(struct check_job *job)
{
    return find_checked_resource(job) == nullptr;
}
