/* The command line of `cluster roll`: begins, continues, shows or aborts a rolling restart. */
#include "api/roll.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/format/shell_quote.h"
#include "clients/cli/call/connect.h"
#include "clients/cli/call/settle.h"
#include "clients/cli/roll/private.h"

enum {
    ANSWER_MS = 10000, /* Timeout of one API call; most are retried at the next poll. */
    ROLL_LEVEL = 3,    /* The first functional level with a registry. */
};

static const char *const failback_names[] = {"none", "now", "policy", NULL};

static int refuse_roll(struct roll *r, const char *reason, const char *text, const char *advice)
{
    roll_set_blocker(r, (struct roll_blocker){BLOCKER_FATAL, reason, NULL, text, advice});
    return roll_report_error(r, CLI_FAILED);
}

static int parse_roll_options(struct roll *r)
{
    struct cli *cli = r->cli;
    const char *until = cli->options[OPTION_UNTIL], *failback = cli->options[OPTION_FAILBACK];

    r->step_ms = cli_has(cli, OPTION_TIMEOUT) ? cli->timeout_ms : ROLL_STEP_MS;
    cli->timeout_ms = ANSWER_MS;
    cli->deadline_ms = 0;
    if (cli_has(cli, OPTION_ABORT) && cli->rest_count > 0)
        return cli_usage(cli, "--abort takes no command");
    for (const enum option_id *id = cli->command->options; *id != OPTION_COUNT; id++)
        if (cli->rest_count == 0 && cli_has(cli, *id) && *id != OPTION_ABORT &&
            (*id != OPTION_FORCE || !cli_has(cli, OPTION_ABORT)))
            return cli_usage(cli, "--%s needs a command after `--`", option_specs[*id].name);
    if (cli->rest_count == 0)
        return CLI_DONE;
    if (until != NULL && roll_name_index(roll_until_names, until) < 0)
        return cli_usage(cli, "--until %s: must be reboot, restart or exit", until);
    if (failback != NULL && roll_name_index(failback_names, failback) < 0)
        return cli_usage(cli, "--failback %s: must be none, now or policy", failback);
    int status = parse_settle_option(cli, r->step_ms, &r->settle_ms);
    return status == CLI_DONE ? roll_check_command(cli) : status;
}

static void print_progress(struct roll *r, const char *event, const char *state)
{
    static const char *const steps[] = {[ROLL_CHOOSE] = "choosing the next node",
                                        [ROLL_DRAIN] = "draining the node",
                                        [ROLL_COMMAND] = "running the command",
                                        [ROLL_RETURN] = "waiting for the node to come back",
                                        [ROLL_RESUME] = "resuming the node"};
    const struct roll_record *record = &r->record;
    struct arena *a = &r->poll;

    roll_print(r, event, NULL,
               arena_printf(a, "%s. Last step: %s; started %s; done: %s; to do: %s", state,
                            steps[record->step], text_ago(a, clock_wall_ms(), record->begun_ms),
                            record->done.len > 0 ? text_value(a, &record->done) : "none",
                            text_value(a, &record->pending)));
}

static int show_roll_status(struct roll *r)
{
    if (r->stored.type == VALUE_NIL)
        roll_print(r, "none", NULL, "no roll is in progress");
    else if (roll_owner_process_is_gone(r))
        print_progress(r, "stopped", "the roll has stopped");
    else
        print_progress(r, "running", r->blocker.text);
    return CLI_DONE;
}

static int abort_roll(struct roll *r)
{
    if (!roll_save_record(r, NULL))
        return roll_report_error(r, CLI_FAILED);
    print_progress(r, "aborted", "the roll was given up");
    if (value_is_true(roll_current_node(r), "paused") && !r->record.node.was_paused)
        roll_print(
            r, "paused", NULL,
            arena_printf(&r->poll,
                         "the node stays paused. When it is healthy and no reboot is pending, run "
                         "`holdfast node resume %s`",
                         shell_operand(r->record.node.name).text));
    return CLI_DONE;
}

