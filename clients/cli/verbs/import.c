/* `import pacemaker`, and the reading of the CIB for `cluster adopt`. */
#include <stdlib.h>

#include "base/error.h"
#include "base/format/json.h"
#include "clients/cli/call/input.h"
#include "clients/cli/output/output.h"
#include "clients/common/shell_text.h"
#include "clients/common/tree.h"
#include "clients/definition/import/import.h"
#include "clients/definition/toml.h"

static const char *sanitize_text(struct cli *cli, const char *text)
{
    return sanitize_for_terminal(&cli->arena, text, strlen(text));
}

/* Build the `cluster adopt` command line to suggest; NULL if no service can be adopted. A CIB from
 * a pipe cannot be read again, so the command line then includes the data as JSON. */
static const char *format_adopt_command(struct cli *cli, const struct imported *result)
{
    char *path = input_is_stdin(cli) ? NULL : realpath(cli->operand, NULL);
    struct arena *a = &cli->arena;
    [[gnu::cleanup(bytes_release)]] struct bytes json = BYTES_INIT;
    const char *command;

    if (result->adoption.type == VALUE_NIL) {
        command = NULL;
    } else if (path != NULL) {
        command = arena_printf(a, "holdfast cluster adopt --cib %s", shell_text(a, path));
    } else {
        json_write(&json, &result->adoption);
        command = arena_printf(a, "printf %%s %s | holdfast cluster adopt --cib -",
                               shell_text(a, arena_strndup(a, (const char *)json.data, json.len)));
    }
    free(path);
    return command;
}

static void print_report_entries(struct cli *cli, const struct imported *result, enum fate fate)
{
    VALUE_EACH (entry, &result->report) {
        const char *id = value_text(entry, "id"), *text = value_text(entry, "text");

        if (field_equals(entry, "result", fate_words[fate]))
            fprintf(cli->io->err, "%-8s  %s%s%s\n", fate_words[fate], sanitize_text(cli, id),
                    id[0] != '\0' && text[0] != '\0' ? ": " : "",
                    style_pages(cli, &cli->arena, sanitize_text(cli, text)));
    }
}

static void print_report(struct cli *cli, const struct imported *result)
{
    const unsigned *counts = result->counts;
    int best = cli_has(cli, OPTION_VERBOSE) ? FATE_NOT_NEEDED : FATE_CHANGED;
    FILE *to = cli->io->err;

    for (int fate = FATE_LEFT_OUT; fate >= best; fate--)
        print_report_entries(cli, result, (enum fate)fate);
    print_report_entries(cli, result, FATE_TO_DO);
    fprintf(to, "%u carried over, %u changed, %u dropped, %u left out", counts[FATE_CARRIED],
            counts[FATE_CHANGED], counts[FATE_DROPPED], counts[FATE_LEFT_OUT]);
    if (counts[FATE_NOT_NEEDED] > 0)
        fprintf(to, ", %u not needed%s", counts[FATE_NOT_NEEDED],
                best == FATE_CHANGED ? " (--verbose lists all)" : "");
    fputs("\n", to);
    const char *command = format_adopt_command(cli, result);
    if (command != NULL)
        fprintf(to,
                "\nTo hand over, apply the definition, and try this command with --dry-run.\n"
                "Then stop Pacemaker in maintenance mode, and run it:\n    %s\n",
                sanitize_text(cli, command));
}

static void print_definition(struct cli *cli, const struct imported *result)
{
    const struct value command = tree_text(format_adopt_command(cli, result));
    const struct value listed = {
        .type = VALUE_ARRAY, .items = &command, .len = command.type != VALUE_NIL};
    [[gnu::cleanup(bytes_release)]] struct bytes text = BYTES_INIT;

    if (cli_has(cli, OPTION_JSON))
        json_print_value(cli, TREE_OF(TREE_PAIR("definition", result->definition),
                                      TREE_PAIR("report", result->report),
                                      TREE_PAIR("stopped", result->stopped),
                                      TREE_PAIR("hand_over", listed)));
    else
        toml_write(&result->definition, &text);
    if (text.len > 0)
        fwrite(text.data, 1, text.len, cli->io->out);
    fflush(cli->io->out); /* Print the definition before the import report. */
}

static bool translate_cib(struct cli *cli, const struct bytes *text, struct imported *ret)
{
    struct import_error error;

    if (import_pacemaker(&cli->arena, (const char *)text->data, text->len,
                         cli_has(cli, OPTION_WITH_SECRETS), ret, &error))
        return true;
    cli_report(cli,
               error.line > 0 ? arena_printf(&cli->arena, "%s:%u", input_name(cli), error.line)
                              : input_name(cli),
               ERROR_INVALID_DATA, sanitize_text(cli, error.cause), error.remedy);
    return false;
}

int run_import_pacemaker(struct cli *cli)
{
    [[gnu::cleanup(bytes_release)]] struct bytes text = BYTES_INIT;
    struct imported result;
    bool is_read = input_read(cli, IMPORT_BYTES_MAX, "cibadmin --query", &text) == CLI_DONE &&
                   translate_cib(cli, &text, &result);

    if (is_read)
        print_definition(cli, &result);
    if (is_read && !cli_has(cli, OPTION_JSON))
        print_report(cli, &result);
    if (!is_read)
        return CLI_FAILED;
    return result.counts[FATE_DROPPED] + result.counts[FATE_LEFT_OUT] > 0 ? CLI_DIFFERS : CLI_DONE;
}

static const struct value *parse_expected_services(struct cli *cli, const struct bytes *text)
{
    struct imported *result = arena_alloc(&cli->arena, sizeof *result);
    const struct value *carried;
    const char *why;

    if (json_read((const char *)text->data, text->len, &cli->arena, &carried, &why) == 0 &&
        value_get_map(carried, "running") != NULL)
        return carried;
    if (!translate_cib(cli, text, result))
        return NULL;
    if (result->adoption.type != VALUE_NIL)
        return &result->adoption;
    print_report_entries(cli, result, FATE_TO_DO);
    cli_report(cli, input_name(cli), ERROR_INVALID_STATE,
               "nothing was adopted, because this CIB allows no hand-over of running services",
               "keep Pacemaker running, fix the cause, and save the CIB again");
    return NULL;
}

const struct value *import_read_expected_services(struct cli *cli)
{
    [[gnu::cleanup(bytes_release)]] struct bytes text = BYTES_INIT;
    bool is_read = input_read(cli, IMPORT_BYTES_MAX, "cibadmin --query", &text) == CLI_DONE;
    return is_read ? parse_expected_services(cli, &text) : NULL;
}
