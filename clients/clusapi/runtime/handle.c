#include "clients/clusapi/runtime/handle.h"

#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>

#include "base/memory.h"

#define uthash_malloc(size) xmalloc(size)
#include <uthash.h>

/* Small numbers that get into a handle by mistake, such as TRUE or an error code, are no handles.
 */
enum { NUMBER_FIRST = 0x10000 };

struct entry {
    uintptr_t number;
    struct handled *handled;
    UT_hash_handle hh;
};

static struct {
    pthread_mutex_t mutex;
    struct entry *entries;
    uintptr_t next_number;
} table = {.mutex = PTHREAD_MUTEX_INITIALIZER, .next_number = NUMBER_FIRST};

_Static_assert(sizeof(uintptr_t) == 8, "numbers are never used again");

void *handled_retain(void *h)
{
    atomic_fetch_add(&((struct handled *)h)->references, 1);
    return h;
}

void handled_release(void *h)
{
    struct handled *handled = h;

    if (handled != NULL && atomic_fetch_sub(&handled->references, 1) == 1)
        handled->free(handled);
}

void *handle_new(struct handled *h)
{
    struct entry *e = xcalloc(1, sizeof *e);

    e->handled = handled_retain(h);
    pthread_mutex_lock(&table.mutex);
    uintptr_t number = e->number = table.next_number++;
    HASH_ADD(hh, table.entries, number, sizeof e->number, e);
    pthread_mutex_unlock(&table.mutex);
    return (void *)number; /* NOLINT(performance-no-int-to-ptr): a handle is a number. */
}

/* Find the entry of a live handle; NULL if there is none. Mutex held. */
static struct entry *entry_find(const void *handle)
{
    uintptr_t number = (uintptr_t)handle;
    struct entry *e;

    HASH_FIND(hh, table.entries, &number, sizeof number, e);
    return e;
}

void *handle_get(const void *handle, enum handle_kind kind)
{
    pthread_mutex_lock(&table.mutex);
    const struct entry *e = entry_find(handle);
    void *h = e != NULL && e->handled->kind == kind ? handled_retain(e->handled) : NULL;
    pthread_mutex_unlock(&table.mutex);
    return h;
}

enum handle_kind handle_kind_of(const void *handle)
{
    pthread_mutex_lock(&table.mutex);
    const struct entry *e = entry_find(handle);
    enum handle_kind kind = e != NULL ? e->handled->kind : HANDLE_NONE;
    pthread_mutex_unlock(&table.mutex);
    return kind;
}

void *handle_take(const void *handle, enum handle_kind kind)
{
    struct handled *h = NULL;

    pthread_mutex_lock(&table.mutex);
    struct entry *e = entry_find(handle);
    if (e != NULL && e->handled->kind == kind) {
        h = e->handled;
        HASH_DEL(table.entries, e);
        free(e);
    }
    pthread_mutex_unlock(&table.mutex);
    return h;
}

bool handle_close(const void *handle, enum handle_kind kind)
{
    void *h = handle_take(handle, kind);

    handled_release(h);
    return h != NULL;
}
