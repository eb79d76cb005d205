#include "clients/cli/verbs/init_apply.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/error.h"
#include "base/file.h"
#include "base/os/spawn.h"
#include "clients/cli/call/confirm.h"
#include "clients/cli/output/output.h"

constexpr size_t FILE_BYTES_MAX = 1 << 20;

int init_apply_check_place(struct cli *cli)
{
    if (cli_has(cli, OPTION_JSON) || cli_has(cli, OPTION_NODE) ||
        !cli->addresses.items[0].is_unix || geteuid() != 0)
        return cli_usage(cli, "--apply runs commands on this machine: use it as root on the node "
                              "that has the service, without --node, --connect and --json");
    return CLI_DONE;
}

static int fail(struct cli *cli, const char *cause, const char *remedy)
{
    cli_report(cli, arena_printf(&cli->arena, "service %s", cli->operand), ERROR_INVALID_STATE,
               cause, remedy);
    return CLI_FAILED;
}

/* A file with other contents may have the user's edits. */
static bool file_may_be_written(const char *path, const char *text)
{
    [[gnu::cleanup(bytes_release)]] struct bytes present = BYTES_INIT;

    if (!file_load(path, 0, FILE_BYTES_MAX, &present))
        return errno == ENOENT;
    return present.len == 0 ||
           (present.len == strlen(text) && memcmp(present.data, text, present.len) == 0);
}

static const char *join_commands(struct arena *a, const struct value *step)
{
    const char *script = "";

    VALUE_EACH (command, value_get(step, "commands"))
        if (command->type == VALUE_STR)
            script = arena_printf(a, "%s%s%s", script, script[0] != '\0' ? " " : "", command->str);
    return script;
}

/* Without input, no command asks again. Returns null, or how the step has failed. */
static const char *run_step(struct cli *cli, const struct value *step)
{
    struct arena *a = &cli->arena;
    const char *socket = arena_printf(a, "HOLDFAST_SOCKET=%s", cli->addresses.items[0].host);
    const char *argv[] = {"env", socket, "/bin/sh", "-c", join_commands(a, step), nullptr};
    struct spawn shell;

    spawn_run(&shell,
              &(struct spawn_plan){.argv = argv, .input = SPAWN_NULL, .limit_ms = SPAWN_FOREVER});
    spawn_release(&shell);
    bool is_plan = shell.status == CLI_DIFFERS && value_is_str(value_get(step, "phase"), "apply");

    return is_plan ? nullptr : spawn_describe_failure(&shell, a);
}

int init_apply_steps(struct cli *cli, const struct value *proposal)
{
    struct arena *a = &cli->arena;
    const struct value *steps = value_array_or_empty(proposal, "steps");
    const char *file = text_field(a, proposal, "file"), *node = text_field(a, proposal, "node");
    const char *text = value_text(proposal, "definition");

    if (steps->len == 0 || strstr(text, "\nINCOMPLETE ") != nullptr)
        return fail(cli, "nothing was changed: you must complete the definition first",
                    "leave --apply out, and follow the steps");
    if (!file_may_be_written(file, text))
        return fail(cli,
                    arena_printf(a, "nothing was changed: %s exists, with other contents", file),
                    "remove or rename that file");
    int status = cli_confirm(
        cli, arena_printf(a, "Do the other nodes' steps first. Then run those of %s?", node));

    if (status != CLI_DONE)
        return status;
    if (!file_replace(file, text, strlen(text), (struct file_options){}))
        return fail(cli, arena_printf(a, "cannot write %s: %s", file, strerror(errno)),
                    "repeat the command in another directory");
    for (uint32_t i = 0; i + 1 < steps->len; i++) {
        if (!value_has_str(value_get(&steps->items[i], "nodes"), node))
            continue;
        fprintf(cli->io->out, "step %u\n", i + 1);
        fflush(cli->io->out);
        const char *failure = run_step(cli, &steps->items[i]);

        if (failure != nullptr)
            return fail(cli, arena_printf(a, "step %u %s", i + 1, failure),
                        arena_printf(a, "remove the cause, and go on with that step of %s", file));
    }
    const char *drill = join_commands(a, &steps->items[steps->len - 1]);

    fprintf(cli->io->out, "The definition is in %s. Now prove the failover: %s\n", file,
            sanitize_for_terminal(a, drill, strlen(drill)));
    return CLI_DONE;
}
