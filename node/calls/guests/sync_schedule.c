#include "node/calls/guests/sync_schedule.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <uthash.h>

#include "base/log/log.h"
#include "base/memory.h"
#include "groupmgr/state/management.h"
#include "groupmgr/state/resources/held_guest.h"
#include "net/housekeeping.h"
#include "node/checks/standby_check.h"
#include "node/host/config/config.h"
#include "node/replica/replica.h"

enum {
    TICK_MS = 1000,
    RUNNING_MAX = 8,
    /* The pauses between routine tasks: where libvirt may be edited or something is wrong, and
     * where only a copy that somebody has defined by hand could turn up. */
    WATCHFUL_MS = 5000,
    ELSEWHERE_MS = 120000,
};

/* The role of this node for a guest. */
enum role {
    ROLE_UNKNOWN,
    ROLE_NONE,         /* The node must leave the guest alone. */
    ROLE_RUNS_IT,      /* The driver syncs, but learns of a new version only after seconds. */
    ROLE_KEEPS_IT,     /* The node owns the guest, which is not online. */
    ROLE_FORMER_OWNER, /* The node is still `defined_on`. */
    ROLE_OTHER,
};

struct scheduled_guest {
    uint64_t id;
    struct sync_schedule *schedule;
    enum role role;
    uint64_t version;
    bool is_urgent;
    uint64_t finished_ms; /* When the last task ended; 0: none has run. */
    bool has_task;
    char *problem; /* The last task's complaint, or NULL. */
    UT_hash_handle hh;
};

struct sync_schedule {
    struct standby_config config;
    struct guest_tasks *tasks;
    uv_timer_t timer;
    bool is_closing;
    unsigned running;
    struct scheduled_guest *guests; /* Hash table, keyed by resource id. */
};

static const struct cluster *get_cluster(const struct sync_schedule *s)
{
    return replica_cluster(s->config.replica);
}

static void set_problem(struct scheduled_guest *g, const char *problem)
{
    struct sync_schedule *s = g->schedule;
    struct check_results all = {0};

    if (strcmp(problem, g->problem != NULL ? g->problem : "") == 0)
        return;
    free(g->problem);
    g->problem = problem[0] != '\0' ? xstrdup(problem) : NULL;
    for (const struct scheduled_guest *each = s->guests; each != NULL; each = each->hh.next)
        if (each->problem != NULL)
            check_results_add(&all, s->config.self, each->id, each->problem);
    check_record_put(s->config.record, CHECK_DEFINITIONS, 0, &all, false);
    check_results_release(&all);
}

static enum role find_role(const struct sync_schedule *s, const struct resource *r)
{
    const struct node *self = cluster_node(get_cluster(s), s->config.self);
    const struct held_guest *held = r != NULL ? resource_held_guest(r) : NULL;

    if (held == NULL || self == NULL || !node_has_type_of(self, r) || held->is_released ||
        group_is_released(r->group))
        return ROLE_NONE;
    if (r->group->owner != self->id)
        return held->defined_on == self->id ? ROLE_FORMER_OWNER : ROLE_OTHER;
    if (resource_is_active_on_node(r, self->id))
        return ROLE_RUNS_IT;
    /* During an operation the guest is about to start, or to leave. */
    return r->group->operation.kind == OPERATION_NONE ? ROLE_KEEPS_IT : ROLE_NONE;
}

static void update_role(struct scheduled_guest *g)
{
    const struct resource *r = cluster_resource(get_cluster(g->schedule), g->id);
    enum role role = find_role(g->schedule, r);
    uint64_t version = r != NULL ? resource_definition_version(r) : 0;

    if (role == ROLE_NONE)
        g->is_urgent = false;
    else if (role == ROLE_RUNS_IT)
        g->is_urgent = (g->is_urgent && g->role == role) || version != g->version;
    else if (role == ROLE_OTHER) /* The copy must go, even if the cluster no longer counts it. */
        g->is_urgent |= g->role != role && g->role != ROLE_UNKNOWN;
    else
        g->is_urgent |= role != g->role || version != g->version;
    if (role == ROLE_RUNS_IT)
        set_problem(g, ""); /* The driver reports it. */
    g->role = role;
    g->version = version;
}

static void start_urgent_tasks(struct sync_schedule *s);

static void on_task_done(const char *output, const char *failure, void *data)
{
    struct scheduled_guest *g = data;
    struct sync_schedule *s = g->schedule;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    g->has_task = false;
    g->finished_ms = uv_now(s->config.loop);
    s->running--;
    if (s->is_closing)
        return;
    const struct resource *r = cluster_resource(get_cluster(s), g->id);
    const char *problem =
        output != NULL ? arena_strndup(&a, output, strcspn(output, "\n")) : failure;

    if (r != NULL && g->role != ROLE_RUNS_IT && !g->is_urgent) {
        if (problem[0] != '\0' && (g->problem == NULL || strcmp(problem, g->problem) != 0))
            log_warn("guests", "the definition of guest %s: %s", r->name, problem);
        set_problem(g, problem);
    }
    start_urgent_tasks(s);
}

static void start_task(struct scheduled_guest *g)
{
    struct sync_schedule *s = g->schedule;

    const struct guest_question question = {.resource = g->id, .task = GUEST_TASK_SYNC};

    g->has_task = guest_task_start(s->tasks, &question, on_task_done, g);
    g->is_urgent &= !g->has_task;
    s->running += g->has_task;
}

static void start_task_if_urgent(struct scheduled_guest *g)
{
    update_role(g);
    if (g->is_urgent && !g->has_task && g->schedule->running < RUNNING_MAX)
        start_task(g);
}

