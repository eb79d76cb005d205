#include "resources/types/postgresql/served/trial_load.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

#include "base/array.h"
#include "base/file.h"
#include "resources/types/postgresql/directory.h"
#include "resources/types/postgresql/tool.h"

/* The trial's data directory, in DATA.holdfast. The real one is locked by the running server. */
#define TRIAL_DIRECTORY "tls-trial"

enum { TRIAL_MS = 3000, CONTROL_BYTES_MAX = 1 << 16 };

static const char *trial_path(struct instance *in, const char *name)
{
    return work_path(in, instance_text(in, TRIAL_DIRECTORY "/%s", name));
}

static bool write_file(struct instance *in, const char *name, const void *data, size_t len)
{
    const struct file_options options = {.suffix = ".new", .durability = FILE_SYNC_NOTHING};

    return file_replace(trial_path(in, name), data, len, options);
}

static bool copy_file(struct instance *in, const char *name)
{
    [[gnu::cleanup(bytes_release)]] struct bytes content = BYTES_INIT;

    return file_load(instance_text(in, "%s/%s", in->data, name), O_NONBLOCK, CONTROL_BYTES_MAX,
                     &content) &&
           write_file(in, name, content.data, content.len);
}

static void remove_directory(struct instance *in)
{
    static const char *const names[] = {"global/pg_control", "global",         "PG_VERSION",
                                        "postgresql.conf",   "postmaster.pid", ""};

    for (size_t i = 0; i < COUNT(names); i++)
        remove(trial_path(in, names[i]));
}

/* The postmaster computes this setting after it has set up TLS, and then exits. It has no shared
 * memory and no socket by then, and has read nothing of the database but its control file. */
static struct tool_result run_postmaster(struct instance *in, const char *ssl)
{
    return tool_run(
        in, ARGV("postgres", "-C", "shared_memory_size", "-D", trial_path(in, ""), "-c", ssl),
        TRIAL_MS);
}

static const char *try_in_directory(struct instance *in)
{
    const struct tool_result result = run_postmaster(in, "ssl=on");

    if (result.has_succeeded)
        return "";
    /* An error that also occurs without TLS is that of the trial. */
    if (strstr(result.output, "FATAL:") == NULL || !run_postmaster(in, "ssl=off").has_succeeded)
        return NULL;
    return tool_error_line(in, result.output);
}

const char *trial_load_tls(struct instance *in, const char *lines)
{
    remove_directory(in); /* A former driver may have been killed during its trial. */
    mkdir(trial_path(in, ""), S_IRWXU);
    mkdir(trial_path(in, "global"), S_IRWXU);
    bool is_prepared = copy_file(in, "PG_VERSION") && copy_file(in, "global/pg_control") &&
                       write_file(in, "postgresql.conf", lines, strlen(lines));
    const char *verdict = is_prepared ? try_in_directory(in) : NULL;

    remove_directory(in);
    return verdict;
}
