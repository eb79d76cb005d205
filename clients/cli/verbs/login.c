/* `holdfast login` and `holdfast logout`: a user's key for a cluster (net/client/login.h). */
#include "net/client/login.h"
#include "base/format/shell_quote.h"
#include "clients/cli/call/access_option.h"

#include <errno.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"
#include "clients/cli/output/output.h"
#include "clients/cli/setup/enroll.h"
#include "net/client/login_file.h"

/* Check that the login can be saved, before the token is used up. The directory may not exist yet,
 * so check its nearest existing ancestor. */
static int check_login_writable(struct cli *cli)
{
    struct arena *a = &cli->arena;
    const char *folder =
        cli_has(cli, OPTION_FOLDER) ? cli->options[OPTION_FOLDER] : logins_get_user_directory(a);
    int error = ENOENT;

    for (char *path = folder != NULL ? arena_printf(a, "%s", folder) : NULL;
         path != NULL && error == ENOENT; path = dirname(path)) {
        error = access(arena_printf(a, "%s/", path), W_OK | X_OK) == 0 ? 0 : errno;
        if (strcmp(path, ".") == 0 || strcmp(path, "/") == 0)
            break;
    }
    if (error == 0)
        return CLI_DONE;
    cli_report(cli, "login", error_from_errno(error),
               folder != NULL
                   ? arena_printf(a, "cannot save the login in %s: %s", folder, strerror(error))
                   : "this user has no home directory to save the login in",
               "the token is still valid: repeat this with --folder DIR");
    return CLI_FAILED;
}

/* Refuse a --folder in which the login would overwrite files: another login, or a program's own
 * key, which often has the same name. */
static int check_nothing_overwritten(struct cli *cli)
{
    struct arena *a = &cli->arena;
    const struct tls_files key = login_get_key_paths(login_new(a, cli->options[OPTION_FOLDER]));
    const char *const paths[] = {key.key, key.certificate};
    struct stat st;

    for (size_t i = 0; i < sizeof paths / sizeof paths[0]; i++) {
        if (lstat(paths[i], &st) != 0)
            continue;
        cli_report(cli, "login", ERROR_ALREADY_EXISTS,
                   arena_printf(a, "the login would overwrite %s", paths[i]),
                   "the token is still valid: choose another directory, or remove an earlier login "
                   "there with `holdfast logout DIR`");
        return CLI_FAILED;
    }
    return CLI_DONE;
}

/* Enroll, and read the nodes' keys over the same, authenticated connection. */
static int enroll_and_read_identity(struct enrollment *v, const struct value **ret)
{
    enum { TRIES = 3, CALL_MS = 10000 };
    struct arena *a = &v->cli->arena;
    const char *message = NULL;
    uint32_t code = RPC_S_CALL_FAILED;
    struct call call;

    for (unsigned i = 0; i < TRIES && code != 0; i++) {
        call_init(&call, "user.join", false); /* Repeating user.join with the same key is safe. */
        int status = enrollment_call(v, &call, a, ret);
        if (status != CLI_DONE)
            return status;
        code = client_call(v->client, "identity.get", &(struct bytes)BYTES_INIT, CALL_MS, a, ret,
                           &message);
        if (code != 0) {
            client_close(v->client);
            v->client = NULL;
        }
    }
    if (code == 0)
        return CLI_DONE;
    cli_report(v->cli, v->about, code, message != NULL && message[0] ? message : error_text(code),
               "the token is used up: ask for a new one");
    return CLI_FAILED;
}

static int print_login(struct cli *cli, const struct value *identity, const char *folder)
{
    const struct value *you = value_get_map(identity, "you");
    struct arena *a = &cli->arena;
    const char *name = cli_has(cli, OPTION_FOLDER) ? folder : strrchr(folder, '/') + 1;
    const char *next = arena_printf(a, "holdfast --connect %s%s%s cluster status", LOGIN_PREFIX,
                                    strchr(name, '/') == NULL && name == folder ? "./" : "",
                                    shell_path(name).text);

    if (cli_has(cli, OPTION_JSON))
        return json_print_value(
            cli,
            TREE_OF(TREE_PAIR("cluster", tree_or_nil(value_get(identity, "cluster"))),
                    TREE_PAIR("name", tree_or_nil(value_get(you, "name"))),
                    TREE_PAIR("access", tree_or_nil(value_get(you, "access"))),
                    TREE_PAIR("folder", tree_text(folder)), TREE_PAIR("next", tree_text(next))));
    fprintf(cli->io->out,
            "cluster %s: logged in as %s, who may %s; the key is in %s\nNext:\n  %s\n",
            text_field(a, identity, "cluster"), text_field(a, you, "name"),
            access_text_with_groups(a, access_allowance_text(value_text(you, "access")),
                                    value_get(you, "operates")),
            sanitize_for_terminal(a, folder, strlen(folder)),
            sanitize_for_terminal(a, next, strlen(next)));
    return CLI_DONE;
}

