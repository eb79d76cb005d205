/* `holdfast disk test` and `holdfast disk release`. */
#include "clients/cli/call/call.h"
#include "clients/cli/output/output.h"

enum { TIMEOUT_MS = 300000 }; /* Timeout of `disk` commands; a disk test has many slow steps. */

static int run_disk_call(struct cli *cli, struct call *call,
                         void (*show)(struct cli *cli, const struct value *answer))
{
    const char *about = arena_printf(&cli->arena, "disk %s", cli->operand);

    call->begins = true;
    if (!cli_has(cli, OPTION_TIMEOUT))
        cli->timeout_ms = TIMEOUT_MS;
    return cli_show(cli, call, about, show);
}

static void show_test_result(struct cli *cli, const struct value *answer)
{
    struct arena *a = &cli->arena;
    FILE *out = cli->io->out;

    VALUE_EACH (node, value_get(answer, "nodes"))
        fprintf(out, "%s: can write to %s as its owner, and is refused as a former owner\n",
                text_field(a, node, "node"), text_field(a, node, "device"));
    fprintf(out, "disk %s: the test passed\n", cli->operand);
    if (!value_is_true(answer, "persists"))
        fputs("  The storage target forgets reservations when it restarts.\n", out);
    if (!value_is_true(answer, "aborts"))
        fputs(
            "  The storage target cannot abort writes that it has accepted from a former owner.\n",
            out);
}

int run_disk_test(struct cli *cli)
{
    const char *name;
    struct call call;
    int status = cli_check_resource(cli, cli->operand, &name);

    if (status != CLI_DONE)
        return status;
    call_init(&call, "disk.test", false);
    call_str(&call, "name", name);
    return run_disk_call(cli, &call, show_test_result);
}

static void show_release_result(struct cli *cli, const struct value *answer)
{
    const char *outcome = tree_array_at(answer, "keys").len > 0 ? "released" : "not reserved";

    if (!value_is_true(answer, "supported"))
        outcome = "does not support reservations, and the cluster no longer counts it as reserved";
    fprintf(cli->io->out, "disk %s on %s: %s\n", text_field(&cli->arena, answer, "device"),
            text_field(&cli->arena, answer, "node"), outcome);
}

int run_disk_release(struct cli *cli)
{
    const char *name = cli->operand;
    bool is_device = name[0] == '/' || strchr(name, '=') != NULL;
    int status = is_device ? CLI_DONE : cli_check_resource(cli, cli->operand, &name);
    struct call call;

    if (status != CLI_DONE)
        return status;
    if (is_device && cli_has(cli, OPTION_FORCE) && !cli_has(cli, OPTION_NODE))
        return cli_usage(cli, "--force requires --node: %s may be another disk on each node", name);
    call_init(&call, "disk.release", false);
    call_str(&call, is_device ? "device" : "name", name);
    call_str(&call, "node", cli->options[OPTION_NODE]);
    if (cli_has(cli, OPTION_FORCE))
        call_true(&call, "force");
    return run_disk_call(cli, &call, show_release_result);
}
