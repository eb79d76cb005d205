/* `export`, `plan` and `apply`; and `group delete --with-resources`, which applies a definition. */
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/error.h"
#include "clients/cli/call/call.h"
#include "clients/cli/call/confirm.h"
#include "clients/cli/call/input.h"
#include "clients/cli/output/output.h"
#include "clients/cli/verbs/show_plan.h"

enum { FILE_BYTES_MAX = 256 << 20 };

/* The cluster as clients/definition/remote.h calls it, for one run of the command. */
struct connection {
    struct remote remote;
    struct cli *cli;
    int status; /* The enum cli_exit of the failure. */
};

static bool on_remote_call(struct remote *r, struct remote_call *request, struct arena *a,
                           const struct value **ret)
{
    struct connection *c = r->data;
    struct call call;

    call_init(&call, request->method, request->changing);
    call.tolerates = request->tolerates;
    for (uint32_t i = 0; i < request->params.len; i++)
        sink_value(call_value(&call, request->params.pairs[i].key.str),
                   &request->params.pairs[i].value);
    if (r->deadline_ms > c->cli->deadline_ms)
        c->cli->deadline_ms = r->deadline_ms;
    c->status = cli_call(c->cli, &call, request->about, a, ret);
    if (request->tolerates != NULL && request->tolerates(c->cli->refused))
        request->refused = c->cli->refused;
    return c->status == CLI_DONE;
}

static void on_refusal(struct remote *r, const char *about, uint32_t code, const char *cause,
                       const char *remedy)
{
    struct connection *c = r->data;

    cli_report_outcome(c->cli, about, r->outcome, code, cause,
                       remedy != NULL ? text_clean(r->arena, remedy, strlen(remedy)) : NULL);
    c->status = code == ERROR_TIMEOUT && r->outcome == NULL ? CLI_TIMED_OUT : CLI_FAILED;
}

static void on_warning(struct remote *r, const char *line)
{
    const struct connection *c = r->data;

    fprintf(c->cli->io->err, "! %s\n", text_clean(r->arena, line, strlen(line)));
}

static void connection_init(struct connection *c, struct cli *cli)
{
    *c = (struct connection){.remote = {.call = on_remote_call,
                                        .refuse = on_refusal,
                                        .warn = on_warning,
                                        .data = c,
                                        .arena = &cli->arena,
                                        .stale = cli_has(cli, OPTION_STALE)},
                             .cli = cli};
}

int run_export(struct cli *cli)
{
    struct bytes text = BYTES_INIT;
    struct connection c;
    struct value tree;

    connection_init(&c, cli);
    if (!remote_export(&c.remote, cli->rest, cli->rest_count, &tree, NULL))
        return c.status;
    if (cli_has(cli, OPTION_JSON))
        return json_print_value(cli, &tree);
    toml_write(&tree, &text);
    if (text.len > 0)
        fwrite(text.data, 1, text.len, cli->io->out);
    bytes_release(&text);
    return CLI_DONE;
}

static int make_plan(struct connection *c, struct planned *ret)
{
    struct bytes text = BYTES_INIT;
    struct cli *cli = c->cli;

    *ret = (struct planned){.path = input_name(cli)};
    if (cli_has(cli, OPTION_INDEX)) /* The parser has checked it. */
        ret->approved_index = strtoull(cli->options[OPTION_INDEX], NULL, 10);
    ret->risk_running_twice = cli_has(cli, OPTION_RISK_TWICE);
    int status = input_read(cli, FILE_BYTES_MAX, "holdfast export", &text);
    if (status == CLI_DONE && (!planned_read(&c->remote, ret, (const char *)text.data, text.len) ||
                               !planned_make(&c->remote, ret, cli_has(cli, OPTION_DELETE))))
        status = c->status;
    bytes_release(&text);
    return status;
}

static int print_plan_json(struct cli *cli, const struct planned *p, bool applied)
{
    struct value document = planned_document(&cli->arena, p, applied);

    return json_print_value(cli, &document);
}

