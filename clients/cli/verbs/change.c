#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "api/calls.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/format/shell_quote.h"
#include "clients/cli/call/call.h"
#include "clients/cli/output/disk_guard.h"
#include "clients/cli/output/output.h"
#include "clients/cli/wait/wait.h"

static int say_json(struct cli *cli, const struct change *change, const struct value *answer)
{
    const struct value *name = TREE_OF(TREE_PAIR("name", tree_text(change->name)));
    const struct value *fields = tree_merge(&cli->arena, answer, name);

    return json_print_value(cli, tree_merge(&cli->arena, name, fields)); /* The name comes first. */
}

/* "group DemoGroup: going offline (operation 42)" */
static int say(struct cli *cli, const struct change *change, const struct value *answer,
               uint32_t code)
{
    struct arena *a = &cli->arena;
    const char *detail = text_field(a, answer, "detail");
    const char *done = code == 0 && change->find_done != NULL
                           ? change->find_done(cli, change, value_number(answer, "index"))
                           : change->done;
    FILE *out = cli->io->out;

    fprintf(out, "%s %s: ", change->kind,
            sanitize_for_terminal(a, change->name, strlen(change->name)));
    if (code == ERROR_IO_PENDING)
        fprintf(out, "%s (operation %s)", change->doing, text_field(a, answer, "index"));
    else if (code == ERROR_CLUSTER_GROUP_QUEUED)
        fprintf(out, "queued (operation %s)", text_field(a, answer, "index"));
    else
        fputs(sanitize_for_terminal(a, done, strlen(done)), out);
    if (code == ERROR_RESOURCE_PROPERTIES_STORED)
        fputs(", takes effect when it is next brought online", out);
    if (strcmp(detail, "-") != 0)
        fprintf(out, ": %s", detail);
    fputc('\n', out);
    if (value_get_map(answer, "disk_guard") != NULL)
        fflush(out);
    disk_guards_print(a, answer, "", cli->io->err);
    return CLI_DONE;
}

/* A `find_done` for going offline: the group or resource is not "already offline" while its lost
 * node may still run it. */
static const char *change_find_offline(struct cli *cli, const struct change *change, uint64_t)
{
    struct arena *a = &cli->arena;
    const struct value *object =
        cli_read_quietly(cli, arena_printf(a, "%s.get", change->kind), change->name);

    return value_is_true(object, "may_still_run")
               ? arena_printf(a, "desired state is offline; it may still run on %s, which is down",
                              text_owner(a, object))
               : change->done;
}

/* Get the group that the command is about; NULL: none. */
static const char *group_meant(struct cli *cli)
{
    const struct value *resource;

    if (cli->command->operand == WORD_GROUP)
        return cli->operand;
    if (cli->command->operand != WORD_RESOURCE)
        return NULL;
    resource = cli_read_quietly(cli, "resource.get", resource_plain_name(cli->operand));
    return value_text_or(resource, "group", SIZE_MAX, NULL);
}

/* Get how to cut short a stop that keeps `group` busy, to append to other advice; "": none does. */
static const char *format_forced_stop_advice(struct arena *a, const struct value *group)
{
    VALUE_EACH (r, value_get_array(group, "resources"))
        if (value_is_str(value_get(r, "state"), "OfflinePending"))
            return arena_printf(a,
                                "; or holdfast resource offline %s to terminate it now, which "
                                "loses what it has not saved",
                                shell_operand_with(text_field(a, r, "name"), "--force", NULL).text);
    return "";
}

bool explain_busy(struct cli *cli, uint32_t code)
{
    struct arena *a = &cli->arena;
    const char *name = code == ERROR_INVALID_STATE ? group_meant(cli) : NULL;
    const struct value *group = name == NULL ? NULL : cli_read_quietly(cli, "group.get", name);
    const struct value *operation = value_get_map(group, "operation");
    bool queued = value_is_true(operation, "queued");
    bool cancelled = value_is_true(operation, "cancelled");

    if (operation == NULL || queued || (cli->verb != NULL && strcmp(cli->verb, "cancel") == 0))
        return false;
    const char *advice = arena_printf(
        a,
        cancelled ? "holdfast operation wait %s"
                  : "holdfast operation wait %s; or holdfast group cancel %s to cancel it",
        text_field(a, operation, "id"), shell_operand(name).text);

    if (cli->verb != NULL && strcmp(cli->verb, "offline") == 0)
        advice = arena_printf(a, "%s%s", advice, format_forced_stop_advice(a, group));
    cli_report(cli, arena_printf(a, "group %s", name), code,
               arena_printf(a, "its %s %s, begun %s: %s", text_field(a, operation, "kind"),
                            cancelled ? "was cancelled but has not finished yet" : "is in progress",
                            text_since(a, operation), text_field(a, operation, "cause_text")),
               advice);
    return true;
}

