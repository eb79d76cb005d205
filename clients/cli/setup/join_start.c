/* Starts the daemon, and waits until it is a member. */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/format/config_text.h"
#include "base/format/reason.h"
#include "base/format/shell_quote.h"
#include "base/os/process.h"
#include "clients/cli/output/output.h"
#include "clients/cli/setup/join.h"
#include "clients/common/request.h"

enum {
    STARTED_MS = 20000,
    STOPPED_MS = 30000,
    POLL_MS = 50,
    POLL_UNIT_MS = 1000,
    AGAIN_MS = 5000, /* A daemon absent this long has ended for good: systemd restarts sooner. */
    TELL_MS = 5000,  /* While waiting, report the reason after this time. */
};

static bool systemctl(struct join *j, const char *verb, const char *option, const char **ret_output)
{
    char *const argv[] = {(char *)"systemctl", (char *)verb, (char *)"holdfastd", (char *)option,
                          NULL};

    return join_run(&j->cli->arena, argv, ret_output) == 0;
}

bool join_has_unit(struct join *j)
{
    const char *output;

    /* The unit can run holdfastd only with the default configuration file. */
    if (strcmp(j->config, CONFIG_DEFAULT) != 0 || access("/run/systemd/system", F_OK) != 0)
        return false;
    return systemctl(j, "cat", NULL, &output);
}

static int start_unit(struct join *j)
{
    const char *output;

    j->systemd = true;
    /* Enable the unit, so that it starts at each boot. The package enables it, but `make install`
     * does not. */
    j->enabled = !systemctl(j, "is-enabled", NULL, &output);
    systemctl(j, "reset-failed", NULL, &output); /* Any failure seen later is then new. */
    /* Do not wait for the unit: it counts as started only after holdfastd has asked to join. */
    if ((!j->enabled || systemctl(j, "enable", NULL, &output)) &&
        systemctl(j, "start", "--no-block", &output))
        return CLI_DONE;
    cli_report(j->cli, j->about, ERROR_GEN_FAILURE,
               arena_printf(&j->cli->arena, "systemctl enable --now holdfastd: %s", output),
               "journalctl -u holdfastd");
    return CLI_FAILED;
}

static const char *log_of(const struct join *j)
{
    return j->log != NULL ? j->log : arena_printf(&j->cli->arena, "%s/log", j->data);
}

/* Start holdfastd in a session of its own, so that it outlives this terminal. Returns 0 or an
 * errno. */
static int start_program(struct join *j)
{
    const char *const argv[] = {j->holdfastd, "--config", j->config, NULL};
    int log = open(log_of(j), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0640);
    const struct spawn_plan plan = {.argv = argv,
                                    .input = SPAWN_NULL,
                                    .output = log >= 0 ? spawn_fd(log) : SPAWN_NULL,
                                    .errors = SPAWN_TO_OUTPUT,
                                    .closes_others = true,
                                    .group = SPAWN_OWN_SESSION,
                                    .limit_ms = SPAWN_FOREVER};

    j->has_child = spawn_start_and_await(&j->child, &plan) == 0;
    close(log);
    return j->child.error;
}

const char *join_last_words(struct join *j)
{
    /* The log may be long, and is read again and again. */
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    char *const journal[] = {
        (char *)"journalctl", (char *)"--unit=holdfastd", (char *)"--output=cat",
        (char *)arena_printf(&a, "--since=@%lld", (long long)j->log_from), NULL};
    char *const file[] = {(char *)"tail",
                          (char *)arena_printf(&a, "--bytes=+%lld", (long long)j->log_from + 1),
                          (char *)log_of(j), NULL};
    const char *output = "", *words = "";

    if ((j->systemd || j->has_child) && join_run(&a, j->systemd ? journal : file, &output) != 0)
        output = "";
    while (*output != '\0') {
        size_t len = strcspn(output, "\n");
        const char *reason = extract_startup_problem(arena_strndup(&a, output, len), &a);

        words = reason != NULL ? reason : words;
        output += len + (output[len] == '\n');
    }
    return words[0] != '\0' ? arena_strndup(&j->cli->arena, words, strlen(words)) : "";
}

static bool unit_has_failed(struct join *j)
{
    uint64_t now = clock_boot_ms();
    const char *output;

    if (now < j->unit_asked_ms + POLL_UNIT_MS)
        return false;
    j->unit_asked_ms = now;
    return systemctl(j, "is-failed", NULL, &output);
}

/* Returns whether the holdfastd that ran before this command has ended for good. The only sign is
 * that no holdfastd has run for AGAIN_MS: that process is not our child, and might not belong to a
 * systemd unit. */
static bool former_has_ended(struct join *j)
{
    uint64_t now = clock_boot_ms();

    if (j->seen_ms == 0 || join_is_running(j) || join_supervisor(j) != 0)
        j->seen_ms = now;
    if (now < j->seen_ms + AGAIN_MS)
        return false;
    cli_report(j->cli, j->about, ERROR_GEN_FAILURE,
               "the holdfastd that was already running has exited",
               "check the log of holdfastd, then repeat the command");
    return true;
}

