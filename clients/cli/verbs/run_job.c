/* `resource run`: runs the job of a timer now, and with --wait reports the result of that run. */
#include <poll.h>
#include <stdio.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/format/shell_quote.h"
#include "base/timer_unit.h"
#include "clients/cli/call/call.h"
#include "clients/cli/output/output.h"

enum { POLL_MS = 250 };

static bool run_is_over(const struct value *resource)
{
    const struct value *job = value_get(resource, "job");

    /* Only the timer's next start records the end of a run that was killed. */
    if (field_equals(job, "request", RUN_RUNNING))
        return field_equals(resource, "state", "Failed") ||
               field_equals(resource, "state", "Offline");
    return !field_equals(job, "request", RUN_WAITING);
}

static int report_result(struct cli *cli, const char *about, const char *name,
                         const struct value *job)
{
    struct arena *a = &cli->arena;

    if (field_equals(job, "request", RUN_SUCCEEDED) && cli_has(cli, OPTION_JSON))
        return json_print_value(cli,
                                tree_merge(a, job, TREE_OF(TREE_PAIR("name", tree_text(name)))));
    if (field_equals(job, "request", RUN_SUCCEEDED)) {
        fprintf(cli->io->out, "%s: the run has succeeded\n",
                sanitize_for_terminal(a, about, strlen(about)));
        return CLI_DONE;
    }
    if (field_equals(job, "request", RUN_FAILED))
        cli_report(cli, about, ERROR_RESOURCE_FAILED, text_field(a, job, "failure"),
                   arena_printf(a, "`holdfast resource logs %s` shows its output",
                                shell_operand(name).text));
    else
        cli_report(cli, about, ERROR_OPERATION_ABORTED,
                   field_equals(job, "request", RUN_RUNNING)
                       ? "the resource has stopped during the run"
                       : "the resource has stopped before the run began",
                   "run the job again when the resource is Online");
    return CLI_FAILED;
}

/* The wait outlasts a lost node or quorum, because the run's result is replicated. */
static int wait_for_result(struct cli *cli, const char *name)
{
    const char *about = arena_printf(&cli->arena, "resource %s", name);
    uint64_t begun_ms = clock_boot_ms();

    for (bool is_quiet = true;; poll(NULL, 0, POLL_MS)) {
        const struct value *resource;
        [[gnu::cleanup(arena_release)]] struct arena a = {0};
        struct call call;
        bool was_quiet = cli->quiet;

        call_init(&call, "resource.get", false);
        call_str(&call, "name", name);
        cli->quiet = is_quiet;
        int status = cli_call(cli, &call, about, &a, &resource);
        cli->quiet = was_quiet;
        bool is_over = status == CLI_DONE ? run_is_over(resource) : !is_quiet;

        if (is_over && status == CLI_DONE)
            status = report_result(cli, about, name, value_get(resource, "job"));
        if (is_over)
            return status;
        is_quiet = status != CLI_FAILED; /* Repeat a refused call, to report the refusal. */
        if (cli_has(cli, OPTION_TIMEOUT) && clock_boot_ms() - begun_ms >= cli->timeout_ms) {
            cli_report(cli, about, ERROR_TIMEOUT, "the run is not over yet, and was not cancelled",
                       "`holdfast resource show` will show its result");
            return CLI_TIMED_OUT;
        }
    }
}

int run_resource_run(struct cli *cli)
{
    struct call call = {.method = "resource.run", .changing = true};
    struct change change = {.kind = "resource",
                            .name = cli->operand,
                            .doing = "a run is requested",
                            .done = "a run is requested",
                            .quiet = cli_has(cli, OPTION_WAIT)};
    int status = cli_check_resource(cli, cli->operand, &change.name);

    call_str(&call, "name", change.name);
    status = cli_change(cli, &call, status, &change);
    return status == CLI_DONE && change.quiet ? wait_for_result(cli, change.name) : status;
}
