#include "node/calls/report/collector.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sysexits.h>
#include <unistd.h>

#include "api/report.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/version.h"
#include "net/msgpack.h"
#include "node/calls/report/private.h"

enum { NICENESS = 5 };

void collector_add_named_value(struct collector *c, struct collected **list, const char *name,
                               const struct value *tree)
{
    for (; *list != NULL; list = &(*list)->next)
        if (strcmp((*list)->name, name) == 0)
            return;
    *list = arena_alloc(&c->arena, sizeof **list);
    **list = (struct collected){.name = name, .tree = tree};
}

glob_t collector_glob(struct collector *c, const char *literal, const char *pattern)
{
    char *escaped = arena_alloc(&c->arena, 2 * strlen(literal) + 1), *to = escaped;
    glob_t found = {0};

    for (const char *at = literal; *at != '\0'; *to++ = *at++)
        if (strchr("*?[\\", *at) != NULL)
            *to++ = '\\';
    if (glob(arena_printf(&c->arena, "%s%s", escaped, pattern), GLOB_ERR, NULL, &found) ==
            GLOB_ABORTED &&
        errno != ENOENT)
        note_unreadable_file(c, literal, errno);
    return found;
}

static void write_machine_info_file(struct collector *c)
{
    static const char *const files[] = {
        "/etc/os-release",    "/proc/version",     "/proc/uptime", "/proc/loadavg",
        "/proc/pressure/cpu", "/proc/pressure/io", "/proc/meminfo"};
    char version[VERSION_BYTES_MAX + 1], content[4096];
    struct bytes text = BYTES_INIT;
    struct statvfs disk;

    program_version(version);
    bytes_printf(&text, "holdfastd %s\nclock: %" PRIu64 " ms since 1970\nCPUs: %ld\n", version,
                 clock_wall_ms(), sysconf(_SC_NPROCESSORS_ONLN));
    if (c->data != NULL && statvfs(c->data, &disk) == 0)
        bytes_printf(&text, "free in the data directory: %" PRIu64 " MiB\n",
                     (uint64_t)disk.f_bavail * disk.f_frsize >> 20);
    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++)
        if (file_read_prefix(files[i], content, sizeof content) > 0)
            bytes_printf(&text, "\n%s\n%s", files[i], content);
    write_redacted_text_file(c, "machine.txt", &text);
}

/* The report collector must yield CPU and memory to the daemon and the services. */
static void lower_priority(void)
{
    sched_setscheduler(0, SCHED_OTHER, &(struct sched_param){0});
    setpriority(PRIO_PROCESS, 0, NICENESS);
    (void)file_write_setting("/proc/self/oom_score_adj", "1000");
    alarm(REPORT_COLLECT_MS / 1000); /* Time out even if the parent process has died. */
}

static bool read_request(struct collector *c)
{
    [[gnu::cleanup(bytes_release)]] struct bytes input = BYTES_INIT;
    bool good = !isatty(STDIN_FILENO) &&
                file_load_fd(STDIN_FILENO, REPORT_FILE_BYTES_MAX, &input) &&
                msgpack_read(input.data, input.len, &c->arena, &c->request) == 0;

    value_get_uint(c->request, "since_ms", &c->since_ms);
    value_get_uint(c->request, "until_ms", &c->until_ms);
    c->redactor.shows_arguments = value_is_true(c->request, "with_arguments");
    c->withholds_services = !value_is_true(c->request, "with_output");
    return good;
}

/* Only root and the daemon's user can read the secrets that are needed to redact the logs. */
static bool user_is_root_or_data_owner(const struct collector *c)
{
    struct stat data;

    return geteuid() == 0 ||
           (c->data != NULL && stat(c->data, &data) == 0 && data.st_uid == geteuid());
}

static int collect_node_report(struct collector *c, const char *config_path)
{
    int error = collect_config(c, config_path);

    if (value_get_str(c->request, "data", PATH_MAX, &c->data)) {
        c->log = NULL;
        value_get_str(c->request, "log", PATH_MAX, &c->log);
        value_get_str(c->request, "socket", PATH_MAX, &c->socket);
    } else if (!user_is_root_or_data_owner(c)) {
        return EX_NOPERM;
    }
    write_report_header(c);
    collect_state(c);
    collect_secrets(c);
    if (error != 0)
        note_unreadable_file(c, config_path, error);
    else
        write_redacted_text_file(c, "holdfast.conf", &c->config);
    write_redacted_definition(c);
    for (const struct collected *a = c->answers; a != NULL; a = a->next)
        write_redacted_json_file(c, arena_printf(&c->arena, "state/%s.json", a->name), a->tree);
    write_machine_info_file(c);
    collect_logs(c);
    write_report_end_marker(c);
    return 0;
}

int collector_run(const char *config_path)
{
    struct collector c = {.until_ms = UINT64_MAX,
                          .node = "local",
                          .socket = "/run/holdfast/api.sock",
                          .alert_dir = "/etc/holdfast/alert.d"};
    int status = EX_USAGE;

    lower_priority();
    if (read_request(&c))
        status = collect_node_report(&c, config_path);
    else
        fputs("holdfastd: --report is internal; run `holdfast report`\n", stderr);
    redactor_release(&c.redactor);
    bytes_release(&c.config);
    arena_release(&c.arena);
    return status;
}
