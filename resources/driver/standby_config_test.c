#include "resources/driver/standby_config_test.h"

#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/os/spawn.h"
#include "base/text.h"
#include "resources/driver/standby_config_complaint.h"
#include "resources/driver/standby_question.h"
#include "resources/os/read_only_view.h"
#include "resources/os/unit_words.h"
#include "resources/schema/quote.h"
#include "resources/schema/types.h"

#define SYSTEM_PATH "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
#define TEMPORARY_DIRECTORY "/run/holdfast-test"

enum { TEST_MS = 5000, OUTPUT_BYTES_MAX = 8192, QUOTE_BYTES_MAX = 300 };

struct test_run {
    const struct config_test *test;
    struct server_test command; /* `server` is NULL for a ConfigTestCommand. */
    const char *output;
    bool has_crashed;
    struct arena *a;
};

const char *config_test_describe_gap(enum config_test_outcome outcome)
{
    static const char *const gaps[CONFIG_TEST_OUTCOME_COUNT] = {
        [CONFIG_TEST_EXCUSED] = "the test needs a file or address that only a start provides",
        [CONFIG_TEST_WRITES] = "the test needs to write to a file",
        [CONFIG_TEST_NOT_ISOLATED] = "this node may not make the test's mounts read-only",
        [CONFIG_TEST_UNTRUSTED] = "another user than root can change the test's program",
        [CONFIG_TEST_NOT_STARTED] = "the test lacks its program, user or working directory",
        [CONFIG_TEST_TIMED_OUT] = "the test takes more than 5 s",
        [CONFIG_TEST_SILENT] = "the test has failed without naming a fault",
    };

    return gaps[outcome];
}

/* ----------------------------------------------------------- choosing the test */

/* The daemon's own variables may hold secrets. Without a locale, errors read as strerror()'s do. */
static void set_test_environment(const struct standby_service *s, const char *path)
{
    setenv("PATH", path, 1);
    setenv("HOLDFAST_NODE", value_text(s->question, "node"), 1);
    setenv("HOLDFAST_GROUP", value_text(s->question, "group"), 1);
    setenv("HOLDFAST_RESOURCE", value_text(s->question, "resource"), 1);
    setenv("CREDENTIALS_DIRECTORY", TEMPORARY_DIRECTORY "/no-secrets", 1);
    standby_load_service_environment(s);
    setenv("LC_MESSAGES", "C", 1);
}

static const char *own_test_command(const struct value *question, struct arena *a)
{
    const struct type *t = type_find(value_text(question, "type"));

    if (t == NULL || type_find_property(t, "ConfigTestCommand") == NULL)
        return "";
    return type_get_text(t, value_get_map(question, "properties"), "ConfigTestCommand", a);
}

static struct server_test choose_test(const struct config_test *t, struct arena *a)
{
    const char *own = own_test_command(t->service->question, a);

    if (own[0] != '\0') {
        const char *const words[] = {"/bin/sh", "-c", own, NULL};

        return (struct server_test){.argv =
                                        memcpy(arena_alloc(a, sizeof words), words, sizeof words)};
    }
    if (t->shell_text != NULL)
        return server_test_for_shell_text(t->shell_text, a);
    if (t->unit_command != NULL)
        return server_test_for_words(unit_words_expand(t->unit_command, a), a);
    return (struct server_test){0};
}

/* ------------------------------------------------------------ running the test */

/* Find the program as a shell would. */
static bool find_real_program(const char *name, char ret[PATH_MAX], struct arena *a)
{
    const char *path = getenv("PATH");

    if (strchr(name, '/') != NULL)
        return realpath(name, ret) != NULL;
    for (char *rest = arena_strdup(a, path != NULL ? path : SYSTEM_PATH); rest != NULL;)
        if (realpath(arena_printf(a, "%s/%s", strsep(&rest, ":"), name), ret) != NULL &&
            access(ret, X_OK) == 0)
            return true;
    return false;
}

static void make_open_directory(const char *path)
{
    if (mkdir(path, 0755) == 0)
        chmod(path, 01777);
}

