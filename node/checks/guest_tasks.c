#include "node/checks/guest_tasks.h"

#include <stdlib.h>
#include <utlist.h>

#include "base/memory.h"
#include "groupmgr/state/resources/held_guest.h"
#include "net/msgpack.h"
#include "node/checks/standby_check.h"
#include "node/replica/replica.h"
#include "resources/driver/handler/driver_program.h"
#include "resources/driver/protocol.h"
#include "resources/os/subprocess.h"
#include "resources/schema/types.h"

enum {
    RUNNING_MAX = 8,
    QUESTIONS_MAX = 1024,
    OUTPUT_BYTES_MAX = GUEST_XML_BYTES_MAX + 1024,
    RELEASE_MS = 5000, /* The time in which a release follows its hand-back. */
    RELEASE_POLL_MS = 100,
    RELEASES_MAX = 64,
};

struct task {
    struct guest_tasks *tasks;
    struct guest_question question;
    struct arena arena;
    struct subprocess *process; /* NULL: it waits. */
    struct bytes input, output;
    guest_task_done done;
    void *data;
    struct task *prev, *next;
};

struct guest_tasks {
    struct standby_config config;
    uv_timer_t timer;  /* Starts the tasks whose turn has come. */
    struct task *list; /* The oldest first. */
    unsigned count, running;
    struct release {
        uint64_t resource, until_ms;
    } releases[RELEASES_MAX]; /* The latest successful hand-backs, in a ring. */
    unsigned next_release;
    bool closing;
};

static void on_timer(uv_timer_t *timer);

static bool is_task(const struct task *k, const char *name)
{
    return k->question.task != NULL && strcmp(k->question.task, name) == 0;
}

static void task_finish(struct task *k, const char *output, const char *failure)
{
    struct guest_tasks *t = k->tasks;

    DL_DELETE(t->list, k);
    t->count--;
    t->running -= k->process != NULL;
    if (!t->closing)
        uv_timer_start(&t->timer, on_timer, 0, 0);
    k->done(output, failure, k->data);
    bytes_release(&k->input);
    bytes_release(&k->output);
    arena_release(&k->arena);
    free(k);
}

/* --------------------------------------------------------------- one task */

static void on_driver_exit(int end, void *data)
{
    struct task *k = data;
    const char *failure = k->tasks->closing                  ? "its daemon is stopping"
                          : end == SUBPROCESS_TIMED_OUT      ? "libvirt has not answered in time"
                          : end == SUBPROCESS_NOT_STARTED    ? "its driver for guests cannot be run"
                          : end != 0                         ? "its driver for guests has failed"
                          : k->output.len > OUTPUT_BYTES_MAX ? "the definition is too large"
                                                             : NULL;

    if (failure == NULL && k->output.len == 0 && is_task(k, GUEST_TASK_HAND_BACK))
        k->tasks->releases[k->tasks->next_release++ % RELEASES_MAX] =
            (struct release){k->question.resource, uv_now(k->tasks->config.loop) + RELEASE_MS};
    bytes_append(&k->output, "", 1);
    task_finish(k, failure == NULL ? (const char *)k->output.data : NULL, failure);
}

static void write_input(struct task *k, const struct resource *r)
{
    const struct guest_question *q = &k->question;
    const struct value *usual = standby_check_input(
        &k->tasks->config, r, q->task != NULL ? STANDBY_REGULAR : STANDBY_THOROUGH, &k->arena);
    struct msgpack_sink m;

    msgpack_sink_init(&m, &k->input);
    sink_map_begin(&m.sink);
    if (q->task != NULL)
        sink_kv_str(&m.sink, "task", q->task);
    else
        sink_kv_str(&m.sink, "definition", q->definition);
    sink_kv_bool(&m.sink, "proposed", q->task == NULL);
    for (const struct value_pair *p = usual->pairs; p < usual->pairs + usual->len; p++) {
        if (q->task != NULL || !value_is_str(&p->key, "definition")) {
            sink_value(&m.sink, &p->key);
            sink_value(&m.sink, &p->value);
        }
    }
    sink_end(&m.sink);
}

