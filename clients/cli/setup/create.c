/* `holdfast cluster create`: this machine becomes the first node of a new cluster.
 *
 *     check file, directory, address -> write file -> start daemon -> wait for its answer
 *
 * Everything that can be refused is refused before anything is changed. If a later step fails (the
 * data directory cannot be made, or the daemon does not answer), the command undoes its changes, so
 * that it can be run again. Once the daemon has answered, nothing is undone: other nodes may have
 * joined the cluster. */
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/format/config_text.h"
#include "base/format/shell_quote.h"
#include "base/text.h"
#include "clients/cli/output/output.h"
#include "clients/cli/setup/join.h"
#include "clients/cli/setup/networks.h"
#include "clients/common/request.h"
#include "net/local_addresses.h"
#include "net/source_address.h"

enum { ADDRESSES_MAX = 16, LOOK_UP_MS = 2000, POLL_MS = 50 };

struct choice {
    struct reachable all[ADDRESSES_MAX]; /* The first address is the default of --address. */
    unsigned count;
};

/* ------------------------------------------------------------------ checks */

static int check_no_config_exists(struct join *j)
{
    struct arena *a = &j->cli->arena;
    int status;

    if (!j->file_exists)
        return CLI_DONE;
    status = join_print_file(j);
    if (status != CLI_DONE)
        return status;
    cli_report(
        j->cli, j->about, ERROR_ALREADY_EXISTS,
        arena_printf(a, "%s already configures cluster %s, with this machine as node %s", j->config,
                     j->cluster, j->name),
        join_is_running(j)
            ? arena_printf(a, "holdfast --socket %s cluster status", shell_path(j->socket).text)
            : arena_printf(a, "%s; or, if that cluster no longer exists, move the file and %s away",
                           join_has_unit(j)
                               ? "systemctl enable --now holdfastd"
                               : arena_printf(a, "%s --config %s", shell_path(j->holdfastd).text,
                                              shell_path(j->config).text),
                           j->data));
    return CLI_FAILED;
}

static int choose_cluster_name(struct join *j)
{
    struct arena *a = &j->cli->arena;
    const char *given = j->cli->rest_count > 0 ? j->cli->rest[0] : NULL;

    j->cluster = given != NULL
                     ? given
                     : arena_printf(a, "%.*s-cluster", (int)strcspn(j->name, "."), j->name);
    /* Check that the name can be written to the configuration file of each node. */
    if (!name_is_valid(j->cluster) ||
        strcmp(config_text_value(arena_strdup(a, j->cluster)), j->cluster) != 0)
        return cli_usage(j->cli, "`%s` is not a valid cluster name", j->cluster);
    j->about = arena_printf(a, "cluster %s", j->cluster);
    return CLI_DONE;
}

static int check_data_directory(struct join *j)
{
    struct arena *a = &j->cli->arena;

    join_read_folder(j);
    if (join_is_running(j)) {
        cli_report(
            j->cli, j->about, ERROR_BUSY,
            arena_printf(a, "holdfastd already uses %s with another configuration file", j->data),
            "use another --data directory, or stop the running holdfastd first");
        return CLI_FAILED;
    }
    if (!j->begun && !j->rejoins)
        return CLI_DONE;
    cli_report(
        j->cli, j->about, ERROR_ALREADY_EXISTS,
        arena_printf(a, "%s has data of a node of another cluster", j->data),
        arena_printf(
            a, "use another --data directory; or, if that cluster no longer exists, mv %s %s.old",
            shell_path(j->data).text, shell_path(j->data).text));
    return CLI_FAILED;
}

/* ----------------------------------------------------------------- node address */

/* If the name in --address resolves to a loopback address on this machine, listen at another
 * address of this machine. The name is right for the other nodes. But a daemon that knows no other
 * node yet would listen on the loopback address, where the other nodes cannot reach it. */
