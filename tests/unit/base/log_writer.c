/* The log goes on when what it is written to hangs, and says afterwards what is missing. */
#include "base/log/writer.h"

#include <criterion/criterion.h>
#include <dirent.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log/log.h"
#include "base/memory.h"
#include "tests/lib/in_time.h"

static char dir[32];
static char *path, *old;

static void setup(void)
{
    strcpy(dir, "/tmp/holdfast-log-XXXXXX");
    cr_assert_not_null(mkdtemp(dir));
    path = xasprintf("%s/log", dir);
    old = xasprintf("%s/log.1", dir);
}

static void teardown(void)
{
    unlink(path);
    unlink(old);
    rmdir(dir);
    free(path);
    free(old);
}

TestSuite(log_writer, .init = setup, .fini = teardown, .timeout = 60);

/* Lines of `from` that have `word` in them; of the last one the first number goes to `number`. */
static unsigned long lines_with(const char *from, const char *word, unsigned long *number)
{
    FILE *file = fopen(from, "r");
    unsigned long count = 0;
    char *line = NULL;
    size_t size = 0;

    cr_assert_not_null(file);
    while (getline(&line, &size, file) > 0) {
        const char *text = strstr(line, ": ");
        if (text == NULL || strstr(text, word) == NULL)
            continue;
        count++;
        *number = strtoul(text + 2 + strcspn(text + 2, "0123456789"), NULL, 10);
    }
    free(line);
    fclose(file);
    return count;
}

/* Of the writer of `path`. */
static pid_t writer_pid(void)
{
    DIR *all = opendir("/proc");
    struct dirent *entry;
    pid_t found = 0;

    while (found == 0 && (entry = readdir(all)) != NULL) {
        char link[300], target[300];
        snprintf(link, sizeof link, "/proc/%.20s/fd/1", entry->d_name);
        ssize_t len = readlink(link, target, sizeof target - 1);
        target[len > 0 ? len : 0] = '\0';
        if (strcmp(target, path) == 0 && atoi(entry->d_name) != getpid())
            found = atoi(entry->d_name);
    }
    closedir(all);
    return found;
}

Test(log_writer, every_line_is_there_when_the_log_is_closed)
{
    unsigned long last = 0;

    cr_assert_eq(log_open(path, "n1", LOG_INFO_), 0);
    log_apart();
    for (unsigned i = 0; i < 500; i++)
        log_info("test", "line %u", i);
    log_hold();
    for (unsigned i = 500; i < 1000; i++)
        log_info("test", "line %u", i);
    log_release();
    log_close();
    cr_expect_eq(lines_with(path, "line", &last), 1000);
    cr_expect_eq(last, 999, "in their order");
}

Test(log_writer, a_renamed_file_is_opened_anew)
{
    unsigned long last = 0;

    cr_assert_eq(log_open(path, "n1", LOG_INFO_), 0);
    log_apart();
    log_info("test", "line 1");
    rename(path, old);
    cr_assert_eq(log_reopen(), 0);
    log_info("test", "line 2");
    log_close();
    cr_expect_eq(lines_with(old, "line", &last), 1);
    cr_expect_eq(last, 1);
    cr_expect_eq(lines_with(path, "line", &last), 1);
    cr_expect_eq(last, 2);
}

/* A pipe in the place of the new file: opening it waits for a reader. */
Test(log_writer, a_new_file_that_hangs_is_not_waited_for)
{
    unsigned long last = 0;
    char text[1000] = "";

    cr_assert_eq(log_open(path, "n1", LOG_INFO_), 0);
    log_apart();
    log_info("test", "line 1");
    rename(path, old);
    cr_assert_eq(mkfifo(path, 0600), 0);
    cr_assert_eq(log_reopen(), 0);
    log_info("test", "line 2");
    int reader = open(path, O_RDONLY);
    cr_assert_gt(read(reader, text, sizeof text - 1), 0);
    cr_expect_not_null(strstr(text, "line 2"), "%s", text);
    close(reader);
    log_close();
    cr_expect_eq(lines_with(old, "line", &last), 1);
}

