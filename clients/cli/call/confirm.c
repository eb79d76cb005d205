#include "clients/cli/call/confirm.h"

#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/text.h"

int cli_confirm(struct cli *cli, const char *question)
{
    const struct cli_io *io = cli->io;
    uint64_t asked_ms = clock_boot_ms();
    char line[16] = "";

    fflush(io->out);
    if (cli_has(cli, OPTION_YES))
        return CLI_DONE;
    if (cli_has(cli, OPTION_JSON) || io->in == NULL || !isatty(fileno(io->in)) ||
        !isatty(fileno(io->out))) {
        cli_report(cli, NULL, ERROR_CANCELLED,
                   "nothing was changed: the command needs a confirmation, and cannot ask for one "
                   "without a terminal or with --json",
                   "repeat the command with --yes");
        return CLI_FAILED;
    }
    fprintf(io->out, "%s [y/N] ", question);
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
