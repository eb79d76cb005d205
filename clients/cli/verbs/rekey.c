/* `holdfast node rekey`: rotates a node's key, and waits until the old key is revoked. */
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "clients/cli/call/call.h"
#include "clients/cli/output/output.h"

enum { POLL_US = 100000, TEXT_BYTES_MAX = 100 };

/* Get the fingerprint of the node's current public key; NULL if it has announced none. */
static const char *get_current_node_key(const struct value *node)
{
    const struct value *key = value_next_item(value_get(node, "keys"), NULL);

    return key != NULL && key->type == VALUE_STR ? key->str : NULL;
}

static int wait_for_key_rotation(struct cli *cli, const char *about, const char *key)
{
    uint64_t until_ms =
        cli->deadline_ms != 0 ? cli->deadline_ms : clock_boot_ms() + CALL_TIMEOUT_MS;
    const struct value *node;

    for (;;) {
        int status = cli_read(cli, "node.get", cli->operand, about, &node);

        if (status != CLI_DONE)
            return status;
        const char *listed = get_current_node_key(node);
        if (listed != NULL && strcmp(listed, key) == 0 && value_get_array(node, "keys")->len == 1)
            return CLI_DONE;
        if (clock_boot_ms() + 2 * POLL_US / 1000 >= until_ms)
            break;
        usleep(POLL_US);
    }
    cli_report(
        cli, about, ERROR_TIMEOUT, "the node has a new key, but the old one is not revoked yet",
        "the node completes the key rotation automatically; `holdfast node show` lists its keys");
    return CLI_TIMED_OUT;
}

int run_node_rekey(struct cli *cli)
{
    const char *about = arena_printf(&cli->arena, "node %s", cli->operand);
    const struct value *node, *answer;
    struct call call;
    int status = cli_read(cli, "node.get", cli->operand, about, &node);

    if (status != CLI_DONE)
        return status;
    const char *old = get_current_node_key(node);
    call_init(&call, "node.rekey", false);
    call_str(&call, "name", cli->operand);
    call_str(&call, "replaces", old);
    status = cli_call(cli, &call, about, &cli->arena, &answer);
    if (status != CLI_DONE)
        return status;
    const char *key = value_text_or(answer, "key", TEXT_BYTES_MAX, "");
    status = wait_for_key_rotation(cli, about, key);
    if (status != CLI_DONE)
        return status;
    if (cli_has(cli, OPTION_JSON))
        return json_print_value(cli, answer);
    if (old != NULL && strcmp(old, key) == 0)
        fprintf(cli->io->out, "%s: reloaded the [tls] files; its key is still %s\n", about, key);
    else
        fprintf(cli->io->out, "%s: its key is %s; the old key is revoked\n", about, key);
    return CLI_DONE;
}
