#include "clients/web/alerts/notifiers.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/format/duration.h"
#include "base/format/escapes.h"
#include "base/format/json.h"
#include "base/log/log.h"
#include "base/os/process.h"
#include "base/os/script_flaw.h"

enum { POLL_MS = 20, KILLED_MS = 1000, OUTPUT_BYTES = 400 };

static int is_program_name(const struct dirent *e)
{
    const char *name = e->d_name;

    return name[0] != '.' && name[strlen(name) - 1] != '~' && strstr(name, ".dpkg-") == NULL;
}

static void add_program(struct programs *p, const char *path, struct arena *a)
{
    struct stat st;
    const char *fault = NULL;

    if (stat(path, &st) != 0 || !S_ISREG(st.st_mode) || access(path, X_OK) != 0)
        fault = "the user of holdfast-web cannot run the program; fix its mode (chmod a+rx)";
    else if ((st.st_mode & S_IWOTH) != 0)
        fault = "the program is world-writable (chmod o-w)";
    else if (p->count == PROGRAMS_MAX)
        fault = arena_printf(a, "only the first %d alert programs are run", PROGRAMS_MAX);
    else
        p->paths[p->count++] = path;
    if (fault != NULL && p->skipped == NULL)
        p->skipped = arena_printf(a, "%s is skipped: %s", path, fault);
}

void find_alert_programs(struct programs *p, const char *directory, struct arena *a)
{
    struct dirent **entries;
    int count = scandir(directory, &entries, is_program_name, alphasort);

    p->count = 0;
    p->skipped = NULL;
    if (count < 0) {
        if (errno != ENOENT)
            p->skipped = arena_printf(a, "%s cannot be read: %m", directory);
        return;
    }
    for (int i = 0; i < count; i++) {
        add_program(p, arena_printf(a, "%s/%s", directory, entries[i]->d_name), a);
        free(entries[i]);
    }
    free(entries);
}

/* Get this process's environment, plus a variable HOLDFAST_KEY for each string of the message. */
static char **build_alert_environment(const struct value *message, struct arena *a)
{
    size_t own = 0, count = 0;

    while (environ[own] != NULL)
        own++;
    char **all = arena_alloc(a, (own + message->len + 1) * sizeof *all);
    for (size_t i = 0; i < own; i++)
        if (strncmp(environ[i], "HOLDFAST_", strlen("HOLDFAST_")) != 0)
            all[count++] = environ[i];
    for (uint32_t i = 0; i < message->len; i++) {
        const struct value_pair *pair = &message->pairs[i];

        if (pair->key.type != VALUE_STR || pair->value.type != VALUE_STR)
            continue;
        all[count] = arena_printf(a, "HOLDFAST_%s=%s", pair->key.str, pair->value.str);
        for (char *c = all[count++]; *c != '='; c++)
            *c = (char)toupper((unsigned char)*c);
    }
    return all;
}

/* Put `text` into a memory file, which unlike a pipe cannot block. Returns -1 with errno. */
static int open_input_memfd(const struct bytes *text)
{
    int fd = memfd_create("alert", MFD_CLOEXEC);

    if (fd >= 0 && pwrite(fd, text->data, text->len, 0) != (ssize_t)text->len) {
        close(fd);
        errno = ENOMEM;
        return -1;
    }
    return fd;
}

struct child {
    pid_t pid;
    int output;        /* The read end of the output pipe; -1 once closed. */
    struct bytes tail; /* The last OUTPUT_BYTES of the child's output. */
    int status;
};

static void child_read_output(struct child *c, int wait_ms)
{
    char chunk[4096];

    if (poll(&(struct pollfd){.fd = c->output, .events = POLLIN}, 1, wait_ms) <= 0)
        return;
    ssize_t got = read(c->output, chunk, sizeof chunk);
    if (got <= 0) {
        close(c->output);
        c->output = -1;
        return;
    }
    bytes_append(&c->tail, chunk, (size_t)got);
    if (c->tail.len > OUTPUT_BYTES)
        bytes_consume(&c->tail, c->tail.len - OUTPUT_BYTES);
}

