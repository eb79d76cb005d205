/* `cluster drill` and `group drill`: the prediction, the prompt, --check and the table of results.
 */
#include "clients/routines/drill.h"

#include <unistd.h>

#include "base/os/spawn.h"
#include "clients/cli/call/confirm.h"
#include "clients/cli/call/settle.h"
#include "clients/cli/output/output.h"
#include "clients/cli/output/predicted.h"
#include "clients/cli/routines/routine.h"

constexpr uint32_t CHECK_MS = 60000;

static void print_prediction(struct cli *cli, struct drill *d)
{
    static const struct column columns[] = {{.title = "GROUP"},
                                            {.title = "NOW"},
                                            {.title = "IF THE NODE WERE LOST"},
                                            {.title = "IN THE DRILL"}};
    struct arena *a = &cli->arena;
    struct table t;

    table_init(&t, a, columns, 4);
    VALUE_EACH (g, &d->before) {
        const struct value after_loss = drill_predict_placement(d, g);

        table_add(&t, text_field(a, g, "name"));
        table_add(&t, format_predicted_placement(a, g));
        table_add(&t, format_predicted_placement(a, &after_loss));
        table_add(&t, drill_describe_move(d, g));
    }
    if (d->before.len > 0)
        table_print(&t, cli);
    if (!drill_warn_of_fencing(d))
        print_predicted_fencing(a, d->loss, cli->io->out);
    VALUE_EACH (guard, value_get(d->loss, "disk_guards"))
        VALUE_EACH (entry, value_get(guard, "cases"))
            if (field_equals(entry, "mark", "warning"))
                progress_print(cli, "! %s", value_text(entry, "text"));
    drill_warn_of_quorum(d);
}

static const char *format_downtime(struct arena *a, const struct value *result, const char *key)
{
    uint64_t ms;

    return !value_get_uint(result, key, &ms) ? NULL : ms == 0 ? "none" : text_duration(a, ms);
}

static void print_results(struct cli *cli, const struct value *results)
{
    static const struct column columns[] = {{.title = "GROUP"}, {.title = "PREDICTED"},
                                            {.title = "AWAY"},  {.title = "DOWNTIME"},
                                            {.title = "NOW"},   {.title = "DOWNTIME BACK"}};
    struct arena *a = &cli->arena;
    struct table t;

    table_init(&t, a, columns, 6);
    VALUE_EACH (g, results) {
        table_add(&t, text_field(a, g, "name"));
        table_add(&t, format_predicted_placement(a, value_get(g, "predicted")));
        table_add(&t, format_predicted_placement(a, value_get(g, "away")));
        table_add(&t, format_downtime(a, g, "downtime_away_ms"));
        table_add(&t, format_predicted_placement(a, value_get(g, "now")));
        table_add(&t, format_downtime(a, g, "downtime_back_ms"));
    }
    fputc('\n', cli->io->out);
    table_print(&t, cli);
    progress_print(cli,
                   "A real loss adds the time until the node's lease expires, and any fencing.");
    if (!cli_has(cli, OPTION_CHECK_COMMAND))
        progress_print(cli, "The drill has not read any data as a client. `--check COMMAND` does.");
    VALUE_EACH (g, results)
        if (value_text(g, "text")[0] != '\0')
            progress_print(
                cli, "%c group %s%s: %s", value_is_true(g, "ok") ? ' ' : '!', value_text(g, "name"),
                field_equals(g, "reason", "stayed") ? " stayed" : "", value_text(g, "text"));
}

/* The command's output goes to standard error, so that --json stays one document. */
static const char *run_check(struct drill *d, const char *const *variables)
{
    struct routine *r = &d->routine;
    const char *argv[] = {"env",     variables[0], variables[1],     variables[2], variables[3],
                          "/bin/sh", "-c",         d->check_command, nullptr};
    struct spawn command;

    spawn_start(&command, &(struct spawn_plan){.argv = argv,
                                               .input = SPAWN_NULL,
                                               .output = STDERR_FILENO,
                                               .group = SPAWN_OWN_SESSION,
                                               .parent_death_signal = SIGKILL,
                                               .limit_ms = CHECK_MS,
                                               .give_up_ms = SPAWN_DYING_MS});
    while (!spawn_poll(&command, ROUTINE_POLL_MS) && routine_sleep(r, 0))
        continue;
    spawn_stop(&command);
    return spawn_describe_failure(&command, r->arena);
}

int run_drill(struct cli *cli)
{
    struct drill d = {.name = cli->operand,
                      .group = cli->command->operand == WORD_GROUP ? cli->operand : nullptr,
                      .target = cli->options[OPTION_TO],
                      .check_command = cli->options[OPTION_CHECK_COMMAND],
                      .run_check = run_check};
    struct routine *r = &d.routine;
    bool has_both = cli_has(cli, OPTION_TIMEOUT) && cli_has(cli, OPTION_SETTLE);
    int status = parse_settle_option(cli, has_both ? cli->timeout_ms : UINT64_MAX, &d.settle_ms);

    if (status != CLI_DONE)
        return status;
    /* Without --settle, the default time for settling comes on top of --timeout. */
    if (cli->deadline_ms != 0 && !has_both)
        cli->deadline_ms += d.settle_ms;
    routine_init(r, cli);
    if (!drill_plan(&d))
        return routine_exit_status(r);
    drill_test_fence_devices(&d);
    if (!cli_has(cli, OPTION_JSON))
        print_prediction(cli, &d);
    if (d.before.len > 0 && !cli_has(cli, OPTION_YES)) {
        status = cli_confirm(cli, "Each group that moves is interrupted twice. Begin the drill?");
        if (status != CLI_DONE)
            return status;
        if (!drill_plan(&d)) /* The cluster may have changed during the prompt. */
            return routine_exit_status(r);
    }
    routine_begin(r, cli);
    struct routine_result result = drill_run(&d);
    struct value groups = tree_array_at(&result.document, "groups");
    if (!cli_has(cli, OPTION_JSON) && groups.len > 0)
        print_results(cli, &groups);
    return report_routine_result(cli, r, result);
}
