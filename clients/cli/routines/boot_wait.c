#include "clients/cli/routines/boot_wait.h"

#include "base/clock.h"
#include "base/error.h"
#include "clients/cli/output/output.h"
#include "clients/cli/routines/routine.h"
#include "clients/cli/wait/wait.h"

enum {
    BOOT_MS_MAX = 2 * 60 * 1000, /* How much later than the first node the last may come up. */
    PRINT_AFTER_MS = 2000,
};

static bool is_down(const struct value *node)
{
    return value_is_str(value_get(node, "state"), "Down");
}

static bool may_be_booting(const struct value *nodes, const struct value *node)
{
    bool was_stopped = value_is_str(value_get(node, "cause"), "node-stopped");

    for (const struct value *n = nodes->items; n < nodes->items + nodes->len; n++) {
        uint64_t up_ms = value_number(n, "since_ms");

        if (!is_down(n) && !value_is_true(n, "witness") &&
            (up_ms + BOOT_MS_MAX < clock_wall_ms() ||
             (was_stopped && up_ms < value_number(node, "since_ms"))))
            return false;
    }
    return true;
}

/* After a power cut a node is Up until its lease expires, which would abort the starts there. */
static bool is_alive(const struct value *node, const struct value *before)
{
    return value_get(node, "renewal") == NULL || /* COMPAT(level 2) */
           value_number(node, "renewal") != value_number(before, "renewal") ||
           value_number(node, "incarnation") != value_number(before, "incarnation");
}

/* Get what to wait for, in `a`; NULL: nothing. `*first` keeps the first list of nodes. */
static const char *find_awaited(struct cli *cli, struct arena *a, const struct value **first)
{
    const struct value *nodes;
    struct call call;

    call_init(&call, "node.list", false);
    cli->quiet = true;
    int status = cli_call(cli, &call, NULL, *first == NULL ? &cli->arena : a, &nodes);
    cli->quiet = false;
    if (status != CLI_DONE || nodes->type != VALUE_ARRAY)
        return code_is_of_node_state(cli->refused) || call.outcome.code == ERROR_TIMEOUT ? "quorum"
                                                                                         : NULL;
    if (*first == NULL)
        *first = nodes;
    for (uint32_t i = 0; i < nodes->len; i++) {
        const struct value *n = &nodes->items[i];

        if (!value_is_true(n, "witness") &&
            (is_down(n) ? may_be_booting(nodes, n)
                        : !is_alive(n, tree_find_named(*first, tree_text_at(n, "name")))))
            return arena_printf(a, "node %s", text_field(a, n, "name"));
    }
    return NULL;
}

int boot_wait(struct cli *cli)
{
    const struct value *first = NULL;
    const char *awaited, *printed = "";
    uint64_t begun_ms = clock_boot_ms();
    struct arena a = {0};
    int status = CLI_DONE;

    while (clock_boot_ms() - begun_ms < BOOT_MS_MAX &&
           (awaited = find_awaited(cli, &a, &first)) != NULL) {
        if (clock_boot_ms() - begun_ms >= PRINT_AFTER_MS && strcmp(awaited, printed) != 0) {
            printed = arena_printf(&cli->arena, "%s", awaited);
            routine_say(cli, "waiting for %s, at most %s", awaited, text_duration(&a, BOOT_MS_MAX));
        }
        sleep_ms(WAIT_POLL_MS);
        if (cli->deadline_ms != 0 && clock_boot_ms() >= cli->deadline_ms) {
            cli_report(cli, NULL, ERROR_TIMEOUT,
                       arena_printf(&a, "nothing was started: the wait for %s timed out", awaited),
                       "holdfast node list --stale");
            status = CLI_TIMED_OUT;
            break;
        }
        arena_release(&a);
    }
    arena_release(&a);
    return status;
}
