/* Runs the operator's command. It shares the terminal, so that ssh and sudo can ask questions.
 *
 * A shell that is terminated leaves its children running. One of them could reboot its node after
 * the roll has moved on, and so take a second node down. So the command's parent is a subreaper,
 * which adopts such processes, and terminates them when the roll stops or is killed. It leaves
 * alone what a finished command has left behind, such as ssh's ControlMaster. A process group would
 * not do: the command must stay in the terminal's foreground. */
#include <stdlib.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/format/shell_quote.h"
#include "base/os/tree.h"
#include "clients/cli/routines/roll_command.h"

enum { SUBREAPER_STOP_MS = 6000 }; /* After SIGTERM, the subreaper exits within about this time. */
enum { GRACE_MS = 5000, STOP_MS = 2 * SUBREAPER_STOP_MS, STOP_POLL_MS = 20 };
enum { STATUS_SIGNALLED = 128 };

static bool program_exists(struct arena *a, const char *name)
{
    const char *path = getenv("PATH");

    if (strchr(name, '/') != NULL)
        return access(name, X_OK) == 0;
    for (path = path != NULL ? path : "/bin:/usr/bin"; *path != '\0';) {
        int len = (int)strcspn(path, ":");

        if (access(arena_printf(a, "%.*s/%s", len, path, name), X_OK) == 0)
            return true;
        path += len + (path[len] == ':');
    }
    return false;
}

static bool user_command_contains(const struct cli *cli, const char *text)
{
    for (unsigned i = 0; i < cli->rest_count; i++)
        if (strstr(cli->rest[i], text) != NULL)
            return true;
    return false;
}

int roll_check_command(struct cli *cli)
{
    /* The user's command runs locally, so it must name its target: refuse a plain `reboot`. */
    if (!user_command_contains(cli, "{node}") && !user_command_contains(cli, "{address}") &&
        !user_command_contains(cli, "HOLDFAST_ROLL_"))
        return cli_usage(cli, "the command runs on this machine, so it must name the node with "
                              "{node} or {address}, as in `ssh {address} reboot`");
    if (!program_exists(&cli->arena, cli->rest[0]))
        return cli_usage(cli, "there is no program `%s`; for a shell command, use sh -c '...'",
                         cli->rest[0]);
    return CLI_DONE;
}

static const char *node_host(struct arena *a, const struct value *node)
{
    struct address address = {0};

    (void)address_parse(value_text(node, "address"), 0, &address);
    return arena_printf(a, "%s", address.host);
}

static char *replace_placeholder(struct arena *a, const char *text, const char *placeholder,
                                 const char *by)
{
    const char *head = "";

    for (const char *at; (at = strstr(text, placeholder)) != NULL; text = at + strlen(placeholder))
        head = arena_printf(a, "%s%.*s%s", head, (int)(at - text), text, by);
    return arena_printf(a, "%s%s", head, text);
}

/* Refuse a node name or address that needs quoting. Its placeholder may be inside a shell command,
 * local or run by ssh, so no quoting is right in all cases. */
static bool check_shell_safe(struct roll *r, const char *placeholder, const char *text)
{
    if (!user_command_contains(roll_cli(r), placeholder) ||
        strcmp(shell_operand(text).text, text) == 0)
        return true;
    return roll_set_blocker(
        r, (struct roll_blocker){
               BLOCKER_FATAL, "name-unsafe", text,
               arena_printf(&r->poll, "\"%s\" is not shell-safe, so cannot replace %s", text,
                            placeholder),
               "use \"$HOLDFAST_ROLL_NODE\" or \"$HOLDFAST_ROLL_ADDRESS\" within sh -c '...'"});
}

/* Expand the user's command for `node`, in r->poll. On failure sets r->blocker and returns NULL. */
static char **expand_command(struct roll *r, const struct value *node)
{
    struct arena *a = &r->poll;
    const char *name = value_text(node, "name"), *host = node_host(a, node);
    char **words = arena_alloc(a, (roll_cli(r)->rest_count + 1) * sizeof *words);

    if (!check_shell_safe(r, "{node}", name) || !check_shell_safe(r, "{address}", host))
        return NULL;
    for (unsigned i = 0; i < roll_cli(r)->rest_count; i++)
        words[i] = replace_placeholder(
            a, replace_placeholder(a, roll_cli(r)->rest[i], "{node}", name), "{address}", host);
    return words;
}

