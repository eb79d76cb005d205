#include "clients/cli/call/connect.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "clients/cli/output/output.h"
#include "clients/common/request.h"
#include "net/client/login.h"

enum {
    /* Longest waits for a connection. CONNECT_ONLY_MS applies if only one node is known, and
     * CONNECT_MS if there are several. CONNECT_FIRST_MS applies to the first round over several
     * nodes: a running node answers within that time. */
    CONNECT_ONLY_MS = 5000,
    CONNECT_MS = 2000,
    CONNECT_FIRST_MS = 300,
};

void cli_reset_address_order(struct cli *cli)
{
    char text[300];

    cli->asked = 0;
    cli->where = "";
    for (unsigned i = 0; i < cli->addresses.count; i++)
        cli->where = arena_printf(&cli->arena, "%s%s%s", cli->where, i > 0 ? "," : "",
                                  address_format(&cli->addresses.items[i], text, sizeof text));
}

/* Returns whether $HOLDFAST_SOCKET names hosts, as libclusapi allows, and not the path of a
 * socket. */
static bool environment_has_hosts(struct cli *cli, const char *path)
{
    return path == cli->io->socket && strchr(path, '/') == NULL && access(path, F_OK) != 0 &&
           address_list_parse(path, PORT_DEFAULT, &cli->addresses) == 0;
}

/* Use the node addresses of the saved login `name`, or (NULL) of the user's only login. Returns
 * whether there is such a login; if not, cli->no_login says why. */
static bool use_saved_login(struct cli *cli, const char *name)
{
    char *why = NULL;
    uint32_t code = login_choose(name, &cli->login, &cli->addresses, &why);

    if (code == 0)
        cli_reset_address_order(cli);
    else if (name != NULL || code != ERROR_FILE_NOT_FOUND)
        cli->no_login = sanitize_for_terminal(&cli->arena, why, strlen(why));
    free(why);
    return code == 0;
}

int connect_choose_addresses(struct cli *cli)
{
    const char *path = cli->options[OPTION_SOCKET];
    const char *connect = cli->options[OPTION_CONNECT];
    const char *named = connect != NULL || path != NULL ? connect : cli->io->socket;

    if (path != NULL && connect != NULL)
        return cli_usage(cli, "--socket and --connect cannot be used together");
    if (named != NULL && login_parse_name(named) != NULL)
        return use_saved_login(cli, login_parse_name(named))
                   ? CLI_DONE
                   : cli_usage(cli, "%s: %s", named, cli->no_login);
    if (path == NULL && connect == NULL) {
        bool is_named = named != NULL && named[0] != '\0';

        if (!is_named && client_should_default_to_login(SOCKET_DEFAULT) &&
            use_saved_login(cli, NULL))
            return CLI_DONE;
        path = is_named ? named : SOCKET_DEFAULT;
    }
    if (connect != NULL) {
        if (address_list_parse(connect, PORT_DEFAULT, &cli->addresses) != 0)
            return cli_usage(cli,
                             "--connect %s: not an address like HOST:PORT or [::1]:7400, or a "
                             "comma-separated list of them",
                             connect);
    } else if (!environment_has_hosts(cli, path)) {
        struct address *local = &cli->addresses.items[0];
        size_t len = strlen(path);

        if (len >= sizeof local->host)
            return cli_usage(cli, "--socket: the path is too long");
        cli->addresses.count = 1;
        *local = (struct address){.is_unix = true};
        memcpy(local->host, path, len + 1);
    }
    cli_reset_address_order(cli);
    return CLI_DONE;
}

void cli_disconnect(struct cli *cli)
{
    client_close(cli->client);
    cli->client = NULL;
}

void cli_learn_addresses(struct cli *cli, const struct value *nodes)
{
    struct address_list *list = &cli->addresses;

    if (nodes == NULL || nodes->type != VALUE_ARRAY)
        return;
    for (uint32_t i = 0; i < nodes->len && list->count < ADDRESS_LIST_MAX; i++) {
        const char *text = value_text(&nodes->items[i], "client_address");
        struct address *next = &list->items[list->count];

        if (text[0] == '\0')
            text = value_text(&nodes->items[i], "address");
        /* Skip a remote cluster's loopback addresses: they would lead to this machine. */
        bool is_new = address_parse(text, 0, next) == 0 && !next->is_unix &&
                      (!address_is_loopback(next) || list->items[0].is_unix ||
                       address_is_loopback(&list->items[0]));
        for (unsigned k = 0; is_new && k < list->count; k++)
            is_new =
                list->items[k].port != next->port || strcmp(list->items[k].host, next->host) != 0;
        list->count += is_new;
    }
    cli_disconnect(cli);
    cli_reset_address_order(cli);
}

/* Try to connect to the node cli->asked. On failure, append the reason to *ret_why (in `a`).
 * *ret_late says whether `timeout_ms` ran out. It is false if the node refuses the connection,
 * since a refusal comes at once. */
static uint32_t connect_to_address(struct cli *cli, unsigned timeout_ms, struct arena *a,
                                   const char **ret_why, bool *ret_late)
{
    uint64_t begun_ms = clock_boot_ms();
    char *why = NULL;
    uint32_t code = login_connect_to_address(&cli->login, &cli->addresses.items[cli->asked],
                                             timeout_ms, &cli->client, &why);

    *ret_late = clock_boot_ms() - begun_ms >= timeout_ms;
    if (code == 0) {
        cli->reached = true;
        cli->silent &= ~(1U << cli->asked);
        return 0;
    }
    cli->client = NULL;
    cli->silent |= 1U << cli->asked;
    if (why != NULL)
        *ret_why = arena_printf(a, "%s%s%s", *ret_why, **ret_why != '\0' ? "; " : "",
                                sanitize_for_terminal(a, why, strlen(why)));
    free(why);
    return code;
}

uint32_t connect_to_node(struct cli *cli, unsigned timeout_ms, unsigned besides, struct arena *a,
                         const char **ret_why)
{
    unsigned count = cli->addresses.count, first = cli->asked;
    uint32_t code = RPC_S_SERVER_UNAVAILABLE;
    const unsigned limits_ms[] = {CONNECT_FIRST_MS, CONNECT_MS};

    *ret_why = "";
    if (count == 1) {
        bool late;
        return connect_to_address(cli, MIN(timeout_ms, CONNECT_ONLY_MS), a, ret_why, &late);
    }
    for (unsigned round = 0; round < 2; round++) {
        for (unsigned i = 0; i < count && cli->client == NULL; i++) {
            const char *why = "";
            bool late;

            cli->asked = (first + i) % count;
            if ((besides >> cli->asked & 1) != 0)
                continue;
            code = connect_to_address(cli, MIN(timeout_ms, limits_ms[round]), a, &why, &late);
            if (code != 0 && late && round == 0)
                continue;
            besides |= 1U << cli->asked;
            *ret_why = arena_printf(a, "%s%s%s", *ret_why,
                                    **ret_why != '\0' && why[0] != '\0' ? "; " : "", why);
        }
    }
    return code;
}
