/* `export`, `plan` and `apply`; and `group delete --with-resources`, which applies a definition. */
#include "clients/cli/verbs/define.h"

#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/error.h"
#include "clients/cli/call/call.h"
#include "clients/cli/call/confirm.h"
#include "clients/cli/call/input.h"
#include "clients/cli/call/quotes.h"
#include "clients/cli/output/diff.h"
#include "clients/cli/output/disk_guard.h"
#include "clients/cli/output/output.h"

enum { FILE_BYTES_MAX = 256 << 20 };

/* ------------------------------------------------------------ a plan as text */

static const struct {
    const char *sign;
    enum style style;
} kinds[] = {[DIFFERENCE_NEW] = {"+", STYLE_GOOD},
             [DIFFERENCE_CHANGED] = {"~", STYLE_BUSY},
             [DIFFERENCE_DELETED] = {"-", STYLE_BAD},
             [DIFFERENCE_KEPT] = {"?", STYLE_PLAIN}};

static const char *format_toml_value(struct arena *a, const struct value *v)
{
    [[gnu::cleanup(bytes_release)]] struct bytes text = BYTES_INIT;

    if (v->type == VALUE_NIL)
        return "(none)";
    toml_write_value(v, &text);
    return sanitize_for_terminal(a, (const char *)text.data, text.len);
}

static const char *get_planned_change_note(const struct planned *p, const struct difference *d)
{
    if (d->kind == DIFFERENCE_KEPT)
        return d->settings.len > 0 ? ": these protections are kept; --delete would reset them"
                                   : ": kept; --delete would delete it";
    if (d->kind == DIFFERENCE_DELETED && d->runs)
        return ": running, will be stopped first";
    return plan_change_waits_for_start(p, d) ? ": takes effect at the next start" : "";
}

static void print_difference(struct cli *cli, const struct planned *p, const struct difference *d)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const char *name = d->group != NULL ? arena_printf(&a, "%s/%s", d->group, d->name) : d->name;
    const char *head =
        arena_printf(&a, "%s %s", kinds[d->kind].sign, make_object_label(&a, d->noun, name));

    fprintf(
        cli->io->out, "%s%s\n",
        style_text(cli, &a, kinds[d->kind].style, sanitize_for_terminal(&a, head, strlen(head))),
        get_planned_change_note(p, d));
    VALUE_EACH (setting, &d->settings) {
        fprintf(cli->io->out, "    %s = ", text_field(&a, setting, "name"));
        if (d->kind != DIFFERENCE_NEW && d->kind != DIFFERENCE_KEPT)
            fprintf(cli->io->out, "%s -> ", format_toml_value(&a, value_get(setting, "from")));
        fprintf(cli->io->out, "%s\n", format_toml_value(&a, value_get(setting, "to")));
        diff_print(cli, "      ", value_text(setting, "diff"));
    }
}

static const char *format_state_and_owner(struct arena *a, const struct value *effect,
                                          const char *state, const char *owner)
{
    if (value_text(effect, state)[0] == '\0')
        return NULL;
    if (value_text(effect, owner)[0] == '\0')
        return text_field(a, effect, state);
    return arena_printf(a, "%s on %s", text_field(a, effect, state), text_field(a, effect, owner));
}

static const char *format_predicted_state(struct arena *a, const struct value *effect)
{
    const char *state = format_state_and_owner(a, effect, "state", "owner");

    if (value_get(effect, "scores_of") == NULL ||
        value_is_str(value_get(effect, "state"), "Blocked"))
        return state;
    return arena_printf(a, "%s where the scores of %s decide", state,
                        text_field(a, effect, "scores_of"));
}

static void print_group_effects(struct cli *cli, const struct value *effects)
{
    static const struct column columns[] = {{.title = "GROUP"},
                                            {.title = "BEFORE"},
                                            {.title = "AFTER"},
                                            {.title = "WAITS FOR", .optional = true}};
    struct arena *a = &cli->arena;
    struct table t;

    if (effects->len == 0)
        return;
    fputc('\n', cli->io->out);
    table_init(&t, a, columns, 4);
    for (uint32_t i = 0; i < effects->len; i++) {
        const struct value *e = &effects->pairs[i].value;

        table_add(&t, text_field(a, e, "name"));
        table_add(&t, format_state_and_owner(a, e, "state_before", "owner_before"));
        table_add_styled(&t, format_predicted_state(a, e),
                         style_of_state(text_field(a, e, "state")));
        table_add(&t, text_field(a, e, "wait"));
    }
    table_print(&t, cli);
}

static void print_transitions(struct cli *cli, const struct value *transitions)
{
    static const struct column columns[] = {
        {.title = "ACTION"}, {.title = "RESOURCE"}, {.title = "NODE"}};
    struct arena *a = &cli->arena;
    struct table t;

    if (transitions->len == 0)
        return;
    fputc('\n', cli->io->out);
    table_init(&t, a, columns, 3);
    VALUE_EACH (e, transitions) {
        table_add(&t, text_field(a, e, "action"));
        table_add(&t,
                  arena_printf(a, "%s/%s", text_field(a, e, "group"), text_field(a, e, "name")));
        table_add(&t, value_text(e, "node")[0] != '\0' ? text_field(a, e, "node") : "by score");
    }
    table_print(&t, cli);
}

