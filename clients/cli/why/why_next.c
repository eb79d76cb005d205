#include "base/format/shell_quote.h"
#include "clients/cli/output/locks.h"
#include "clients/cli/why/why.h"

#include <string.h>

#include "clients/cli/output/output.h"
#include "clients/common/answers.h"

/* Print the resources that are starting or stopping, and their timeouts. Returns their number. */
static unsigned print_pending_resources(const struct why_run *s)
{
    unsigned count = 0;

    VALUE_EACH (r, value_get(s->group, "resources")) {
        const char *state = text_field(s->a, r, "state");
        uint64_t limit_ms = UINT32_MAX;

        if ((strcmp(state, "OnlinePending") != 0 && strcmp(state, "OfflinePending") != 0) ||
            value_is_true(r, "waits_turn") || value_number(r, "ending_at_ms") != 0)
            continue;
        count++;
        value_get_uint(value_get_map(r, "properties"), "PendingTimeout", &limit_ms);
        fprintf(s->out, "  when resource %s is no longer %s", text_field(s->a, r, "name"), state);
        if (limit_ms != UINT32_MAX)
            fprintf(s->out, "; it fails after %s without a sign of progress",
                    text_duration(s->a, limit_ms));
        fputc('\n', s->out);
    }
    return count;
}

/* Get the name of the resource whose TerminateBudget delays the failover, without "@NODE". */
static const char *get_resource_delaying_failover(const struct why_run *s)
{
    const char *name = text_field(s->a, s->group, "ending_resource");

    return value_get(s->group, "set") != NULL ? arena_strndup(s->a, name, strcspn(name, "@"))
                                              : name;
}

/* Report that a group waits until its owner, which is down, is known to be off. */
static unsigned print_fencing_wait(const struct why_run *s)
{
    const struct value *node = value_get_map(s->answer, "node");
    const char *owner = text_field(s->a, s->group, "owner"),
               *fencing = text_field(s->a, node, "fencing");
    bool waits = value_is_true(s->group, "awaits_fencing");

    if (waits)
        fprintf(s->out, "  when %s is known to be off%s\n", owner,
                strcmp(fencing, "under-way") == 0 ? ": it is being fenced" : "");
    if (waits || value_number(s->group, "ending_at_ms") != 0)
        fprintf(s->out,
                "  immediately, if you have verified that %s is powered off: `holdfast fence "
                "confirm %s`\n",
                owner, shell_operand(owner).text);
    if (!waits && value_number(s->group, "ending_at_ms") != 0)
        fprintf(s->out,
                "  to fail over sooner in future, add a fence device for %s (`holdfast fence "
                "--help`), or lower the budget: `holdfast resource set %s TerminateBudget=TIME`\n"
                "    (never below the time that the resource needs to stop; for an agent or a "
                "script, lower StopTimeout instead)\n",
                owner, shell_operand(get_resource_delaying_failover(s)).text);
    return waits;
}

static unsigned print_termination_wait(const struct why_run *s)
{
    const struct value *obstacle = value_get_map(s->group, "obstacle");

    if (obstacle != NULL)
        fprintf(s->out, "  the group proceeds when %s has terminated resource %s\n",
                text_field(s->a, s->group, "owner"), text_field(s->a, obstacle, "resource"));
    return obstacle != NULL;
}

static unsigned print_holds(const struct why_run *s)
{
    unsigned count = 0;

    VALUE_EACH (r, value_get(s->group, "resources")) {
        bool is_locked = resource_has_offline_lock(r);

        if (!is_locked && !value_is_true(r, "down_in_maintenance"))
            continue;
        fprintf(s->out, "  resource %s stays stopped until %s ended%s\n",
                text_field(s->a, r, "name"), is_locked ? "its locks have" : "the maintenance has",
                strcmp(why_desired_state(s, r), "Online") == 0 ? ", and should run then" : "");
        count++;
    }
    return count;
}

/* Returns whether to suggest `group online`. An operator who has removed the cause need not wait
 * for the next scheduled retry. Do not suggest the command if that retry would come before the
 * operator has typed it. */
static bool should_suggest_online(const struct why_run *s)
{
    enum { SOON_MS = 10000 };
    const struct value *first = value_next_item(value_get(s->group, "next"), nullptr);
    const struct value *node = value_get_map(s->answer, "node");

    return value_get_map(s->group, "operation") == NULL &&
           strcmp(text_persistent(s->a, s->group), "Online") == 0 &&
           !field_equals(s->group, "state", "Online") &&
           !field_equals(s->group, "state", "Pending") && !field_equals(node, "state", "Down") &&
           (first == nullptr || value_number(first, "at_ms") > s->now_ms + SOON_MS);
}

void why_print_next_actions(struct why_run *s)
{
    const struct value *operation = value_get_map(s->group, "operation");
    unsigned printed = 0;

    if (why_answer_lacks_quorum(s)) {
        fputs("\nWhat comes next:\n"
              "  nothing happens until quorum is restored: `holdfast cluster status --stale`\n",
              s->out);
        return;
    }
    fputs("\nWhat comes next:\n", s->out);
    const struct value *mode = cluster_management_mode(s->answer);
    if (mode != NULL) {
        fprintf(s->out, "  nothing, until you %s\n", text_field(s->a, mode, "advice"));
        printed++;
    } else if (value_get_map(s->answer, "cluster_maintenance") != NULL) {
        fputs("  recovery is suspended: checks, restarts and failovers wait for `holdfast "
              "cluster maintenance off`\n",
              s->out);
        printed++;
    }
    if (mode == NULL && count_at_cluster_start(s->group, "starts") > 0) {
        fputs(
            "  the group has stopped with the cluster, and starts with `holdfast cluster start`\n",
            s->out);
        printed++;
    }
    const char *dependent = text_field(s->a, s->group, "awaited_dependent");
    if (text_has_value(dependent)) {
        fprintf(s->out, "  the group proceeds when %s, which depends on it, has stopped\n",
                dependent);
        printed++;
    }
    const char *data = text_field(s->a, s->group, "awaited_data");
    if (text_has_value(data)) {
        fprintf(s->out, "  %s\n", data);
        printed++;
    }
    printed += print_pending_resources(s);
    VALUE_EACH (step, value_get(s->group, "next")) {
        fprintf(s->out, "  %s: %s\n", text_in(s->a, s->now_ms, value_number(step, "at_ms")),
                text_field(s->a, step, "text"));
        printed++;
    }
    printed += print_fencing_wait(s);
    printed += print_termination_wait(s);
    unsigned holds = print_holds(s);
    if (operation != NULL && value_is_true(operation, "queued")) {
        fprintf(s->out, "  the queued %s begins when this no longer applies: %s\n",
                text_field(s->a, operation, "kind"), text_field(s->a, operation, "wait_text"));
        printed++;
    }
    operation = value_get_map(s->group, "next_operation");
    if (operation != NULL) {
        const char *target = text_field(s->a, operation, "target");

        fprintf(s->out, "  then operation %s begins: %s%s%s\n", text_field(s->a, operation, "id"),
                text_field(s->a, operation, "kind"), text_has_value(target) ? " to " : "",
                text_has_value(target) ? target : "");
        printed++;
    }
    if (printed + holds == 0)
        fputs("  nothing is scheduled: the group stays as it is until a failure or a command "
              "changes it\n",
              s->out);
    if (holds == 0 && should_suggest_online(s))
        fprintf(s->out, "  to try now: `holdfast group online %s`\n",
                shell_operand(text_field(s->a, s->group, "name")).text);
}
