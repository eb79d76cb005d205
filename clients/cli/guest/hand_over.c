/* `guest adopt` and `guest release`. */
#include <inttypes.h>

#include "base/error.h"
#include "base/format/shell_quote.h"
#include "base/text.h"
#include "clients/cli/guest/private.h"
#include "clients/cli/output/output.h"
#include "resources/schema/types.h"

/* Return whether `resource` manages the domain `name`. An XML file counts if it can be read here.
 */
static bool manages_domain(struct cli *cli, const struct value *resource, const char *name)
{
    const char *domain = value_text(value_get(resource, "properties"), "Domain");
    struct xml_file file;

    if (type_find(value_text(resource, "type")) != type_find("vm"))
        return false;
    if (domain[0] == '/') {
        cli->quiet = true;
        domain = xml_file_read(cli, domain, &file) == CLI_DONE ? file.domain : "";
        cli->quiet = false;
    }
    return strcmp(domain, name) == 0;
}

/* Refuse to give a domain a second resource: each would start and stop it. */
static int check_domain_is_unmanaged(const struct guest *g)
{
    struct cli *cli = g->cli;
    const struct value *all;
    int status = cli_read_list(cli, &(struct list_call){.method = "resource.list"}, &all);

    for (uint32_t i = 0; status == CLI_DONE && i < all->len; i++) {
        const char *other = value_text(&all->items[i], "name");

        if (!manages_domain(cli, &all->items[i], g->name))
            continue;
        cli_report(cli, g->about, ERROR_OBJECT_ALREADY_EXISTS,
                   arena_printf(&cli->arena, "resource %s already manages this domain", other),
                   arena_printf(&cli->arena, "holdfast guest adopt %s", shell_operand(other).text));
        return CLI_FAILED;
    }
    return status;
}

static int call_adopt(const struct guest *g, const struct value **ret)
{
    struct call call;

    call_init(&call, "guest.adopt", true);
    call_str(&call, "name", g->name);
    call_str(&call, "node", g->cli->options[OPTION_NODE]);
    if (cli_has(g->cli, OPTION_FORCE))
        call_true(&call, "force");
    return cli_call(g->cli, &call, g->about, &g->cli->arena, ret);
}

/* Bring the group online on the node where its guest runs, which takes the guest over. */
static int take_over(const struct guest *g, const char *node)
{
    struct cli *cli = g->cli;
    struct call call;

    cli->options[OPTION_WAIT] = "";
    cli->more_advice = arena_printf(
        &cli->arena,
        "the cluster holds the definition; to take the guest over, run holdfast group online %s",
        shell_operand_with(g->group, "--node", node).text);
    call_init(&call, "group.online", true);
    call_str(&call, "name", g->group);
    call_str(&call, "node", node);
    return cli_change(cli, &call, CLI_DONE,
                      &(struct change){.kind = "group",
                                       .name = g->group,
                                       .want = "Online",
                                       .owner = node,
                                       .quiet = cli_has(cli, OPTION_JSON)});
}

/* A new group goes to the emptiest node. The guest should stay where its user has left it. */
static void move_new_group(const struct guest *g, const char *node)
{
    struct call call;

    call_init(&call, "group.move", true);
    call_str(&call, "name", g->group);
    call_str(&call, "node", node);
    cli_call_quietly(g->cli, &call); /* The node may be paused; any other one will do. */
}

static int finish_adoption(struct guest *g, const struct value *answer)
{
    const char *node = value_text(answer, "node");
    bool runs = value_is_true(answer, "running");

    if (!runs && g->made_group)
        move_new_group(g, node);
    guest_say(g, "the cluster holds its definition, taken from %s as version %" PRIu64, node,
              value_number(answer, "version"));
    int status = guest_set_properties(g);

    if (status != CLI_DONE)
        return status;
    answer = guest_describe_hand_over(g, answer);
    guest_warn(g, value_get(answer, "warnings"));
    if (runs && !field_equals(g->resource, "state", "Online"))
        status = take_over(g, node);
    else if (!runs)
        guest_say(g, "not running; `holdfast group online %s` starts it",
                  shell_operand(g->group).text);
    return status == CLI_DONE && cli_has(g->cli, OPTION_JSON) ? json_print_value(g->cli, answer)
                                                              : status;
}

int run_guest_adopt(struct cli *cli)
{
    const struct value *answer;
    struct guest g;
    int status = guest_find(cli, true, &g);

    if (status == CLI_DONE && g.resource == NULL)
        status = check_domain_is_unmanaged(&g);
    if (status != CLI_DONE)
        return status;
    status = g.resource == NULL ? guest_create(&g, g.name) : guest_check_properties(&g);
    if (status == CLI_DONE)
        status = call_adopt(&g, &answer);
    return status == CLI_DONE ? finish_adoption(&g, answer) : guest_undo_creation(&g, status);
}

/* Delete the group if it is empty. If the cluster refuses, the release has still succeeded. */
static bool delete_empty_group(const struct guest *g, struct value *warnings)
{
    struct arena *a = &g->cli->arena;
    struct call call;

    call_init(&call, "group.delete", true);
    call_str(&call, "name", g->group);
    if (cli_call_quietly(g->cli, &call) != NULL)
        return true;
    if (call.outcome.code != ERROR_DIR_NOT_EMPTY)
        tree_append(a, warnings,
                    tree_text(arena_printf(a, "group %s was not deleted: %s", g->group,
                                           error_text(call.outcome.code))));
    return false;
}

int run_guest_release(struct cli *cli)
{
    struct value warnings = TREE_ARRAY;
    const struct value *answer;
    struct call call;
    struct guest g;
    int status = guest_find(cli, false, &g);

    if (status != CLI_DONE)
        return status;
    call_init(&call, "guest.release", true);
    call_str(&call, "name", g.name);
    status = cli_call(cli, &call, g.about, &cli->arena, &answer);
    if (status != CLI_DONE)
        return status;
    bool has_deleted = delete_empty_group(&g, &warnings);

    guest_say(&g, "released to libvirt on %s, where it %s; its resource %s deleted",
              value_text(answer, "node"),
              value_is_true(answer, "running") ? "keeps running" : "is shut off",
              has_deleted ? "and its group are" : "is");
    guest_warn(&g, &warnings);
    const struct value *own = TREE_OF(
        TREE_PAIR("name", tree_text(g.name)), TREE_PAIR("group", tree_text(g.group)),
        TREE_PAIR("group_deleted", tree_bool(has_deleted)), TREE_PAIR("warnings", warnings));

    return cli_has(cli, OPTION_JSON) ? json_print_value(cli, tree_merge(&cli->arena, answer, own))
                                     : CLI_DONE;
}
