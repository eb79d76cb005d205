#include "clients/clusapi/notify/port.h"

#include <pthread.h>
#include <utlist.h>

#include "base/memory.h"
#include "clients/clusapi/notify/filter.h"
#include "clients/clusapi/notify/watch.h"
#include "clients/clusapi/session.h"

/* How long closing a handle waits, so that earlier changes are reported before HANDLE_CLOSE. */
enum { CLOSING_MS = 1000 };

struct watched {
    struct watch *watch; /* The thread that follows one cluster; owned. */
    struct watched *next;
};

struct port {
    struct handled handled;
    enum port_version version;
    struct queue *queue;   /* The port's notifications; the port holds a reference. */
    pthread_mutex_t mutex; /* Protects `watches`; held while a watch is opened. */
    struct watched *watches;
    struct port *next;
};

/* The list of open notification ports, which must learn of every handle that is closed. */
static struct {
    pthread_mutex_t mutex;
    struct port *first;
} ports = {.mutex = PTHREAD_MUTEX_INITIALIZER};

static enum handle_kind port_handle_kind(enum port_version version)
{
    return version == PORT_OF_BATCHES ? HANDLE_BATCH_PORT : HANDLE_PORT;
}

static void port_free(struct handled *h)
{
    struct port *p = (struct port *)h;

    for (struct watched *w = p->watches, *next; w != NULL; w = next) {
        next = w->next;
        watch_close(w->watch);
        free(w);
    }
    handled_release(p->queue);
    pthread_mutex_destroy(&p->mutex);
    free(p);
}

/* Notify all ports that the handle of an object was closed. */
static void ports_forget_handle(const void *handle)
{
    /* An array of retained pointers to the open ports. */
    [[gnu::cleanup(bytes_release)]] struct bytes open = BYTES_INIT;

    pthread_mutex_lock(&ports.mutex);
    for (struct port *p = ports.first; p != NULL; p = p->next)
        bytes_append(&open, &(void *){handled_retain(p)}, sizeof(void *));
    pthread_mutex_unlock(&ports.mutex);
    for (size_t at = 0; at < open.len; at += sizeof(void *)) {
        struct port *p = *(void **)(void *)(open.data + at);
        struct watch *watch = queue_find_handle_close_watch(p->queue, handle);

        if (watch != NULL)
            (void)watch_wait_until_caught_up(watch, CLOSING_MS);
        queue_forget_handle(p->queue, handle);
        handled_release(p);
    }
}

void *port_open(enum port_version version)
{
    struct port *p = xmalloc(sizeof *p);

    *p = (struct port){.handled = {.kind = port_handle_kind(version), .free = port_free},
                       .version = version,
                       .queue = queue_new(version),
                       .mutex = PTHREAD_MUTEX_INITIALIZER};
    objects_on_close(ports_forget_handle);
    pthread_mutex_lock(&ports.mutex);
    LL_PREPEND(ports.first, p);
    void *handle = handle_new(&p->handled);
    pthread_mutex_unlock(&ports.mutex);
    return handle;
}

bool port_close(void *handle, enum handle_kind kind)
{
    struct port *p = handle_take(handle, kind);

    if (p == NULL)
        return false;
    pthread_mutex_lock(&ports.mutex);
    LL_DELETE(ports.first, p);
    pthread_mutex_unlock(&ports.mutex);
    queue_close(p->queue);
    handled_release(p);
    return true;
}

static struct port *port_get(void *handle, enum port_version version)
{
    struct port *p = handle_get(handle, port_handle_kind(version));

    if (p == NULL || p->version == version)
        return p;
    handled_release(p);
    return NULL;
}

static uint32_t get_or_open_watch(struct port *p, struct session *s, struct watch **ret)
{
    uint32_t code = ERROR_SUCCESS;
    struct watched *w;

    pthread_mutex_lock(&p->mutex);
    LL_FOREACH(p->watches, w)
    if (!session_is_foreign(watch_get_session(w->watch), s))
        break;
    if (w != NULL) {
        *ret = w->watch;
    } else if ((code = watch_open(s, p->queue, ret)) == ERROR_SUCCESS) {
        w = xcalloc(1, sizeof *w);
        w->watch = *ret;
        LL_PREPEND(p->watches, w);
    }
    pthread_mutex_unlock(&p->mutex);
    return code;
}

static uint32_t register_port_for_object(struct port *p, const struct object *o,
                                         struct registration *r)
{
    CLUSTER_OBJECT_TYPE own_type = to_object_type(o->handled.kind);
    uint64_t valid = filter_get_valid_flags(p->version, r->topic.type) |
                     (p->version == PORT_OF_BATCHES ? PORT_BATCHES : 0);
    const struct value *now;
    struct watch *watch = NULL;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    uint32_t code = ERROR_SUCCESS;

    if (r->filter == 0 || (r->filter & ~valid) != 0 ||
        (own_type != r->topic.type && own_type != CLUSTER_OBJECT_TYPE_CLUSTER))
        return ERROR_INVALID_PARAMETER;
    if (own_type != CLUSTER_OBJECT_TYPE_CLUSTER) {
        r->topic.name = o->name;
        r->topic.id = o->id;
    }
    r->covers_all = r->topic.name == NULL;
    if (r->covers_all) {
        r->topic.name = "";
        r->id = session_cluster_name(o->session, &a);
    } else if (o->id != 0) {
        r->id = object_id_text(o->handled.kind, o->id, &a);
        code = object_fetch(o, &a, &now); /* Fail early if the object is already gone. */
    }
    if (code == ERROR_SUCCESS)
        code = get_or_open_watch(p, o->session, &watch);
    if (code == ERROR_SUCCESS)
        code = watch_register(watch, r, o->handled.kind);
    return code;
}

uint32_t port_register(void *port, enum port_version version, void *handle, DWORD type,
                       const char *type_name, uint64_t filter, DWORD_PTR key)
{
    enum handle_kind kind = handle_kind_of(handle);
    struct object *o = to_object_type(kind) != 0 ? handle_get(handle, kind) : NULL;
    struct port *p = port_get(port, version);
    struct registration r = {
        .handle = handle,
        .topic = {.type = version == PORT_V1 ? to_object_type(kind) : (CLUSTER_OBJECT_TYPE)type,
                  .name = type_name},
        .filter = filter,
        .key = key,
        .id = ""};
    uint32_t code =
        p != NULL && o != NULL ? register_port_for_object(p, o, &r) : ERROR_INVALID_HANDLE;

    /* Another thread may have closed the handle before the registration was added. */
    if (code == ERROR_SUCCESS && handle_kind_of(handle) == HANDLE_NONE)
        queue_forget_handle(p->queue, handle);
    handled_release(p);
    handled_release(o);
    return code;
}

uint32_t port_read(void *port, enum port_version version, DWORD wait_ms, notification_reader *read,
                   void *data)
{
    struct port *p = port_get(port, version);
    uint32_t code = p != NULL ? queue_take(p->queue, wait_ms, read, data) : ERROR_INVALID_HANDLE;

    handled_release(p);
    return code;
}

uint32_t port_event_new(void *port, HANDLE *ret)
{
    struct port *p = handle_get(port, HANDLE_PORT);

    if (p == NULL)
        return ERROR_INVALID_HANDLE;
    *ret = queue_event_new(p->queue);
    handled_release(p);
    return *ret != NULL ? ERROR_SUCCESS : ERROR_NOT_ENOUGH_MEMORY;
}