/* Without an overlay the directories cannot be made, and a complaint about them is excused. */
static bool isolate(const struct test_run *r)
{
    const struct testable_server *server = r->command.server;
    const char *written = server != NULL && server->written != NULL ? server->written : "";

    if (!read_only_view_enter())
        return false;
    for (char *rest = arena_printf(r->a, "%s /run", written); rest != NULL;)
        read_only_view_add_overlay(strsep(&rest, " "));
    umask(022);
    make_open_directory(TEMPORARY_DIRECTORY);
    setenv("TMPDIR", TEMPORARY_DIRECTORY, 0);
    if (server != NULL && server->run_directory != NULL)
        mkdir(server->run_directory, 0755);
    for (const char *const *dir = r->test->service->managed_directories;
         dir != NULL && *dir != NULL; dir++)
        if (text_starts_with(*dir, "/run/"))
            mkdir(*dir, 0755);
    return true;
}

/* Returns only if the test cannot run. An operator's own test runs without isolation, too. */
static enum config_test_outcome exec_test(const struct test_run *r)
{
    const struct standby_service *s = r->test->service;
    const char *directory = s->working_directory != NULL ? s->working_directory : "";
    char program[PATH_MAX];

    if (!isolate(r) && r->command.server != NULL)
        return CONFIG_TEST_NOT_ISOLATED;
    if (!standby_become_service_user(s))
        return CONFIG_TEST_NOT_STARTED;
    if (directory[0] == '/' && path_is_on_group_mount(s->question, directory) &&
        !value_is_true(s->question, "runs_here"))
        return CONFIG_TEST_EXCUSED;
    /* systemd puts "!" before a directory that may be missing. */
    if (chdir(directory + (directory[0] == '!')) != 0 && (directory[0] == '/' || chdir("/") != 0))
        return CONFIG_TEST_NOT_STARTED;
    if (!find_real_program(r->command.argv[0], program, r->a))
        return CONFIG_TEST_NOT_STARTED;
    if (!standby_may_run_as(geteuid(), program))
        return CONFIG_TEST_UNTRUSTED;
    execv(program, (char *const *)(uintptr_t)r->command.argv);
    return CONFIG_TEST_NOT_STARTED;
}

/* The daemon kills what the test leaves behind, with the check's process group. */
static enum config_test_outcome run_test(struct test_run *r)
{
    const struct testable_server *server = r->command.server;
    const struct spawn_plan plan = {
        .input = SPAWN_NULL,
        .output = server != NULL && server->needs_terminal ? SPAWN_TERMINAL : SPAWN_PIPE,
        .errors = SPAWN_TO_OUTPUT,
        .output_bytes_max = OUTPUT_BYTES_MAX,
        .keeps_last_output = true, /* A fault follows any number of warnings. */
        .limit_ms = TEST_MS,
        .excuses_cpu_wait = true,
        .give_up_ms = SPAWN_DYING_MS};
    enum config_test_outcome *shared =
        mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    struct spawn test;

    if (shared == MAP_FAILED)
        return CONFIG_TEST_NOT_STARTED;
    if (spawn_fork(&test, &plan)) {
        *shared = exec_test(r);
        _exit(SPAWN_NOT_RUN);
    }
    spawn_wait(&test, SPAWN_FOREVER);
    enum config_test_outcome obstacle = test.error != 0 ? CONFIG_TEST_NOT_STARTED : *shared;

    munmap(shared, sizeof *shared);
    r->output = arena_strdup(r->a, spawn_output(&test));
    if (test.output.len == OUTPUT_BYTES_MAX)
        r->output = strchrnul(r->output, '\n');
    r->has_crashed = test.signal != 0 && test.signal != SIGKILL && test.signal != SIGPIPE;
    spawn_release(&test);
    if (obstacle != CONFIG_TEST_NONE)
        return obstacle;
    if (test.timed_out)
        return CONFIG_TEST_TIMED_OUT;
    return test.status == 0 ? CONFIG_TEST_PASSED : CONFIG_TEST_FAILED;
}

/* ---------------------------------------------------------------- the verdict */

