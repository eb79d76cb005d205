#include "clients/cli/call/input.h"

#include <errno.h>

#include "base/error.h"

enum { READ_BYTES = 1 << 16 };

bool input_is_stdin(const struct cli *cli)
{
    return strcmp(cli->operand, "-") == 0;
}

const char *input_path_name(const char *path)
{
    return strcmp(path, "-") == 0 ? "standard input" : path;
}

const char *input_name(const struct cli *cli)
{
    return input_path_name(cli->operand);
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
    return input_read_path(cli, cli->operand, bytes_max, producer, text);
}

int input_read_path(struct cli *cli, const char *path, size_t bytes_max, const char *producer,
                    struct bytes *text)
{
    struct arena *a = &cli->arena;
    bool is_stdin = strcmp(path, "-") == 0;
    FILE *f = is_stdin ? cli->io->in : fopen(path, "re");
    int error = f != NULL ? read_all(f, bytes_max, text) : is_stdin ? EBADF : errno;

    if (f != NULL && !is_stdin)
        fclose(f);
    if (error == 0)
        return CLI_DONE;
    cli_report(
        cli, input_path_name(path), error == ENOENT ? ERROR_FILE_NOT_FOUND : ERROR_INVALID_DATA,
        arena_printf(a, "cannot be read: %s%s", strerror(error),
                     error == EFBIG ? arena_printf(a, " (over %zu MiB)", bytes_max >> 20) : ""),
        arena_printf(a, "give a file in the format of `%s`, or - for standard input", producer));
    return CLI_FAILED;
}
