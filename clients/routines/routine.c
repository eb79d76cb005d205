#include "clients/routines/routine.h"

#include <stdarg.h>
#include <stdio.h>

#include "base/clock.h"
#include "base/error.h"
#include "clients/common/outcome.h"

const char *routine_outcome_name(const struct routine *r, const struct setback *failure)
{
    if (r->halt.reason != NULL)
        return r->halt.reason;
    return failure->reason != NULL ? "failed" : "done";
}

void routine_print(struct routine *r, const char *format, ...)
{
    char line[ROUTINE_LINE_BYTES];
    va_list args;

    va_start(args, format);
    vsnprintf(line, sizeof line, format, args);
    va_end(args);
    r->program->say(r, line);
}

bool routine_sleep(struct routine *r, unsigned ms)
{
    if (r->halt.reason != NULL)
        return false;
    if (!r->program->sleep(r, ms))
        r->halt = (struct setback){"interrupted", "the command was interrupted", ERROR_CANCELLED};
    else if (r->deadline_ms != 0 && clock_boot_ms() >= r->deadline_ms)
        r->halt = (struct setback){"timeout", "the command timed out", ERROR_TIMEOUT};
    return r->halt.reason == NULL;
}

const char *routine_failure_text(struct routine *r, const struct setback *s, const char *standing)
{
    size_t len = strlen(s->text);

    return arena_printf(r->arena, "%s%s %s", s->text, len > 0 && s->text[len - 1] == '.' ? "" : ".",
                        standing);
}

static struct setback copy_step_failure(struct routine *r, const char *reason, const char *text,
                                        uint32_t code)
{
    struct arena *a = r->arena;

    return (struct setback){arena_printf(a, "%s", reason), arena_printf(a, "%s", text), code};
}

const struct value *routine_call(struct routine *r, struct call *call, struct arena *a,
                                 struct setback *refusal)
{
    const struct call_outcome *o = &call->outcome;

    if (r->halt.reason != NULL && strcmp(r->halt.reason, "unreachable") == 0) {
        call_release(call);
        return NULL;
    }
    const struct value *answer = r->program->call(r, call, a);
    if (answer != NULL)
        return answer;
    const char *detail = strip_error_code_text(o->code, o->message);
    const char *text =
        o->code == ERROR_CLUSTER_RESOURCE_LOCKED_STATUS && strcmp(detail, o->reason.subject) != 0
            ? detail
            : arena_printf(a, "%s%s%s", error_text(o->code), detail[0] != '\0' ? ": " : "", detail);

    if (!o->from_node || o->code == ERROR_TIMEOUT || error_code_is_transient(o->code))
        r->halt = copy_step_failure(
            r, o->code == ERROR_TIMEOUT && r->deadline_ms != 0 ? "timeout" : "unreachable", text,
            o->code);
    else if (refusal != NULL)
        *refusal = copy_step_failure(r, o->reason.word, text, o->code);
    else if (r->halt.reason == NULL)
        r->halt = copy_step_failure(r, o->reason.word, text, o->code);
    return NULL;
}

const struct value *routine_read_group(struct routine *r, const char *name, struct arena *a)
{
    struct setback gone;
    struct call call;

    call_init(&call, "group.get", false);
    call_str(&call, "name", name);
    return routine_call(r, &call, a, &gone);
}

const struct value *routine_read(struct routine *r, const char *method, const char *name,
                                 struct arena *a)
{
    struct call call;

    call_init(&call, method, false);
    call_str(&call, "name", name);
    return routine_call(r, &call, a, NULL);
}

bool action_begin(struct routine *r, struct action *action)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    struct call call;

    if (!routine_sleep(r, 0))
        return false;
    action->setback = (struct setback){0};
    call_init(&call, action->method, true);
    call_str(&call, "name", action->name);
    call_str(&call, "node", action->node);
    call_uint(&call, "flags", action->flags);
    if (strcmp(action->method, "node.pause") == 0)
        call_true(&call, "drain");
    action->index = value_number(routine_call(r, &call, &a, &action->setback), "index");
    action->begun_ms = clock_boot_ms();
    return action->index != 0;
}

/* Fail `action` and return true if its group is queued, or may run on a lost node, for too long. */
static bool action_is_stuck(struct routine *r, struct action *action, const struct value *operation,
                            struct arena *a)
{
    if (action->group == NULL || clock_boot_ms() - action->begun_ms < ROUTINE_PATIENCE_MS)
        return false;
    if (value_is_true(operation, "queued"))
        action->setback = copy_step_failure(
            r, value_text(operation, "wait"),
            arena_printf(a, "the start is queued: %s", value_text(operation, "wait_text")),
            ERROR_IO_PENDING);
    else if (value_is_true(routine_read_group(r, action->group, a), "may_still_run"))
        action->setback = (struct setback){
            "may-still-run", "the group may still run on a node that is down", ERROR_IO_PENDING};
    return action->setback.reason != NULL;
}