/* List the nodes still to restart: all machines or those of --nodes, except finished nodes. */
static int select_nodes(struct roll *r)
{
    const char *list = r->cli->options[OPTION_NODES];
    const char *witness = value_text(value_get(r->status, "witness"), "node");
    struct roll_record *record = &r->record;
    struct arena *a = &r->cli->arena;

    for (char *rest = list != NULL ? arena_printf(a, "%s", list) : NULL; rest != NULL;) {
        const char *name = strsep(&rest, ",");

        if (tree_find_named(&r->nodes, name) == NULL || strcasecmp(name, witness) == 0)
            return cli_usage(r->cli, "--nodes: `%s` is not a machine of this cluster", name);
    }
    if (list != NULL && roll_current_node(r) != NULL && !comma_list_has(list, record->node.name))
        return cli_usage(r->cli, "--nodes lacks %s, which is mid-restart: add it, or use --abort",
                         record->node.name);
    record->takes_all = list == NULL;
    record->pending = roll_remaining_nodes(r, a, list);
    return CLI_DONE;
}

/* Choose the step at which an interrupted rolling restart continues. Rerun the user's command if
 * its exit status is unknown, unless it has rebooted this machine and so killed `cluster roll`. */
static void choose_step_to_continue_at(struct roll_record *record)
{
    if (record->step == ROLL_COMMAND) {
        record->step = record->node.is_local ? ROLL_RETURN : ROLL_DRAIN;
        record->node.is_cut = true;
        record->node.stays_up = false;
    }
    if (record->step == ROLL_RETURN && record->node.is_cut && record->until != UNTIL_REBOOT)
        record->step = ROLL_DRAIN;
}

/* Fill r->record from the command line, for a new roll or one that continues. */
static int prepare_progress_record(struct roll *r)
{
    struct roll_record *record = &r->record;
    bool is_new = r->stored.type == VALUE_NIL;
    struct cli *cli = r->cli;
    uint64_t checksum = 0;

    for (unsigned i = 0; i < cli->rest_count; i++)
        checksum = (31 * checksum + digest_bytes(cli->rest[i], strlen(cli->rest[i]))) & UINT16_MAX;
    if (is_new && cli_has(cli, OPTION_CONTINUE))
        return refuse_roll(r, "no-roll", "there is no rolling restart to continue",
                           "leave out --continue");
    if (checksum != record->checksum && !cli_has(cli, OPTION_CONTINUE) &&
        (record->done.len > 0 || record->step >= ROLL_COMMAND))
        return refuse_roll(r, "other-command", "an unfinished roll has run a different command",
                           "add --continue to run the new command for the remaining nodes, or "
                           "first run `holdfast cluster roll --abort`");
    if (checksum != record->checksum) /* The user's command has changed: reset --until. */
        record->until = UNTIL_REBOOT;
    record->checksum = checksum;
    record->holder = roll_describe_this_process(r);
    if (cli_has(cli, OPTION_UNTIL))
        record->until =
            (enum roll_until)roll_name_index(roll_until_names, cli->options[OPTION_UNTIL]);
    if (cli_has(cli, OPTION_FAILBACK))
        record->failback = (unsigned)roll_name_index(failback_names, cli->options[OPTION_FAILBACK]);
    choose_step_to_continue_at(record);
    record->node.is_local = strcmp(record->node.boot, r->boot) == 0;
    return is_new || record->takes_all || cli_has(cli, OPTION_NODES) ? select_nodes(r) : CLI_DONE;
}

static void find_local_node_to_reboot(struct roll *r)
{
    for (uint32_t i = 0; r->record.until == UNTIL_REBOOT && i < r->nodes.len; i++) {
        const char *name = value_text(&r->nodes.items[i], "name");

        if (!value_has_str(&r->record.pending, name) || !roll_node_is_up(&r->nodes.items[i]))
            continue;
        const char *boot = roll_read_boot_id(r, name);
        if (boot != NULL && strcmp(boot, r->boot) == 0)
            r->own_node = arena_printf(&r->cli->arena, "%s", name);
    }
}

/* Check all pending nodes, so that a rolling restart that cannot finish does not begin. */
static bool check_all_pending_nodes(struct roll *r)
{
    if (!roll_check_cluster_health(r) &&
        (r->blocker.severity != BLOCKER_TRANSIENT || cli_has(r->cli, OPTION_DRY_RUN)))
        return false;
    VALUE_EACH (node, &r->nodes)
        if (value_has_str(&r->record.pending, value_text(node, "name")) &&
            (!roll_check_quorum(r, node) || !roll_can_drain(r, node) ||
             expand_command(r, node) == NULL))
            return false;
    return true;
}