int run_plan(struct cli *cli)
{
    struct connection c;
    struct planned p;

    connection_init(&c, cli);
    int status = make_plan(&c, &p);
    if (status != CLI_DONE)
        return status;
    if (cli_has(cli, OPTION_JSON))
        print_plan_json(cli, &p, false);
    else
        plan_print(cli, &p);
    if (!cli_has(cli, OPTION_JSON) && p.plan.step_count > 0 && p.index != 0)
        fprintf(cli->io->out,
                "to apply this plan only if nothing has changed, add --index %" PRIu64 "\n",
                p.index);
    if (!cli_has(cli, OPTION_JSON))
        plan_print_warnings(cli, &p);
    if (cli_has(cli, OPTION_STRICT) && planned_unmet(&cli->arena, &p).len > 0)
        return CLI_DIFFERS;
    return p.plan.difference_count > 0 ? CLI_DIFFERS : CLI_DONE;
}

/* Ask whether to go on, if somebody has seen the plan on a terminal, even a dumb one, and can
 * answer. */
static int confirm_apply(struct cli *cli)
{
    const struct cli_io *io = cli->io;

    if (cli_has(cli, OPTION_YES) || input_is_standard(cli) || !isatty(fileno(io->out)) ||
        io->in == NULL || !isatty(fileno(io->in)))
        return CLI_DONE;
    return cli_confirm(cli, "Apply this?");
}

static int apply_plan(struct connection *c, struct planned *p)
{
    struct cli *cli = c->cli;

    c->remote.deadline_ms = cli->deadline_ms;
    if (planned_apply(&c->remote, p))
        return !cli_has(cli, OPTION_WAIT) || planned_await(&c->remote, p) ? CLI_DONE : c->status;
    if (!cli_has(cli, OPTION_JSON))
        fprintf(cli->io->err, "! %u of %u steps are done: run %s again to continue\n",
                p->steps_done, p->plan.step_count,
                cli->command->run == run_apply ? "`holdfast apply`" : "the command");
    return c->status;
}

int run_apply(struct cli *cli)
{
    bool json = cli_has(cli, OPTION_JSON);
    struct connection c;
    struct planned p;

    connection_init(&c, cli);
    int status = make_plan(&c, &p);
    if (status == CLI_DONE && !json) {
        plan_print(cli, &p);
        plan_print_warnings(cli, &p);
        status = p.plan.step_count > 0 ? confirm_apply(cli) : CLI_DONE;
    }
    if (status == CLI_DONE)
        status = apply_plan(&c, &p);
    if (status != CLI_DONE)
        return status;
    if (json)
        return print_plan_json(cli, &p, true);
    fputs(p.plan.step_count > 0 ? "applied\n" : "nothing to do\n", cli->io->out);
    return CLI_DONE;
}

/* Plan the definition in which the group of the command line is absent. */
static int plan_deletion(struct connection *c, struct planned *p)
{
    struct cli *cli = c->cli;
    struct arena *a = &cli->arena;
    const struct value *group;
    int status =
        cli_read(cli, "group.get", cli->operand, planned_object(a, "group", cli->operand), &group);

    if (status != CLI_DONE)
        return status;
    struct value absent = tree_map_of(a, "state", tree_text("absent"));
    p->toml.root = tree_map_of(a, "group", tree_map_of(a, value_text(group, "name"), absent));
    p->risk_running_twice = cli_has(cli, OPTION_RISK_TWICE);
    return planned_make(&c->remote, p, true) ? CLI_DONE : c->status;
}

int run_group_delete_with_resources(struct cli *cli)
{
    struct planned p = {.path = "nothing was deleted"};
    bool json = cli_has(cli, OPTION_JSON);
    struct connection c;

    connection_init(&c, cli);
    int status = plan_deletion(&c, &p);
    if (status != CLI_DONE)
        return status;
    if (!json) {
        plan_print(cli, &p);
        plan_print_warnings(cli, &p);
    }
    status = cli_confirm(cli, "Delete the group, its resources and their logs?");
    if (status == CLI_DONE)
        status = apply_plan(&c, &p);
    if (status != CLI_DONE)
        return status;
    if (json)
        return print_plan_json(cli, &p, true);
    fprintf(cli->io->out, "group %s: deleted\n",
            text_clean(&cli->arena, cli->operand, strlen(cli->operand)));
    return CLI_DONE;
}
