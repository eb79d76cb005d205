#include "node/quorum/fencing/agent_secrets.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/memory.h"
#include "base/secret.h"
#include "resources/os/secret_values.h"

struct agent_secrets {
    uv_async_t wake;
    uv_timer_t timer;
    fence_files_done done;
    void *data;

    /* The next three members belong to the thread that reads the files, until it signals `wake`. */
    struct secrets secrets;
    struct fence_call call; /* The fence agent call; its strings are in the arena of `secrets`. */
    struct fence_parameter *parameters;

    pthread_mutex_t lock;
    unsigned references; /* Held by two libuv handles and the thread; the last frees. */
    bool closing;        /* The handles are closing, so the thread must not signal `wake`. */
};

static bool parameter_names_secret_file(const struct fence_parameter *p)
{
    return !secret_may_show(p->name) && secret_path(p->value) != NULL;
}

bool fence_call_uses_secret_files(const struct fence_call *call)
{
    for (unsigned i = 0; i < call->parameter_count; i++)
        if (parameter_names_secret_file(&call->parameters[i]))
            return true;
    return false;
}

static void drop_reference(struct agent_secrets *f)
{
    pthread_mutex_lock(&f->lock);
    bool is_last = --f->references == 0;
    pthread_mutex_unlock(&f->lock);
    if (!is_last)
        return;
    pthread_mutex_destroy(&f->lock);
    secrets_release(&f->secrets);
    free(f);
}

static void wake_loop(struct agent_secrets *f)
{
    pthread_mutex_lock(&f->lock);
    if (!f->closing)
        uv_async_send(&f->wake);
    pthread_mutex_unlock(&f->lock);
}

static void *read_secret_files(void *data)
{
    struct agent_secrets *f = data;

    for (unsigned i = 0; i < f->call.parameter_count; i++) {
        struct fence_parameter *p = &f->parameters[i];

        if (!parameter_names_secret_file(p))
            continue;
        if (!secrets_read(&f->secrets, p->name, p->value))
            break;
        p->value = secrets_text(&f->secrets, p->name, &f->secrets.arena);
    }
    wake_loop(f);
    drop_reference(f);
    return NULL;
}

static void on_closed(uv_handle_t *handle)
{
    drop_reference(handle->data);
}

void agent_secrets_cancel(struct agent_secrets *f)
{
    pthread_mutex_lock(&f->lock);
    f->closing = true;
    pthread_mutex_unlock(&f->lock);
    uv_close((uv_handle_t *)&f->wake, on_closed);
    uv_close((uv_handle_t *)&f->timer, on_closed);
}

static void on_secret_files_read(uv_async_t *wake)
{
    struct agent_secrets *f = wake->data;
    uint64_t left_ms = uv_timer_get_due_in(&f->timer);

    agent_secrets_cancel(f);
    f->call.timeout_ms = left_ms > 0 ? (unsigned)left_ms : 1;
    f->done(f->secrets.why[0] == '\0' ? &f->call : NULL, FENCE_FAILED, f->secrets.why, f->data);
}

static void on_timeout(uv_timer_t *timer)
{
    struct agent_secrets *f = timer->data;

    agent_secrets_cancel(f);
    f->done(NULL, FENCE_TIMEOUT, "reading the secret file timed out", f->data);
}

static void duplicate_fence_call(struct agent_secrets *f, const struct fence_call *call)
{
    struct arena *a = &f->secrets.arena;

    f->parameters = arena_alloc(a, call->parameter_count * sizeof *f->parameters);
    for (unsigned i = 0; i < call->parameter_count; i++) {
        f->parameters[i].name = arena_printf(a, "%s", call->parameters[i].name);
        f->parameters[i].value = arena_printf(a, "%s", call->parameters[i].value);
    }
    f->call = *call;
    f->call.agent = arena_printf(a, "%s", call->agent);
    f->call.action = arena_printf(a, "%s", call->action);
    f->call.node = call->node != NULL ? arena_printf(a, "%s", call->node) : NULL;
    f->call.parameters = f->parameters;
}

struct agent_secrets *agent_secrets_read(uv_loop_t *loop, const struct fence_call *call,
                                         fence_files_done done, void *data)
{
    struct agent_secrets *f = xcalloc(1, sizeof *f);
    pthread_t thread;

    f->done = done;
    f->data = data;
    f->references = 3;
    duplicate_fence_call(f, call);
    pthread_mutex_init(&f->lock, NULL);
    uv_async_init(loop, &f->wake, on_secret_files_read);
    uv_timer_init(loop, &f->timer);
    f->wake.data = f->timer.data = f;
    uv_timer_start(&f->timer, on_timeout, call->timeout_ms, 0);
    if (pthread_create(&thread, NULL, read_secret_files, f) == 0) {
        pthread_detach(thread);
        return f;
    }
    snprintf(f->secrets.why, sizeof f->secrets.why,
             "no thread is available to read the fence device's secret file");
    f->references--;
    wake_loop(f);
    return f;
}
