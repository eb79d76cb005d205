/* `guest apply` and `guest edit`. */
#include <inttypes.h>
#include <unistd.h>

#include "base/error.h"
#include "base/format/shell_quote.h"
#include "clients/cli/call/confirm.h"
#include "clients/cli/guest/private.h"
#include "clients/cli/output/diff.h"
#include "clients/cli/output/output.h"
#include "clients/common/line_diff.h"

static bool explain_newer_version(struct cli *cli, uint32_t code)
{
    if (code != ERROR_REVISION_MISMATCH)
        return false;
    cli_report(cli, arena_printf(&cli->arena, "guest %s", cli->operand), code,
               "the definition has changed while you were editing it",
               arena_printf(&cli->arena, "holdfast guest diff %s, and add that change to your text",
                            shell_operand(cli->operand).text));
    return true;
}

/* `base` is the version that `xml` was made from; 0: replace any version. */
static int call_define(const struct guest *g, const char *xml, uint64_t base,
                       const struct value **ret)
{
    struct call call;

    call_init(&call, "guest.define", true);
    call_str(&call, "name", g->name);
    call_str(&call, "xml", xml);
    if (base != 0) {
        call_uint(&call, "base", base);
        call.explain = explain_newer_version;
    }
    if (cli_has(g->cli, OPTION_FORCE))
        call_true(&call, "force");
    if (cli_has(g->cli, OPTION_DRY_RUN))
        call_true(&call, "check_only");
    return cli_call(g->cli, &call, g->about, &g->cli->arena, ret);
}

static bool guest_is_active(const struct guest *g)
{
    return g->resource != NULL && !field_equals(g->resource, "state", "Offline") &&
           !field_equals(g->resource, "state", "Failed");
}

static void say_stored(const struct guest *g, uint64_t version)
{
    struct cli *cli = g->cli;

    if (g->made_resource) {
        guest_say(g, "created in group %s; `holdfast group online %s` starts it", g->group,
                  shell_operand(g->group).text);
        return;
    }
    guest_say(g, "version %" PRIu64 " is stored, and takes effect at the next boot", version);
    if (cli_has(cli, OPTION_JSON))
        return;
    if (guest_is_active(g))
        fprintf(cli->io->err,
                "! the guest keeps running as it is, even after a move or a reboot from inside. To "
                "boot it now: holdfast resource restart %s\n",
                shell_operand_with(g->name, "--set", "vm=shut-down").text);
    else if (value_text(value_get(g->resource, "properties"), "StatePath")[0] != '\0')
        fputs("! if the guest is saved, it first resumes as it was\n", cli->io->err);
}

/* Report the answer to guest.define. `before` is the newest version before the call; 0: none. */
static int report_definition(const struct guest *g, uint64_t before, const struct value *answer)
{
    uint64_t version = value_number(answer, "version");
    bool is_dry = cli_has(g->cli, OPTION_DRY_RUN), has_changed = version != before;
    const struct value *own =
        TREE_OF(TREE_PAIR("name", tree_text(g->name)), TREE_PAIR("changed", tree_bool(has_changed)),
                TREE_PAIR("at_next_boot", tree_bool(has_changed && guest_is_active(g))));

    if (!has_changed)
        guest_say(g, "unchanged, at version %" PRIu64, version);
    else if (is_dry)
        guest_say(g, "the definition would be stored as version %" PRIu64, version);
    else
        say_stored(g, version);
    guest_warn(g, value_get(answer, "warnings"));
    return cli_has(g->cli, OPTION_JSON)
               ? json_print_value(g->cli, tree_merge(&g->cli->arena, answer, own))
               : CLI_DONE;
}

/* ------------------------------------------------------------------ apply */

/* The nodes check a definition with the properties of its resource, which does not exist yet. */
static int report_dry_creation(const struct guest *g)
{
    struct arena *a = &g->cli->arena;
    struct value warnings = TREE_ARRAY;

    tree_append(a, &warnings,
                tree_text("the XML is well-formed, but libvirt checks a new guest only when it is "
                          "created. If that fails, nothing remains of it"));
    guest_say(g, "would be created in group %s", g->group);
    guest_warn(g, &warnings);
    const struct value *result =
        TREE_OF(TREE_PAIR("version", tree_uint(1)), TREE_PAIR("warnings", warnings),
                TREE_PAIR("name", tree_text(g->name)), TREE_PAIR("changed", tree_bool(true)),
                TREE_PAIR("at_next_boot", tree_bool(false)));

    return cli_has(g->cli, OPTION_JSON) ? json_print_value(g->cli, result) : CLI_DONE;
}

