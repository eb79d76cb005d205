#include "clients/clusapi/notify/queue.h"

#include <pthread.h>
#include <utlist.h>

#include "base/memory.h"
#include "clients/clusapi/notify/filter.h"
#include "clients/clusapi/registry_store.h"

/* Losing a node of the largest cluster queues a few hundred thousand notifications. */
enum { QUEUE_BYTES_MAX = 128 << 20 };

struct registered {
    struct registration r; /* A copy of the registration, which owns its strings. */
    struct registered *next;
};

struct queued {
    struct notification n; /* The strings are in `texts`. */
    size_t bytes;
    struct queued *prev, *next;
    char texts[];
};

struct event {
    HANDLE handle; /* Closed by the program on Linux, and by the queue on Windows. */
    struct event *next;
};

struct queue {
    struct handled handled;
    enum port_version version;
    pthread_mutex_t mutex; /* Protects all that follows. */
    pthread_cond_t changed;
    struct registered *registrations;
    struct queued *waiting;
    size_t bytes;
    struct queued *overflow; /* The queued overflow notification; or NULL. */
    bool closed;
    struct event *events;
};

/* Set or reset the queue's Windows events, and drop those that the program closed. Mutex held. */
static void update_queue_event_handles(struct queue *q)
{
    DWORD last_error = GetLastError();

    for (struct event **at = &q->events, *e; (e = *at) != NULL;) {
        if (q->waiting != NULL || q->closed ? SetEvent(e->handle) : ResetEvent(e->handle)) {
            at = &e->next;
        } else {
            *at = e->next;
            free(e);
        }
    }
    SetLastError(last_error);
}

static void drop_oldest_notification(struct queue *q)
{
    struct queued *first = q->waiting;

    DL_DELETE(q->waiting, first);
    if (first == q->overflow)
        q->overflow = NULL;
    q->bytes -= first->bytes;
    bytes_release(&first->n.buffer);
    free(first);
    if (q->waiting == NULL)
        update_queue_event_handles(q);
}

static void free_registration(struct registered *entry)
{
    free((char *)(uintptr_t)entry->r.topic.name);
    free((char *)(uintptr_t)entry->r.id);
    free(entry);
}

static void queue_free(struct handled *h)
{
    struct queue *q = (struct queue *)h;

    while (q->waiting != NULL)
        drop_oldest_notification(q);
    for (struct registered *r = q->registrations, *next; r != NULL; r = next) {
        next = r->next;
        free_registration(r);
    }
    for (struct event *e = q->events, *next; e != NULL; e = next) {
        next = e->next;
#ifdef _WIN32
        CloseHandle(e->handle);
#endif
        free(e);
    }
    pthread_cond_destroy(&q->changed);
    pthread_mutex_destroy(&q->mutex);
    free(q);
}

struct queue *queue_new(enum port_version version)
{
    struct queue *q = xmalloc(sizeof *q);

    *q = (struct queue){.handled = {.free = queue_free, .references = 1},
                        .version = version,
                        .mutex = PTHREAD_MUTEX_INITIALIZER,
                        .changed = PTHREAD_COND_INITIALIZER};
    return q;
}

void queue_close(struct queue *q)
{
    pthread_mutex_lock(&q->mutex);
    q->closed = true;
    pthread_cond_broadcast(&q->changed);
    update_queue_event_handles(q);
    pthread_mutex_unlock(&q->mutex);
}

/* --------------------------------------------------- enqueueing; mutex held */

static void append_notification(struct queue *q, const struct registration *r, uint64_t flag,
                                const struct notice *n)
{
    const char *texts[] = {n->id, n->name, n->parent_id, n->type_name};
    size_t bytes = sizeof(struct queued);

    for (size_t i = 0; i < ARRAYSIZE(texts); i++) {
        texts[i] = texts[i] != NULL ? texts[i] : "";
        bytes += strlen(texts[i]) + 1;
    }
    struct queued *entry = xcalloc(1, bytes);
    const char **copies[] = {&entry->n.id, &entry->n.name, &entry->n.parent_id,
                             &entry->n.type_name};
    char *at = entry->texts;

    entry->n = (struct notification){.key = r->key, .type = n->topic.type, .flag = flag};
    for (size_t i = 0; i < ARRAYSIZE(texts); i++) {
        *copies[i] = at;
        at = stpcpy(at, texts[i]) + 1;
    }
    if (q->version != PORT_V1)
        bytes_append(&entry->n.buffer, n->buffer, n->buffer_len);
    entry->bytes = bytes + entry->n.buffer.size;
    q->bytes += entry->bytes;
    DL_APPEND(q->waiting, entry);
    pthread_cond_broadcast(&q->changed);
    if (q->waiting == entry)
        update_queue_event_handles(q);
}

