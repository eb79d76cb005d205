#include "clients/cli/why/why.h"
#include "base/format/shell_quote.h"

#include <string.h>

#include "base/text.h"
#include "clients/cli/call/call.h"
#include "clients/cli/call/properties.h"
#include "clients/cli/output/copies.h"
#include "clients/cli/output/disk_guard.h"
#include "clients/cli/output/locks.h"
#include "clients/cli/output/output.h"

static void tell_operation(const struct why_run *s)
{
    const struct value *op = value_get_map(s->group, "operation");
    const char *target = text_field(s->a, op, "target"),
               *resource = text_field(s->a, op, "resource");

    if (op == NULL)
        return;
    fprintf(s->out, "\nOperation %s, %s%s%s%s%s, %s%s: %s.\n", text_field(s->a, op, "id"),
            text_field(s->a, op, "kind"), text_has_value(resource) ? " of resource " : "",
            text_has_value(resource) ? resource : "", text_has_value(target) ? " to " : "",
            text_has_value(target) ? target : "",
            value_is_true(op, "queued") ? "queued " : "began ", text_since(s->a, op),
            text_field(s->a, op, "cause_text"));
    if (value_is_true(op, "queued"))
        fprintf(s->out, "  The operation is waiting: %s.\n", text_field(s->a, op, "wait_text"));
    if (value_is_true(op, "returning"))
        fputs("  The group failed on the target node, and is moving back.\n", s->out);
}

/* Tell of the locks of the groups that depend on `group`, since they stop with it. `seen` has the
 * names of the groups that were read already. */
static void tell_locked_dependents(const struct why_run *s, const struct value *group,
                                   struct value *seen)
{
    struct value names = tree_array_at(group, "dependents");

    for (uint32_t i = 0; i < names.len; i++) {
        const char *name = text_value(s->a, &names.items[i]);

        if (value_has_str(seen, name))
            continue;
        tree_append(s->a, seen, tree_text(name));
        const struct value *dependent = cli_read_quietly(s->cli, "group.get", name);

        if (tree_array_at(dependent, "locks").len > 0)
            fprintf(s->out, "A lock of the dependent group %s may refuse a stop: %s.\n", name,
                    describe_group_locks(s->a, dependent));
        tell_locked_dependents(s, dependent, seen);
    }
}

static void tell_status(const struct why_run *s)
{
    static const struct {
        const char *name, *text;
    } texts[] = {
        {"locked-mode",
         "A resource of the group is locked: operations on the group are refused or queued."},
        {"preempted", "The group was taken offline for a group of higher priority."},
        {"physical-resources-lacking", "No node has enough free capacity for the group."},
        {"embedded-failure", "A resource of the group reports an internal failure."},
        {"offline-due-to-antiaffinity-conflict",
         "The group is offline because anti-affinity excludes every node that could run it."},
    };
    const struct value *status = value_get_array(s->group, "status");
    const char *drained_from = text_field(s->a, s->group, "drained_from");
    const char *failovers = text_failovers(s->a, s->group);
    /* The locks of other groups come with their resources. */
    struct value locks =
        value_get(s->group, "members") != NULL ? tree_array_at(s->group, "locks") : TREE_ARRAY;
    struct value seen = TREE_ARRAY;

    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++)
        if (value_has_str(status, texts[i].name))
            fprintf(s->out, "%s\n", texts[i].text);
    for (uint32_t i = 0; i < locks.len; i++)
        fprintf(s->out, "  %s is locked %s.\n", text_field(s->a, &locks.items[i], "resource"),
                format_resource_lock(s->a, &locks.items[i]));
    if (!why_answer_lacks_quorum(s))
        tell_locked_dependents(s, s->group, &seen);
    if (value_get(s->group, "providers") != NULL)
        fprintf(s->out, "The group depends on %s.\n", format_group_dependencies(s->a, s->group));
    if (failovers != NULL)
        fprintf(
            s->out,
            "The group has had %s.\n"
            "  After you fix the cause, `holdfast group online %s` resets the failover count.\n",
            failovers, shell_operand(text_field(s->a, s->group, "name")).text);
    if (text_has_value(drained_from))
        fprintf(s->out,
                "The group left %s when that node was drained, and may go back when the node is "
                "resumed.\n",
                drained_from);
}

static void tell_unmet(const struct why_run *s)
{
    const struct value *list = value_get_array(s->group, "unmet");

    for (uint32_t i = 0; list != NULL && i < list->len; i++) {
        const struct value *one = &list->items[i], *value = value_get(one, "value");

        fprintf(s->out, "%s  %s does not meet %s: the attribute is %s\n",
                i == 0 ? "\nRequires excludes nodes:\n" : "", text_field(s->a, one, "node"),
                text_field(s->a, one, "condition"),
                value != NULL && value->type == VALUE_STR ? text_value(s->a, value) : "missing");
    }
}