/* Infer an operation's end from its group's or node's state, if the daemon has no result for it. */
static bool state_shows_action_is_over(struct routine *r, struct action *action, struct arena *a)
{
    if (action->group == NULL)
        return !field_equals(routine_read(r, "node.get", action->name, a), "drain", "in-progress");
    const struct value *group = routine_read_group(r, action->group, a);
    if (!group_is_settled(a, group) || value_get_map(group, "operation") != NULL)
        return action_is_stuck(r, action, value_get_map(group, "operation"), a);
    if (find_unstopped_resource(group) != NULL)
        action->setback = copy_step_failure(r, "stayed-online",
                                            text_failed_stop(a, find_unstopped_resource(group)),
                                            ERROR_RESOURCE_FAILED);
    else if (field_equals(group, "state", "Failed"))
        action->setback = (struct setback){"failed", "the group is Failed", ERROR_RESOURCE_FAILED};
    return true;
}

static bool action_poll_is_finished(struct routine *r, struct action *action, struct arena *a)
{
    struct setback missing;
    struct call call;

    call_init(&call, "operation.get", false);
    call_uint(&call, "id", action->index);
    call_true(&call, "ended");
    const struct value *answer = routine_call(r, &call, a, &missing);
    enum outcome_stage stage = outcome_stage(answer);

    if (stage == STAGE_MISSING || (action->group == NULL && !outcome_is_of_drain(answer)))
        return state_shows_action_is_over(r, action, a);
    if (stage != STAGE_DECIDED)
        return action_is_stuck(r, action, answer, a);
    action->is_only_unusable = field_equals(answer, "fault", "not-usable");
    if (value_number(answer, "code") != 0)
        action->setback =
            copy_step_failure(r, value_text(answer, "outcome"), value_text(answer, "message"),
                              (uint32_t)value_number(answer, "code"));
    return true;
}

void print_wait_reason(struct routine *r, struct action *action, const struct value *resource)
{
    const char *text = value_text(value_get(resource, "notice"), "text");

    if (text[0] == '\0' || strcmp(text, action->notice) == 0 ||
        !(value_is_true(resource, "awaits_check") ||
          field_equals(resource, "state", "OnlinePending")))
        return;
    action->notice = arena_printf(r->arena, "%s", text);
    routine_print(r, "waiting for %s: %s", action->name, text);
}

bool action_await(struct routine *r, struct action *action)
{
    bool over = false;

    action->setback = (struct setback){0};
    for (unsigned ms = 0; !over && routine_sleep(r, ms); ms = ROUTINE_POLL_MS) {
        [[gnu::cleanup(arena_release)]] struct arena a = {0};

        over = action_poll_is_finished(r, action, &a);
        if (!over && action->notice != NULL)
            print_wait_reason(r, action, routine_read(r, "resource.get", action->name, &a));
    }
    return r->halt.reason == NULL && action->setback.reason == NULL;
}

bool state_is_running(const char *state)
{
    return strcmp(state, "Online") == 0 || strcmp(state, "PartialOnline") == 0;
}

bool group_runs_as_before(const struct value *group, const struct value *before)
{
    const char *state = value_text(group, "state");

    return strcmp(state, "Online") == 0 || field_equals(before, "state", state);
}

bool group_was_taken_offline(const struct value *group, const struct value *before)
{
    return field_equals(before, "persistent", "Online") &&
           field_equals(group, "persistent", "Offline");
}

bool any_operation_is_running(struct routine *r, struct arena *a)
{
    VALUE_EACH (operation, routine_read(r, "operation.list", NULL, a))
        if (!value_is_true(operation, "queued"))
            return true;
    return false;
}

static bool group_is_still_recovering(const struct value *group, const struct value *before,
                                      bool same_owner)
{
    const char *state = value_text(group, "state");

    if (group == NULL || group_was_taken_offline(group, before) ||
        (strcmp(state, "Failed") == 0 && !value_is_true(group, "recovers")) ||
        (strcmp(state, "Offline") == 0 && value_text(group, "spare")[0] != '\0'))
        return false;
    return !group_runs_as_before(group, before) ||
           (same_owner && strcmp(value_text(group, "owner"), value_text(before, "owner")) != 0);
}

void routine_await_groups(struct routine *r, const struct value *before, bool same_owner)
{
    uint64_t idle_ms = 0;

    /* A group found running may stop again with its provider, so loop until all run in one pass. */
    for (uint32_t i = 0, passed = 0;
         passed < before->len && idle_ms < ROUTINE_PATIENCE_MS && r->halt.reason == NULL;) {
        [[gnu::cleanup(arena_release)]] struct arena a = {0};
        const struct value *was = &before->items[i];
        const struct value *group = routine_read_group(r, value_text(was, "name"), &a);

        if (group_is_still_recovering(group, was, same_owner)) {
            bool starts =
                field_equals(group, "state", "Pending") && !value_is_true(group, "may_still_run");

            idle_ms += starts || any_operation_is_running(r, &a) ? 0 : ROUTINE_POLL_MS;
            passed = 0;
            routine_sleep(r, ROUTINE_POLL_MS);
        } else {
            passed++;
            i = (i + 1) % before->len;
        }
    }
}