static const char *get_take_over_heading(const struct value *finding)
{
    if (value_is_str(value_get(finding, "kind"), "found"))
        return "finds";
    if (value_is_str(value_get(finding, "kind"), "obstacle"))
        return "would fail";
    return value_is_str(value_get(finding, "kind"), "change") ? "would change"
                                                              : "was not fully checked";
}

static void print_take_over(struct cli *cli, const struct value *findings)
{
    struct arena *a = &cli->arena;
    const char *last = "";

    VALUE_EACH (finding, findings) {
        const char *heading =
            arena_printf(a, "the take-over by %s %s:", text_field(a, finding, "resource"),
                         get_take_over_heading(finding));
        const char *nodes = "";

        if (strcmp(heading, last) != 0)
            fprintf(cli->io->out, "\n%s\n", heading);
        last = heading;
        VALUE_EACH (node, value_get(finding, "nodes"))
            nodes = arena_printf(a, "%s%s%s", nodes, nodes[0] != '\0' ? ", " : "",
                                 sanitize_for_terminal(a, node->str, node->len));
        fprintf(cli->io->out, "  %s%s%s\n", nodes, nodes[0] != '\0' ? ": " : "",
                text_field(a, finding, "text"));
    }
}

/* Print on standard error the plan's warnings, and each resource that will still need a manual
 * restart, start or stop. */
static void plan_print_warnings(struct cli *cli, const struct planned *p)
{
    struct value unmet = plan_list_unmet_goals(&cli->arena, p);

    fflush(cli->io->out);
    VALUE_EACH (warning, &p->warnings)
        fprintf(cli->io->err, "! %s\n",
                sanitize_for_terminal(&cli->arena, warning->str, warning->len));
    VALUE_EACH (guard, &p->disk_guards)
        disk_guard_print(&cli->arena, guard, cli->io->err);
    VALUE_EACH (item, &unmet)
        fprintf(cli->io->err, "! %s\n", text_field(&cli->arena, item, "text"));
}

/* Print the planned changes; nothing if the definition equals the cluster's configuration. */
static void plan_print(struct cli *cli, const struct planned *p)
{
    unsigned counts[DIFFERENCE_KEPT + 1] = {0};
    FILE *out = cli->io->out;

    if (p->plan.difference_count == 0)
        return;
    for (unsigned i = 0; i < p->plan.difference_count; i++) {
        print_difference(cli, p, &p->plan.differences[i]);
        counts[p->plan.differences[i].kind]++;
    }
    print_transitions(cli, &p->transitions);
    print_group_effects(cli, &p->effects);
    print_take_over(cli, &p->take_over);
    fprintf(out, "\n%u to create, %u to change, %u to delete", counts[DIFFERENCE_NEW],
            counts[DIFFERENCE_CHANGED], counts[DIFFERENCE_DELETED]);
    if (counts[DIFFERENCE_KEPT] > 0)
        fprintf(out, ", %u kept", counts[DIFFERENCE_KEPT]);
    fputc('\n', out);
    if (!p->is_rehearsed)
        fputs("! the dry run could not check all steps: the cluster may still refuse one\n", out);
}

/* ------------------------------------------------------------------ commands */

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

static void on_definition_error(struct remote *r, const char *about, uint32_t code,
                                const char *cause, const char *remedy)
{
    struct connection *c = r->data;

    cli_report_outcome(c->cli, about, r->outcome, code, cli_restore_quotes(c->cli, r->arena, cause),
                       remedy != NULL ? sanitize_for_terminal(r->arena, remedy, strlen(remedy))
                                      : NULL);
    c->status = code == ERROR_TIMEOUT && r->outcome == NULL ? CLI_TIMED_OUT : CLI_FAILED;
}

static void on_definition_warning(struct remote *r, const char *line)
{
    const struct connection *c = r->data;

    fprintf(c->cli->io->err, "! %s\n", sanitize_for_terminal(r->arena, line, strlen(line)));
}

void remote_connection_init(struct connection *c, struct cli *cli)
{
    *c = (struct connection){.remote = {.call = on_remote_call,
                                        .refuse = on_definition_error,
                                        .warn = on_definition_warning,
                                        .data = c,
                                        .arena = &cli->arena,
                                        .stale = cli_has(cli, OPTION_STALE)},
                             .cli = cli};
}

int run_export(struct cli *cli)
{
    [[gnu::cleanup(bytes_release)]] struct bytes text = BYTES_INIT;
    struct connection c;
    struct value tree;

    remote_connection_init(&c, cli);
    c.remote.exports_guests = true;
    if (!remote_export_definition(&c.remote, cli->rest, cli->rest_count, &tree, NULL))
        return c.status;
    if (cli_has(cli, OPTION_JSON))
        return json_print_value(cli, &tree);
    toml_write(&tree, &text);
    if (text.len > 0)
        fwrite(text.data, 1, text.len, cli->io->out);
    return CLI_DONE;
}