static const char *describe_command(struct roll *r, const struct value *node)
{
    char **words = expand_command(r, node);
    const char *text = "run:";

    for (char **word = words; word != NULL && *word != NULL; word++)
        text =
            arena_printf(&r->poll, strchr(*word, ' ') != NULL ? "%s '%s'" : "%s %s", text, *word);
    return words != NULL ? text : NULL;
}

static void terminate_descendants(void)
{
    uint64_t begun_ms = clock_boot_ms();
    struct tree tree = {0};

    tree_collect(&tree, getpid(), NULL, 0);
    for (size_t i = 0; i < tree.count; i++)
        if (tree.processes[i].below)
            kill(tree.processes[i].pid, SIGTERM);
    while (spawn_reap_all(NULL) && clock_boot_ms() - begun_ms < SUBREAPER_STOP_MS) {
        if (clock_boot_ms() - begun_ms >= GRACE_MS)
            tree_kill(&tree, getpid(), NULL, 0);
        sleep_ms(STOP_POLL_MS);
    }
    tree_release(&tree);
}

static const char *unblock_signals(void *signals)
{
    sigprocmask(SIG_UNBLOCK, signals, NULL);
    return NULL;
}

/* Run `program` in a new child of this process, and return its status. `signals` are blocked; they
 * and SIGTERM stop the program. */
static int subreaper_run(const sigset_t *signals, const char *program, char *const words[])
{
    sigset_t awaited = *signals;
    const struct spawn_plan plan = {.argv = (const char *const *)words,
                                    .path = program,
                                    .keeps_signals = true,
                                    .prepare = unblock_signals,
                                    .data = &awaited,
                                    .parent_death_signal = SIGTERM,
                                    .limit_ms = SPAWN_FOREVER};
    struct spawn command;

    sigaddset(&awaited, SIGTERM);
    sigaddset(&awaited, SIGCHLD);
    sigprocmask(SIG_BLOCK, &awaited, NULL);
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    spawn_start(&command, &plan);
    while (command.pid != 0) {
        int caught = sigwaitinfo(&awaited, NULL);

        if (caught > 0 && caught != SIGCHLD) {
            terminate_descendants();
            return STATUS_SIGNALLED + caught;
        }
        spawn_reap_all(&command);
    }
    if (command.error != 0)
        fprintf(stderr, "%s: %s\n", program, strerror(command.error));
    return spawn_shell_status(&command);
}

static bool start_child(struct roll *r, const struct value *node)
{
    struct roll_process *p = r->data;
    char **words = expand_command(r, node);
    const struct spawn_plan plan = {.output = cli_has(roll_cli(r), OPTION_JSON) ? STDERR_FILENO
                                                                                : SPAWN_INHERIT,
                                    .parent_death_signal = SIGTERM,
                                    .limit_ms = SPAWN_FOREVER,
                                    .give_up_ms = STOP_MS};

    if (words == NULL)
        return false;
    if (spawn_fork(&p->child, &plan)) {
        setenv("HOLDFAST_ROLL_NODE", value_text(node, "name"), 1);
        setenv("HOLDFAST_ROLL_ADDRESS", node_host(&r->poll, node), 1);
        _exit(subreaper_run(&p->signals, roll_cli(r)->rest[0], words));
    }
    if (p->child.error != 0)
        return roll_set_blocker(
            r, (struct roll_blocker){
                   BLOCKER_FATAL, "command-failed", r->record.node.name,
                   arena_printf(&r->poll, "the command cannot start: %s", strerror(p->child.error)),
                   NULL});
    return true;
}

static int poll_child(struct roll *r)
{
    struct roll_process *p = r->data;

    return p->child.pid != 0 && spawn_poll(&p->child, 0) ? spawn_shell_status(&p->child) : -1;
}

static void stop_child(struct roll *r)
{
    struct roll_process *p = r->data;

    if (p->child.pid != 0)
        kill(p->child.pid, SIGTERM);
    spawn_wait(&p->child, STOP_MS);
    spawn_stop(&p->child);
}

const struct roll_command roll_child_command = {describe_command, start_child, poll_child,
                                                stop_child};
