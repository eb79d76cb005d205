#include "clients/cli/call/access_option.h"

#include <string.h>

int access_option_read(struct cli *cli, const char *preset, const char **ret)
{
    static const enum option_id levels[] = {OPTION_READ, OPTION_OPERATE, OPTION_FULL};
    unsigned count = 0;

    *ret = preset;
    for (size_t i = 0; i < sizeof levels / sizeof levels[0]; i++) {
        if (cli_has(cli, levels[i])) {
            *ret = option_specs[levels[i]].name;
            count++;
        }
    }
    return count > 1 ? cli_usage(cli, "give one of --read, --operate and --full") : CLI_DONE;
}

const char *access_allowance_text(const char *name)
{
    if (strcmp(name, "operate") == 0)
        return "operate";
    return strcmp(name, "full") == 0 ? "do everything" : "read";
}
