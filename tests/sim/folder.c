/* The small files in a node's data directory, by their names: node/host/small_file.h, and what
 * node/host/identity/own_id.c asks of the C library. Each is written whole and at once. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "node/host/background_file.h"
#include "node/host/small_file.h"
#include "tests/sim/choice.h"
#include "tests/sim/redirect.h"
#include "tests/sim/sim.h"

#undef malloc
#undef calloc
#undef free

struct small_file {
    char name[32];
    char text[16384];
    bool hint; /* Nobody has waited for the disk. */
    struct small_file *next;
};

static struct small_file **find_in(struct machine *m, const char *name)
{
    struct small_file **at = &m->folder;

    while (*at != NULL && strcmp((*at)->name, name) != 0)
        at = &(*at)->next;
    return at;
}

static struct small_file **find(const char *name)
{
    return find_in(sim.current->machine, name);
}

static const char *name_in(const char *path)
{
    return strrchr(path, '/') + 1;
}

void folder_put(struct machine *m, const char *name, const char *text)
{
    struct small_file **at = find_in(m, name);

    if (*at == NULL) {
        *at = calloc(1, sizeof **at);
        snprintf((*at)->name, sizeof(*at)->name, "%s", name);
    }
    snprintf((*at)->text, sizeof(*at)->text, "%s", text);
    (*at)->hint = false;
}

bool folder_has(const struct machine *m, const char *name)
{
    return *find_in((struct machine *)m, name) != NULL;
}

uint32_t small_file_write(const char *dir, const char *name, const char *text)
{
    (void)dir;
    folder_put(sim.current->machine, name, text);
    return 0;
}

uint32_t small_file_hint(const char *dir, const char *name, const char *text)
{
    uint32_t code = small_file_write(dir, name, text);

    (*find(name))->hint = true;
    return code;
}

void folder_on_power_cut(struct machine *m)
{
    for (struct small_file *f = m->folder; f != NULL; f = f->next)
        if (f->hint && CHOOSE(LOSES_HINT, m->name, rng_chance(&m->rng, 500)))
            f->text[0] = '\0';
}

uint32_t small_file_remove(const char *dir, const char *name)
{
    struct small_file **at = find(name), *f = *at;

    (void)dir;
    if (f != NULL) {
        *at = f->next;
        free(f);
    }
    return 0;
}

char *small_file_read(const char *dir, const char *name)
{
    const struct small_file *f = *find(name);

    (void)dir;
    if (strcmp(name, "monitor.pid") == 0)
        return sim.current->machine->monitor_pid_file ? xstrdup("") : NULL;
    char *text = f != NULL ? xstrndup(f->text, strcspn(f->text, "\n")) : NULL;
    errno = 0;
    return text;
}

uint32_t small_file_sync(const char *dir)
{
    (void)dir;
    return 0;
}

const char *folder_text(struct machine *m, const char *name)
{
    const struct small_file *f = *find_in(m, name);

    return f != NULL ? f->text : "";
}

/* A background file is its name, and is written at once. */
struct background_file *background_file_open(const char *dir, const char *name, bool is_durable)
{
    (void)dir;
    (void)is_durable;
    return (struct background_file *)(uintptr_t)name;
}

void background_file_write(struct background_file *f, const char *text)
{
    (void)small_file_write("", (const char *)f, text);
}

void background_file_close(struct background_file *f)
{
    (void)f;
}

char *background_file_read(const char *dir, const char *name)
{
    (void)dir;
    return xstrdup(folder_text(sim.current->machine, name));
}

FILE *sim_fopen(const char *path)
{
    struct small_file *f = *find(name_in(path));

    errno = ENOENT;
    return f != NULL ? fmemopen(f->text, strlen(f->text), "r") : NULL;
}

int sim_access(const char *path)
{
    return *find(name_in(path)) != NULL ? 0 : -1;
}

int sim_unlink(const char *path)
{
    return (int)small_file_remove("", name_in(path));
}

void folder_release(struct small_file **folder)
{
    while (*folder != NULL) {
        struct small_file *f = *folder;
        *folder = f->next;
        free(f);
    }
}

void folder_copy(struct small_file **to, const struct small_file *from)
{
    folder_release(to);
    for (; from != NULL; from = from->next) {
        struct small_file *f = malloc(sizeof *f);
        *f = *from;
        f->next = *to;
        *to = f;
    }
}
