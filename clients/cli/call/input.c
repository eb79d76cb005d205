#include "clients/cli/call/input.h"

#include <errno.h>

#include "base/error.h"

enum { READ_BYTES = 1 << 16 };

bool input_is_stdin(const struct cli *cli)
{
    return strcmp(cli->operand, "-") == 0;
}

const char *input_name(const struct cli *cli)
{
    return input_is_stdin(cli) ? "standard input" : cli->operand;
}

/* Read all of `f`. Returns 0 or an errno. */
static int read_all(FILE *f, size_t bytes_max, struct bytes *text)
{
    size_t len;

    do {
        len = fread(bytes_reserve(text, READ_BYTES), 1, READ_BYTES, f);
        text->len += len;
    } while (len > 0 && text->len <= bytes_max);
    if (ferror(f))
        return errno;
    return text->len > bytes_max ? EFBIG : 0;
}

int input_read(struct cli *cli, size_t bytes_max, const char *producer, struct bytes *text)
{
    struct arena *a = &cli->arena;
    FILE *f = input_is_stdin(cli) ? cli->io->in : fopen(cli->operand, "re");
    int error = f != NULL ? read_all(f, bytes_max, text) : input_is_stdin(cli) ? EBADF : errno;

    if (f != NULL && !input_is_stdin(cli))
        fclose(f);
    if (error == 0)
        return CLI_DONE;
    cli_report(
        cli, input_name(cli), error == ENOENT ? ERROR_FILE_NOT_FOUND : ERROR_INVALID_DATA,
        arena_printf(a, "cannot be read: %s%s", strerror(error),
                     error == EFBIG ? arena_printf(a, " (over %zu MiB)", bytes_max >> 20) : ""),
        arena_printf(a, "give a file in the format of `%s`, or - for standard input", producer));
    return CLI_FAILED;
}