static int print_plan(struct roll *r)
{
    struct value left = r->record.pending;
    const struct value *node = roll_current_node(r);
    struct arena *a = &r->poll;

    if (r->record.step > ROLL_COMMAND) {
        roll_print(r, "plan", NULL, "would be finished without running the command again");
        left = copy_names_except(a, &left, r->record.node.name);
        node = NULL;
    }
    for (node = node != NULL ? node : roll_next_node(r, &left); node != NULL;
         node = roll_next_node(r, &left)) {
        const char *text = arena_printf(a, "would drain %s, and run:", text_group_count(a, node));

        for (char **word = expand_command(r, node); word != NULL && *word != NULL; word++)
            text = arena_printf(a, strchr(*word, ' ') != NULL ? "%s '%s'" : "%s %s", text, *word);
        r->record.node.name = value_text(node, "name");
        roll_print(r, "plan", NULL, text);
        left = copy_names_except(a, &left, r->record.node.name);
    }
    return CLI_DONE;
}

static int claim_and_run_roll(struct roll *r)
{
    static const int signals[] = {SIGINT, SIGTERM, SIGHUP, SIGPIPE};
    bool continues = r->stored.type != VALUE_NIL;
    struct sigaction action;
    sigset_t before;

    sigemptyset(&r->signals);
    for (unsigned i = 0; i < sizeof signals / sizeof signals[0]; i++)
        if (sigaction(signals[i], NULL, &action) == 0 && action.sa_handler != SIG_IGN) /* nohup */
            sigaddset(&r->signals, signals[i]);
    sigprocmask(SIG_BLOCK, &r->signals, &before);
    bool holds = roll_save_record(r, &r->record);
    if (holds && continues)
        print_progress(r, "continued", "the roll continues");
    int status = holds ? roll_run(r) : roll_report_error(r, CLI_FAILED);
    sigprocmask(SIG_SETMASK, &before, NULL);
    return status;
}

static int run_requested_action(struct roll *r)
{
    struct cli *cli = r->cli;
    bool aborts = cli_has(cli, OPTION_ABORT), forces = cli_has(cli, OPTION_FORCE);

    if (!roll_read_cluster(r))
        return roll_report_error(r, CLI_FAILED);
    if (!cli->addresses.items[0].is_unix)
        cli_learn_addresses(cli, &r->nodes);
    if (!roll_load_record(r) && !(aborts && forces && r->stored.type != VALUE_NIL))
        return roll_report_error(r, CLI_FAILED);
    if (cli->rest_count == 0 && (!aborts || r->stored.type == VALUE_NIL))
        return show_roll_status(r);
    if (!forces && !roll_owner_process_is_gone(r))
        return roll_report_error(r, CLI_FAILED);
    if (aborts)
        return abort_roll(r);
    int status = prepare_progress_record(r);
    if (status != CLI_DONE)
        return status;
    if ((r->stored.type == VALUE_NIL || cli_has(cli, OPTION_DRY_RUN)) &&
        !check_all_pending_nodes(r))
        return roll_report_error(r, CLI_FAILED);
    find_local_node_to_reboot(r);
    if (find_cluster_mode(r->status, "cluster-stopped") != NULL)
        roll_print(r, "cluster-stopped", NULL,
                   "the cluster is stopped and stays so until `holdfast cluster start`. The roll "
                   "cannot check that its services still work");
    return cli_has(cli, OPTION_DRY_RUN) ? print_plan(r) : claim_and_run_roll(r);
}

int run_cluster_roll(struct cli *cli)
{
    struct roll r = {.cli = cli,
                     .own_node = "",
                     .record = {.begun_ms = clock_wall_ms(),
                                .failback = RESUME_FAILBACK_NOW,
                                .pending = TREE_ARRAY,
                                .done = TREE_ARRAY,
                                .node = {.name = "", .boot = ""}}};
    const struct value *cluster;
    int status = parse_roll_options(&r);

    if (status == CLI_DONE)
        status = cli_read(cli, "cluster.get", NULL, NULL, &cluster);
    if (status != CLI_DONE)
        return status;
    boot_id(r.boot);
    if (value_number(cluster, "level") >= ROLL_LEVEL)
        status = run_requested_action(&r);
    else /* COMPAT(level 2) */
        status = refuse_roll(&r, "level-too-low", "a roll needs functional level 3",
                             "drain and upgrade each node manually: see docs/how-to/upgrade.md");
    arena_release(&r.poll);
    return status;
}
