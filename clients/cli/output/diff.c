#include "clients/cli/output/diff.h"

#include <unistd.h>

#include "clients/cli/output/output.h"

static enum style style_of_sign(char sign)
{
    if (sign == '@')
        return STYLE_HEAD;
    if (sign == '+')
        return STYLE_GOOD;
    return sign == '-' ? STYLE_BAD : STYLE_PLAIN;
}

void diff_print(const struct cli *cli, const char *indent, const char *hunks)
{
    bool is_terminal = isatty(fileno(cli->io->out));
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    for (size_t len; *hunks != '\0'; hunks += len + (hunks[len] == '\n')) {
        len = strcspn(hunks, "\n");
        const char *line =
            is_terminal ? sanitize_for_terminal(&a, hunks, len) : arena_strndup(&a, hunks, len);

        fprintf(cli->io->out, "%s%s\n", indent, style_text(cli, &a, style_of_sign(line[0]), line));
    }
}
