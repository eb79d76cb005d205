#include "resources/inspect/recorder/units.h"

#include <fcntl.h>
#include <fts.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/file.h"
#include "base/memory.h"
#include "base/text.h"
#include "resources/guardian/cleanup/holds.h"
#include "resources/guardian/cleanup/mount_table.h"
#include "resources/inspect/places.h"
#include "resources/os/subprocess.h"

enum { PROCESSES_MAX = 1024, CGROUPS_MAX = 64, QUERY_MS = 10000, OUTPUT_BYTES_MAX = 1 << 20 };

void units_add_cgroup(struct units *u, const char *path)
{
    for (unsigned i = 0; i < u->count; i++)
        if (strcmp(u->cgroups[i], path) == 0)
            return;
    if (u->count < UNITS_MAX)
        u->cgroups[u->count++] = xstrdup(path);
}

bool units_contain(const struct units *u, const char *cgroup)
{
    for (unsigned i = 0; cgroup != NULL && i < u->count; i++)
        if (path_is_within(cgroup, u->cgroups[i]))
            return true;
    return false;
}

static int open_holds(const char *dir, uint64_t id)
{
    char *path = holds_file_path(dir, id);
    int fd = path != NULL ? open(path, O_RDONLY | O_CLOEXEC) : -1;

    free(path);
    return fd;
}

void units_list_held_processes(const char *dir, uint64_t id, struct bytes *pids)
{
    int fd = open_holds(dir, id);
    struct hold hold;

    if (fd < 0)
        return;
    for (unsigned at = 0; holds_next(fd, HOLD_PROCESS, &at, &hold);)
        bytes_append(pids, &(pid_t){hold.process.pid}, sizeof(pid_t));
    close(fd);
}

void units_add_from_driver(struct units *u, const char *top, const char *dir, uint64_t id)
{
    int fd = top != NULL ? open_holds(dir, id) : -1;
    struct hold hold;

    if (fd < 0)
        return;
    for (unsigned at = 0; holds_next(fd, HOLD_CGROUP, &at, &hold);)
        if (path_is_within(hold.path, top) && strlen(hold.path) > strlen(top))
            units_add_cgroup(u, hold.path + strlen(top));
    close(fd);
}

/* Add the cgroup that a service gets unless it names a slice of its own. */
static void add_unit(struct units *u, const char *name)
{
    const char *suffix = strrchr(name, '.'), *instance = strchr(name, '@');
    [[gnu::cleanup(bytes_release)]] struct bytes path = BYTES_INIT;

    bytes_append_text(&path, "/system.slice/");
    if (instance != NULL) {
        bytes_append_text(&path, "system-");
        for (const char *c = name; c < instance; c++)
            bytes_printf(&path, *c == '-' ? "\\x%02x" : "%c", *c);
        bytes_append_text(&path, ".slice/");
    }
    bytes_append_text(&path, name);
    if (suffix == NULL || strcmp(suffix, ".service") != 0)
        bytes_append_text(&path, ".service");
    bytes_append(&path, "", 1);
    units_add_cgroup(u, (const char *)path.data);
}

bool units_add_from_systemctl(struct units *u, pid_t pid)
{
    char path[32], words[4096];
    bool starts = false;

    snprintf(path, sizeof path, "/proc/%d/cmdline", (int)pid);
    ssize_t len = file_read_prefix(path, words, sizeof words);

    if (len <= 0 || strcmp(basename(words), "systemctl") != 0)
        return false;
    for (const char *word = words; word < words + len; word += strlen(word) + 1) {
        if (starts && word[0] != '-' && word[0] != '\0' && strchr(word, '/') == NULL)
            add_unit(u, word);
        starts |= strcmp(word, "start") == 0 || strcmp(word, "restart") == 0;
    }
    return true;
}

static void list_cgroup(const char *dir, struct bytes *pids)
{
    char *path = xasprintf("%s/cgroup.procs", dir), line[32];
    FILE *file = fopen(path, "re");

    free(path);
    if (file == NULL)
        return;
    while (pids->len < PROCESSES_MAX * sizeof(pid_t) && fgets(line, sizeof line, file) != NULL)
        bytes_append(pids, &(pid_t){(pid_t)strtol(line, NULL, 10)}, sizeof(pid_t));
    fclose(file);
}

void units_list_processes(const struct units *u, const char *top, struct bytes *pids)
{
    for (unsigned i = 0; top != NULL && i < u->count; i++) {
        char *dirs[] = {xasprintf("%s%s", top, u->cgroups[i]), NULL};
        FTS *walk = fts_open(dirs, FTS_PHYSICAL | FTS_NOCHDIR | FTS_NOSTAT, NULL);
        const FTSENT *entry;

        for (unsigned n = 0; walk != NULL && n < CGROUPS_MAX && (entry = fts_read(walk)) != NULL;)
            if (entry->fts_info == FTS_D) {
                list_cgroup(entry->fts_path, pids);
                n++;
            }
        if (walk != NULL)
            fts_close(walk);
        free(dirs[0]);
    }
}

void units_release(struct units *u)
{
    while (u->count > 0)
        free(u->cgroups[--u->count]);
}

/* --------------------------------------------------------------------- files */

/* `line` is NAME=VALUE. Only DropInPaths has several paths, of which none can contain a space. */
static void report_paths(const struct unit_files_query *q, char *line)
{
    char *value = strchr(line, '=');

    if (value++ == NULL)
        return;
    char *options = strstr(value, " (ignore_errors=");

    if (options != NULL)
        *options = '\0';
    const char *separator = text_starts_with(line, "DropInPaths=") ? " " : "";

    for (const char *path; (path = strsep(&value, separator)) != NULL;)
        if (path[0] == '/' && !place_is_runtime_interface(path))
            q->on_path(path, q->data);
}

static void on_done(int end, void *data)
{
    struct unit_files_query *q = data;

    bytes_append(&q->output, "", 1);
    for (char *rest = (char *)q->output.data, *line; (line = strsep(&rest, "\n")) != NULL;)
        report_paths(q, line);
    bytes_release(&q->output);
    q->process = NULL;
    q->done(end == 0, q->data);
}

void units_query_files(const struct units *u, uv_loop_t *loop, struct unit_files_query *q)
{
    enum { OPTIONS = 4 };
    char *args[OPTIONS + UNITS_MAX + 1] = {
        "systemctl", "show", "--property=FragmentPath,SourcePath,DropInPaths,EnvironmentFiles",
        "--"};

    for (unsigned i = 0; i < u->count; i++) {
        char *name = strrchr(u->cgroups[i], '/') + 1;

        args[OPTIONS + i] = name + (name[0] == '_'); /* systemd escapes some names so. */
    }
    subprocess_start(loop,
                     &(struct subprocess_plan){.args = args,
                                               .timeout_ms = QUERY_MS,
                                               .output = &q->output,
                                               .output_bytes_max = OUTPUT_BYTES_MAX,
                                               .done = on_done,
                                               .data = q},
                     &q->process);
}