/* Lost notifications are reported whatever the filter, or the program would trust stale data. */
static void append_loss_notification(struct queue *q, const struct registration *r)
{
    const struct notice loss = {.topic.type = CLUSTER_OBJECT_TYPE_CLUSTER,
                                .name = r->covers_all ? r->id : ""};

    append_notification(q, r,
                        q->version == PORT_V1 ? (uint64_t)CLUSTER_CHANGE_CLUSTER_RECONNECT
                                              : CLUSTER_CHANGE_CLUSTER_LOST_NOTIFICATIONS_V2,
                        &loss);
}

static void append_unless_full(struct queue *q, const struct registration *r, uint64_t flag,
                               const struct notice *n)
{
    /* After an overflow, drop all notifications until the program has read the overflow notice. The
     * cluster state that the program then reads includes all dropped changes. */
    if (q->overflow != NULL)
        return;
    if (q->bytes <= QUEUE_BYTES_MAX) {
        append_notification(q, r, flag, n);
        return;
    }
    append_loss_notification(q, r);
    q->overflow = q->waiting->prev;
}

static void enqueue_if_filter_matches(struct queue *q, const struct registration *r,
                                      const struct notice *n)
{
    uint64_t flag = filter_match(q->version, r, n);
    struct notice target = *n;

    if (flag == 0)
        return;
    if (flag == PORT_BATCHES)
        target.name = r->topic.name;
    else if (n->topic.type == CLUSTER_OBJECT_TYPE_REGISTRY)
        target.name = key_path_below(n->topic.name, r->covers_all ? "" : r->topic.name);
    append_unless_full(q, r, flag, &target);
}

/* ---------------------------------------------------------- registrations */

void queue_register(struct queue *q, const struct registration *r, const struct notice *first)
{
    struct registered *entry;

    pthread_mutex_lock(&q->mutex);
    LL_FOREACH(q->registrations, entry)
    if (entry->r.handle == r->handle && entry->r.key == r->key &&
        entry->r.topic.type == r->topic.type && strcmp(entry->r.topic.name, r->topic.name) == 0)
        break;
    if (entry == NULL) {
        entry = xcalloc(1, sizeof *entry);
        entry->r = *r;
        entry->r.topic.name = xstrdup(r->topic.name);
        entry->r.id = xstrdup(r->id);
        LL_APPEND(q->registrations, entry);
    }
    entry->r.filter |= r->filter;
    if (first != NULL)
        enqueue_if_filter_matches(q, r, first);
    pthread_mutex_unlock(&q->mutex);
}

void *queue_find_handle_close_watch(struct queue *q, const void *handle)
{
    void *source = NULL;

    pthread_mutex_lock(&q->mutex);
    for (const struct registered *entry = q->registrations; entry != NULL; entry = entry->next)
        if (entry->r.handle == handle && filter_get_handle_close_flag(q->version, &entry->r) != 0)
            source = entry->r.source;
    pthread_mutex_unlock(&q->mutex);
    return source;
}

void queue_forget_handle(struct queue *q, const void *handle)
{
    pthread_mutex_lock(&q->mutex);
    for (struct registered **at = &q->registrations, *entry; (entry = *at) != NULL;) {
        const struct registration *r = &entry->r;
        uint64_t flag = filter_get_handle_close_flag(q->version, r);

        if (r->handle != handle) {
            at = &entry->next;
            continue;
        }
        if (flag != 0) /* Report the close even if the queue is full: programs wait for it. */
            append_notification(q, r, flag,
                                &(struct notice){.topic = r->topic,
                                                 .id = r->id,
                                                 .name = r->covers_all ? r->id : r->topic.name});
        *at = entry->next;
        free_registration(entry);
    }
    pthread_mutex_unlock(&q->mutex);
}

