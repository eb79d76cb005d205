#include "base/format/shell_quote.h"
#include "clients/cli/call/quotes.h"
#include "clients/cli/output/locks.h"
#include "clients/cli/why/why.h"

#include <string.h>

#include "base/text.h"
#include "clients/cli/call/call.h"
#include "clients/cli/call/move_blockers.h"
#include "clients/cli/call/properties.h"
#include "clients/cli/output/output.h"

const char *why_desired_state(const struct why_run *s, const struct value *resource)
{
    const char *own = text_persistent(s->a, resource);

    if (text_has_value(text_field(s->a, resource, "unused")))
        return "Offline";
    return strcmp(own, "inherited") == 0 ? text_persistent(s->a, s->group) : own;
}

/* Get a driver's message with its quotes of the service, if this user may read those. */
static const char *with_quotes(const struct why_run *s, const char *message)
{
    return why_answer_lacks_quorum(s) ? message : cli_restore_quotes(s->cli, s->a, message);
}

/* Returns whether the resource failed within the last day, even if it works again: an operator may
 * ask why it was down last night. */
static bool resource_failed_in_last_day(const struct why_run *s, const struct value *r)
{
    const uint64_t lately_ms = UINT64_C(24) * 3600 * 1000;
    uint64_t stamp_ms = value_number(value_get(r, "verdict"), "stamp_ms");

    return stamp_ms != 0 && stamp_ms + lately_ms > s->now_ms;
}

static bool has_pending_properties(const struct value *r)
{
    const struct value *pending = value_get_map(r, "pending_properties");

    return pending != NULL && pending->len > 0;
}

static bool resource_was_taken_offline(const struct why_run *s, const struct value *r)
{
    return strcmp(text_persistent(s->a, r), "Offline") == 0 &&
           strcmp(text_persistent(s->a, s->group), "Online") == 0;
}

static bool resource_needs_explanation(const struct why_run *s, const struct value *r)
{
    return strcmp(text_state(s->a, r, "state"), why_desired_state(s, r)) != 0 ||
           resource_was_taken_offline(s, r) || value_is_true(r, "locked") ||
           value_is_true(r, "maintenance") || text_has_value(text_field(s->a, r, "refused")) ||
           text_has_value(text_field(s->a, r, "type_missing_on")) ||
           value_has_str(value_get_array(r, "status"), "embedded-failure") ||
           has_pending_properties(r) || find_unstopped_resource(r) != NULL ||
           resource_stopped_itself(r) || value_get_map(r, "notice") != NULL ||
           text_has_value(text_field(s->a, r, "obstacle"));
}

/* Print "The resource failed before, on n1: disk is gone (1117 ERROR_IO_DEVICE)." */
static void print_former_failure(const struct why_run *s, const struct value *r)
{
    const char *name = text_field(s->a, r, "name");

    VALUE_EACH (f, value_get(s->answer, "failures")) {
        const char *text = text_failure(s->a, f);
        if (!name_equal(text_field(s->a, f, "resource"), name) || text[0] == '\0')
            continue;
        const char *node = text_field(s->a, f, "node"); /* An evicted node has no name. */
        fprintf(s->out,
                "    The resource failed before%s%s: %s.\n"
                "    ",
                text_has_value(node) ? ", on " : "", text_has_value(node) ? node : "",
                with_quotes(s, text));
        return;
    }
    fputs("    The resource has failed before. ", s->out);
}

static void print_recovery_action(const struct why_run *s, const struct value *r)
{
    const struct value *verdict = value_get_map(r, "verdict");
    uint64_t restarts = value_number(r, "restarts");

    if (verdict == NULL)
        return;
    if (field_equals(r, "state", "Failed"))
        fputs("    ", s->out);
    else
        print_former_failure(s, r);
    fprintf(s->out, "Recovery action: %s", text_field(s->a, verdict, "cause_text"));
    if (restarts > 0)
        fprintf(s->out, " (%llu restart%s in this period)", (unsigned long long)restarts,
                plural_s(restarts));
    fprintf(s->out, ",\n      %s.\n", text_command(s->a, verdict));
}