Test(log_writer, a_file_that_cannot_be_opened_anew_leaves_the_old_one_which_says_so)
{
    unsigned long last = 0;

    cr_assert_eq(log_open(path, "n1", LOG_INFO_), 0);
    log_apart();
    rename(path, old);
    cr_assert_eq(mkdir(path, 0700), 0);
    cr_assert_eq(log_reopen(), 0);
    log_info("test", "line 2");
    log_close();
    cr_expect_eq(lines_with(old, "cannot reopen", &last), 1);
    cr_expect_eq(lines_with(old, "line", &last), 1);
    rmdir(path);
}

static void fill(struct log_writer *w)
{
    enum { ROUND_US = 50000 };
    bool more = true;

    while (more) { /* The writer takes some of it until it hangs. */
        more = log_writer_send(w, "some line\n", 10) == 10;
        while (log_writer_send(w, "some line\n", 10) == 10)
            ;
        while (log_writer_send(w, "\n", 1) == 1)
            more = true;
        usleep(ROUND_US);
    }
}

Test(log_writer, a_file_renamed_during_a_hang_is_opened_anew_afterwards)
{
    struct log_writer w;
    char text[4096];

    cr_assert_eq(mkfifo(path, 0600), 0);
    int reader = open(path, O_RDONLY | O_NONBLOCK), writer = open(path, O_WRONLY);
    cr_assert(log_writer_start(&w, writer, path, "n1"));
    close(writer);
    fill(&w);
    rename(path, old);
    log_writer_reopen(&w);
    while (access(path, F_OK) != 0) {
        while (read(reader, text, sizeof text) > 0)
            ;
        log_writer_send(&w, "the next one\n", 13);
    }
    log_writer_close(&w);
    close(reader);
}

/* The reader makes room every 10 ms, so no single wait times out. */
Test(log_writer, a_file_that_is_only_slow_is_not_waited_for_again_and_again)
{
    static char lines[8 << 20];
    struct log_writer w;

    cr_assert_eq(mkfifo(path, 0600), 0);
    pid_t reader = fork();
    if (reader == 0) {
        for (int fd = open(path, O_RDONLY); read(fd, lines, 1 << 16) > 0;)
            usleep(10000);
        _exit(0);
    }
    int writer = open(path, O_WRONLY);
    cr_assert(log_writer_start(&w, writer, path, "n1"));
    close(writer);
    memset(lines, '\n', sizeof lines);
    cr_expect_lt(log_writer_send(&w, lines, sizeof lines), sizeof lines / 2);
    log_writer_close(&w);
    cr_assert_eq(waitpid(reader, NULL, 0), reader);
}

Test(log_writer, the_last_error_is_not_lost_when_the_reader_is_back_before_the_end)
{
    static char text[4 << 20];
    size_t len = 0;

    cr_assert_eq(mkfifo(path, 0600), 0);
    int fd = open(path, O_RDONLY | O_NONBLOCK);
    pid_t logger = fork();
    if (logger == 0) {
        log_open(path, "n1", LOG_INFO_);
        log_apart();
        for (unsigned i = 0; i < 50000; i++)
            log_info("test", "line %u", i);
        log_error("test", "the reason");
        raise(SIGSTOP);
        log_exit(0);
    }
    cr_assert_eq(waitpid(logger, NULL, WUNTRACED), logger);
    kill(logger, SIGCONT);
    fcntl(fd, F_SETFL, 0);
    for (ssize_t n; (n = read(fd, text + len, sizeof text - 1 - len)) > 0;)
        len += (size_t)n;
    cr_assert_eq(waitpid(logger, NULL, 0), logger);
    cr_expect_not_null(strstr(text, "log lines are missing"));
    cr_expect_not_null(strstr(text, "the reason"));
    close(fd);
}

/* As of a failed assert. */
Test(log_writer, what_goes_to_standard_error_is_in_the_new_file)
{
    unsigned long last = 0;

    cr_assert_not_null(freopen(path, "a", stderr));
    cr_assert_eq(log_open(path, "n1", LOG_INFO_), 0);
    log_apart();
    log_info("test", "line 1");
    rename(path, old);
    cr_assert_eq(log_reopen(), 0);
    cr_assert_eq(write(STDERR_FILENO, "raw: line 2\n", 12), 12);
    while (access(path, F_OK) != 0 || lines_with(path, "line", &last) == 0)
        usleep(1000);
    cr_expect_eq(last, 2);
    log_close();
}

