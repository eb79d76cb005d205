#include "resources/driver/standby_config_test.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/mount.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/array.h"
#include "resources/driver/standby_question.h"

enum { WORDS_MAX = 64, TEST_SECONDS = 3, OUTPUT_BYTES_MAX = 8192 };

const struct testable_server *find_testable_server(const char *program)
{
    static const struct testable_server servers[] = {{"nginx", "-t", "[emerg]"},
                                                     {"haproxy", "-c", "[ALERT]"}};

    for (size_t i = 0; i < COUNT(servers); i++)
        if (strcmp(servers[i].name, basename(program)) == 0)
            return &servers[i];
    return NULL;
}

/* Slave mount propagation keeps this namespace from pinning a disk that the host unmounts. */
bool enter_read_only_namespace(void)
{
    struct mount_attr read_only = {.attr_set = MOUNT_ATTR_RDONLY, .propagation = MS_SLAVE};
    int output = memfd_create("test", MFD_CLOEXEC);

    return output >= 0 && dup2(output, STDERR_FILENO) >= 0 && unshare(CLONE_NEWNS) == 0 &&
           syscall(SYS_mount_setattr, AT_FDCWD, "/", AT_RECURSIVE, &read_only, sizeof read_only) ==
               0;
}

/* Split a command into `words`. Returns false unless it has only plain and wholly quoted words, so
 * that a shell would do nothing but split it. */
static bool split_plain_command(const char *line, char *words[WORDS_MAX], struct arena *a)
{
    for (unsigned count = 0; count < WORDS_MAX; count++) {
        line += strspn(line, " \t");
        if (*line == '\0') {
            words[count] = NULL;
            return count > 0;
        }
        bool is_quoted = *line == '\'' || *line == '"';
        const char *ends = *line == '\'' ? "'" : "\"\\$`";
        size_t len = strcspn(line + is_quoted, is_quoted ? ends : " \t\"'\\$`<>&;|(){}[]*?~#\n");

        if (is_quoted && line[1 + len] != *line)
            return false;
        words[count] = arena_strndup(a, line + is_quoted, len);
        line += len + (is_quoted ? 2 : 0);
        if (*line != '\0' && *line != ' ' && *line != '\t')
            return false;
    }
    return false;
}

/* Find the program as a shell would. */
static bool find_real_program(const char *name, char ret[PATH_MAX], struct arena *a)
{
    const char *path = getenv("PATH");

    if (strchr(name, '/') != NULL)
        return realpath(name, ret) != NULL;
    for (char *rest = arena_strdup(a, path != NULL ? path : "/usr/sbin:/usr/bin"); rest != NULL;)
        if (realpath(arena_printf(a, "%s/%s", strsep(&rest, ":"), name), ret) != NULL &&
            access(ret, X_OK) == 0)
            return true;
    return false;
}

static _Noreturn void exec_test(const struct standby_service *s, char *const *words, int output,
                                struct arena *a)
{
    char program[PATH_MAX];

    alarm(TEST_SECONDS);
    standby_load_service_environment(s);
    if (enter_read_only_namespace() && standby_become_service_user(s) &&
        chdir(s->working_directory) == 0 && find_real_program(words[0], program, a) &&
        standby_may_run_as(geteuid(), program) && dup2(output, STDOUT_FILENO) >= 0 &&
        dup2(output, STDERR_FILENO) >= 0)
        execv(program, words);
    _exit(127);
}

/* nginx writes only after it has parsed all its configuration, so EROFS is a success. */
static enum config_verdict judge_complaint(const struct standby_service *s, const char *complaint)
{
    bool has_mounts = value_array_or_empty(s->question, "mounts")->len > 0 ||
                      value_is_true(s->question, "follows_group");

    if (complaint == NULL)
        return CONFIG_UNTESTED;
    if (strstr(complaint, strerror(EROFS)) != NULL)
        return CONFIG_VALID;
    bool lacks_file = strstr(complaint, strerror(ENOENT)) != NULL ||
                      strcasestr(complaint, "open") != NULL || strstr(complaint, "load") != NULL;

    if (lacks_file && (has_mounts || strstr(complaint, "/run/") != NULL))
        return CONFIG_UNTESTED;
    return strstr(complaint, strerror(EADDRNOTAVAIL)) != NULL ? CONFIG_UNTESTED : CONFIG_INVALID;
}

enum config_verdict standby_test_configuration(const struct standby_service *s, struct arena *a)
{
    char *words[1 + WORDS_MAX], output[OUTPUT_BYTES_MAX + 1] = "";
    int status = -1;

    if (s->test_command == NULL || dependency_may_create_path(s->question, NULL) ||
        !split_plain_command(s->test_command, words + 1, a))
        return CONFIG_UNTESTED;
    const struct testable_server *server = find_testable_server(words[1]);
    int file = server != NULL ? memfd_create("test", MFD_CLOEXEC) : -1;

    if (file < 0)
        return CONFIG_UNTESTED;
    words[0] = words[1];
    words[1] = arena_strdup(a, server->option);
    pid_t child = fork();
    if (child == 0)
        exec_test(s, words, file, a);
    bool has_exited = child > 0 && waitpid(child, &status, 0) == child && WIFEXITED(status) &&
                      pread(file, output, OUTPUT_BYTES_MAX, 0) >= 0;
    close(file);
    if (!has_exited)
        return CONFIG_UNTESTED;
    return WEXITSTATUS(status) == 0 ? CONFIG_VALID
                                    : judge_complaint(s, strstr(output, server->error_tag));
}
