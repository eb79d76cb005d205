#include "node/host/peers_file.h"

#include <assert.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/error.h"
#include "base/format/scan.h"
#include "base/log/log.h"
#include "base/memory.h"
#include "base/os/background_task.h"
#include "node/host/small_file.h"

static const char file_name[] = "peers";

struct peers_file {
    const char *data_dir;
    uint32_t self;
    char *kept; /* Text that the file has, or is to have; never NULL. Loop thread only. */
    pthread_mutex_t lock;
    char *next; /* Text that is still to be written; NULL: none. */
    struct background_task *writer;
};

/* Write the file. After a failure, do not try again until the members change: on a full disk each
 * try would fail, too. */
static void write_next(void *data)
{
    struct peers_file *d = data;

    pthread_mutex_lock(&d->lock);
    char *text = d->next;
    d->next = NULL;
    pthread_mutex_unlock(&d->lock);
    if (text == NULL)
        return;
    uint32_t code = small_file_hint(d->data_dir, file_name, text);
    if (code != 0)
        log_warn("daemon", "cannot write %s/%s: %s", d->data_dir, file_name, error_text(code));
    free(text);
}

struct peers_file *peers_file_open(const char *data_dir, uint32_t self)
{
    struct peers_file *d = xcalloc(1, sizeof *d);

    assert(data_dir != NULL && self != 0);
    d->data_dir = data_dir;
    d->self = self;
    d->kept = xstrdup("");
    pthread_mutex_init(&d->lock, NULL);
    d->writer = background_task_open(write_next, d);
    if (d->writer == NULL)
        abort(); /* No memory: see base/memory.h. */
    return d;
}

void peers_file_close(struct peers_file *d)
{
    if (d == NULL)
        return;
    background_task_close(d->writer);
    pthread_mutex_destroy(&d->lock);
    free(d->kept);
    free(d);
}

static void write_soon(struct peers_file *d, const char *text)
{
    pthread_mutex_lock(&d->lock);
    free(d->next);
    d->next = xstrdup(text);
    pthread_mutex_unlock(&d->lock);
    background_task_ask(d->writer);
}

void peers_file_keep(struct peers_file *d, const struct cluster *c)
{
    struct bytes text = BYTES_INIT;

    for (const struct node *n = cluster_next_node(c, NULL); n != NULL; n = cluster_next_node(c, n))
        if (n->id != d->self)
            bytes_printf(&text, "%" PRIu32 " %s %s\n", n->id, n->address, n->name);
    bytes_append(&text, "", 1);
    if (text.len > 1 && strcmp((const char *)text.data, d->kept) != 0) {
        free(d->kept);
        d->kept = xstrdup((const char *)text.data);
        write_soon(d, d->kept);
    }
    bytes_release(&text);
}

static bool entry_read(char *line, struct peers_file_entry *ret)
{
    char *rest = line;
    const char *number = strsep(&rest, " ");
    const char *address = rest != NULL ? strsep(&rest, " ") : NULL;
    uint32_t id;

    if (!scan_u32(&number, &id) || *number != '\0' || id == 0 || rest == NULL || rest[0] == '\0' ||
        strlen(address) >= sizeof ret->address || strlen(rest) >= sizeof ret->name)
        return false;
    ret->id = id;
    strcpy(ret->address, address);
    strcpy(ret->name, rest);
    return true;
}

unsigned peers_file_read(const char *data_dir, struct peers_file_entry ret[NODES_MAX])
{
    char *path = xasprintf("%s/%s", data_dir, file_name);
    FILE *f = fopen(path, "re");
    char line[sizeof(struct peers_file_entry) + 32];
    unsigned count = 0;

    free(path);
    while (f != NULL && count < NODES_MAX && fgets(line, sizeof line, f) != NULL) {
        line[strcspn(line, "\n")] = '\0';
        count += entry_read(line, &ret[count]);
    }
    if (f != NULL)
        fclose(f);
    return count;
}