/* ---------------------------------------------------------------- changes */

bool queue_needs_notification_data(struct queue *q, const void *source, const struct notice *n)
{
    bool wants = false;

    if (q->version == PORT_V1)
        return false;
    pthread_mutex_lock(&q->mutex);
    for (const struct registered *entry = q->registrations; entry != NULL; entry = entry->next)
        wants |= entry->r.source == source && filter_match(q->version, &entry->r, n) != 0;
    pthread_mutex_unlock(&q->mutex);
    return wants;
}

void queue_deliver_to_registrations(struct queue *q, const void *source, const struct notice *n)
{
    pthread_mutex_lock(&q->mutex);
    for (const struct registered *entry = q->registrations; entry != NULL; entry = entry->next)
        if (entry->r.source == source)
            enqueue_if_filter_matches(q, &entry->r, n);
    pthread_mutex_unlock(&q->mutex);
}

void queue_report_loss(struct queue *q, const void *source, enum loss loss)
{
    const struct notice asked = {.topic.type = CLUSTER_OBJECT_TYPE_CLUSTER,
                                 .flag = q->version == PORT_V1
                                             ? CLUSTER_CHANGE_CLUSTER_RECONNECT_V2
                                             : CLUSTER_CHANGE_CLUSTER_LOST_NOTIFICATIONS_V2};
    const struct registration *target = NULL;
    bool matters = (loss == LOSS_OF_EVENTS && q->version != PORT_OF_BATCHES) ||
                   (loss == LOSS_OF_DETAILS && q->version == PORT_V2);

    pthread_mutex_lock(&q->mutex);
    for (const struct registered *entry = q->registrations; entry != NULL; entry = entry->next) {
        if (entry->r.source != source)
            continue;
        matters |= loss == LOSS_OF_REGISTRY && filter_needs_registry(q->version, &entry->r);
        if (target == NULL || filter_match(q->version, &entry->r, &asked) != 0)
            target = &entry->r;
    }
    if (target != NULL && matters && q->overflow == NULL)
        append_loss_notification(q, target);
    pthread_mutex_unlock(&q->mutex);
}

/* ------------------------------------------------------------- dequeueing */

uint32_t queue_take(struct queue *q, DWORD wait_ms, notification_reader *read, void *data)
{
    const struct timespec until = monotonic_deadline_in(wait_ms);
    uint32_t code = WAIT_TIMEOUT;
    int rc = 0;

    pthread_mutex_lock(&q->mutex);
    while (q->waiting == NULL && !q->closed && rc == 0)
        rc = wait_ms == INFINITE
                 ? pthread_cond_wait(&q->changed, &q->mutex)
                 : pthread_cond_clockwait(&q->changed, &q->mutex, CLOCK_MONOTONIC, &until);
    if (q->closed)
        code = ERROR_INVALID_HANDLE;
    else if (q->waiting != NULL && (code = read(&q->waiting->n, data)) == ERROR_SUCCESS)
        drop_oldest_notification(q);
    pthread_mutex_unlock(&q->mutex);
    return code;
}

#ifdef _WIN32
/* Windows reuses handle values, so the queue must not signal a handle that the program may have
 * closed. The queue keeps an event handle of its own, and returns duplicates. */
HANDLE queue_event_new(struct queue *q)
{
    HANDLE self = GetCurrentProcess(), handle = NULL;

    pthread_mutex_lock(&q->mutex);
    if (q->events == NULL) {
        q->events = xcalloc(1, sizeof *q->events);
        q->events->handle = CreateEventW(NULL, TRUE, FALSE, NULL);
        update_queue_event_handles(q);
    }
    if (q->events != NULL)
        DuplicateHandle(self, q->events->handle, self, &handle, 0, FALSE, DUPLICATE_SAME_ACCESS);
    pthread_mutex_unlock(&q->mutex);
    return handle;
}
#else
HANDLE queue_event_new(struct queue *q)
{
    struct event *e = xcalloc(1, sizeof *e);
    HANDLE handle = e->handle = CreateEventW(NULL, TRUE, FALSE, NULL);

    pthread_mutex_lock(&q->mutex);
    LL_PREPEND(q->events, e);
    update_queue_event_handles(q);
    pthread_mutex_unlock(&q->mutex);
    return handle;
}
#endif