const struct value *why_find_resource(const struct why_run *s, const char *name)
{
    VALUE_EACH (resource, value_get(s->group, "resources"))
        if (name_equal(text_field(s->a, resource, "name"), name))
            return resource;
    return NULL;
}

/* If a dependency is not Online, print "The resource depends on a, b: a is Failed." */
static void print_offline_dependencies(const struct why_run *s, const struct value *r)
{
    const char *list = "";

    VALUE_EACH (provider, value_get(r, "providers")) {
        const char *name = text_value(s->a, provider);
        const char *state = text_field(s->a, why_find_resource(s, name), "state");
        if (strcmp(state, "Online") != 0)
            list =
                arena_printf(s->a, "%s%s%s is %s", list, list[0] == '\0' ? "" : ", ", name, state);
    }
    if (list[0] != '\0')
        fprintf(s->out, "    The resource depends on %s: %s.\n", text_needs(s->a, r), list);
}

/* Print "db: Failed for 12 s, desired state Online: disk is gone (1117 ERROR_IO_DEVICE)". */
static void print_resource_state(const struct why_run *s, const struct value *r)
{
    const char *state = text_state(s->a, r, "state"), *desired = why_desired_state(s, r);
    const char *failure = text_failure(s->a, r);

    fprintf(s->out, "  %s: ", text_field(s->a, r, "name"));
    if (value_is_true(r, "waits_turn")) {
        fprintf(s->out, "waits for its turn to %s\n",
                strcmp(state, "OnlinePending") == 0 ? "come online" : "go offline");
        return;
    }
    fprintf(s->out, "%s%s", why_colorize_state(s, text_state_with_saved(s->a, r, "state")),
            text_for(s->a, r));
    if (strcmp(state, desired) != 0)
        fprintf(s->out, ", desired state %s", desired);
    if (strcmp(state, "Failed") == 0 && failure[0] != '\0')
        fprintf(s->out, ": %s", with_quotes(s, failure));
    fputs("\n   ", s->out);
    why_print_cause(s, value_get(r, "why"), "    ");
}

/* Show the last lines that the resource wrote; nothing if this user may not read them, or the node
 * does not answer. `node` is the node to ask; NULL: where the resource runs or ran last. */
static void print_recent_output(struct why_run *s, const struct value *r, const char *node)
{
    enum { LINES_SHOWN = 5 };
    const struct value *logs;
    const char *text = "";

    if (s->no_logs || why_answer_lacks_quorum(s))
        return;
    s->cli->quiet = true;
    s->no_logs = cli_read_logs(s->cli, text_field(s->a, r, "name"), node, LINES_SHOWN, NULL, s->a,
                               &logs) != CLI_DONE;
    s->cli->quiet = false;
    if (s->no_logs || !value_get_str(logs, "text", SIZE_MAX, &text) || text[0] == '\0')
        return;
    fprintf(
        s->out, "    Recent output (holdfast resource logs %s):\n",
        shell_operand_with(text_field(s->a, r, "name"), node != NULL ? "--node" : NULL, node).text);
    for (size_t len; *text != '\0'; text += len + (text[len] == '\n')) {
        len = strcspn(text, "\n");
        fprintf(s->out, "      %s\n", sanitize_for_terminal(s->a, text, len));
    }
}

/* Get the node on which the resource has failed, if it is on another one now; else NULL. */
static const char *find_node_left_after_failure(const struct why_run *s, const struct value *r)
{
    VALUE_EACH (f, value_get(s->answer, "failures")) {
        const char *node = text_field(s->a, f, "node");

        if (name_equal(text_field(s->a, f, "resource"), text_field(s->a, r, "name")))
            return text_has_value(node) && !field_equals(r, "owner", node) ? node : NULL;
    }
    return NULL;
}

static bool resource_is_starting(const struct value *r)
{
    return field_equals(r, "state", "OnlinePending") && !value_is_true(r, "waits_turn");
}

