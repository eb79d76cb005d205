/* `import pacemaker`. */
#include "clients/import/import.h"

#include "base/error.h"
#include "clients/cli/call/input.h"
#include "clients/cli/output/output.h"
#include "clients/common/tree.h"
#include "clients/definition/toml.h"

static const char *clean(struct cli *cli, const char *text)
{
    return text_clean(&cli->arena, text, strlen(text));
}

static void print_entries(struct cli *cli, const struct imported *result, enum fate fate)
{
    for (uint32_t i = 0; i < result->report.len; i++) {
        const struct value *entry = &result->report.items[i];
        const char *id = tree_text_at(entry, "id"), *text = tree_text_at(entry, "text");

        if (value_is_str(value_get(entry, "result"), fate_words[fate]))
            fprintf(cli->io->err, "%-8s  %s%s%s\n", fate_words[fate], clean(cli, id),
                    id[0] != '\0' && text[0] != '\0' ? ": " : "", clean(cli, text));
    }
}

static void print_report(struct cli *cli, const struct imported *result)
{
    const unsigned *counts = result->counts;
    int best = cli_has(cli, OPTION_VERBOSE) ? FATE_NOT_NEEDED : FATE_CHANGED;
    FILE *to = cli->io->err;

    for (int fate = FATE_LEFT_OUT; fate >= best; fate--)
        print_entries(cli, result, (enum fate)fate);
    print_entries(cli, result, FATE_TO_DO);
    fprintf(to, "%u carried over, %u changed, %u dropped, %u left out", counts[FATE_CARRIED],
            counts[FATE_CHANGED], counts[FATE_DROPPED], counts[FATE_LEFT_OUT]);
    if (counts[FATE_NOT_NEEDED] > 0)
        fprintf(to, ", %u not needed%s", counts[FATE_NOT_NEEDED],
                best == FATE_CHANGED ? " (--verbose lists all)" : "");
    fputs("\n", to);
    if (result->hand_over.len > 0)
        fputs("\nTo hand over, apply the definition, stop Pacemaker in maintenance mode, and run "
              "these.\n"
              "Stop if one fails.\n",
              to);
    for (uint32_t i = 0; i < result->hand_over.len; i++)
        fprintf(to, "    %s\n", clean(cli, result->hand_over.items[i].str));
}

static void print_definition(struct cli *cli, const struct imported *result)
{
    struct bytes text = BYTES_INIT;

    if (cli_has(cli, OPTION_JSON))
        json_print_value(cli, TREE_OF(TREE_PAIR("definition", result->definition),
                                      TREE_PAIR("report", result->report),
                                      TREE_PAIR("stopped", result->stopped),
                                      TREE_PAIR("hand_over", result->hand_over)));
    else
        toml_write(&result->definition, &text);
    if (text.len > 0)
        fwrite(text.data, 1, text.len, cli->io->out);
    bytes_release(&text);
    fflush(cli->io->out); /* The report follows it. */
}

static int translate(struct cli *cli, const struct bytes *text)
{
    struct import_error error;
    struct imported result;

    if (!import_pacemaker(&cli->arena, (const char *)text->data, text->len,
                          cli_has(cli, OPTION_WITH_SECRETS), &result, &error)) {
        cli_report(cli,
                   error.line > 0 ? arena_printf(&cli->arena, "%s:%u", input_name(cli), error.line)
                                  : input_name(cli),
                   ERROR_INVALID_DATA, clean(cli, error.cause), error.remedy);
        return CLI_FAILED;
    }
    print_definition(cli, &result);
    if (!cli_has(cli, OPTION_JSON))
        print_report(cli, &result);
    return result.counts[FATE_DROPPED] + result.counts[FATE_LEFT_OUT] > 0 ? CLI_DIFFERS : CLI_DONE;
}

int run_import_pacemaker(struct cli *cli)
{
    struct bytes text = BYTES_INIT;
    int status = input_read(cli, IMPORT_BYTES_MAX, "cibadmin --query", &text);

    if (status == CLI_DONE)
        status = translate(cli, &text);
    bytes_release(&text);
    return status;
}
