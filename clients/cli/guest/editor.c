/* Lets the user edit a text in a temporary file. */
#include <dirent.h>
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/file.h"
#include "base/os/process.h"
#include "base/os/spawn.h"
#include "clients/cli/call/connect.h"
#include "clients/cli/guest/private.h"

static const char *get_variable(const char *name, const char *otherwise)
{
    const char *value = getenv(name);

    return value != NULL && value[0] != '\0' ? value : otherwise;
}

int draft_create(struct cli *cli, const char *text, struct draft *ret)
{
    struct arena *a = &cli->arena;
    const char *parent = get_variable("TMPDIR", "/tmp");
    char *directory = arena_printf(a, "%s/holdfast-guest.XXXXXX", parent);
    bool has_directory = mkdtemp(directory) != NULL;
    const struct draft d = {directory, arena_printf(a, "%s/guest.xml", directory)};

    if (has_directory && file_replace(d.path, text, strlen(text),
                                      (struct file_options){.durability = FILE_SYNC_NOTHING})) {
        *ret = d;
        return CLI_DONE;
    }
    cli_report(cli, parent, ERROR_OPEN_FAILED,
               arena_printf(a, "cannot create a temporary file: %s", strerror(errno)),
               "set TMPDIR to a writable directory");
    if (has_directory)
        draft_remove(&d);
    return CLI_FAILED;
}

/* Run the editor through a shell, since it may have options. The keys Ctrl-C and Ctrl-\ are meant
 * for the editor, so this process and the shell outlive them. Returns whether it has succeeded. */
static bool run_editor(struct cli *cli, const char *editor, const char *path)
{
    const char *script = arena_printf(&cli->arena, "trap : INT QUIT; %s \"$1\"", editor);
    const struct spawn_plan plan = {
        .path = "/bin/sh",
        .argv = (const char *const[]){"sh", "-c", script, "sh", path, NULL},
        .input = cli->io->in != NULL ? fileno(cli->io->in) : SPAWN_NULL,
        /* With --json, standard output has only the result. */
        .output = cli_has(cli, OPTION_JSON) ? STDERR_FILENO : SPAWN_INHERIT,
        .closes_others = true,
        .limit_ms = SPAWN_FOREVER};
    struct sigaction ignore = {.sa_handler = SIG_IGN}, on_interrupt, on_quit;
    struct spawn shell;

    sigaction(SIGINT, &ignore, &on_interrupt);
    sigaction(SIGQUIT, &ignore, &on_quit);
    bool has_succeeded = spawn_run(&shell, &plan);
    sigaction(SIGINT, &on_interrupt, NULL);
    sigaction(SIGQUIT, &on_quit, NULL);
    return has_succeeded;
}

int draft_edit(struct cli *cli, const struct draft *d)
{
    const char *usual = access("/usr/bin/editor", X_OK) == 0 ? "editor" : "vi";
    const char *editor = get_variable("VISUAL", get_variable("EDITOR", usual));
    uint64_t begun_ms = clock_boot_ms();

    cli_disconnect(cli); /* The node may restart meanwhile. */
    fflush(cli->io->out);
    bool has_succeeded = run_editor(cli, editor, d->path);

    if (cli->deadline_ms != 0)
        cli->deadline_ms += clock_boot_ms() - begun_ms;
    if (has_succeeded)
        return CLI_DONE;
    cli_report(cli, NULL, ERROR_CANCELLED,
               arena_printf(&cli->arena, "nothing was changed: the editor `%s` has failed", editor),
               "set VISUAL or EDITOR to choose an editor");
    return CLI_FAILED;
}

bool draft_equals(const struct draft *d, const char *text)
{
    [[gnu::cleanup(bytes_release)]] struct bytes now = BYTES_INIT;
    size_t len = strlen(text);
    return file_load(d->path, 0, len + 1, &now) && now.len == len &&
           (len == 0 || memcmp(now.data, text, len) == 0);
}

void draft_remove(const struct draft *d)
{
    DIR *directory = opendir(d->directory);

    /* An editor may leave a backup beside the file. */
    for (const struct dirent *e; directory != NULL && (e = readdir(directory)) != NULL;)
        unlinkat(dirfd(directory), e->d_name, 0);
    if (directory != NULL)
        closedir(directory);
    rmdir(d->directory);
}