static int apply_to_new_guest(struct guest *g, const struct xml_file *file)
{
    const struct value *answer;
    int status;

    if (cli_has(g->cli, OPTION_DRY_RUN)) {
        status = guest_check_properties(g);
        return status != CLI_DONE ? status : report_dry_creation(g);
    }
    status = guest_create(g, file->domain);
    if (status == CLI_DONE)
        status = call_define(g, file->text, 0, &answer);
    if (status != CLI_DONE)
        return guest_undo_creation(g, status);
    return report_definition(g, 0, guest_describe_hand_over(g, answer));
}

static int apply_to_existing_guest(struct guest *g, const struct xml_file *file)
{
    struct cli *cli = g->cli;
    const struct value *before = cli_read_quietly(cli, "guest.get", g->name), *answer;
    int status = guest_check_properties(g);

    if (status == CLI_DONE)
        status = call_define(g, file->text, 0, &answer);
    if (status == CLI_DONE && !cli_has(cli, OPTION_DRY_RUN))
        status = guest_set_properties(g);
    if (status != CLI_DONE)
        return status;
    if (cli_has(cli, OPTION_DRY_RUN) && !cli_has(cli, OPTION_JSON) && before != NULL)
        diff_print(cli, "",
                   line_diff(&cli->arena, value_text(before, "xml"), value_text(answer, "xml")));
    return report_definition(g, value_number(before, "version"), answer);
}

int run_guest_apply(struct cli *cli)
{
    struct xml_file file;
    struct guest g;

    if (cli->rest_count == 0)
        return cli_usage(cli,
                         "`guest apply` needs an XML file, or - for standard input, after `%s`",
                         cli->operand);
    int status = xml_file_read(cli, cli->rest[0], &file);

    cli->rest++; /* The properties remain. */
    cli->rest_count--;
    if (status == CLI_DONE)
        status = guest_find(cli, true, &g);
    if (status != CLI_DONE)
        return status;
    return g.resource == NULL ? apply_to_new_guest(&g, &file) : apply_to_existing_guest(&g, &file);
}

/* ------------------------------------------------------------------- edit */

/* Ask the user whether to correct the draft, if that can help: it would not cure a conflict with a
 * newer version, or a lost connection. */
static bool wants_to_edit_again(struct cli *cli, int status)
{
    const struct cli_io *io = cli->io;

    if (status != CLI_FAILED || cli->refused == ERROR_REVISION_MISMATCH ||
        cli_has(cli, OPTION_JSON) || io->in == NULL || !isatty(fileno(io->in)) ||
        !isatty(fileno(io->out)))
        return false;
    cli->quiet = true;
    status = cli_confirm(cli, "Edit it again?");
    cli->quiet = false;
    return status == CLI_DONE;
}

static int store_draft(const struct guest *g, const struct draft *d, uint64_t base,
                       const struct value **ret)
{
    struct xml_file file;
    int status = xml_file_read(g->cli, d->path, &file);

    return status != CLI_DONE ? status : call_define(g, file.text, base, ret);
}

/* Let the user edit the draft until the cluster has stored it. The draft is removed only then, or
 * if it has no changes. */
static int edit_and_store(const struct guest *g, const struct draft *d, const struct value *before)
{
    uint64_t base = value_number(before, "version");
    const struct value *answer = NULL;
    struct cli *cli = g->cli;
    int status;

    do {
        cli->refused = 0;
        cli->more_advice = NULL;
        status = draft_edit(cli, d);
        if (draft_equals(d, value_text(before, "xml"))) {
            draft_remove(d);
            return status != CLI_DONE
                       ? status
                       : report_definition(g, base,
                                           TREE_OF(TREE_PAIR("version", tree_uint(base)),
                                                   TREE_PAIR("warnings", TREE_ARRAY)));
        }
        cli->more_advice = arena_printf(
            &cli->arena, "your text is kept; to store it later, run holdfast guest apply %s %s",
            shell_operand(g->name).text, shell_path(d->path).text);
        if (status != CLI_DONE) {
            fprintf(cli->io->err, "! %s\n", cli->more_advice);
            return status;
        }
        status = store_draft(g, d, base, &answer);
    } while (wants_to_edit_again(cli, status));
    if (status != CLI_DONE)
        return status;
    draft_remove(d);
    return report_definition(g, base, answer);
}

int run_guest_edit(struct cli *cli)
{
    const struct value *before;
    struct draft draft;
    struct guest g;
    int status = guest_find(cli, false, &g);

    if (status == CLI_DONE)
        status = guest_read(&g, 0, &before);
    if (status == CLI_DONE)
        status = draft_create(cli, value_text(before, "xml"), &draft);
    return status != CLI_DONE ? status : edit_and_store(&g, &draft, before);
}
