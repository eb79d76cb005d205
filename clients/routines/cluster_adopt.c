/* Carries out the plan of `cluster adopt`. The plan comes from the present state alone, so a repeat
 * continues an interrupted adoption. Until then the cluster stays in the mode `adopting`. */
#include "base/clock.h"
#include "base/error.h"
#include "base/format/shell_quote.h"
#include "base/text.h"
#include "clients/routines/hand_over.h"

/* Make the API call of one adoption step, and repeat it while the step's group is busy. */
static struct setback run_adoption_step(struct routine *r, const struct value *step)
{
    const char *method = value_text(step, "method");
    uint64_t end_ms = clock_boot_ms() + ROUTINE_PATIENCE_MS;
    struct setback refusal;

    do {
        [[gnu::cleanup(arena_release)]] struct arena a = {0};
        struct call call;

        refusal = (struct setback){0};
        call_init(&call, method, true);
        for (uint32_t i = 0; step->type == VALUE_MAP && i < step->len; i++)
            if (!value_is_str(&step->pairs[i].key, "method"))
                sink_value(call_value(&call, step->pairs[i].key.str), &step->pairs[i].value);
        routine_call(r, &call, &a, &refusal);
        if (refusal.code == ERROR_INVALID_STATE && any_operation_is_running(r, &a))
            end_ms = clock_boot_ms() + ROUTINE_PATIENCE_MS;
    } while (refusal.code == ERROR_INVALID_STATE && clock_boot_ms() < end_ms &&
             routine_sleep(r, ROUTINE_POLL_MS));
    if (refusal.reason != NULL)
        refusal.text = arena_printf(r->arena, "%s was refused for %s: %s", method,
                                    value_text(step, "name"), refusal.text);
    return refusal;
}

static struct setback await_online(struct routine *r, const char *name)
{
    struct setback failure = {0};
    bool is_online = false;

    for (unsigned ms = 0, idle_ms = 0; !is_online && failure.reason == NULL && routine_sleep(r, ms);
         ms = ROUTINE_POLL_MS) {
        [[gnu::cleanup(arena_release)]] struct arena a = {0};
        const char *state = value_text(routine_read(r, "resource.get", name, &a), "state");

        is_online = strcmp(state, "Online") == 0;
        idle_ms += is_online || any_operation_is_running(r, &a) ? 0 : ms;
        if (strcmp(state, "Failed") == 0 || idle_ms >= ROUTINE_PATIENCE_MS)
            failure = (struct setback){"not-adopted",
                                       arena_printf(r->arena,
                                                    "%s is %s: `holdfast why %s` shows the cause",
                                                    name, state, shell_operand(name).text),
                                       ERROR_RESOURCE_FAILED};
    }
    return failure;
}

/* Wait for the cluster's maintenance mode to end, which it does once all resources are probed. */
static struct setback await_maintenance_exit(struct routine *r)
{
    struct setback failure = {0};
    bool probes = true;

    for (unsigned ms = 0; probes && routine_sleep(r, ms); ms = ROUTINE_POLL_MS) {
        [[gnu::cleanup(arena_release)]] struct arena a = {0};
        const struct value *maintenance =
            value_get_map(routine_read(r, "cluster.get", NULL, &a), "cluster_maintenance");

        probes = value_is_true(maintenance, "probing");
        if (maintenance != NULL && !probes)
            failure = (struct setback){"in-maintenance",
                                       "recovery stays suspended: see `holdfast cluster status`",
                                       ERROR_INVALID_STATE};
    }
    return failure;
}

/* A disk that was in use already cannot be reserved, so it lacks the guard that a start gives it.
 */
static void warn_of_unguarded_disks(struct hand_over *h)
{
    struct routine *r = &h->schedule.routine;

    VALUE_EACH (step, &h->steps) {
        if (!field_equals(step, "method", "wait") || !routine_sleep(r, 0))
            continue;
        [[gnu::cleanup(arena_release)]] struct arena a = {0};
        const char *name = value_text(step, "name");
        struct value cases = tree_array_at(
            value_get_map(routine_read(r, "resource.get", name, &a), "disk_guard"), "cases");
        const struct value *on_owner = cases.len > 0 ? &cases.items[0] : NULL;

        if (field_equals(on_owner, "after_loss", "waits") ||
            field_equals(on_owner, "after_loss", "unguarded"))
            routine_print(r, "! %s: %s", name, value_text(on_owner, "text"));
    }
}

static struct setback finish_adoption(struct hand_over *h)
{
    struct routine *r = &h->schedule.routine;

    for (uint32_t i = 0; i < h->starts.len && routine_sleep(r, 0); i++) {
        struct setback refusal = run_adoption_step(r, &h->starts.items[i]);

        if (refusal.reason != NULL)
            routine_print(r, "! %s; start it when that is fixed", refusal.text);
    }
    if (h->schedule.record.len > 0 && routine_sleep(r, 0))
        stop_record_delete(r, 0);
    if (!routine_sleep(r, 0) || !hand_over_set_management_mode(h, "managed"))
        return (struct setback){0};
    return await_maintenance_exit(r);
}

struct routine_result cluster_adopt_run(struct hand_over *h)
{
    struct routine *r = &h->schedule.routine;
    struct setback failure = {0};

    for (uint32_t i = 0; i < h->steps.len && failure.reason == NULL && routine_sleep(r, 0); i++) {
        const struct value *step = &h->steps.items[i];

        failure = field_equals(step, "method", "wait") ? await_online(r, value_text(step, "name"))
                                                       : run_adoption_step(r, step);
    }
    if (failure.reason == NULL)
        failure = finish_adoption(h);
    if (failure.reason == NULL)
        warn_of_unguarded_disks(h);
    return (struct routine_result){
        .document = tree_map_of(r->arena, "outcome", tree_text(routine_outcome_name(r, &failure))),
        .success = arena_printf(r->arena,
                                "Holdfast manages the services, and has adopted %u "
                                "resource%s",
                                h->adopted, plural_s(h->adopted)),
        .failure = failure,
        .standing = "Until the adoption is finished, no service is recovered",
        .advice = "fix the cause, and repeat the command; or holdfast cluster release, to go back"};
}
