#include "clients/cli/call/access_option.h"

#include <string.h>

#include "clients/cli/output/output.h"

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
    if (count > 1)
        return cli_usage(cli, "give one of --read, --operate and --full");
    if (cli_has(cli, OPTION_GROUPS) && !cli_has(cli, OPTION_OPERATE))
        return cli_usage(cli, "--groups needs --operate: reading and full access always hold for "
                              "the whole cluster");
    return CLI_DONE;
}

const char *access_allowance_text(const char *name)
{
    if (strcmp(name, "operate") == 0)
        return "operate";
    return strcmp(name, "full") == 0 ? "do everything" : "read";
}

const char *access_text_with_groups(struct arena *a, const char *access, const struct value *groups)
{
    if (groups == NULL || groups->type != VALUE_ARRAY)
        return access;
    return arena_printf(a, "operate %s", text_value(a, groups));
}