static void task_run(struct task *k)
{
    struct guest_tasks *t = k->tasks;
    const struct resource *r =
        cluster_resource(replica_cluster(t->config.replica), k->question.resource);

    if (r == NULL || strcmp(r->type, GUEST_TYPE) != 0) {
        task_finish(k, NULL, "the resource does not exist");
        return;
    }
    if (resource_is_released_guest(r) && is_task(k, GUEST_TASK_SYNC)) {
        task_finish(k, "", NULL);
        return;
    }
    const char *driver = driver_program(type_find(r->type)->driver, &k->arena);
    const struct subprocess_plan plan = {
        .args = (char *[]){arena_strdup(&k->arena, driver != NULL ? driver : ""),
                           (char[]){"could-start"}, NULL},
        .input = &k->input,
        .timeout_ms = k->question.task != NULL ? GUEST_TASK_MS : DRIVER_SILENCE_MS,
        .output = &k->output,
        .output_bytes_max = OUTPUT_BYTES_MAX + 1,
        .done = on_driver_exit,
        .data = k};

    write_input(k, r);
    t->running++;
    subprocess_start(t->config.loop, &plan, &k->process);
}

/* -------------------------------------------------------------- the queue */

/* Return whether `k` is a sync that would undo a hand-back before the release is committed. */
static bool awaits_release(const struct task *k)
{
    const struct guest_tasks *t = k->tasks;

    for (unsigned i = 0; is_task(k, GUEST_TASK_SYNC) && i < RELEASES_MAX; i++)
        if (t->releases[i].resource == k->question.resource &&
            uv_now(t->config.loop) < t->releases[i].until_ms)
            return cluster_resource(replica_cluster(t->config.replica), k->question.resource) !=
                   NULL;
    return false;
}

static bool awaits_other_task(const struct task *waiting)
{
    for (const struct task *k = waiting->tasks->list; k != NULL; k = k->next)
        if (k->process != NULL && k->question.resource == waiting->question.resource &&
            k->question.task != NULL)
            return waiting->question.task != NULL;
    return false;
}

static void on_timer(uv_timer_t *timer)
{
    struct guest_tasks *t = timer->data;
    struct task *next;

    for (struct task *k = t->list; k != NULL && t->running < RUNNING_MAX; k = next) {
        next = k->next;
        if (k->process != NULL || awaits_other_task(k))
            continue;
        if (!awaits_release(k))
            task_run(k);
        else if (!uv_is_active((uv_handle_t *)timer))
            uv_timer_start(timer, on_timer, RELEASE_POLL_MS, 0);
    }
}

bool guest_task_start(struct guest_tasks *t, const struct guest_question *question,
                      guest_task_done done, void *data)
{
    if (t->closing || t->count == QUESTIONS_MAX)
        return false;
    struct task *k = xcalloc(1, sizeof *k);

    k->tasks = t;
    k->question =
        (struct guest_question){question->resource, arena_strdup(&k->arena, question->task),
                                arena_strdup(&k->arena, question->definition)};
    k->done = done;
    k->data = data;
    DL_APPEND(t->list, k);
    t->count++;
    uv_timer_start(&t->timer, on_timer, 0, 0);
    return true;
}

struct guest_tasks *guest_tasks_open(const struct standby_config *config)
{
    struct guest_tasks *t = xcalloc(1, sizeof *t);

    t->config = *config;
    uv_timer_init(config->loop, &t->timer);
    t->timer.data = t;
    return t;
}

static void fail_waiting_tasks(uv_handle_t *timer)
{
    struct guest_tasks *t = timer->data;
    struct task *next;

    for (struct task *k = t->list; k != NULL; k = next) {
        next = k->next;
        if (k->process == NULL)
            task_finish(k, NULL, "its daemon is stopping");
    }
}

void guest_tasks_close(struct guest_tasks *t)
{
    t->closing = true;
    uv_close((uv_handle_t *)&t->timer, fail_waiting_tasks);
    for (const struct task *k = t->list; k != NULL; k = k->next)
        if (k->process != NULL)
            subprocess_kill(k->process);
}

void guest_tasks_free(struct guest_tasks *t)
{
    free(t);
}
