#include "resources/types/vm/checks/cpu_trial.h"

#include <grp.h>
#include <inttypes.h>
#include <poll.h>
#include <pwd.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/format/json.h"
#include "base/os/spawn.h"
#include "resources/types/vm/file.h"
#include "resources/types/vm/ownership.h"

enum { TRIAL_MS = 5000, CACHE_MS = 600000, GROUPS_MAX = 256 };

/* --------------------------------------------------------------- command line */

struct options {
    char *emulator, *machine, *accel, *cpu;
};

/* libvirt quotes words as a shell does, with single quotes and backslashes. NULL: the end. */
static char *next_word(char **at)
{
    char *word = *at + strspn(*at, " \n"), *from = word, *to = word;
    bool is_quoted = false;

    if (*word == '\0')
        return NULL;
    for (; *from != '\0' && (is_quoted || (*from != ' ' && *from != '\n')); from++) {
        if (*from == '\'')
            is_quoted = !is_quoted;
        else if (*from == '\\' && !is_quoted && from[1] != '\0')
            *to++ = *++from;
        else
            *to++ = *from;
    }
    *at = from + (*from != '\0');
    *to = '\0';
    return word;
}

static bool read_options(char *command, struct options *ret)
{
    struct options o = {0};

    for (char *last = next_word(&command), *word; (word = next_word(&command)) != NULL;
         last = word) {
        if (o.emulator == NULL && strcmp(word, "-name") == 0)
            o.emulator = last;
        else if (o.machine == NULL && strcmp(last, "-machine") == 0)
            o.machine = word;
        else if (o.accel == NULL && strcmp(last, "-accel") == 0)
            o.accel = word;
        else if (strcmp(last, "-cpu") == 0) /* Extra arguments may override libvirt's. */
            o.cpu = word;
    }
    if (o.emulator == NULL || o.machine == NULL || o.accel == NULL || o.cpu == NULL)
        return false;
    o.machine[strcspn(o.machine, ",")] = '\0'; /* Its options refer to devices. */
    *ret = o;
    return true;
}

/* -------------------------------------------------------------------- process */

/* QEMU runs as libvirt's user for guests. The driver has threads, so the child only makes system
 * calls. */
static void start_qemu(struct spawn *qemu, const struct options *o, struct ownership as,
                       int monitor)
{
    const char *const argv[] = {
        o->emulator, "-machine", o->machine,    "-accel",          o->accel,   "-cpu", o->cpu,
        "-m",        "16",       "-nodefaults", "-no-user-config", "-display", "none", "-S",
        "-qmp",      "stdio",    NULL};
    const char *const environment[] = {"PATH=/usr/local/bin:/usr/bin:/bin", "LC_ALL=C", NULL};
    const struct spawn_plan plan = {
        .input = monitor, .output = monitor, .errors = SPAWN_NULL, .limit_ms = TRIAL_MS};
    const struct passwd *account = getpwuid(as.user);
    gid_t groups[GROUPS_MAX];
    int count = GROUPS_MAX;

    if (account == NULL || getgrouplist(account->pw_name, as.group, groups, &count) < 0)
        count = 0;
    if (!spawn_fork(qemu, &plan))
        return;
    if (as.user != 0 && geteuid() == 0 &&
        (setgroups((size_t)count, groups) != 0 || setgid(as.group) != 0 || setuid(as.user) != 0))
        _exit(1);
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    execve(argv[0], (char *const *)(uintptr_t)argv, (char *const *)(uintptr_t)environment);
    _exit(1);
}

/* -------------------------------------------------------------------- monitor */

struct monitor {
    int fd;
    uint64_t until_ms;
    struct bytes input;
    size_t read; /* The bytes of `input` that were parsed. */
    struct arena *a;
};

static const struct value *receive_message(struct monitor *m)
{
    const struct value *message;
    const char *end, *why;
    char piece[16384];

    while (m->read == m->input.len ||
           (end = memchr(m->input.data + m->read, '\n', m->input.len - m->read)) == NULL) {
        uint64_t now_ms = clock_boot_ms();
        struct pollfd p = {.fd = m->fd, .events = POLLIN};
        ssize_t n = now_ms < m->until_ms && poll(&p, 1, (int)(m->until_ms - now_ms)) == 1
                        ? read(m->fd, piece, sizeof piece)
                        : 0;

        if (n <= 0)
            return NULL;
        bytes_append(&m->input, piece, (size_t)n);
    }
    const char *line = (const char *)m->input.data + m->read;

    m->read += (size_t)(end - line) + 1;
    return json_read(line, (size_t)(end - line), m->a, &message, &why) == 0 ? message : NULL;
}

/* Get the result of the oldest unanswered command; NULL if it has failed. */
static const struct value *receive_result(struct monitor *m)
{
    const struct value *message;

    do
        message = receive_message(m);
    while (value_get(message, "QMP") != NULL || value_get(message, "event") != NULL);
    return value_get(message, "return");
}

