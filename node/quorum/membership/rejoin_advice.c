#include "node/quorum/membership/rejoin_advice.h"

#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/format/config_text.h"
#include "base/format/shell_quote.h"
#include "base/memory.h"
#include "node/host/small_file.h"

#define JOIN "`holdfast node join"
#define REPLACE JOIN " --replace"
#define CREATE "`holdfast cluster create"

/* Configuration file that the container image's entrypoint writes. If the node runs from that
 * image, a command that a message recommends must be run in a separate container. */
static const char container_path[] = "/run/holdfast/holdfast.conf";

/* Find the next command in `text` that takes --config. Returns NULL if there is none, else sets
 * *ret_len to the length of the command without its arguments. */
static const char *find_command_with_config_option(const char *text, size_t *ret_len)
{
    static const char *const commands[] = {REPLACE, CREATE};

    for (const char *at = strchr(text, '`'); at != NULL; at = strchr(at + 1, '`'))
        for (unsigned i = 0; i < sizeof commands / sizeof commands[0]; i++) {
            size_t len = strlen(commands[i]);
            if (strncmp(at, commands[i], len) == 0 && (at[len] == '`' || at[len] == ' ')) {
                *ret_len = len;
                return at;
            }
        }
    return NULL;
}

char *adapt_advice_to_this_node(const char *message, const struct config *config)
{
    bool in_container = config->path != NULL && strcmp(config->path, container_path) == 0;
    struct bytes text = BYTES_INIT;
    const char *at = message;
    const char *found;
    size_t len;

    while ((found = find_command_with_config_option(at, &len)) != NULL) {
        bytes_append(&text, at, (size_t)(found - at));
        at = found + len;
        if (in_container) {
            bytes_printf(&text, "`scripts/compose run --rm --no-deps %s ",
                         shell_word(config->node).text);
            bytes_append(&text, &found[1], len - 1);
            continue;
        }
        bytes_append(&text, found, len);
        if (config->path != NULL && strcmp(config->path, CONFIG_DEFAULT) != 0)
            bytes_printf(&text, " --config %s", shell_path(config->path).text);
    }
    bytes_append(&text, at, strlen(at) + 1);
    return (char *)text.data;
}

/* For the disk witness, drop the advice to rejoin from `message`: that command would empty the data
 * directory of the witness's host. */
static char *rewrite_advice_for_witness(const char *message)
{
    const char *command = strstr(message, JOIN), *end = command;

    for (const char *at = message; command != NULL && at < command; at++)
        if ((at[0] == '.' || at[0] == ';') && at[1] == ' ')
            end = at;
    return xasprintf(
        "%.*s. This is normal if the disk witness has moved or was removed. If it stays "
        "down, run `holdfast cluster witness --disk DEVICE --replace`",
        (int)(end != NULL ? (size_t)(end - message) : strlen(message)), message);
}

/* Add advice for two nodes that were both restored from a backup. No backup includes the witness
 * disk, so the witness rejects both nodes, and leaves them no cluster to rejoin. */
static void add_advice_for_restored_backups(struct bytes *text, const struct config *config)
{
    char *setting = small_file_read(config->data_dir, "witness");

    if (setting != NULL)
        bytes_printf(text,
                     ". But if both nodes were restored from a backup, the witness disk rejects "
                     "both. In that case, stop holdfastd on both. On one, delete `diverged` and "
                     "`witness` from %s, start holdfastd, and run `holdfast cluster recover`. Then "
                     "rejoin the other, and run `holdfast cluster witness --disk DEVICE`",
                     config->data_dir);
    free(setting);
}

char *add_advice_for_lost_data(const char *message, const struct config *config)
{
    [[gnu::cleanup(bytes_release)]] struct bytes whole = BYTES_INIT;

    if (config->witness_host != 0)
        return rewrite_advice_for_witness(message);
    bytes_printf(&whole, "%s", message);
    if (strstr(message, JOIN) == NULL)
        bytes_printf(&whole,
                     ". The other nodes have the data: reset and rejoin this node with " REPLACE
                     "`");
    add_advice_for_restored_backups(&whole, config);
    bytes_append(&whole, "", 1);
    return adapt_advice_to_this_node((const char *)whole.data, config);
}
