/* `guest list`, `show`, `history` and `diff`. */
#include <inttypes.h>
#include <unistd.h>

#include "base/format/scan.h"
#include "base/secret.h"
#include "clients/cli/guest/private.h"
#include "clients/cli/output/diff.h"
#include "clients/cli/output/output.h"
#include "clients/common/line_diff.h"

int guest_read(const struct guest *g, uint64_t version, const struct value **ret)
{
    struct call call;

    call_init(&call, "guest.get", false);
    call_str(&call, "name", g->name);
    if (version != 0)
        call_uint(&call, "version", version);
    if (cli_has(g->cli, OPTION_STALE))
        call_true(&call, "stale");
    return cli_call(g->cli, &call, g->about, &g->cli->arena, ret);
}

/* Parse the number of a version; `text` NULL gives 0. */
static int parse_version(struct cli *cli, const char *text, uint32_t *ret)
{
    const char *end = text;

    *ret = 0;
    if (text == NULL || (scan_u32(&end, ret) && *end == '\0' && *ret > 0))
        return CLI_DONE;
    return cli_usage(cli, "`%s` is not a version; `holdfast guest history` lists the numbers",
                     text);
}

static int read_operand(struct cli *cli, uint32_t version, struct guest *ret_guest,
                        const struct value **ret)
{
    int status = guest_find(cli, false, ret_guest);

    return status != CLI_DONE ? status : guest_read(ret_guest, version, ret);
}

static const char *text_memory(struct arena *a, const struct value *guest)
{
    return arena_printf(a, "%" PRIu64 " MiB", value_number(guest, "memory_mib"));
}

static void print_guests(struct cli *cli, const struct value *answer)
{
    static const struct column columns[] = {
        {.title = "GUEST", .field = "resource"},
        {.title = "GROUP", .field = "group"},
        {.title = "DOMAIN", .field = "domain"},
        {.title = "VERSION", .field = "version", .right = true},
        {.title = "MEMORY", .text = text_memory, .right = true},
        {.title = "DEFINED ON", .field = "defined_on"},
        {.title = "STATE", .is_state = true},
    };
    struct value guests = tree_array_at(answer, "guests");

    if (guests.len == 0)
        fputs("the cluster holds no guests; `holdfast guest adopt NAME` hands one over\n",
              cli->io->out);
    else
        show_table(cli, &cli->arena, "", columns, COUNT(columns), &guests);
}

int run_guest_list(struct cli *cli)
{
    struct call call;

    call_init(&call, "guest.list", false);
    return cli_show(cli, &call, NULL, print_guests);
}

/* A file gets the exact text, so that applying it makes no new version. */
static void print_xml(struct cli *cli, const char *xml)
{
    if (!isatty(fileno(cli->io->out))) {
        fputs(xml, cli->io->out);
        return;
    }
    for (size_t len; *xml != '\0'; xml += len + (xml[len] == '\n')) {
        len = strcspn(xml, "\n");
        fprintf(cli->io->out, "%s\n", sanitize_for_terminal(&cli->arena, xml, len));
    }
}

int run_guest_show(struct cli *cli)
{
    const struct value *answer;
    uint32_t version;
    struct guest g;
    int status = parse_version(cli, cli->options[OPTION_GUEST_VERSION], &version);

    if (status == CLI_DONE)
        status = read_operand(cli, version, &g, &answer);
    if (status != CLI_DONE)
        return status;
    if (cli_has(cli, OPTION_JSON))
        return json_print_value(cli, answer);
    print_xml(cli, value_text(answer, "xml"));
    return CLI_DONE;
}

static const char *text_stored_at(struct arena *a, const struct value *version)
{
    return text_time(a, value_number(version, "time_ms"));
}

int run_guest_history(struct cli *cli)
{
    static const struct column columns[] = {{.title = "VERSION", .field = "version", .right = true},
                                            {.title = "TIME", .text = text_stored_at},
                                            {.title = "BY", .field = "by"}};
    const struct value *answer;
    struct guest g;
    int status = read_operand(cli, 0, &g, &answer);

    if (status != CLI_DONE)
        return status;
    if (cli_has(cli, OPTION_JSON))
        return json_print_value(cli, value_get(answer, "versions"));
    show_table(cli, &cli->arena, "", columns, COUNT(columns), value_get(answer, "versions"));
    return CLI_DONE;
}

static int print_difference(const struct guest *g, const struct value *from, const struct value *to)
{
    uint64_t first = value_number(from, "version"), second = value_number(to, "version");
    struct cli *cli = g->cli;
    const char *hunks = line_diff(&cli->arena, value_text(from, "xml"), value_text(to, "xml"));

    if (cli_has(cli, OPTION_JSON))
        return json_print_value(cli, TREE_OF(TREE_PAIR("from", tree_uint(first)),
                                             TREE_PAIR("to", tree_uint(second)),
                                             TREE_PAIR("diff", tree_text(hunks))));
    const char *name = text_field(&cli->arena, to, "resource");

    if (hunks[0] != '\0')
        fprintf(cli->io->out, "--- %s\tversion %" PRIu64 "\n+++ %s\tversion %" PRIu64 "\n", name,
                first, name, second);
    else if (value_number(to, "newest") == 1)
        fputs("! the guest has only one version\n", cli->io->err);
    else if (first != second && strstr(value_text(to, "xml"), SECRET_MASK) != NULL)
        fputs("! the versions can differ only in their masked secrets\n", cli->io->err);
    diff_print(cli, "", hunks);
    return CLI_DONE;
}

int run_guest_diff(struct cli *cli)
{
    const struct value *from, *to;
    uint32_t versions[2] = {0};
    int status = CLI_DONE;
    struct guest g;

    if (cli->rest_count > COUNT(versions))
        return cli_usage(cli, "unexpected argument `%s` after `%s`", cli->rest[2], cli->rest[1]);
    for (unsigned i = 0; status == CLI_DONE && i < cli->rest_count; i++)
        status = parse_version(cli, cli->rest[i], &versions[i]);
    if (status == CLI_DONE)
        status = read_operand(cli, versions[1], &g, &to);
    if (status != CLI_DONE)
        return status;
    uint64_t newest = value_number(to, "version"), former = newest - (newest > 1);

    status = guest_read(&g, versions[0] != 0 ? versions[0] : former, &from);
    return status != CLI_DONE ? status : print_difference(&g, from, to);
}