static void print_tracked_check(const struct why_run *s)
{
    const char *heading = "\nIts tracked check:\n";

    VALUE_EACH (one, value_get_array(s->group, "tracked")) {
        const char *reason = value_text(one, "reason")[0] != '\0'
                                 ? arena_printf(s->a, ": %s", text_field(s->a, one, "reason"))
                                 : "";
        const char *result = !value_is_str(value_get(one, "result"), "unknown")
                                 ? text_field(s->a, one, "result")
                             : reason[0] != '\0' ? "cannot run"
                                                 : "has no result yet";

        fprintf(s->out, "%s  %s on %s%s\n", heading, result, text_field(s->a, one, "node"), reason);
        heading = "";
    }
}

/* Get why no other node takes the group: either the nodes wait for something, or none can run
 * it. */
static const char *nowhere_text(const struct why_run *s, const struct value *candidates)
{
    for (uint32_t i = 0; i < candidates->len; i++) {
        const struct value *rule = value_get(&candidates->items[i], "rule");

        if (value_is_str(rule, "owner-ending"))
            return arena_printf(s->a, "Other nodes wait for the TerminateBudget of %s on %s",
                                text_field(s->a, s->group, "ending_resource"),
                                text_field(s->a, s->group, "owner"));
        if (value_is_str(rule, "owner-not-fenced"))
            return arena_printf(s->a, "Other nodes wait until %s is known to be off",
                                text_field(s->a, s->group, "owner"));
    }
    return "No other node can take the group";
}

/* If the group's owner cannot run it, tell why no other node does. */
static void tell_nowhere(const struct why_run *s)
{
    const struct value *nowhere = value_get_map(s->group, "nowhere");
    const struct value *candidates = value_get_array(nowhere, "candidates");
    const char *stays = text_field(s->a, s->answer, "stays");

    if (candidates != NULL && candidates->len > 0) {
        fprintf(s->out, "  %s, %s:\n", nowhere_text(s, candidates),
                text_command(s->a, value_get(nowhere, "why")));
        show_candidates(s->cli, s->a, candidates, "    ");
    } else if (value_is_true(value_get(s->group, "operation"), "queued") && text_has_value(stays)) {
        fprintf(s->out, "  No other node can take the group now: %s.\n", stays);
    }
}

static void tell_place(const struct why_run *s)
{
    const struct value *placement = value_get_map(s->group, "placement");
    const struct value *candidates = value_get_array(placement, "candidates");
    const struct value *node = value_get_map(s->answer, "node");
    const struct value *former = value_get_map(s->answer, "former");
    const char *owner = text_field(s->a, s->group, "owner");

    fprintf(s->out, "\nThe group %s on %s", s->is, owner);
    why_print_cause(s, value_get(placement, "why"), "  ");
    if (former != NULL) {
        why_print_lease_expiry(s, former);
        why_print_node_problem(s, former);
    }
    if (!value_is_str(value_get(node, "state"), "Up"))
        fprintf(s->out, "  %s is %s%s.\n", owner, text_field(s->a, node, "state"),
                text_for(s->a, node));
    if (former == NULL || strcmp(text_field(s->a, former, "name"), owner) != 0)
        why_print_node_problem(s, node);
    if (candidates != NULL && candidates->len > 0) {
        fputs("  Candidate nodes at that time:\n", s->out);
        show_candidates(s->cli, s->a, candidates, "    ");
    }
    tell_nowhere(s);
    why_print_drain_blockers(s, node, text_field(s->a, s->group, "name"));
}

/* Tell about the resource that was asked for. */
static void tell_named(struct why_run *s, const char *name)
{
    const struct value *r = why_find_resource(s, name);

    fprintf(s->out, "resource %s of group %s\n", name, text_field(s->a, s->group, "name"));
    if (r != NULL)
        why_print_resource(s, r);
    fputc('\n', s->out);
}

static void tell_set(const struct why_run *s)
{
    const char *name = text_field(s->a, s->group, "name");

    fprintf(s->out, "group %s: %s%s; desired state %s\n\nCopies: %s\n", name,
            why_answer_lacks_quorum(s) ? "was " : "",
            why_colorize_state(s, text_state(s->a, s->group, "state")),
            text_persistent(s->a, s->group), format_group_set_summary(s->a, s->group));
    show_group_set_members(s->cli, s->a, s->group);
    tell_status(s);
    fprintf(s->out, "\nFor one copy: `holdfast why %s`\n",
            shell_operand(arena_printf(s->a, "%s@NODE", name)).text);
}

static void tell_membership(const struct why_run *s)
{
    const char *set = text_field(s->a, s->group, "set");
    const char *spare = text_field(s->a, s->group, "spare");

    fprintf(s->out, "\nThe group is a copy of %s, and never moves.\n", set);
    if (text_has_value(spare))
        fprintf(s->out, "  It is a spare (%s): see `holdfast why %s`.\n", spare,
                shell_operand(set).text);
}

