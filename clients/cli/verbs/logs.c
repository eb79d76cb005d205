/* `holdfast resource logs`: prints a service's output, from whichever node runs it. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/format/shell_quote.h"
#include "clients/cli/call/call.h"
#include "clients/cli/output/output.h"
#include "net/client/exactly_once.h"

enum {
    LINES_PRESET = 20,
    POLL_MS = 250,
    QUORUM_WAIT_MS = 2000, /* After this wait for quorum, read the node's local replica. */
};

/* Print log text; for a terminal, without control characters, which could take it over. */
static void print_log_text(const struct cli *cli, struct arena *a, const char *text)
{
    FILE *out = cli->io->out;

    if (!cli->io->out_is_terminal && !isatty(fileno(cli->io->out))) {
        fputs(text, out);
        return;
    }
    for (size_t len; *text != '\0'; text += len + (text[len] == '\n')) {
        len = strcspn(text, "\n");
        fprintf(out, "%s\n", sanitize_for_terminal(a, text, len));
    }
}

static void print_logs(const struct cli *cli, struct arena *a, const struct value *logs)
{
    const char *text = value_text(logs, "text");

    if (!cli_has(cli, OPTION_JSON)) {
        print_log_text(cli, a, text);
    } else if (!cli_has(cli, OPTION_FOLLOW)) {
        json_print_value(cli, logs);
    } else if (text[0] != '\0') { /* One JSON document per line, as with events. */
        json_print(cli->io->out, JSON_STYLE_COMPACT, logs);
    }
    fflush(cli->io->out);
}

/* After a failover, suggest the log of the node where the service failed, which has the cause. */
static void suggest_failed_nodes_log(const struct cli *cli, struct arena *a, const char *name,
                                     const struct value *logs)
{
    const struct value *failed = value_get_map(logs, "failed_on");
    const char *node = text_field(a, failed, "node");
    uint64_t stamp_ms = value_number(failed, "stamp_ms");

    if (failed == NULL || cli_has(cli, OPTION_NODE) || cli_has(cli, OPTION_JSON))
        return;
    fprintf(cli->io->err,
            "! this log is from %s; the resource failed on %s %s: `holdfast resource logs %s`\n",
            text_field(a, logs, "node"), node, text_ago(a, clock_wall_ms(), stamp_ms),
            shell_operand_with(sanitize_for_terminal(a, name, strlen(name)), "--node", node).text);
}

/* Read the resource, but wait only briefly for the answer, and report no error. */
static int read_resource_short_timeout(struct cli *cli, const char *words, const struct value **ret)
{
    uint64_t deadline_ms = cli->deadline_ms;
    int status;

    cli->deadline_ms = clock_boot_ms() + (cli->timeout_ms / 2 < QUORUM_WAIT_MS ? cli->timeout_ms / 2
                                                                               : QUORUM_WAIT_MS);
    cli->quiet = true;
    status = cli_read_resource(cli, words, ret);
    cli->quiet = false;
    cli->deadline_ms = deadline_ms;
    return status;
}

/* Resolve `words`, NAME or GROUP/NAME, to the name of a resource. Without quorum, go on as with
 * --stale: logs are needed most when the cluster is in trouble. */
static int find_resource(struct cli *cli, const char *words, const char **ret_name)
{
    const struct value *resource = NULL;
    int status = read_resource_short_timeout(cli, words, &resource);

    if (status == CLI_TIMED_OUT ||
        (status == CLI_FAILED && error_code_is_transient(cli->refused))) {
        cli->options[OPTION_STALE] = "";
        status = read_resource_short_timeout(cli, words, &resource);
    }
    *ret_name = resource_plain_name(words);
    if (status == CLI_FAILED && cli->refused == ERROR_CLUSTER_NODE_NOT_READY)
        return CLI_DONE;    /* The node can find the log by name, without the cluster state. */
    if (status != CLI_DONE) /* Ask once more, and report the error. */
        status = cli_read_resource(cli, words, &resource);
    if (status == CLI_DONE)
        value_get_str(resource, "name", SIZE_MAX, ret_name);
    return status;
}

static int follow_logs(struct cli *cli, const char *name, unsigned lines, const struct value *last)
{
    struct arena kept = {0};
    int status = CLI_DONE;

    while (status == CLI_DONE) {
        const struct value *logs;
        struct arena a = {0};

        if (cli->deadline_ms != 0 && clock_boot_ms() + POLL_MS >= cli->deadline_ms) {
            cli_report(cli, NULL, ERROR_TIMEOUT,
                       arena_printf(&cli->arena, "followed for %s",
                                    text_duration(&cli->arena, cli->timeout_ms)),
                       "");
            status = CLI_TIMED_OUT;
            break;
        }
        sleep_ms(POLL_MS);
        cli->quiet = true; /* While the resource moves, its node may be away: report no errors. */
        status = cli_read_logs(cli, name, cli->options[OPTION_NODE], lines, last, &a, &logs);
        cli->quiet = false;
        if (status != CLI_DONE) {
            arena_release(&a);
            status = find_resource(cli, cli->operand, &name);
            continue;
        }
        print_logs(cli, &a, logs);
        arena_release(&kept);
        kept = a;
        last = logs;
    }
    arena_release(&kept);
    return status;
}

int run_resource_logs(struct cli *cli)
{
    const char *lines = cli->options[OPTION_LINES], *name;
    unsigned count = lines == NULL ? LINES_PRESET : (unsigned)strtoul(lines, NULL, 10);
    const struct value *logs;
    int status = find_resource(cli, cli->operand, &name);

    if (status != CLI_DONE)
        return status;
    status = cli_read_logs(cli, name, cli->options[OPTION_NODE], count, NULL, &cli->arena, &logs);
    if (status != CLI_DONE)
        return status;
    print_logs(cli, &cli->arena, logs);
    suggest_failed_nodes_log(cli, &cli->arena, name, logs);
    return cli_has(cli, OPTION_FOLLOW) ? follow_logs(cli, name, count, logs) : CLI_DONE;
}