static void start_urgent_tasks(struct sync_schedule *s)
{
    for (struct scheduled_guest *g = s->guests; g != NULL; g = g->hh.next)
        start_task_if_urgent(g);
}

/* Get when the guest's next routine task is due; UINT64_MAX: never. */
static uint64_t routine_due_ms(const struct scheduled_guest *g)
{
    if (g->has_task || g->role == ROLE_NONE || g->role == ROLE_RUNS_IT)
        return UINT64_MAX;
    if (g->finished_ms == 0)
        return 0;
    return g->finished_ms +
           (g->role == ROLE_OTHER && g->problem == NULL ? ELSEWHERE_MS : WATCHFUL_MS);
}

static void start_routine_task(struct sync_schedule *s)
{
    struct scheduled_guest *first = s->guests;

    for (struct scheduled_guest *g = s->guests; g != NULL; g = g->hh.next)
        first = routine_due_ms(g) < routine_due_ms(first) ? g : first;
    if (first != NULL && routine_due_ms(first) <= uv_now(s->config.loop) &&
        s->running < RUNNING_MAX)
        start_task(first);
}

static void add_new_guests(struct sync_schedule *s)
{
    for (const struct resource *r = NULL;
         (r = cluster_next_held_guest(get_cluster(s), r)) != NULL;) {
        struct scheduled_guest *g;

        HASH_FIND(hh, s->guests, &r->id, sizeof r->id, g);
        if (g != NULL)
            continue;
        g = xcalloc(1, sizeof *g);
        *g = (struct scheduled_guest){.id = r->id, .schedule = s};
        HASH_ADD(hh, s->guests, id, sizeof g->id, g);
    }
}

static void on_file_removed(uv_fs_t *request)
{
    uv_fs_req_cleanup(request);
    free(request);
}

/* The driver's records of libvirt's copy have the guest's passwords (resources/types/vm/held/). */
static void remove_file(const struct sync_schedule *s, uint64_t id, const char *name)
{
    uv_fs_t *request = xcalloc(1, sizeof *request);
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const char *path =
        arena_printf(&a, "%s/definitions/%" PRIu64 "/%s", s->config.file->data_dir, id, name);

    if (uv_fs_unlink(s->config.loop, request, path, on_file_removed) != 0)
        free(request);
}

static void forget_guest(struct sync_schedule *s, struct scheduled_guest *g)
{
    /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): it does not follow uthash's links. */
    HASH_DEL(s->guests, g);
    free(g->problem);
    free(g);
}

static void forget_deleted_guests(struct sync_schedule *s)
{
    struct scheduled_guest *g, *next;

    HASH_ITER(hh, s->guests, g, next)
    {
        if (g->has_task || cluster_resource(get_cluster(s), g->id) != NULL)
            continue;
        set_problem(g, "");
        remove_file(s, g->id, "base");
        remove_file(s, g->id, "replaced.xml");
        forget_guest(s, g);
    }
}

static void on_tick(uv_timer_t *timer)
{
    struct sync_schedule *s = timer->data;

    housekeeping_schedule(timer, on_tick, TICK_MS);
    if (!replica_is_live(s->config.replica))
        return;
    forget_deleted_guests(s);
    add_new_guests(s);
    start_urgent_tasks(s);
    start_routine_task(s);
}

static void follow_resource(struct sync_schedule *s, uint64_t id)
{
    struct scheduled_guest *g;

    HASH_FIND(hh, s->guests, &id, sizeof id, g);
    if (g != NULL)
        start_task_if_urgent(g);
}

/* Look only at the guests that the command concerns. The next tick looks at all. */
void sync_schedule_on_command(struct sync_schedule *s, const struct command *cmd)
{
    if (s == NULL || s->is_closing || s->guests == NULL || !replica_is_live(s->config.replica))
        return;
    const struct cluster *c = get_cluster(s);

    if (cmd->kind == COMMAND_GUEST_CLAIM || cmd->kind == COMMAND_GUEST_HAND_IN)
        follow_resource(s, cmd->guest.resource); /* These may make no event. */
    for (unsigned i = 0; i < cluster_change_count(c); i++) {
        const struct event *e = cluster_change(c, i);
        const struct group *g = e->object == OBJECT_GROUP ? cluster_group(c, e->id) : NULL;

        if (e->object == OBJECT_CLUSTER || e->object == OBJECT_NODE) {
            start_urgent_tasks(s);
            return;
        }
        if (e->object == OBJECT_RESOURCE)
            follow_resource(s, e->id);
        for (unsigned k = 0; g != NULL && k < g->resource_count; k++)
            follow_resource(s, g->resources[k]->id);
    }
}

struct sync_schedule *sync_schedule_open(const struct standby_config *config,
                                         struct guest_tasks *tasks)
{
    struct sync_schedule *s = xcalloc(1, sizeof *s);

    s->config = *config;
    s->tasks = tasks;
    uv_timer_init(config->loop, &s->timer);
    s->timer.data = s;
    housekeeping_schedule(&s->timer, on_tick, TICK_MS);
    return s;
}

void sync_schedule_close(struct sync_schedule *s)
{
    s->is_closing = true;
    uv_close((uv_handle_t *)&s->timer, NULL);
}

void sync_schedule_free(struct sync_schedule *s)
{
    struct scheduled_guest *g, *next;

    HASH_ITER(hh, s->guests, g, next)
    {
        forget_guest(s, g);
    }
    free(s);
}