static int save_login(const struct enrollment *v, const struct value *identity)
{
    char *text = NULL;
    uint32_t code = login_save(v->cli->options[OPTION_FOLDER], v->key, &v->members.items[v->asked],
                               &client_get_tls_peer(v->client)->key, identity, &text);
    int status = code == 0 ? print_login(v->cli, identity, text) : CLI_FAILED;

    if (code != 0)
        cli_report(v->cli, v->about, code, text,
                   "the token is used up: fix the cause, and ask for a new one");
    free(text);
    return status;
}

int run_login(struct cli *cli)
{
    struct enrollment v = {.cli = cli, .about = "login"};
    const struct value *identity;
    struct token token;

    if (!cli_has_token(cli))
        return cli_usage(cli, "`login` needs the token that `holdfast user invite NAME` prints on "
                              "a member; or `-`, to read it from standard input");
    int status = enrollment_read_token(&v, &token);
    if (status == CLI_DONE)
        status = check_login_writable(cli);
    if (status == CLI_DONE && cli_has(cli, OPTION_FOLDER))
        status = check_nothing_overwritten(cli);
    if (status == CLI_DONE)
        status = enroll_and_read_identity(&v, &identity);
    if (status == CLI_DONE)
        status = save_login(&v, identity);
    enrollment_release(&v);
    return status;
}

/* Delete a saved login, the file `nodes` first: without it, the directory is not a login. */
static int remove_login(struct cli *cli, const struct login *l)
{
    struct arena *a = &cli->arena;
    const struct tls_files key = login_get_key_paths(l);
    const char *const paths[] = {arena_printf(a, "%s/nodes", l->folder), key.key, key.certificate};

    for (size_t i = 0; i < sizeof paths / sizeof paths[0]; i++) {
        if (unlink(paths[i]) == 0 || errno == ENOENT)
            continue;
        int error = errno;
        cli_report(cli, "logout", error_from_errno(error),
                   arena_printf(a, "cannot remove %s: %s", paths[i], strerror(error)),
                   "run the command as the owner of the login");
        return CLI_FAILED;
    }
    (void)rmdir(l->folder); /* Fails harmlessly if the directory has other files. */
    if (cli_has(cli, OPTION_JSON))
        return json_print_value(cli, TREE_OF(TREE_PAIR("cluster", tree_text(l->cluster)),
                                             TREE_PAIR("folder", tree_text(l->folder))));
    fprintf(cli->io->out,
            "cluster %s: logged out; the user keeps its access entry until `holdfast access remove "
            "NAME`\n",
            sanitize_for_terminal(a, l->cluster, strlen(l->cluster)));
    return CLI_DONE;
}

int run_logout(struct cli *cli)
{
    struct arena *a = &cli->arena;
    struct address_list addresses;
    struct login_choice choice;
    char *why = NULL;
    uint32_t code =
        login_choose(cli->rest_count > 0 ? cli->rest[0] : NULL, &choice, &addresses, &why);
    const struct login *l = code == 0 ? login_read(a, choice.folder) : NULL;

    if (l != NULL && !l->has_authority)
        return remove_login(cli, l);
    if (l != NULL) /* Keep a key that has a CA's certificate: a new login cannot recreate it. */
        cli_report(cli, "logout", ERROR_NOT_SUPPORTED,
                   arena_printf(a,
                                "the key in %s has a certificate from a CA, and was not removed, "
                                "since a new login cannot recreate it",
                                l->folder),
                   "move that directory away manually");
    else
        cli_report(cli, "logout", code != 0 ? code : ERROR_FILE_NOT_FOUND,
                   why != NULL ? why : "there is no such login",
                   "holdfast logout NAME, with the name or the path of a login's directory");
    free(why);
    return CLI_FAILED;
}