/* Return whether the child has exited in time. Its descendants are not waited for. */
static bool child_wait(struct child *c, uint64_t limit_ms, const atomic_bool *stop)
{
    uint64_t until_ms = clock_boot_ms() + limit_ms;

    while (waitpid(c->pid, &c->status, WNOHANG) == 0) {
        if (clock_boot_ms() >= until_ms || (stop != NULL && *stop))
            return false;
        child_read_output(c, POLL_MS);
    }
    child_read_output(c, 0);
    return true;
}

/* Returns NULL if the child exited with 0, otherwise a description of the failure. */
static const char *reap_child(struct child *c, const struct programs *p, struct arena *a)
{
    if (!child_wait(c, p->limit_ms, p->stop)) {
        kill(-c->pid, SIGKILL);
        child_wait(c, KILLED_MS, NULL);
        return p->stop != NULL && *p->stop
                   ? "was killed because holdfast-web is stopping"
                   : arena_printf(a, "timed out after %s", text_duration(a, p->limit_ms));
    }
    if (WIFSIGNALED(c->status))
        return arena_printf(a, "was killed by signal %d", WTERMSIG(c->status));
    if (WEXITSTATUS(c->status) != 0)
        return arena_printf(a, "exited with status %d", WEXITSTATUS(c->status));
    return NULL;
}

/* Returns NULL on success, or an error text that ends with the program's last output. */
static const char *run_program(const struct programs *p, const char *path, char **environment,
                               const struct bytes *text, struct arena *a)
{
    struct child c = {0};
    int input = open_input_memfd(text), ends[2] = {-1, -1};
    bool is_ready = input >= 0 && pipe2(ends, O_CLOEXEC) == 0;
    const struct process_plan plan = {.path = path,
                                      .environment = environment,
                                      .input = input,
                                      .output = ends[1],
                                      .own_group = true};
    int error = is_ready ? process_spawn(&plan, &c.pid) : errno;

    if (input >= 0)
        close(input);
    if (ends[1] >= 0)
        close(ends[1]);
    c.output = ends[0];
    const char *fault =
        error != 0 || c.pid == 0
            ? arena_printf(a, "cannot be run (check its #! line): %s", strerrordesc_np(error))
            : reap_child(&c, p, a);
    const char *flaw = fault != NULL ? script_flaw(path) : NULL;
    if (flaw != NULL)
        fault = arena_printf(a, "cannot be run: it %s", flaw);
    c.tail.len = escapes_strip((char *)c.tail.data, c.tail.len);
    if (fault != NULL && c.tail.len > 0)
        fault = arena_printf(a, "%s: %.*s", fault, (int)c.tail.len, (const char *)c.tail.data);
    if (c.output >= 0)
        close(c.output);
    bytes_release(&c.tail);
    return fault;
}

unsigned run_alert_programs(const struct programs *p, const struct value *message)
{
    const char *id = value_text(message, "id"), *state = value_text(message, "state");
    struct arena a = {0};
    struct bytes text = BYTES_INIT;
    char **environment = build_alert_environment(message, &a);
    unsigned delivered = 0;

    json_write(&text, message);
    bytes_append(&text, "\n", 1);
    for (unsigned i = 0; i < p->count && (p->stop == NULL || !*p->stop); i++) {
        const char *fault = run_program(p, p->paths[i], environment, &text, &a);

        if (fault == NULL)
            log_info("alerts", "%s %s: delivered to %s", id, state, p->paths[i]);
        else
            log_warn("alerts", "%s %s: %s %s", id, state, p->paths[i], fault);
        delivered += fault == NULL;
    }
    bytes_release(&text);
    arena_release(&a);
    return delivered;
}