static void choose_listen_address(struct join *j, const struct address *given,
                                  const struct choice *c)
{
    char text[300];

    if (c->count == 0 || !name_resolves_only_to_loopback(given, LOOK_UP_MS))
        return;
    struct address own = c->all[0].address;
    own.port = given->port;
    j->listen = arena_printf(&j->cli->arena, "%s", address_format(&own, text, sizeof text));
}

static int choose_node_address(struct join *j, struct choice *c)
{
    const char *given = j->cli->options[OPTION_ADDRESS];
    struct address address = {.port = 0};
    char text[300];

    c->count = local_addresses_list(c->all, ADDRESSES_MAX);
    if (given != NULL && (address_parse(given, PORT_USUAL, &address) != 0 || address.is_unix))
        return cli_usage(j->cli, "--address %s: not HOST:PORT", given);
    if (given == NULL && c->count == 0) {
        cli_report(j->cli, j->about, ERROR_NETWORK_UNREACHABLE,
                   "this machine has no address at which other nodes could reach it",
                   "connect this machine to the cluster's network, or give --address HOST:PORT");
        return CLI_FAILED;
    }
    if (given == NULL) {
        address = c->all[0].address;
        address.port = PORT_USUAL;
    } else {
        choose_listen_address(j, &address, c);
    }
    address_format(&address, text, sizeof text);
    j->address = arena_strdup(&j->cli->arena, text);
    return join_check_address(j);
}

/* ------------------------------------------------------ creating the cluster */

static int wait_for_daemon(struct join *j)
{
    struct cli *cli = j->cli;
    struct arena *a = &cli->arena;
    const char *socket = arena_printf(a, "unix:%s", j->socket);
    const char *why = "";

    if (cli->deadline_ms == 0)
        cli->deadline_ms = clock_boot_ms() + cli->timeout_ms;
    while (!join_ask_one(j, socket, &why)) {
        if (join_has_ended(j))
            return CLI_FAILED;
        if (clock_boot_ms() >= cli->deadline_ms) {
            const char *words = join_last_words(j);
            cli_report(cli, j->about, ERROR_TIMEOUT,
                       arena_printf(a, "holdfastd does not answer: %s; it was stopped again",
                                    words[0] != '\0' ? words : why),
                       "fix the cause, or allow more time with --timeout");
            return CLI_TIMED_OUT;
        }
        why = "";
        sleep_ms(POLL_MS);
    }
    return CLI_DONE;
}

/* Undo a failed `cluster create`, in an order that lets no daemon start if the undo is interrupted.
 * Move aside whatever the daemon has written, even if that is only its identity. */
static void undo_create(struct join *j)
{
    join_stop(j);
    join_forbid_found(j);
    unlink(j->config);
    join_read_folder(j);
    if ((j->begun || j->disk != NULL) && join_lock_folder(j) == CLI_DONE) {
        join_set_aside(j);
        join_unlock_folder(j);
    }
}

/* Allow the daemon to bootstrap the cluster. If the directory cannot be prepared, remove the
 * configuration file. Otherwise the command could not be run again, and the next boot would start a
 * daemon with that file. */
static int allow_bootstrap(struct join *j)
{
    int status = join_let_found(j);

    if (status != CLI_DONE) {
        join_forbid_found(j);
        unlink(j->config);
    }
    return status;
}

static int start_first_node(struct join *j)
{
    int status = join_start(j);

    if (status == CLI_DONE)
        status = wait_for_daemon(j);
    if (status != CLI_DONE) {
        undo_create(j);
        return status;
    }
    status = join_wait(j);
    return status == CLI_DONE ? join_add_networks(j) : status;
}

/* ---------------------------------------------------------------------- output */