int cli_change(struct cli *cli, struct call *call, int status, const struct change *change)
{
    const char *about = arena_printf(&cli->arena, "%s %s", change->kind, change->name);
    uint64_t begun_ms = clock_boot_ms(), operation = 0;
    const struct value *answer;
    uint32_t code = 0;

    if (status != CLI_DONE) {
        call_release(call);
        return status;
    }
    if (cli_has(cli, OPTION_EXPECT)) /* The parser has checked it. */
        call_uint(call, "expect", strtoull(cli->options[OPTION_EXPECT], NULL, 10));
    if (cli_has(cli, OPTION_RISK_TWICE))
        call_true(call, "risk_running_twice");
    /* The calls that begin an operation take this option as one of their `flags` instead. */
    if (cli_has(cli, OPTION_IGNORE_LOCKED) &&
        params_include(method_find(call->method, false)->params, "ignore_locked"))
        call_true(call, "ignore_locked");
    if (cli_has(cli, OPTION_DISCARD_STATE) && strcmp(call->method, "resource.delete") == 0)
        call_true(call, "discard_state");
    if (call->explain == NULL)
        call->explain = explain_busy;
    status = cli_call(cli, call, about, &cli->arena, &answer);
    if (status != CLI_DONE)
        return status;
    value_get_u32(answer, "code", &code);
    value_get_uint(answer, "index", &operation);
    if (call->notes != NULL)
        fputs(call->notes, cli->io->err);
    if (value_get(answer, "warning") != NULL)
        fprintf(cli->io->err, "! %s\n", text_field(&cli->arena, answer, "warning"));
    if (change->warn != NULL && code != 0 && !cli_has(cli, OPTION_JSON))
        change->warn(cli);
    if (cli_has(cli, OPTION_WAIT) && change->drains)
        return cli_wait_drain(cli, change->name, operation, begun_ms);
    if (cli_has(cli, OPTION_WAIT) && change->want != NULL)
        return cli_wait(cli, change, operation, begun_ms);
    if (change->quiet)
        return CLI_DONE;
    return cli_has(cli, OPTION_JSON) ? say_json(cli, change, answer)
                                     : say(cli, change, answer, code);
}

bool change_has_lost_race(const struct cli *cli, const struct call *call, int status)
{
    return status != CLI_DONE && call->tolerates != NULL && call->tolerates(cli->refused);
}

int change_each_provider(struct cli *cli, int (*change)(struct cli *cli, bool is_quiet))
{
    int status = CLI_DONE;

    for (unsigned i = 0; status == CLI_DONE && i < cli->provider_count; i++) {
        cli->options[OPTION_ON] = cli->providers[i];
        status = change(cli, cli_has(cli, OPTION_JSON) && i + 1 < cli->provider_count);
    }
    return status;
}

int run_plain_change(struct cli *cli)
{
    const char *noun = cli->command->noun, *verb = cli->command->verb;
    const struct method *m = method_find(arena_printf(&cli->arena, "%s.%s", noun, verb), false);
    struct change change = {
        .kind = noun, .name = cli->operand, .doing = "being changed", .done = "changed"};
    struct call call;

    assert(m != NULL);
    call_init(&call, m->name, true);
    call_str(&call, m->params[0].name, cli->operand);
    for (unsigned i = 0; i < cli->rest_count; i++) {
        assert(m->params[i + 1].type != PARAM_END);
        call_str(&call, m->params[i + 1].name, cli->rest[i]);
    }
    if (strcmp(verb, "delete") == 0) {
        change.doing = "being deleted";
        change.done = "deleted";
    } else if (strcmp(verb, "rename") == 0) {
        change.doing = "being renamed";
        change.done = arena_printf(&cli->arena, "is %s now", cli->rest[0]);
    }
    return cli_change(cli, &call, CLI_DONE, &change);
}

static int params_name(struct cli *cli, struct call *call)
{
    call_str(call, "name", cli->operand);
    return CLI_DONE;
}