static void print_readiness_condition(const struct why_run *s, const struct value *r)
{
    static const struct {
        const char *property, *condition;
        bool is_switch;
    } ways[] = {
        {"OneShot", "its CommandLine exits with 0", true},
        {"ReadyNotify", "it sends READY=1 by sd_notify", true},
        {"ReadyTcp", "its ReadyTcp port accepts connections", false},
        {"ReadyHttp", "its ReadyHttp answers with a status from 200 to 399", false},
        {"ReadyCommand", "its ReadyCommand exits with 0", false},
    };
    const struct value *properties = value_get_map(r, "properties");

    for (size_t i = 0; i < sizeof ways / sizeof ways[0]; i++) {
        const char *text = text_field(s->a, properties, ways[i].property);

        if (ways[i].is_switch && strcmp(text, "1") == 0)
            fprintf(s->out, "    The resource is Online once %s\n", ways[i].condition);
        else if (!ways[i].is_switch && text_has_value(text))
            fprintf(s->out, "    The resource is Online once %s: %s\n", ways[i].condition, text);
    }
}

static void warn_if_resource_may_still_run(const struct why_run *s, const struct value *r)
{
    uint64_t until_ms = value_number(r, "ending_at_ms");

    if (until_ms != 0)
        fprintf(s->out, "    The resource may still run on %s: its TerminateBudget expires %s.\n",
                text_field(s->a, s->group, "owner"), text_in(s->a, s->now_ms, until_ms));
    else if (value_is_true(r, "may_still_run"))
        fprintf(s->out, "    The resource may still run on %s, which is not known to be off.\n",
                text_field(s->a, s->group, "owner"));
}

static void print_stop_problems(const struct why_run *s, const struct value *r)
{
    const char *name = text_field(s->a, r, "name"), *failure = text_failure(s->a, r);
    const char *obstacle = text_field(s->a, r, "obstacle"), *owner = text_field(s->a, r, "owner");

    if (find_unstopped_resource(r) != NULL)
        fprintf(
            s->out,
            "    The resource could not be stopped: %s.\n"
            "    Fix the cause and try again, or terminate it: `holdfast resource offline %s`.\n",
            with_quotes(s, failure), shell_operand_with(name, "--force", NULL).text);
    if (resource_stopped_itself(r) && failure[0] != '\0')
        fprintf(s->out, "    The resource's driver reports: %s.\n", with_quotes(s, failure));
    if (resource_stopped_itself(r) && strcmp(why_desired_state(s, r), "Offline") == 0)
        fprintf(s->out, "    This is not a failure: `holdfast group online %s` starts it again.\n",
                shell_operand(text_field(s->a, s->group, "name")).text);
    if (text_has_value(obstacle))
        fprintf(s->out,
                "    The resource is being stopped on %s, and %s.\n"
                "    It cannot start anywhere until it has stopped. To fix: %s.\n",
                owner, obstacle, format_failed_stop_remedy(s->a, name, owner));
}

static void print_nodes_that_cannot_start(const struct why_run *s, const struct value *r)
{
    const char *refused = text_field(s->a, r, "refused");

    if (!text_has_value(refused))
        return;
    fprintf(s->out,
            "    The resource cannot come online on %s: its driver reported that at the last start "
            "there.\n",
            refused);
    if (value_number(s->group, "refusals_until_ms") != 0)
        fputs("    A start is still tried there if no other node is left to take the group.\n",
              s->out);
    fprintf(s->out, "    To fix: %s.\n",
            format_failed_start_remedy(s->a, text_field(s->a, s->group, "name"),
                                       text_field(s->a, r, "name"), refused));
}

static void print_locks(const struct why_run *s, const struct value *r)
{
    struct value locks = tree_array_at(r, "locks");

    VALUE_EACH (lock, &locks) {
        const char *copy = text_field(s->a, lock, "resource");

        fprintf(s->out, "    The %s is locked %s.\n",
                value_get(r, "runs_on") != NULL ? arena_printf(s->a, "copy %s", copy) : "resource",
                format_resource_lock(s->a, lock));
    }
    if (resource_has_offline_lock(r))
        fprintf(s->out,
                "    Nothing starts it while it is locked. When the work is done, run `holdfast "
                "resource unlock %s`.\n",
                shell_operand(text_field(s->a, r, "name")).text);
}

