#include "clients/web/alerts/notifiers.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/format/duration.h"
#include "base/format/escapes.h"
#include "base/format/json.h"
#include "base/log/log.h"
#include "base/os/process.h"
#include "base/os/script_flaw.h"
#include "base/os/spawn.h"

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

/* Returns NULL if the child exited with 0, otherwise a description of the failure. */
static const char *await_program(struct spawn *child, const struct programs *p, struct arena *a)
{
    while (!spawn_poll(child, POLL_MS)) {
        if (p->stop != NULL && *p->stop && child->pid != 0) {
            spawn_kill(child);
            spawn_wait(child, SPAWN_FOREVER);
            return "was killed because holdfast-web is stopping";
        }
    }
    if (child->error != 0)
        return arena_printf(a, "cannot be run (check its #! line): %s",
                            strerrordesc_np(child->error));
    return child->timed_out ? arena_printf(a, "timed out after %s", text_duration(a, p->limit_ms))
                            : spawn_describe_failure(child, a);
}

/* Returns NULL on success, or an error text that ends with the program's last output. */
static const char *run_program(const struct programs *p, const char *path, char **environment,
                               const struct bytes *text, struct arena *a)
{
    int input = open_input_memfd(text);
    const struct spawn_plan plan = {.argv = (const char *const[]){path, NULL},
                                    .is_exact_path = true,
                                    .environment = environment,
                                    .input = spawn_fd(input),
                                    .output = SPAWN_PIPE,
                                    .errors = SPAWN_TO_OUTPUT,
                                    .closes_others = true,
                                    .output_bytes_max = OUTPUT_BYTES,
                                    .keeps_last_output = true,
                                    .group = SPAWN_OWN_GROUP,
                                    .limit_ms = p->limit_ms,
                                    .give_up_ms = KILLED_MS};
    struct spawn child = {.error = errno};

    if (input >= 0) {
        spawn_start(&child, &plan);
        close(input);
    }
    const char *fault = await_program(&child, p, a);
    const char *flaw = fault != NULL ? script_flaw(path) : NULL;
    if (flaw != NULL)
        fault = arena_printf(a, "cannot be run: it %s", flaw);
    size_t len = escapes_strip((char *)child.output.data, child.output.len);
    if (fault != NULL && len > 0)
        fault = arena_printf(a, "%s: %.*s", fault, (int)len, spawn_output(&child));
    spawn_release(&child);
    return fault;
}

unsigned run_alert_programs(const struct programs *p, const struct value *message)
{
    const char *id = value_text(message, "id"), *state = value_text(message, "state");
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    [[gnu::cleanup(bytes_release)]] struct bytes text = BYTES_INIT;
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
    return delivered;
}
