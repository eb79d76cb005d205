#include "resources/os/process_setup.h"

#include <linux/close_range.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/file.h"

/* Almost the lowest oom_score_adj: at -1000 the monitor process would never be killed, and would
 * bring down the machine if it took all memory. */
enum { OOM_SCORE_PROTECTED = -999 };

static const char files_before_variable[] = "HOLDFAST_OPEN_FILES_BEFORE";

static char *arguments; /* The argv memory that /proc/PID/cmdline shows; NULL: not known. */
static size_t arguments_len;
static char oom_score_before[16];  /* Former oom_score_adj; "": not changed. */
static struct rlimit files_before; /* Former limit of open files; 0: not changed. */

void self_close_fds_except(const int *keep, size_t count)
{
    unsigned from = 3;

    for (;;) {
        unsigned next = ~0u;
        for (size_t i = 0; i < count; i++) {
            if (keep[i] >= (int)from && (unsigned)keep[i] < next)
                next = (unsigned)keep[i];
        }
        if (next > from)
            close_range(from, next - 1, 0);
        if (next == ~0u)
            return;
        from = next + 1;
    }
}

void self_remember_arguments(int argc, char **argv)
{
    if (argc == 0)
        return;
    arguments = argv[0];
    arguments_len = (size_t)(argv[argc - 1] + strlen(argv[argc - 1]) - argv[0]);
}

void self_set_process_title(const char *name, const char *what)
{
    prctl(PR_SET_NAME, name);
    if (arguments == NULL)
        return;
    /* Keep a final NUL, or /proc/PID/cmdline would show the memory after the arguments. */
    memset(arguments, 0, arguments_len);
    snprintf(arguments, arguments_len, "%s%s%s", name, what != NULL ? ": " : "",
             what != NULL ? what : "");
}

static const char oom_score_path[] = "/proc/self/oom_score_adj";

void self_protect_from_oom(void)
{
    char before[sizeof oom_score_before] = "", text[16];
    int now = OOM_SCORE_PROTECTED;

    (void)file_read_prefix(oom_score_path, before, sizeof before);
    snprintf(text, sizeof text, "%d", OOM_SCORE_PROTECTED);
    if (sscanf(before, "%d", &now) == 1 && now > OOM_SCORE_PROTECTED &&
        file_write_setting(oom_score_path, text))
        memcpy(oom_score_before, before, sizeof before);
}

void self_restore_oom_score(void)
{
    if (oom_score_before[0] != '\0')
        (void)file_write_setting(oom_score_path, oom_score_before);
}

void self_offer_to_oom_killer(void)
{
    (void)file_write_setting(oom_score_path, "1000");
}

void self_raise_file_limit(void)
{
    const char *inherited = getenv(files_before_variable);
    struct rlimit before, most;

    if (getrlimit(RLIMIT_NOFILE, &before) != 0)
        return;
    if (inherited != NULL)
        before.rlim_cur = strtoul(inherited, NULL, 10);
    unsetenv(files_before_variable);
    most = (struct rlimit){.rlim_cur = before.rlim_max, .rlim_max = before.rlim_max};
    if (setrlimit(RLIMIT_NOFILE, &most) == 0)
        files_before = before;
}

void self_raise_file_limit_to(unsigned count)
{
    struct rlimit limit;
    char before[24];

    if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur >= count)
        return;
    snprintf(before, sizeof before, "%lu", (unsigned long)limit.rlim_cur);
    limit.rlim_cur = limit.rlim_max < count ? limit.rlim_max : count;
    if (setrlimit(RLIMIT_NOFILE, &limit) == 0)
        setenv(files_before_variable, before, 1);
}

void self_restore_file_limit(void)
{
    if (files_before.rlim_max != 0)
        setrlimit(RLIMIT_NOFILE, &files_before);
}