static enum config_test_outcome judge_failure(const struct test_run *r, struct complaint *ret)
{
    const struct testable_server *server = r->command.server;
    /* A command such as `test -f /srv/data/key` fails without a word. */
    const char *output = server == NULL && r->output[0] == '\0' ? r->command.argv[2] : r->output;

    *ret = config_complaint_read(r->test, server, output, r->a);
    if (strstr(ret->text, strerror(EROFS)) != NULL)
        return server != NULL && server->writes_last ? CONFIG_TEST_PASSED : CONFIG_TEST_WRITES;
    /* A sound server's test may fail on the read-only mounts, and only its text says so. SELinux
     * can keep that text from arriving, and a lack of memory can kill the test. */
    if (server != NULL && ret->text[0] == '\0' && !r->has_crashed)
        return CONFIG_TEST_SILENT;
    return ret->is_excused ? CONFIG_TEST_EXCUSED : CONFIG_TEST_FAILED;
}

/* Return whether a start would fail as the test has, whatever the test says on the owner. */
static bool failure_is_certain(const struct test_run *r, const struct complaint *c)
{
    const struct config_test *t = r->test;

    return r->command.server != NULL && t->starts_unprepared &&
           !dependency_may_create_path(t->service->question, NULL) &&
           strstr(c->text, strerror(EACCES)) == NULL &&
           !(c->names_missing_path &&
             (t->sees_other_files || value_is_true(t->service->question, "follows_group")));
}

static const char *report_outcome(const struct test_run *r, enum config_test_outcome outcome)
{
    const struct value *q = r->test->service->question;
    struct complaint c = {.text = ""};

    outcome = outcome == CONFIG_TEST_FAILED ? judge_failure(r, &c) : outcome;
    const char *fault =
        r->command.server != NULL
            ? arena_printf(r->a, CONFIG_TEST_FAULT "of %s fails", r->command.server->name)
            : CONFIG_TEST_FAULT "in ConfigTestCommand fails";
    const char *quote =
        c.text[0] == '\0'
            ? ""
            : arena_printf(
                  r->a, ": %s",
                  quote_private(arena_printf(r->a, "%.*s", QUOTE_BYTES_MAX, c.text), r->a));

    if (value_is_true(q, "observe"))
        dprintf(STDOUT_FILENO, CONFIG_TEST_LINE "%u %s\n", (unsigned)outcome,
                outcome == CONFIG_TEST_FAILED ? fault : "");
    if (outcome == CONFIG_TEST_PASSED || !start_check_is_thorough(q))
        return NULL;
    if (outcome == CONFIG_TEST_FAILED && failure_is_certain(r, &c))
        return arena_printf(r->a, "%s%s", fault, quote);
    if (value_is_true(q, "periodic"))
        return NULL;
    if (outcome == CONFIG_TEST_FAILED || outcome == CONFIG_TEST_EXCUSED)
        return arena_printf(r->a, STANDBY_UNSURE "%s%s", fault, quote);
    return arena_printf(r->a, STANDBY_SKIPPED "the configuration can be tested only by a start: %s",
                        config_test_describe_gap(outcome));
}

const char *standby_test_configuration(const struct config_test *t, struct arena *a)
{
    const struct value *q = t->service->question;
    const char *path = getenv("PATH");
    struct config_test test = *t;
    struct test_run r = {.test = &test, .a = a};
    char **own_environment = environ;

    if (!start_check_is_thorough(q) && !value_is_true(q, "observe"))
        return NULL;
    environ = arena_alloc(a, sizeof *environ);
    set_test_environment(t->service, path != NULL ? path : SYSTEM_PATH);
    r.command = choose_test(t, a);
    if (r.command.earlier != NULL)
        test.preparation = arena_printf(a, "%s\n%s", t->preparation != NULL ? t->preparation : "",
                                        r.command.earlier);
    enum config_test_outcome outcome = r.command.argv != NULL ? run_test(&r) : CONFIG_TEST_NONE;

    environ = own_environment;
    return outcome != CONFIG_TEST_NONE ? report_outcome(&r, outcome) : NULL;
}
