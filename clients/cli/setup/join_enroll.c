/* `holdfast node join` in a secured cluster. This machine has no permissions there, so it enrolls
 * (clients/cli/setup/enroll.h): with a token, or with the secret or the certificate that its file
 * names. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"
#include "base/file.h"
#include "base/format/shell_quote.h"
#include "clients/cli/call/connect.h"
#include "clients/cli/setup/join.h"

static const char *token_path(const struct join *j)
{
    return arena_printf(&j->cli->arena, "%s/%s", j->data, TOKEN_FILE);
}

/* Load the join token that an earlier `node join` saved for the daemon. Returns false if none. */
static bool load_saved_token(struct join *j)
{
    char text[TOKEN_TEXT_BYTES_MAX + 1];

    return file_read_prefix(token_path(j), text, sizeof text) >= 0 &&
           token_parse(text, &j->token) == NULL;
}

static int load_configured_credential(struct join *j)
{
    struct enrollment *v = &j->enrollment;
    char *why = NULL;
    uint32_t code = j->tls.key != NULL ? tls_key_load(&j->tls, &v->key, &why) : 0;

    v->credential.kind = j->secret != NULL ? PROOF_SECRET : PROOF_AUTHORITY;
    if (code == 0 && j->secret != NULL)
        code = proof_load_bootstrap_secret(j->secret, &v->credential.keys, &why);
    if (code != 0)
        cli_report(j->cli, j->about, code, why, NULL);
    free(why);
    return code == 0 ? CLI_DONE : CLI_FAILED;
}

int join_find_credential(struct join *j)
{
    struct arena *a = &j->cli->arena;

    if (j->secret != NULL || j->tls.key != NULL)
        return load_configured_credential(j);
    if (load_saved_token(j))
        return enrollment_use_token(&j->enrollment, &j->token);
    cli_report(j->cli, j->about, ERROR_ACCESS_DENIED,
               "the cluster is secured, so a node joins only with a token: nothing was changed",
               arena_printf(a,
                            "on a member: `holdfast node invite %s`; then repeat this command with "
                            "the token that it prints",
                            shell_operand(j->name).text));
    return CLI_FAILED;
}

/* Report an error and return true if the daemon would start without the required [tls] section. */
static bool refuse_without_tls(const struct join *j)
{
    if (j->tls.key != NULL || cli_has(j->cli, OPTION_NO_START))
        return false;
    cli_report(j->cli, j->about, ERROR_ACCESS_DENIED,
               "the nodes of this cluster need a certificate from its CA: nothing was changed",
               arena_printf(&j->cli->arena,
                            "repeat this with --no-start, add [tls] to %s, and start holdfastd",
                            j->config));
    return true;
}

int join_preview(struct join *j)
{
    const struct value *answer;
    const char *name;
    struct call call;

    call_init(&call, "peer.preview", false);
    if (j->file_exists || cli_has(j->cli, OPTION_NAME))
        call_str(&call, "name", j->name);
    call_str(&call, "disk", j->disk);
    j->enrollment.about = j->about;
    int status = enrollment_call(&j->enrollment, &call, &j->answers, &answer);
    if (status != CLI_DONE)
        return status;
    j->nodes = value_get_array(answer, "nodes");
    if (j->nodes == NULL || !value_get_str(answer, "name", SIZE_MAX, &name)) {
        cli_report(j->cli, j->about, ERROR_INVALID_DATA, "the member's answer is malformed", NULL);
        return CLI_FAILED;
    }
    if (j->settings == NULL && value_is_true(answer, "needs_tls") && refuse_without_tls(j))
        return CLI_FAILED;
    if (j->settings == NULL) { /* Copy settings and name: the reply is freed later. */
        j->settings = value_copy(&j->cli->arena, value_get(answer, "settings"));
        j->name = arena_printf(&j->cli->arena, "%s", name);
        j->about = arena_printf(&j->cli->arena, "node %s", name);
    }
    return CLI_DONE;
}

int join_query_cluster_with_credential(struct join *j)
{
    struct address_list *members = &j->enrollment.members;
    char text[300];

    members->count = 0;
    for (unsigned i = 0; i < j->seed_count && members->count < ADDRESS_LIST_MAX; i++)
        members->count += address_parse(j->seeds[i], 0, &members->items[members->count]) == 0;
    int status = join_preview(j);
    if (status != CLI_DONE)
        return status;
    const struct address *answering = &members->items[j->enrollment.asked];
    j->seed = arena_printf(&j->cli->arena, "%s", address_format(answering, text, sizeof text));
    j->cli->addresses = (struct address_list){.count = 1, .items = {*answering}};
    cli_reset_address_order(j->cli);
    return CLI_DONE;
}

void join_remove_token(const struct join *j)
{
    unlink(token_path(j));
}

int join_save_token(struct join *j)
{
    const char *path = token_path(j);
    struct stat data = {0};
    /* The daemon must read the file, even if it runs as another user than this command. */
    const struct file_options options = {.suffix = ".new", .flags = O_EXCL, .owner = &data.st_uid};

    if (j->enrollment.credential.kind != PROOF_TOKEN) {
        join_remove_token(j); /* Otherwise the daemon would try to join with an old token. */
        return CLI_DONE;
    }
    if (join_make_folder(j) != CLI_DONE)
        return CLI_FAILED;
    char *text = token_format(&j->token);
    const char *line = arena_printf(&j->cli->arena, "%s\n", text);
    free(text);
    if (stat(j->data, &data) == 0 && file_replace(path, line, strlen(line), options)) {
        (void)file_sync(j->data);
        return CLI_DONE;
    }
    int error = errno;
    cli_report(j->cli, j->about, error_from_errno(error),
               arena_printf(&j->cli->arena, "cannot write %s: %s", path, strerror(error)),
               error == EACCES ? "run the command as root, or as the user of holdfastd" : NULL);
    return CLI_FAILED;
}
