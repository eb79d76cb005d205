/* `holdfast network`: shows the networks that the nodes see, and changes their settings. */
#include "clients/cli/call/call.h"
#include "clients/cli/output/output.h"
#include "clients/cli/setup/networks.h"
#include "groupmgr/state/nodes/networks.h"

static const char *format_cidr(struct arena *a, const struct value *v)
{
    return arena_printf(a, "%s/%s", text_field(a, v, "address"), text_field(a, v, "prefix_length"));
}

static const char *format_network_role(struct arena *, const struct value *network)
{
    uint64_t role = value_number(network, "role");

    return role == 0 ? "none" : role == 1 ? "cluster" : "all";
}

/* Summarize the states of a network's interfaces: "2 of 3 up". */
static const char *format_interface_counts(struct arena *a, const struct value *network)
{
    unsigned count = 0, up = 0;

    VALUE_EACH (interface, value_get(network, "interfaces")) {
        count++;
        up += field_equals(interface, "state", "Up");
    }
    return arena_printf(a, "%u of %u up", up, count);
}

static void print_networks(struct cli *cli, const struct value *list)
{
    static const struct column columns[] = {
        {.title = "NETWORK", .field = "name"},
        {.title = "STATE", .is_state = true},
        {.title = "SUBNET", .text = format_cidr},
        {.title = "INTERFACES", .text = format_interface_counts},
        {.title = "ROLE", .text = format_network_role},
        {.title = "CARRIES CLUSTER", .field = "carries_cluster"},
    };

    show_table(cli, &cli->arena, "", columns, COUNT(columns), list);
}

int run_network_list(struct cli *cli)
{
    return cli_show(cli, &(struct call){.method = "network.list"}, NULL, print_networks);
}

void show_interface_table(const struct cli *cli, struct arena *a, const struct value *interfaces)
{
    static const struct column columns[] = {
        {.title = "INTERFACE", .field = "name"},
        {.title = "STATE", .is_state = true},
        {.title = "ADDRESS", .text = format_cidr},
        {.title = "NETWORK", .field = "network"},
        {.title = "HARDWARE", .field = "hardware_address"},
        {.title = "CARRIES CLUSTER", .field = "carries_cluster"},
    };

    if (interfaces == NULL || interfaces->len == 0)
        return;
    fputc('\n', cli->io->out);
    show_table(cli, a, "", columns, COUNT(columns), interfaces);
}

static void print_network(struct cli *cli, const struct value *n)
{
    struct arena *a = &cli->arena;
    const char *state = text_field(a, n, "state");
    struct table t;

    fprintf(cli->io->out, "network %s: %s\n", text_field(a, n, "name"),
            style_text(cli, a, style_of_state(state), state));
    pairs_init(&t, a);
    pairs_add(&t, "id", text_field(a, n, "id"));
    pairs_add(&t, "subnet", format_cidr(a, n));
    pairs_add(&t, "role", format_network_role(a, n));
    pairs_add_known(&t, "description", text_field(a, value_get(n, "properties"), "Description"));
    table_print(&t, cli);
    show_interface_table(cli, a, value_get_array(n, "interfaces"));
}

int run_network_show(struct cli *cli)
{
    struct call call = {.method = "network.get"};

    call_str(&call, "name", cli->operand);
    return cli_show(cli, &call, arena_printf(&cli->arena, "network %s", cli->operand),
                    print_network);
}

/* Return whether `subnet` carries cluster traffic, and no other network of `list` does. */
static bool is_only_cluster_network(struct arena *a, const struct value *list, const char *subnet)
{
    if (list->type != VALUE_ARRAY)
        return false;
    VALUE_EACH (item, list)
        if (value_is_true(item, "carries_cluster") != name_equal(format_subnet(a, item), subnet))
            return false;
    return list->len > 0;
}

/* Add a subnet to ClusterNetworks, or remove it, even if no node has an address in it any more. */
static int change_cluster_networks(struct cli *cli, bool adds, const char *done)
{
    const char *subnet = cli->operand, *about = arena_printf(&cli->arena, "network %s", subnet);
    const struct value *list, *found;
    struct ip_address parsed;
    struct call call;
    bool is_known = !adds && ip_parse_subnet(subnet, &parsed);
    int status = cli_read(cli, "network.list", NULL, about, &list);

    for (uint32_t i = 0; status == CLI_DONE && list->type == VALUE_ARRAY && i < list->len; i++)
        is_known |= name_equal(format_subnet(&cli->arena, &list->items[i]), subnet);
    if (status == CLI_DONE && !is_known)
        status = cli_read(cli, "network.get", cli->operand, about, &found);
    if (status != CLI_DONE)
        return status;
    if (!is_known)
        subnet = format_subnet(&cli->arena, found);
    if (adds && !cli_has(cli, OPTION_JSON) && is_only_cluster_network(&cli->arena, list, subnet))
        fprintf(cli->io->err,
                "%s: warning: this adds no redundancy, because it is the cluster's only network. "
                "Give a second adapter a subnet of its own, or bond the adapters\n",
                about);
    status = networks_build_change_call(cli, subnet, adds, &call);
    return cli_change(
        cli, &call, status,
        &(struct change){.kind = "network", .name = cli->operand, .doing = done, .done = done});
}

int run_network_add(struct cli *cli)
{
    return change_cluster_networks(cli, true, "added to ClusterNetworks");
}

int run_network_remove(struct cli *cli)
{
    return change_cluster_networks(cli, false, "removed from ClusterNetworks");
}
