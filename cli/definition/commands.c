/* `export`, `plan` and `apply`. */
#include "cli/definition/commands.h"

#include <errno.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/text.h"
#include "cli/output.h"

enum { FILE_BYTES_MAX = 256 << 20, READ_BYTES = 1 << 16 };

const char *planned_place(struct cli *cli, const struct planned *p, const char *key)
{
    unsigned line = toml_line(&p->toml, key);

    return line != 0 ? arena_printf(&cli->arena, "%s:%u", p->path, line) : p->path;
}

const char *planned_object(struct cli *cli, const char *noun, const char *name)
{
    return name[0] != '\0' ? arena_printf(&cli->arena, "%s %s", noun, name) : noun;
}

int run_export(struct cli *cli)
{
    struct bytes text = BYTES_INIT;
    struct cluster_answers answers;
    int status = answers_for_export(cli, cli->rest, cli->rest_count, &answers);

    if (status != CLI_DONE)
        return status;
    struct value tree = definition_export(&cli->arena, &answers);
    if (cli_has(cli, OPTION_JSON))
        return json_print_value(cli, &tree);
    toml_write(&tree, &text);
    if (text.len > 0)
        fwrite(text.data, 1, text.len, cli->io->out);
    bytes_release(&text);
    return CLI_DONE;
}

/* Read all of `f`. Returns 0 or an errno. */
static int read_all(FILE *f, struct bytes *text)
{
    size_t len;

    do {
        len = fread(bytes_reserve(text, READ_BYTES), 1, READ_BYTES, f);
        text->len += len;
    } while (len > 0 && text->len <= FILE_BYTES_MAX);
    if (ferror(f))
        return errno;
    return text->len > FILE_BYTES_MAX ? EFBIG : 0;
}

static bool reads_input(const struct cli *cli)
{
    return strcmp(cli->operand, "-") == 0;
}

static int read_text(struct cli *cli, const char *path, struct bytes *text)
{
    FILE *f = reads_input(cli) ? cli->io->in : fopen(path, "re");
    int error = f != NULL ? read_all(f, text) : reads_input(cli) ? EBADF : errno;

    if (f != NULL && !reads_input(cli))
        fclose(f);
    if (error == 0)
        return CLI_DONE;
    cli_report(cli, path, error == ENOENT ? ERROR_FILE_NOT_FOUND : ERROR_INVALID_DATA,
               arena_printf(&cli->arena, "cannot be read: %s", strerror(error)),
               "name a file such as `holdfast export` writes, or - for standard input");
    return CLI_FAILED;
}

static int read_file(struct cli *cli, struct planned *p)
{
    struct bytes text = BYTES_INIT;
    struct toml_error error;
    int status = read_text(cli, p->path, &text);

    if (status == CLI_DONE &&
        !toml_read((const char *)text.data, text.len, &cli->arena, &p->toml, &error)) {
        cli_report(cli, arena_printf(&cli->arena, "%s:%u", p->path, error.line), ERROR_INVALID_DATA,
                   error.cause, error.remedy);
        status = CLI_FAILED;
    }
    bytes_release(&text);
    if (status != CLI_DONE || p->toml.root.len > 0)
        return status;
    /* Most likely the command that was to write the text has failed. */
    cli_report(cli, p->path, ERROR_INVALID_DATA, "it defines nothing",
               "`holdfast export` writes a definition to begin with");
    return CLI_FAILED;
}

static int make_plan(struct cli *cli, struct planned *ret)
{
    struct cluster_answers answers;
    struct definition_fault fault;
    int status;

    *ret = (struct planned){.path = reads_input(cli) ? "standard input" : cli->operand};
    status = read_file(cli, ret);
    if (status == CLI_DONE)
        status = answers_for_plan(cli, &ret->toml.root, &answers);
    if (status != CLI_DONE)
        return status;
    if (definition_plan(&cli->arena, &ret->toml.root, &answers, cli_has(cli, OPTION_DELETE),
                        &ret->plan, &fault))
        return plan_rehearse(cli, ret);
    cli_report(cli, planned_place(cli, ret, fault.key), ERROR_INVALID_DATA, fault.cause,
               text_clean(&cli->arena, fault.remedy, strlen(fault.remedy)));
    return CLI_FAILED;
}

int run_plan(struct cli *cli)
{
    struct planned p;
    int status = make_plan(cli, &p);

    if (status != CLI_DONE)
        return status;
    if (cli_has(cli, OPTION_JSON))
        plan_print_json(cli, &p, false);
    else
        plan_print(cli, &p);
    return p.plan.difference_count > 0 ? CLI_DIFFERS : CLI_DONE;
}

/* Ask whether to go on, if somebody has seen the plan on a terminal and can answer. */
static int confirm(struct cli *cli)
{
    const struct cli_io *io = cli->io;
    uint64_t asked_ms = clock_boot_ms();
    char line[16] = "";

    if (cli_has(cli, OPTION_YES) || reads_input(cli) || !io->out_is_terminal || io->in == NULL ||
        !isatty(fileno(io->in)))
        return CLI_DONE;
    fputs("Apply this? [y/N] ", io->out);
    fflush(io->out);
    if (fgets(line, sizeof line, io->in) != NULL)
        line[strcspn(line, "\r\n")] = '\0';
    if (cli->deadline_ms != 0)
        cli->deadline_ms += clock_boot_ms() - asked_ms;
    if (name_equal(line, "y") || name_equal(line, "yes"))
        return CLI_DONE;
    cli_report(cli, NULL, ERROR_CANCELLED, "nothing was changed", "");
    return CLI_FAILED;
}

int run_apply(struct cli *cli)
{
    bool json = cli_has(cli, OPTION_JSON);
    struct planned p;
    int status = make_plan(cli, &p);

    if (status == CLI_DONE && !json) {
        plan_print(cli, &p);
        fflush(cli->io->out);
        status = p.plan.step_count > 0 ? confirm(cli) : CLI_DONE;
    }
    if (status == CLI_DONE)
        status = plan_apply(cli, &p);
    if (status != CLI_DONE)
        return status;
    if (json)
        return plan_print_json(cli, &p, true);
    fputs(p.plan.step_count > 0 ? "applied\n" : "nothing to do\n", cli->io->out);
    return CLI_DONE;
}