Test(log_writer, one_that_was_killed_is_done_without)
{
    unsigned long last = 0;
    pid_t writer;

    cr_assert_eq(log_open(path, "n1", LOG_INFO_), 0);
    log_apart();
    log_info("test", "line 1");
    while ((writer = writer_pid()) == 0)
        usleep(1000);
    while (lines_with(path, "line", &last) == 0)
        usleep(1000);
    cr_assert_eq(kill(writer, SIGKILL), 0);
    while (kill(writer, 0) == 0 && writer_pid() != 0)
        usleep(1000);
    signal(SIGPIPE, SIG_IGN);
    log_info("test", "line 2");
    log_close();
    cr_expect_eq(lines_with(path, "line", &last), 2);
}

/* Let the files of this process, and of those it forks, grow to `bytes` only, as if the disk were
 * full then; 0: without end. */
static void limit_files(rlim_t bytes)
{
    struct rlimit limit;

    signal(SIGXFSZ, SIG_IGN);
    cr_assert_eq(getrlimit(RLIMIT_FSIZE, &limit), 0);
    limit.rlim_cur = bytes > 0 ? bytes : limit.rlim_max;
    cr_assert_eq(setrlimit(RLIMIT_FSIZE, &limit), 0);
}

/* No other line comes that could say it. */
Test(log_writer, what_a_full_disk_cost_is_told_as_soon_as_there_is_room)
{
    enum { LINES = 100, LINE_BYTES = 8, FIT = 40 };
    unsigned long missing = 0, last = 0;
    struct rlimit limit;
    struct log_writer w;
    char line[16];
    int fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);

    limit_files(FIT * LINE_BYTES + LINE_BYTES / 2); /* Half of the next line fits, too. */
    cr_assert(log_writer_start(&w, fd, path, "n1"));
    limit_files(0);
    close(fd);
    for (unsigned i = 0; i < LINES; i++) {
        snprintf(line, sizeof line, "a: %04u\n", i);
        cr_assert_eq(log_writer_send(&w, line, LINE_BYTES), LINE_BYTES);
    }
    log_writer_wait(&w, 60000);
    cr_expect_eq(lines_with(path, "are missing", &missing), 0);
    cr_assert_eq(getrlimit(RLIMIT_FSIZE, &limit), 0);
    cr_assert_eq(prlimit(writer_pid(), RLIMIT_FSIZE, &limit, NULL), 0);
    while (lines_with(path, "are missing", &missing) == 0)
        usleep(1000);
    cr_expect_eq(missing, LINES - FIT);
    log_writer_send(&w, "a: 9999\n", LINE_BYTES);
    while (lines_with(path, "9999", &last) == 0)
        usleep(1000);
    cr_expect_eq(lines_with(path, "are missing", &missing), 1);
    cr_expect_eq(lines_with(path, "", &last), FIT + 3, "the cut line, the loss and the last one");
    log_writer_close(&w);
}

/* A pipe that nobody reads, as a file system that is frozen. */
Test(log_writer, nobody_waits_for_what_hangs_and_the_loss_is_told)
{
    enum { LINES = 60000, MS_MAX = 5000 };
    unsigned long missing = 0, there, last = 0;
    int ends[2], error_output = dup(STDERR_FILENO);
    char command[100];

    cr_assert_eq(pipe(ends), 0);
    dup2(ends[1], STDERR_FILENO);
    close(ends[1]);
    cr_assert_eq(log_open(NULL, "n1", LOG_INFO_), 0);
    log_apart();
    dup2(error_output, STDERR_FILENO); /* The writer has its own. */
    uint64_t began_ms = clock_boot_ms();
    for (unsigned i = 0; i < LINES; i++)
        log_info("test", "line %u is one of many that find no room in the end", i);
    cr_expect(in_time(began_ms, MS_MAX));
    /* It answers again. */
    snprintf(command, sizeof command, "cat >%s", path);
    if (fork() == 0) {
        dup2(ends[0], STDIN_FILENO);
        execl("/bin/sh", "sh", "-c", command, NULL);
        _exit(1);
    }
    close(ends[0]);
    while (access(path, F_OK) != 0)
        usleep(1000);
    for (unsigned i = 0; i < 1000 && missing == 0; i++) {
        log_info("test", "again %u", i);
        usleep(10000);
        lines_with(path, "are missing", &missing);
    }
    log_close();
    there = lines_with(path, "line ", &last);
    cr_expect_gt(missing, 0);
    cr_expect_geq(there + missing, LINES);
    cr_expect_leq(there + missing, LINES + 1000, "and what was said again meanwhile");
}