void why_print_resource(struct why_run *s, const struct value *r)
{
    const char *failure = text_failure(s->a, r);

    print_resource_state(s, r);
    print_stop_problems(s, r);
    if (resource_was_taken_offline(s, r) && !resource_stopped_itself(r))
        fprintf(s->out,
                "    The resource was taken offline on request: `holdfast resource online %s` "
                "starts it again.\n",
                shell_operand(text_field(s->a, r, "name")).text);
    if (text_has_value(text_field(s->a, r, "unused")))
        fprintf(s->out, "    This alternative is %s. This is not a failure.\n",
                text_field(s->a, r, "unused"));
    if (text_has_value(text_field(s->a, r, "role_text")))
        fprintf(s->out, "    Role: %s.\n", text_field(s->a, r, "role_text"));
    warn_if_resource_may_still_run(s, r);
    print_recovery_action(s, r);
    if (resource_is_starting(r))
        print_readiness_condition(s, r);
    if (resource_is_starting(r) || field_equals(r, "state", "Failed") ||
        text_has_value(text_field(s->a, r, "obstacle")))
        print_recent_output(s, r, NULL);
    else if (find_node_left_after_failure(s, r) != NULL)
        print_recent_output(s, r, find_node_left_after_failure(s, r));
    if (strcmp(why_desired_state(s, r), "Online") == 0 && !field_equals(r, "state", "Online"))
        print_offline_dependencies(s, r);
    if (value_get_map(r, "notice") != NULL)
        fprintf(s->out, "    The resource's driver reports: %s.\n",
                with_quotes(s, format_resource_notice(s->a, r)));
    properties_print_pending(s->cli, s->a, "    ", r);
    print_locks(s, r);
    if (value_is_true(r, "down_in_maintenance"))
        fprintf(s->out,
                "    The resource is down in maintenance, and stays stopped until the mode ends.\n"
                "    To start it sooner, run `holdfast resource %s %s`.\n",
                field_equals(r, "state", "Online") ? "restart" : "online",
                shell_operand(text_field(s->a, r, "name")).text);
    else if (value_is_true(r, "maintenance"))
        fputs("    The resource is in maintenance mode: failures are recorded, but trigger no "
              "recovery.\n",
              s->out);
    if (value_has_str(value_get_array(r, "status"), "embedded-failure"))
        fprintf(s->out, "    The resource reports an internal failure%s%s.\n",
                failure[0] == '\0' ? "" : ": ", with_quotes(s, failure));
    print_nodes_that_cannot_start(s, r);
    if (text_has_value(text_field(s->a, r, "type_missing_on")))
        fprintf(s->out,
                "    The resource cannot start on %s: its type %s is not installed there.\n",
                text_field(s->a, r, "type_missing_on"), text_field(s->a, r, "type"));
}

/* Describe the resources that are in an unusual state now. If `past`, describe instead those that
 * are back to normal but failed within the last day. Leave out the resource named `but`. Returns
 * the number of resources described. */
static unsigned print_resource_section(struct why_run *s, const char *but, bool past)
{
    unsigned printed = 0;

    VALUE_EACH (r, value_get(s->group, "resources")) {
        bool now = resource_needs_explanation(s, r);
        if (name_equal(text_field(s->a, r, "name"), but) ||
            (past ? now || !resource_failed_in_last_day(s, r) : !now))
            continue;
        if (printed++ == 0)
            fputs(past ? "\nResources that failed in the last day, and have recovered:\n"
                       : "\nResources that may need attention:\n",
                  s->out);
        why_print_resource(s, r);
    }
    return printed;
}

void why_print_resources(struct why_run *s, const char *but)
{
    uint32_t count = tree_array_at(s->group, "resources").len;
    unsigned printed = print_resource_section(s, but, false);

    printed += print_resource_section(s, but, true);
    if (printed > 0 || text_has_value(but))
        return;
    if (count == 0)
        fputs("\nThe group has no resources.\n", s->out);
    else
        fprintf(s->out, "\nThe group's %s %s in the desired state.\n",
                count == 1 ? "resource" : arena_printf(s->a, "%u resources", count),
                count == 1                   ? s->is
                : why_answer_lacks_quorum(s) ? "were"
                                             : "are");
}