static const struct value *execute(struct monitor *m, const char *command, const char *arguments)
{
    const char *line =
        arena_printf(m->a, "{\"execute\":\"%s\",\"arguments\":{%s}}\n", command, arguments);

    return send(m->fd, line, strlen(line), MSG_NOSIGNAL) > 0 ? receive_result(m) : NULL;
}

static const struct value *get_property(struct monitor *m, const char *path, const char *name)
{
    return execute(m, "qom-get",
                   arena_printf(m->a, "\"path\":\"%s\",\"property\":\"%s\"", path, name));
}

static const char *take_text(struct bytes *list, struct arena *a)
{
    const char *text = list->len > 0 ? arena_strndup(a, (char *)list->data, list->len - 1) : "";

    bytes_release(list);
    return text;
}

static bool ask_for_features(struct monitor *m, struct cpu_features *ret)
{
    struct bytes enabled = BYTES_INIT, disabled = BYTES_INIT, unavailable = BYTES_INIT;

    execute(m, "qmp_capabilities", "");
    const struct value *cpus = execute(m, "query-cpus-fast", "");
    /* The expansion of any model names each feature that this QEMU knows. */
    const struct value *expansion = execute(m, "query-cpu-model-expansion",
                                            "\"type\":\"static\",\"model\":{\"name\":\"base\"}");
    const struct value *names = value_get(value_get(expansion, "model"), "props");

    if (cpus == NULL || cpus->type != VALUE_ARRAY || cpus->len == 0 || names == NULL ||
        names->type != VALUE_MAP)
        return false;
    const char *cpu = value_text(&cpus->items[0], "qom-path");

    for (uint32_t i = 0; i < names->len; i++) {
        const char *name = names->pairs[i].key.str;
        const struct value *has =
            names->pairs[i].value.type == VALUE_BOOL ? get_property(m, cpu, name) : NULL;

        if (has != NULL && has->type == VALUE_BOOL)
            bytes_printf(has->boolean ? &enabled : &disabled, "%s ", name);
    }
    const struct value *refused = get_property(m, cpu, "unavailable-features");

    VALUE_EACH (name, refused)
        if (name->type == VALUE_STR)
            bytes_printf(&unavailable, "%s ", name->str);
    const struct cpu_features found = {take_text(&enabled, m->a), take_text(&disabled, m->a),
                                       take_text(&unavailable, m->a)};

    if (refused != NULL) /* Then QEMU has answered all commands. */
        *ret = found;
    return refused != NULL;
}

static bool run_trial(const struct guest *g, const struct options *o, struct cpu_features *ret)
{
    struct arena *a = &g->driver->call;
    const struct ownership as = get_domain_uid_and_gid(g->connection, xml_new("domain", a));
    struct spawn qemu;
    int ends[2];

    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
        return false;
    start_qemu(&qemu, o, as, ends[1]);
    struct monitor m = {.fd = ends[0], .until_ms = clock_boot_ms() + TRIAL_MS, .a = a};

    close(ends[1]);
    bool has_answered = qemu.error == 0 && ask_for_features(&m, ret);

    spawn_stop(&qemu);
    close(ends[0]);
    bytes_release(&m.input);
    return has_answered;
}

/* ---------------------------------------------------------------------- cache */

/* The directory is in memory, and nodes on one machine share it. NULL: it is unusable. */
static const char *cache_path(struct driver *d, const struct options *o)
{
    const char *key = arena_printf(&d->call, "%s %s %" PRIu64 " %s %s %s", d->node, o->emulator,
                                   file_version(o->emulator), o->machine, o->accel, o->cpu);
    char *dir = ensure_holds_directory();
    const char *path = dir != NULL ? arena_printf(&d->call, "%s/cpu-features-%" PRIx64, dir,
                                                  digest_bytes(key, strlen(key)))
                                   : NULL;

    free(dir);
    return path;
}

static bool read_cache(const char *path, struct arena *a, struct cpu_features *ret)
{
    char *rest = arena_strdup(a, file_read(path, a));
    const char *time = strsep(&rest, "\n"), *enabled = strsep(&rest, "\n"),
               *disabled = strsep(&rest, "\n");

    if (rest == NULL || clock_boot_ms() - strtoull(time, NULL, 10) > CACHE_MS)
        return false;
    *ret = (struct cpu_features){enabled, disabled, rest};
    return true;
}

bool cpu_trial_run(const struct guest *g, const char *command, bool must_be_fresh,
                   struct cpu_features *ret)
{
    struct arena *a = &g->driver->call;
    struct options o;

    if (!read_options(arena_strdup(a, command), &o))
        return false;
    const char *path = cache_path(g->driver, &o);

    if (path != NULL && !must_be_fresh && read_cache(path, a, ret))
        return true;
    if (!run_trial(g, &o, ret))
        return false;
    if (path != NULL)
        file_write(path, arena_printf(a, "%" PRIu64 "\n%s\n%s\n%s", clock_boot_ms(), ret->enabled,
                                      ret->disabled, ret->unavailable));
    return true;
}
