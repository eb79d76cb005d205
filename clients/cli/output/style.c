/* Adapts the output to a person, but only on a terminal: colours, and paths into the manual. */
#include <string.h>

#include "base/os/manual.h"
#include "clients/cli/output/output.h"

enum style style_of_state(const char *state)
{
    size_t len = strlen(state);

    if (strcmp(state, "Online") == 0 || strcmp(state, "Up") == 0)
        return STYLE_GOOD;
    if (strncmp(state, "Failed", 6) == 0 || strcmp(state, "Down") == 0 ||
        strcmp(state, "Unreachable") == 0 || strcmp(state, "Partitioned") == 0 ||
        strcmp(state, "Stalled") == 0)
        return STYLE_BAD;
    if (len >= 7 && strcmp(state + len - 7, "Pending") == 0)
        return STYLE_BUSY;
    if (strcmp(state, "PartialOnline") == 0 || strcmp(state, "Paused") == 0 ||
        strcmp(state, "Joining") == 0 || strcmp(state, "Initializing") == 0 ||
        strstr(state, "(unconfirmed)") != NULL)
        return STYLE_BUSY;
    return STYLE_PLAIN;
}

const char *style_text(const struct cli *cli, struct arena *a, enum style style, const char *s)
{
    static const char *const codes[] = {
        [STYLE_PLAIN] = "",  [STYLE_GOOD] = "32", [STYLE_BAD] = "31",
        [STYLE_BUSY] = "33", [STYLE_HEAD] = "1",
    };

    if (style == STYLE_PLAIN || !cli->io->colour || !cli->io->out_is_terminal)
        return s;
    return arena_printf(a, "\033[%sm%s\033[0m", codes[style], s);
}

const char *style_pages(const struct cli *cli, struct arena *a, const char *message)
{
    return cli->io->out_is_terminal || cli->io->err_is_terminal ? manual_locate_pages(a, message)
                                                                : message;
}
