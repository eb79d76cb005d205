#include "node/host/background_file.h"

#include <pthread.h>
#include <stdlib.h>

#include "base/file.h"
#include "base/log/log.h"
#include "base/os/background_task.h"
#include "node/host/small_file.h"

enum { FILE_BYTES_MAX = 1 << 16 };

struct background_file {
    const char *dir, *name;
    bool is_durable;
    pthread_mutex_t lock;
    char *next;                     /* Text that is still to be written; NULL: none. */
    struct background_task *writer; /* NULL until the first write. */
};

/* Do not retry a failed write: on a full disk each try fails. */
static void write_pending_text(void *data)
{
    struct background_file *f = data;

    pthread_mutex_lock(&f->lock);
    char *text = f->next;
    f->next = NULL;
    pthread_mutex_unlock(&f->lock);
    if (text == NULL)
        return;
    uint32_t code = (f->is_durable ? small_file_write : small_file_hint)(f->dir, f->name, text);
    if (code != 0)
        log_warn("daemon", "cannot write %s/%s: %s", f->dir, f->name, error_text(code));
    free(text);
}

struct background_file *background_file_open(const char *dir, const char *name, bool is_durable)
{
    struct background_file *f = xcalloc(1, sizeof *f);

    *f = (struct background_file){.dir = dir, .name = name, .is_durable = is_durable};
    pthread_mutex_init(&f->lock, NULL);
    return f;
}

void background_file_write(struct background_file *f, const char *text)
{
    if (f->writer == NULL)
        f->writer = background_task_open(write_pending_text, f);
    if (f->writer == NULL) {
        log_warn("daemon", "cannot start a thread to write %s/%s", f->dir, f->name);
        return;
    }
    pthread_mutex_lock(&f->lock);
    free(f->next);
    f->next = xstrdup(text);
    pthread_mutex_unlock(&f->lock);
    background_task_request(f->writer);
}

void background_file_close(struct background_file *f)
{
    background_task_close(f->writer);
    pthread_mutex_destroy(&f->lock);
    free(f);
}

char *background_file_read(const char *dir, const char *name)
{
    char *path = xasprintf("%s/%s", dir, name);
    [[gnu::cleanup(bytes_release)]] struct bytes all = BYTES_INIT;
    bool is_read = file_load(path, 0, FILE_BYTES_MAX, &all);

    bytes_append(&all, "", 1);
    char *text = xstrdup(is_read ? (const char *)all.data : "");
    free(path);
    return text;
}