static void tell_group(struct why_run *s)
{
    const char *state = text_state(s->a, s->group, "state"),
               *wanted = text_persistent(s->a, s->group);
    const char *resource = text_field(s->a, s->answer, "resource");

    if (text_has_value(resource))
        tell_named(s, resource);
    fprintf(s->out, "group %s: %s%s on %s%s; desired state %s\n",
            text_field(s->a, s->group, "name"), why_answer_lacks_quorum(s) ? "was " : "",
            why_colorize_state(s, text_state_with_saved(s->a, s->group, "state")),
            text_field(s->a, s->group, "owner"),
            why_answer_lacks_quorum(s) ? "" : text_for(s->a, s->group), wanted);
    if (value_get(s->group, "set") != NULL)
        tell_membership(s);
    else
        tell_place(s);
    fprintf(s->out, "\nThe group %s %s", s->is, state);
    why_print_cause(s, value_get(s->group, "why"), "  ");
    why_print_last_request(s);
    tell_status(s);
    tell_operation(s);
    tell_unmet(s);
    print_tracked_check(s);
    why_print_resources(s, resource);
    if (!why_answer_lacks_quorum(s))
        disk_guards_print(s->a, s->group, "\nDisk guards:\n", s->out);
    why_print_next_actions(s);
}

/* Split the operand, which is NAME or GROUP/RESOURCE. A group's NAME may itself contain a slash. */
static int find_subject(struct cli *cli, const char **ret_group, const char **ret_name)
{
    const char *words = cli->operand;
    int status;

    *ret_group = NULL;
    *ret_name = words;
    if (strchr(words, '/') == NULL)
        return CLI_DONE;
    status = cli_split_resource(cli, arena_printf(&cli->arena, "%s/", words), ret_group, ret_name);
    if (status != CLI_DONE || (*ret_name)[0] != '\0')
        return status != CLI_DONE ? status : cli_split_resource(cli, words, ret_group, ret_name);
    *ret_group = NULL;
    *ret_name = words;
    return CLI_DONE;
}

static void tell_modes(const struct why_run *s)
{
    struct value modes = tree_array_at(s->answer, "modes");

    for (uint32_t i = 0; i < modes.len; i++)
        fprintf(s->out, "! %s: %s\n", text_field(s->a, &modes.items[i], "text"),
                text_field(s->a, &modes.items[i], "advice"));
}

int why_print(struct cli *cli, const char *kind, const char *name)
{
    struct why_run s = {.cli = cli, .a = &cli->arena, .out = cli->io->out};
    struct call call;
    int status;

    call_init(&call, "why.get", false);
    call_str(&call, "name", name);
    call_str(&call, "kind", kind);
    if (cli_has(cli, OPTION_STALE))
        call_true(&call, "stale");
    status = cli_call(cli, &call, cli->operand, &cli->arena, &s.answer);
    if (status != CLI_DONE)
        return status;
    if (cli_has(cli, OPTION_JSON))
        return json_print_value(cli, s.answer);
    value_get_uint(s.answer, "now_ms", &s.now_ms);
    s.group = value_get_map(s.answer, "group");
    s.is = why_answer_lacks_quorum(&s) ? "was" : "is";
    print_stale_replica_warning(cli, s.a, value_get_map(s.answer, "copy"), s.out);
    tell_modes(&s);
    if (value_get(s.group, "copies") != NULL)
        tell_set(&s);
    else if (s.group != NULL)
        tell_group(&s);
    else
        why_print_node(&s);
    why_print_double_run_risk(&s, value_get_map(s.answer, "node"));
    return CLI_DONE;
}

/* Get the answer to `method` if its object is called `name`; otherwise NULL. */
static const struct value *namesake(struct cli *cli, const char *method, const char *name)
{
    const struct value *object = cli_read_quietly(cli, method, name);

    return name_equal(text_field(&cli->arena, object, "name"), name) ? object : NULL;
}

/* A node tells of a group first, then of a node. Tell of the others that have the same name. */
static int tell_namesakes(struct cli *cli, const char *name)
{
    const struct value *node = namesake(cli, "node.get", name);
    const struct value *resource = namesake(cli, "resource.get", name);
    const char *home = resource != NULL ? text_field(&cli->arena, resource, "group") : name;
    bool is_elsewhere = !name_equal(home, name);
    bool is_group = (node != NULL || is_elsewhere) && namesake(cli, "group.get", name) != NULL;
    int status = CLI_DONE;

    if (is_group && node != NULL) {
        fputs("\nA node has that name, too.\n\n", cli->io->out);
        status = why_print(cli, "node", name);
    }
    if (is_elsewhere && (is_group || node != NULL))
        fprintf(cli->io->out, "\nA resource has that name, too: `holdfast why %s`\n",
                shell_operand(arena_printf(&cli->arena, "%s/%s", home, name)).text);
    return status;
}

int run_why(struct cli *cli)
{
    const char *group, *name;
    int status = find_subject(cli, &group, &name);

    if (status == CLI_DONE)
        status = why_print(cli, group != NULL ? "resource" : NULL, name);
    if (status != CLI_DONE || group != NULL || cli_has(cli, OPTION_JSON))
        return status;
    return tell_namesakes(cli, name);
}