static int print_created_json(const struct join *j, const struct choice *c, const char *next)
{
    struct value all = TREE_ARRAY;

    for (unsigned i = 0; i < c->count; i++)
        tree_append(&j->cli->arena, &all, tree_text(c->all[i].address.host));
    return json_print_value(
        j->cli,
        TREE_OF(TREE_PAIR("cluster", tree_text(j->cluster)), TREE_PAIR("name", tree_text(j->name)),
                TREE_PAIR("state", tree_or_nil(value_get(j->member, "state"))),
                TREE_PAIR("address", tree_text(j->address)), TREE_PAIR("addresses", all),
                TREE_PAIR("config", tree_text(j->config)), TREE_PAIR("data", tree_text(j->data)),
                TREE_PAIR("secured", tree_bool(!cli_has(j->cli, OPTION_OPEN))),
                TREE_PAIR("next", tree_text(next))));
}

static void print_address_choice(const struct join *j, const struct choice *c)
{
    FILE *out = j->cli->io->out;

    if (c->count < 2 || cli_has(j->cli, OPTION_ADDRESS))
        return;
    fprintf(out, "%s: %s is the address of %s, %s; this machine also has", j->about, j->address,
            c->all[0].device,
            c->all[0].has_default_route ? "which has the default route" : "the first interface");
    for (unsigned i = 1; i < c->count; i++)
        fprintf(out, "%s %s (%s)", i > 1 ? "," : "", c->all[i].address.host, c->all[i].device);
    fprintf(out, ".\n  To use another address, change it in %s and restart holdfastd.\n",
            j->config);
}

static const char *suggest_next_command(const struct join *j)
{
    struct arena *a = &j->cli->arena;

    if (cli_has(j->cli, OPTION_OPEN))
        return arena_printf(a, "holdfast node join %s",
                            shell_operand_with(j->address, "--wait", NULL).text);
    if (cli_has(j->cli, OPTION_SOCKET) || cli_has(j->cli, OPTION_DATA))
        return arena_printf(a, "holdfast --socket %s node invite NAME", shell_path(j->socket).text);
    return "holdfast node invite NAME";
}

static int print_created_cluster(struct join *j, const struct choice *c)
{
    const char *next = suggest_next_command(j);
    bool is_open = cli_has(j->cli, OPTION_OPEN);
    bool started = !cli_has(j->cli, OPTION_NO_START);
    FILE *out = j->cli->io->out;
    struct address own;

    if (cli_has(j->cli, OPTION_JSON))
        return print_created_json(j, c, next);
    if (started)
        fprintf(out, "%s: Up, with node %s at %s\n", j->about, j->name, j->address);
    else
        fprintf(out, "%s: %s is written; the cluster is created when holdfastd starts\n", j->about,
                j->config);
    print_address_choice(j, c);
    if (started)
        join_show_networks(j);
    if (is_open)
        fprintf(out, "%s: open: anyone who can reach %s has full access\n", j->about, j->address);
    fprintf(out, "%s:\n  %s\n",
            address_parse(j->address, 0, &own) == 0 && address_is_loopback(&own)
                ? "With this loopback address, only nodes on this same machine can join"
            : is_open ? "Next, on each other machine"
                      : "Next, run this here for each additional node",
            next);
    return CLI_DONE;
}

int run_cluster_create(struct cli *cli)
{
    struct join j = {
        .cli = cli, .founds = true, .about = "cluster create", .lock = -1, .monitor_lock = -1};
    struct choice c;
    int status;

    join_find_file(&j);
    status = check_no_config_exists(&j);
    if (status != CLI_DONE)
        return status;
    join_fill_in(&j);
    status = choose_cluster_name(&j);
    if (status == CLI_DONE)
        status = join_check_networks(&j);
    if (status == CLI_DONE)
        status = check_data_directory(&j);
    if (status == CLI_DONE)
        status = choose_node_address(&j, &c);
    if (status == CLI_DONE)
        status = join_write_file(&j);
    if (status == CLI_DONE)
        status = allow_bootstrap(&j);
    if (status == CLI_DONE && !cli_has(cli, OPTION_NO_START))
        status = start_first_node(&j);
    if (status == CLI_DONE)
        status = print_created_cluster(&j, &c);
    arena_release(&j.answers);
    return status;
}
