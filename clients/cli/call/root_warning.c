#include "clients/cli/call/root_warning.h"

#include <string.h>
#include <sys/stat.h>

#include "base/text.h"
#include "clients/cli/call/call.h"
#include "clients/cli/output/output.h"
#include "resources/schema/root_trust.h"

/* Return whether the command sets one of the properties `names` on a node that runs as root. */
static bool needs_check(const struct cli *cli, const char *names)
{
    const struct address *node = &cli->addresses.items[cli->asked];
    struct stat socket;

    if (!node->is_unix || stat(node->host, &socket) != 0 || socket.st_uid != 0)
        return false;
    for (unsigned i = 0; cli->settings != NULL && i < cli->rest_count; i++)
        if (name_is_in_list(cli->settings[i].name, names))
            return true;
    return false;
}

static void warn(struct cli *cli, const char *risk)
{
    if (risk != NULL)
        fprintf(cli->io->err, "! %s\n", sanitize_for_terminal(&cli->arena, risk, strlen(risk)));
}

void warn_if_root_trusts_user_for_resource(struct cli *cli, const char *name)
{
    if (!needs_check(cli, "CheckCommand CheckUser CommandLine ControlCommand EnvironmentFiles "
                          "ReadyCommand ScriptFilepath Secrets StopCommand User"))
        return;
    const struct value *resource = cli_read_quietly(cli, "resource.get", name);
    const struct type *type = type_find(value_text(resource, "type"));

    /* A promotion's commands run as those of its copy do. */
    if (type != NULL && !name_equal(type->alias, "promotion"))
        warn(cli,
             describe_untrusted_file(type, value_get_map(resource, "properties"), &cli->arena));
}

void warn_if_root_trusts_user_for_group(struct cli *cli, const char *name)
{
    if (!needs_check(cli, "TrackCommand TrackUser"))
        return;
    const struct value *properties =
        value_get_map(cli_read_quietly(cli, "group.get", name), "properties");
    const char *user = value_text(properties, "TrackUser");

    if (user[0] == '\0' || strcmp(user, "root") == 0)
        warn(cli, describe_untrusted_command("TrackCommand", value_text(properties, "TrackCommand"),
                                             "TrackUser", &cli->arena));
}
