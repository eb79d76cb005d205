#include "node/checks/guest_sync.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/log/log.h"
#include "base/memory.h"
#include "groupmgr/state/management.h"
#include "groupmgr/state/resources/held_guest.h"
#include "node/checks/guest_tasks.h"
#include "node/checks/standby_state.h"
#include "node/host/config/config.h"
#include "node/replica/replica.h"

enum {
    RUNNING_MAX = 8,
    /* The pauses between routine tasks: where libvirt may be edited or something is wrong, and
     * where only a copy that somebody has defined by hand could turn up. */
    WATCHFUL_MS = 5000,
    ELSEWHERE_MS = 120000,
};

static struct guest_sync *sync_of(struct check_job *job)
{
    return (void *)job->state;
}

/* Get the last task's complaint, or "". */
static const char *get_problem(const struct check_job *job)
{
    const struct check_results *own =
        check_record_own(check_job_config(job)->record, job->check, job->resource);

    return own->count > 0 ? own->items[0].text : "";
}

static enum guest_role find_role(const struct check_job *job, const struct resource *r)
{
    const struct node *self = cluster_node(check_job_cluster(job), check_job_config(job)->self);
    const struct held_guest *held = r != NULL ? resource_held_guest(r) : NULL;

    if (held == NULL || self == NULL || !node_has_type_of(self, r) || held->is_released ||
        group_is_released(r->group))
        return GUEST_ROLE_NONE;
    if (r->group->owner != self->id)
        return held->defined_on == self->id ? GUEST_ROLE_FORMER_OWNER : GUEST_ROLE_OTHER;
    if (resource_is_active_on_node(r, self->id))
        return GUEST_ROLE_RUNS_IT;
    /* During an operation the guest is about to start, or to leave. */
    return r->group->operation.kind == OPERATION_NONE ? GUEST_ROLE_KEEPS_IT : GUEST_ROLE_NONE;
}

/* Follow the role of this node, and start a task if that has become urgent. `job` may be NULL. */
static void follow_guest(struct check_job *job)
{
    if (job == NULL)
        return;
    struct guest_sync *g = sync_of(job);
    const struct resource *r = check_job_resource(job);
    enum guest_role role = find_role(job, r);
    uint64_t version = r != NULL ? resource_definition_version(r) : 0;

    if (role == GUEST_ROLE_NONE)
        g->is_urgent = false;
    else if (role == GUEST_ROLE_RUNS_IT)
        g->is_urgent = (g->is_urgent && g->role == role) || version != g->version;
    else if (role == GUEST_ROLE_OTHER) /* The copy must go, even if it no longer counts. */
        g->is_urgent |= g->role != role && g->role != GUEST_ROLE_UNKNOWN;
    else
        g->is_urgent |= role != g->role || version != g->version;
    if (role == GUEST_ROLE_RUNS_IT)
        check_job_forget(job); /* The driver reports the problem. */
    g->role = role;
    g->version = version;
    if (g->is_urgent && !job->is_running && job->standby->queue.running[COST_SYNC] < RUNNING_MAX)
        check_job_run_now(job);
}

static void follow_all_guests(struct standby *s)
{
    for (struct check_job *job = s->queue.jobs[CHECK_DEFINITIONS]; job != NULL; job = job->hh.next)
        follow_guest(job);
}

static void on_task_done(const char *output, const char *failure, void *data)
{
    struct check_job *job = data;
    struct guest_sync *g = sync_of(job);
    const struct resource *r = check_job_resource(job);
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const char *problem =
        output != NULL ? arena_strndup(&a, output, strcspn(output, "\n")) : failure;
    bool counts = r != NULL && g->role != GUEST_ROLE_RUNS_IT && !g->is_urgent;

    if (counts && problem[0] == '\0') {
        check_job_forget(job);
    } else if (counts && strcmp(problem, get_problem(job)) != 0) {
        log_warn("guests", "the definition of guest %s: %s", r->name, problem);
        check_job_note(job, RESULT_FACT, problem);
    }
    g->finished_ms = uv_now(check_job_config(job)->loop);
    check_job_finish(job);
    follow_all_guests(job->standby);
}

void guest_sync_run(struct check_job *job, const struct resource *r)
{
    const struct guest_question question = {.resource = r->id, .task = GUEST_TASK_SYNC};

    if (guest_task_start(check_job_config(job)->guest_tasks, &question, on_task_done, job))
        sync_of(job)->is_urgent = false;
    else
        check_job_finish(job);
}

/* A job outlasts the release of its guest, so that it removes the files after the deletion. */
bool guest_sync_covers(const struct node *, const struct resource *r)
{
    return strcmp(r->type, GUEST_TYPE) == 0;
}

enum check_need guest_sync_need(struct check_job *job, const struct resource *)
{
    const struct guest_sync *g = sync_of(job);

    follow_guest(job);
    bool is_watchful = g->role != GUEST_ROLE_OTHER || get_problem(job)[0] != '\0';

    job->due_ms =
        g->finished_ms == 0 ? 0 : g->finished_ms + (is_watchful ? WATCHFUL_MS : ELSEWHERE_MS);
    return g->role == GUEST_ROLE_NONE || g->role == GUEST_ROLE_RUNS_IT ? NEED_WAIT : NEED_RUN;
}

static void on_file_removed(uv_fs_t *request)
{
    uv_fs_req_cleanup(request);
    free(request);
}

static void remove_file(const struct check_job *job, const char *name)
{
    const struct standby_config *config = check_job_config(job);
    uv_fs_t *request = xcalloc(1, sizeof *request);
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const char *path = arena_printf(&a, "%s/definitions/%" PRIu64 "/%s", config->file->data_dir,
                                    job->resource, name);

    if (uv_fs_unlink(config->loop, request, path, on_file_removed) != 0)
        free(request);
}

/* The driver's records of libvirt's copy have the guest's passwords (resources/types/vm/held/). */
void guest_sync_release(struct check_job *job)
{
    if (job->standby->closing || check_job_resource(job) != NULL)
        return;
    remove_file(job, "base");
    remove_file(job, "replaced.xml");
}

/* Look only at the guests that the command concerns. The next tick looks at all. */
void guest_sync_on_command(struct standby *s, const struct command *cmd)
{
    if (s->queue.jobs[CHECK_DEFINITIONS] == NULL || !replica_is_live(s->config.replica))
        return;
    const struct cluster *c = replica_cluster(s->config.replica);

    /* These commands may make no event. */
    if (cmd->kind == COMMAND_GUEST_CLAIM || cmd->kind == COMMAND_GUEST_HAND_IN)
        follow_guest(queue_find(s, CHECK_DEFINITIONS, cmd->guest.resource));
    for (unsigned i = 0; i < cluster_change_count(c); i++) {
        const struct event *e = cluster_change(c, i);
        const struct group *g = e->object == OBJECT_GROUP ? cluster_group(c, e->id) : NULL;

        if (e->object == OBJECT_CLUSTER || e->object == OBJECT_NODE) {
            follow_all_guests(s);
            return;
        }
        if (e->object == OBJECT_RESOURCE)
            follow_guest(queue_find(s, CHECK_DEFINITIONS, e->id));
        for (unsigned k = 0; g != NULL && k < g->resource_count; k++)
            follow_guest(queue_find(s, CHECK_DEFINITIONS, g->resources[k]->id));
    }
}