static int make_plan(struct connection *c, struct planned *ret)
{
    [[gnu::cleanup(bytes_release)]] struct bytes text = BYTES_INIT;
    struct cli *cli = c->cli;

    *ret =
        (struct planned){.path = input_name(cli), .is_for_apply = cli->command->run == run_apply};
    if (cli_has(cli, OPTION_INDEX)) /* Validated by the option parser. */
        ret->approved_index = strtoull(cli->options[OPTION_INDEX], NULL, 10);
    ret->risk_running_twice = cli_has(cli, OPTION_RISK_TWICE);
    ret->ignores_locks = cli_has(cli, OPTION_IGNORE_LOCKED);
    ret->discards_states = cli_has(cli, OPTION_DISCARD_STATE);
    int status = input_read(cli, FILE_BYTES_MAX, "holdfast export", &text);
    if (status == CLI_DONE &&
        (!plan_parse_toml(&c->remote, ret, (const char *)text.data, text.len) ||
         !plan_compute_and_simulate(&c->remote, ret, cli_has(cli, OPTION_DELETE))))
        status = c->status;
    return status;
}

static int print_plan_json(struct cli *cli, const struct planned *p, bool applied)
{
    struct value document = plan_build_report(&cli->arena, p, applied);

    return json_print_value(cli, &document);
}

int run_plan(struct cli *cli)
{
    struct connection c;
    struct planned p;

    remote_connection_init(&c, cli);
    int status = make_plan(&c, &p);
    if (status != CLI_DONE)
        return status;
    if (cli_has(cli, OPTION_JSON))
        print_plan_json(cli, &p, false);
    else
        plan_print(cli, &p);
    if (!cli_has(cli, OPTION_JSON) && p.plan.step_count > 0)
        fprintf(cli->io->out,
                "to apply this plan only if nothing has changed, add --index %" PRIu64 "\n",
                p.index);
    if (!cli_has(cli, OPTION_JSON))
        plan_print_warnings(cli, &p);
    if (cli_has(cli, OPTION_STRICT) && plan_list_unmet_goals(&cli->arena, &p).len > 0)
        return CLI_DIFFERS;
    return p.plan.difference_count > 0 ? CLI_DIFFERS : CLI_DONE;
}

/* Ask for confirmation of `apply`, but only if the plan was shown on a terminal (even a dumb
 * terminal) and a user can answer. */
static int confirm_apply(struct cli *cli)
{
    const struct cli_io *io = cli->io;

    if (cli_has(cli, OPTION_YES) || input_is_stdin(cli) || !isatty(fileno(io->out)) ||
        io->in == NULL || !isatty(fileno(io->in)))
        return CLI_DONE;
    return cli_confirm(cli, "Apply this?");
}

static int apply_plan(struct connection *c, struct planned *p)
{
    struct cli *cli = c->cli;

    c->remote.deadline_ms = cli->deadline_ms;
    if (plan_apply_steps(&c->remote, p))
        return !cli_has(cli, OPTION_WAIT) || plan_await_desired_states(&c->remote, p) ? CLI_DONE
                                                                                      : c->status;
    if (cli_has(cli, OPTION_JSON))
        return c->status;
    if (cli->refused == ERROR_ACCESS_DENIED) /* Another run would be refused, too. */
        fprintf(cli->io->err, "! %u of %u steps are done\n", p->steps_done, p->plan.step_count);
    else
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

    remote_connection_init(&c, cli);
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

/* Plan the deletion of the named group, as a definition that declares the group absent. */
static int plan_deletion(struct connection *c, struct planned *p)
{
    struct cli *cli = c->cli;
    struct arena *a = &cli->arena;
    const struct value *group;
    int status = cli_read(cli, "group.get", cli->operand,
                          make_object_label(a, "group", cli->operand), &group);

    if (status != CLI_DONE)
        return status;
    struct value absent = tree_map_of(a, "state", tree_text("absent"));
    p->toml.root = tree_map_of(a, "group", tree_map_of(a, value_text(group, "name"), absent));
    p->risk_running_twice = cli_has(cli, OPTION_RISK_TWICE);
    p->ignores_locks = cli_has(cli, OPTION_IGNORE_LOCKED);
    p->discards_states = cli_has(cli, OPTION_DISCARD_STATE);
    return plan_compute_and_simulate(&c->remote, p, true) ? CLI_DONE : c->status;
}

int run_group_delete_with_resources(struct cli *cli)
{
    struct planned p = {.path = "nothing was deleted", .is_for_apply = true};
    bool json = cli_has(cli, OPTION_JSON);
    struct connection c;

    remote_connection_init(&c, cli);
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
            sanitize_for_terminal(&cli->arena, cli->operand, strlen(cli->operand)));
    return CLI_DONE;
}