static void report_exit(struct join *j, int exit_status)
{
    struct arena *a = &j->cli->arena;
    const char *words = join_last_words(j);

    if (words[0] != '\0')
        words = arena_printf(a, "holdfastd exited: %s", words);
    else if (j->systemd)
        words = "the unit holdfastd has failed";
    else
        words = arena_printf(a, "holdfastd exited with status %d", exit_status);
    cli_report(j->cli, j->about, ERROR_GEN_FAILURE, words,
               arena_printf(a, "%s; docs/how-to/troubleshooting.md explains the exit statuses",
                            j->systemd ? "journalctl -u holdfastd"
                                       : arena_printf(a, "read the end of %s", log_of(j))));
}

bool join_has_ended(struct join *j)
{
    if (j->running)
        return former_has_ended(j);
    if (j->systemd ? !unit_has_failed(j) : !j->has_child || !spawn_poll(&j->child, 0))
        return false;
    report_exit(j, spawn_shell_status(&j->child));
    j->has_child = false;
    return true;
}

int join_start(struct join *j)
{
    uint32_t wait_ms = j->cli->timeout_ms < STARTED_MS ? j->cli->timeout_ms : STARTED_MS;
    uint64_t until_ms = clock_boot_ms() + wait_ms;
    struct stat log;

    if (join_has_unit(j)) {
        j->log_from = (int64_t)(clock_wall_ms() / 1000);
        return start_unit(j);
    }
    /* Make the folder first: the log is in it, and tells why the daemon does not start. */
    if (join_make_folder(j) != CLI_DONE)
        return CLI_FAILED;
    j->log_from = stat(log_of(j), &log) == 0 ? log.st_size : 0;
    int error = start_program(j);
    if (error == EAGAIN || error == ENOMEM)
        cli_report(j->cli, j->about, error_from_errno(error), "cannot start holdfastd", NULL);
    else if (error != 0) /* The program cannot be executed, for which a shell has status 127. */
        report_exit(j, 127);
    if (error != 0)
        return CLI_FAILED;
    while (!join_is_running(j) && clock_boot_ms() < until_ms) {
        if (join_has_ended(j))
            return CLI_FAILED;
        sleep_ms(POLL_MS);
    }
    return CLI_DONE;
}

void join_stop(struct join *j)
{
    const char *output;

    if (j->systemd) {
        systemctl(j, "stop", NULL, &output);
        if (j->enabled)
            systemctl(j, "disable", NULL, &output);
    }
    if (j->child.pid != 0)
        kill(j->child.pid, SIGTERM);
    spawn_wait(&j->child, STOPPED_MS);
}

/* Report why the node is not up yet: holdfastd goes on trying, perhaps for ever. */
static void tell_why_not(struct join *j)
{
    uint64_t now = clock_boot_ms();
    const char *words;

    if (j->told_ms == 0)
        j->told_ms = now;
    if (now < j->told_ms + TELL_MS || cli_has(j->cli, OPTION_JSON))
        return;
    j->told_ms = now;
    words = join_last_words(j);
    if (words[0] != '\0' && (j->told == NULL || strcmp(words, j->told) != 0))
        fprintf(j->cli->io->err, "%s: not up yet: %s\n", j->about,
                sanitize_for_terminal(&j->cli->arena, words, strlen(words)));
    j->told = words;
}

/* Read `member` again. A guest's token is used up by the daemon, so a guest asks that daemon, as
 * soon as it answers. */
static int look_at_member(struct join *j)
{
    const char *why = "";

    if (join_is_enrolling(j)) {
        j->member = NULL;
        if (!join_ask_one(j, arena_printf(&j->cli->arena, "unix:%s", j->socket), &why))
            return CLI_DONE;
        enrollment_release(&j->enrollment);
        j->enrollment.credential.kind = PROOF_NONE;
    }
    return join_read_member(j);
}

int join_wait(struct join *j)
{
    struct cli *cli = j->cli;
    const char *disk;

    for (;;) {
        int status = look_at_member(j);
        if (status != CLI_DONE)
            return status;
        /* Compare the id of this folder: the member of this name may still be the old one, with
         * another folder. */
        join_read_folder(j);
        if (j->member != NULL && j->disk != NULL &&
            value_get_str(j->member, "disk", SIZE_MAX, &disk) && strcmp(disk, j->disk) == 0 &&
            value_is_str(value_get(j->member, "state"), "Up"))
            return CLI_DONE;
        if (join_has_ended(j))
            return CLI_FAILED;
        if (cli->deadline_ms != 0 && clock_boot_ms() + POLL_MS >= cli->deadline_ms)
            break;
        tell_why_not(j);
        sleep_ms(POLL_MS);
    }
    const char *words = join_last_words(j);
    cli_report(cli, j->about, ERROR_TIMEOUT,
               arena_printf(&cli->arena, "the node is not up yet%s%s; holdfastd keeps trying",
                            words[0] != '\0' ? ": " : "", words),
               join_is_enrolling(j) ? "on a member: holdfast node list"
                                    : arena_printf(&cli->arena, "holdfast --connect %s node list",
                                                   shell_path(cli->where).text));
    return CLI_TIMED_OUT;
}