static int params_properties(struct cli *cli, struct call *call)
{
    if (cli->rest_count == 0)
        return cli_usage(cli, "nothing to set: give PROP=VALUE");
    call_str(call, "name", cli->operand);
    return cli_add_properties(cli, call);
}

int params_group_change(struct cli *cli, struct call *call)
{
    if (cli->rest_count == 0 && !cli_has(cli, OPTION_PREFERRED))
        return cli_usage(cli, "nothing to set: give PROP=VALUE or --preferred");
    return params_group_set(cli, call);
}

/* --copies N is short for Copies=N. */
static int params_group_create(struct cli *cli, struct call *call)
{
    if (cli_has(cli, OPTION_COPIES)) {
        const char **rest = arena_alloc(&cli->arena, (cli->rest_count + 1) * sizeof *rest);

        for (unsigned i = 0; i < cli->rest_count; i++)
            rest[i] = cli->rest[i];
        rest[cli->rest_count++] =
            arena_printf(&cli->arena, "Copies=%s", cli->options[OPTION_COPIES]);
        cli->rest = rest;
    }
    return params_group_set(cli, call);
}

static int params_instructions(struct cli *cli, struct call *call)
{
    return cli_add_instructions(cli, call, 0);
}

/* The commands that are one call with fixed texts. */
static const struct listed_change {
    const char *method;
    int (*params)(struct cli *cli, struct call *call); /* May be NULL. */
    struct change change; /* `kind` is the noun and `name` the operand, unless they are given. */
} listed_changes[] = {
    {"cluster.set",
     params_properties,
     {.kind = "the", .name = "cluster", .doing = "being changed", .done = "changed"}},
    {"node.set", params_properties, {.doing = "being changed", .done = "changed"}},
    {"node.resume", params_node_resume, {.doing = "resumed; groups come back", .done = "resumed"}},
    {"node.evict", params_node_evict, {.doing = "being evicted", .done = "evicted"}},
    {"network.set", params_properties, {.doing = "being changed", .done = "changed"}},
    {"group.create", params_group_create, {.doing = "being created", .done = "created"}},
    {"group.set", params_group_change, {.doing = "being changed", .done = "changed"}},
    {"group.offline",
     params_group_offline,
     {.doing = "going offline",
      .done = "already offline",
      .find_done = change_find_offline,
      .want = "Offline"}},
    {"group.cancel",
     params_name,
     {.doing = "its operation is being cancelled", .done = "its operation is cancelled"}},
    {"resource.delete", NULL, {.doing = "being deleted", .done = "deleted"}},
    {"resource.fail", NULL, {.doing = "being failed", .done = "failed as asked"}},
    {"resource.online",
     params_resource_online,
     {.doing = "going online", .done = "already online", .want = "Online"}},
    {"resource.offline",
     params_resource_offline,
     {.doing = "going offline",
      .done = "already offline",
      .find_done = change_find_offline,
      .want = "Offline"}},
    {"resource.restart",
     params_instructions,
     {.doing = "restarting", .done = "restarted", .want = "Online"}},
    {"fence.delete", params_name, {.kind = "fence device", .doing = "deleted", .done = "deleted"}},
};

int run_listed_change(struct cli *cli)
{
    const char *method = arena_printf(&cli->arena, "%s.%s", cli->command->noun, cli->command->verb);
    const struct listed_change *listed = listed_changes;

    for (; strcmp(listed->method, method) != 0; listed++)
        assert(listed + 1 < listed_changes + COUNT(listed_changes));
    uint64_t end_ms = clock_boot_ms() + cli->timeout_ms;
    struct change change = listed->change;
    struct call call;
    int status;

    change.kind = change.kind != NULL ? change.kind : cli->command->noun;
    change.name = change.name != NULL ? change.name : cli->operand;
    do {
        call_init(&call, method, true);
        status = listed->params != NULL ? listed->params(cli, &call) : CLI_DONE;
        if (clock_boot_ms() >= end_ms)
            call.tolerates = NULL;
        /* The check of GROUP/NAME asks the cluster, so a wrong command line is refused before it.
         */
        if (status == CLI_DONE && cli->command->operand == WORD_RESOURCE) {
            status = cli_check_resource(cli, cli->operand, &change.name);
            call_str(&call, "name", change.name);
        }
        status = cli_change(cli, &call, status, &change);
    } while (change_has_lost_race(cli, &call, status));
    return status;
}
