#include "resources/types/systemd/steps/steps.h"

#include <errno.h>
#include <glob.h>

#include "base/array.h"
#include "base/text.h"
#include "resources/types/systemd/gate.h"
#include "resources/types/systemd/steps/step_gate.h"

/* A resource has few cleanup records (HOLDS_MAX), and each step in another slice takes one. */
enum { OWN_SLICES_MAX = 2 };

enum edge { EDGE_PULLS, EDGE_ON_SUCCESS, EDGE_ON_FAILURE };

struct visit {
    struct step step;
    struct visit *next;
    const struct visit *parent; /* The unit that starts this one. */
    enum edge edge;
    bool follows;          /* OnSuccess= or OnFailure= is on the way to this unit. */
    bool is_behind_daemon; /* A STEP_BACKGROUND is on the way, which others may start, too. */
    bool is_walked;        /* The units that this one starts belong to the job, too. */
};

/* A breadth-first walk over systemd's dependencies. */
struct walk {
    struct manager *manager;
    struct arena *arena;
    const struct service *timer;
    struct visit first;
    int rc;
};

static bool is_listed(const char **names, const char *name)
{
    while (*names != NULL && strcmp(*names, name) != 0)
        names++;
    return *names != NULL;
}

static bool is_part_of_systemd(const struct service *s)
{
    return text_starts_with(s->id, "systemd-") || text_starts_with(s->id, "modprobe@");
}

static bool is_one_shot_task(const struct service *s)
{
    return strcmp(s->type, "oneshot") == 0 && !s->remain_after_exit;
}

/* A daemon has an [Install] section, Restart=, or a type that reports when it is ready. */
static bool may_be_task(const struct service *s)
{
    return name_is_in_list(s->type, "simple exec idle") && !s->remain_after_exit &&
           strcmp(s->restart, "no") == 0 && strcmp(s->unit_file_state, "static") == 0;
}

static bool is_target_of_node(const struct service *s)
{
    return is_listed(s->documentation, "man:systemd.special(7)") ||
           strcmp(s->unit_file_state, "enabled") == 0;
}

static enum step_kind classify(const struct walk *w, const struct visit *v)
{
    const struct service *s = &v->step.unit;
    bool is_task =
        !v->is_behind_daemon && (is_one_shot_task(s) || (v->edge != EDGE_PULLS && may_be_task(s)));

    if (!service_has_suffix(s->id, ".service") || strcmp(s->load_state, "loaded") != 0 ||
        is_part_of_systemd(s))
        return STEP_NONE;
    if (is_task && !v->follows)
        return STEP_PULLED;
    if (unit_has_drop_in(s->id, w->arena)) /* The unit is a resource, and has its own gate. */
        return STEP_NONE;
    if (is_task)
        return STEP_FOLLOWS;
    return strcmp(s->unit_file_state, "enabled") == 0 ? STEP_NONE : STEP_BACKGROUND;
}

static void visit_units(struct walk *w, const struct visit *parent, const char **names,
                        enum edge edge)
{
    for (; w->rc >= 0 && *names != NULL; names++) {
        struct visit *last = &w->first;

        while (strcmp(last->step.unit.id, *names) != 0 && last->next != NULL)
            last = last->next;
        if (strcmp(last->step.unit.id, *names) == 0 || strcmp(*names, w->timer->id) == 0 ||
            text_starts_with(*names, ADMIT) ||
            !name_is_in_list(strrchr(*names, '.'), ".service .target .timer .path"))
            continue;
        struct visit *v = last->next = arena_alloc(w->arena, sizeof *v);
        const struct service *s = &v->step.unit;

        *v = (struct visit){.parent = parent,
                            .edge = edge,
                            .follows = parent->follows || edge != EDGE_PULLS,
                            .is_behind_daemon =
                                parent->is_behind_daemon || parent->step.kind == STEP_BACKGROUND};
        w->rc = service_read(w->manager, *names, w->arena, &v->step.unit);
        v->step.kind = classify(w, v);
        v->is_walked = service_has_suffix(s->id, ".target") ? !is_target_of_node(s)
                                                            : v->step.kind != STEP_NONE;
    }
}

/* Visit what the first unit pulls in before what follows it: a unit that is both starts earlier. */
static void walk_from(struct walk *w, const struct service *first)
{
    w->first = (struct visit){.step.unit = *first, .is_walked = true};
    for (unsigned pass = 0; pass < 2; pass++) {
        for (const struct visit *v = &w->first; v != NULL; v = v->next) {
            const struct service *s = &v->step.unit;
            const char **const pulled[] = {s->required, s->binds_to, s->wants, s->upholds};

            for (size_t i = 0; v->is_walked && i < COUNT(pulled); i++)
                visit_units(w, v, pulled[i], EDGE_PULLS);
            if (v->is_walked && pass == 1) {
                visit_units(w, v, s->on_success, EDGE_ON_SUCCESS);
                visit_units(w, v, s->on_failure, EDGE_ON_FAILURE);
            }
        }
    }
}

/* For a task (`of_task`), a daemon does not belong to the job: it may start between two runs. */
static bool belongs_to_job(const struct walk *w, const char *name, bool of_task)
{
    for (const struct visit *v = &w->first; v != NULL; v = v->next)
        if (strcmp(v->step.unit.id, name) == 0)
            return v->is_walked &&
                   !(of_task && (v->is_behind_daemon || v->step.kind == STEP_BACKGROUND));
    return strcmp(name, w->timer->id) == 0;
}

/* Get a unit outside the job that starts `v`, also through a target of the job; NULL: none. */
static const char *find_other_user(const struct walk *w, const struct visit *v)
{
    bool of_task = v->step.kind == STEP_PULLED || v->step.kind == STEP_FOLLOWS;

    do {
        const struct service *s = &v->step.unit;
        const char **const users[] = {s->triggered_by, s->wanted_by, s->required_by,
                                      s->bound_by,     s->upheld_by, s->on_success_of,
                                      s->on_failure_of};

        for (size_t i = 0; i < COUNT(users); i++)
            for (const char **name = users[i]; *name != NULL; name++)
                if (!belongs_to_job(w, *name, of_task))
                    return *name;
        v = v->parent;
    } while (v->parent != NULL && v->step.kind != STEP_PULLED && v->step.kind != STEP_FOLLOWS);
    return NULL;
}

/* Return whether `v` is, or is started by, a unit that also serves other units than the job. */
static bool is_left_to_node(const struct walk *w, const struct visit *v)
{
    for (; v->parent != NULL; v = v->parent)
        if ((v->edge == EDGE_ON_FAILURE || v->step.kind == STEP_BACKGROUND) &&
            find_other_user(w, v) != NULL)
            return true;
    return false;
}

/* Such a trigger would go on starting its service after the job has moved. */
static bool is_unmanaged_trigger(const struct walk *w, const struct visit *v)
{
    const struct service *s = &v->step.unit;

    return !v->is_behind_daemon && name_is_in_list(strrchr(s->id, '.'), ".timer .path") &&
           strcmp(s->load_state, "loaded") == 0 && strcmp(s->unit_file_state, "enabled") != 0 &&
           !is_part_of_systemd(s) && !unit_has_drop_in(s->triggers, w->arena);
}

static const char *describe_fault(const struct walk *w, const struct visit *v, const char *fault)
{
    return arena_printf(w->arena, "%s starts %s, which %s", v->parent->step.unit.id,
                        v->step.unit.id, fault);
}

static const char *describe_other_user(struct arena *a, const char *other)
{
    return arena_printf(a,
                        "%s starts too: give the job its own copy of that unit, or set "
                        "RemainAfterExit=yes if it only prepares the node",
                        other);
}

static const char *why_step_is_unmanageable(const struct walk *w, const struct visit *v)
{
    const struct service *s = &v->step.unit;
    const char *other = v->step.kind == STEP_PULLED ? find_other_user(w, v) : NULL;

    if (v->step.kind == STEP_PULLED && other == NULL && unit_has_drop_in(s->id, w->arena))
        other = "another resource";
    if (other != NULL)
        return describe_other_user(w->arena, other);
    if (is_unmanaged_trigger(w, v))
        return "would stay active after a move: remove that dependency";
    if (v->step.kind != STEP_NONE && v->step.kind != STEP_BACKGROUND && s->pam_name[0] != '\0')
        return "has PAMName=, which moves its processes out of its cgroup: remove that setting";
    return NULL;
}

/* Arming happens at each move, so it must start no task. The driver can leave out the timer's own
 * service only if the timer neither insists on it, nor reaches it through another unit. */
static const char *why_arming_starts_task(struct walk *w, const struct service *service)
{
    const struct service *timer = w->timer;
    struct service root = *timer;
    size_t count = 0;

    if (is_listed(timer->binds_to, service->id) || is_listed(timer->upholds, service->id))
        return arena_printf(w->arena,
                            "%s has BindsTo= or Upholds= on %s, which would run the job when it is "
                            "not due: remove that setting",
                            timer->id, service->id);
    const char ***const lists[] = {&root.required, &root.wants};
    for (size_t i = 0; i < COUNT(lists); i++) {
        const char **all = *lists[i];

        for (count = 0; all[count] != NULL;)
            count++;
        const char **kept = *lists[i] = arena_alloc(w->arena, (count + 1) * sizeof *kept);
        for (; *all != NULL; all++)
            if (strcmp(*all, service->id) != 0)
                *kept++ = *all;
    }
    root.on_failure = arena_alloc(w->arena, sizeof *root.on_failure); /* It is no part of a run. */
    walk_from(w, &root);
    for (const struct visit *v = w->first.next; w->rc >= 0 && v != NULL; v = v->next)
        if (strcmp(v->step.unit.id, service->id) == 0 || is_unmanaged_trigger(w, v) ||
            v->step.kind == STEP_PULLED || v->step.kind == STEP_FOLLOWS)
            return describe_fault(
                w, v,
                arena_printf(w->arena,
                             "would run at each move: move that dependency from the timer to %s",
                             service->id));
    return NULL;
}

/* The slices that systemd chooses are system.slice, and one in it for each template. */
static bool has_default_slice(const struct service *s)
{
    return strcmp(s->slice, "system.slice") == 0 || text_starts_with(s->slice, JOB_SLICE_PREFIX) ||
           (strchr(s->id, '@') != NULL && text_starts_with(s->slice, "system-"));
}

int job_plan_make(struct driver *d, struct manager *m, const struct service *timer,
                  const struct service *service, struct job_plan *ret)
{
    struct walk w = {.manager = m, .arena = &d->call, .timer = timer};
    struct step **end = &ret->steps;
    unsigned own_slices = 0;

    *ret = (struct job_plan){.timer_pulls_service = is_listed(timer->required, service->id) ||
                                                    is_listed(timer->wants, service->id),
                             .fault = why_arming_starts_task(&w, service)};
    walk_from(&w, service);
    for (struct visit *v = w.first.next; w.rc >= 0 && ret->fault == NULL && v != NULL;
         v = v->next) {
        if (is_left_to_node(&w, v))
            continue;
        const char *fault = why_step_is_unmanageable(&w, v);
        bool is_killed = v->step.kind == STEP_PULLED || v->step.kind == STEP_FOLLOWS;

        v->step.joins_job_slice =
            is_killed && has_default_slice(&v->step.unit) && find_other_user(&w, v) == NULL;
        if (is_killed && !v->step.joins_job_slice && ++own_slices > OWN_SLICES_MAX)
            fault = "is the job's third step that has Slice=, or that other units start too: "
                    "remove that setting, or give the job its own copy of the unit";
        if (fault != NULL)
            ret->fault = describe_fault(&w, v, fault);
        if (v->step.kind != STEP_NONE) {
            *end = &v->step;
            end = &v->step.next;
        }
    }
    return w.rc < 0 ? w.rc : 0;
}

static bool pulls_in(const struct service *s, const char *name)
{
    return is_listed(s->required, name) || is_listed(s->binds_to, name) ||
           is_listed(s->wants, name) || is_listed(s->upholds, name);
}

static bool has_pulled_step(const struct job_plan *plan)
{
    const struct step *s = plan->steps;

    while (s != NULL && s->kind != STEP_PULLED)
        s = s->next;
    return s != NULL;
}

static bool is_step(const struct job_plan *plan, const char *name)
{
    const struct step *s = plan->steps;

    while (s != NULL && strcmp(s->unit.id, name) != 0)
        s = s->next;
    return s != NULL;
}

int job_plan_check_unloaded_units(struct driver *d, struct manager *m,
                                  const struct service *service, struct job_plan *plan)
{
    glob_t files;
    int rc = 0;

    if (plan->fault != NULL || !has_pulled_step(plan) ||
        glob("/etc/systemd/system/*[!@].service", 0, NULL, &files) != 0)
        return 0;
    for (size_t i = 0; rc != -ETIMEDOUT && plan->fault == NULL && i < files.gl_pathc; i++) {
        struct service other;

        rc = service_read(m, strrchr(files.gl_pathv[i], '/') + 1, &d->call, &other);
        if (rc < 0 || strcmp(other.id, service->id) == 0 || is_step(plan, other.id))
            continue;
        for (const struct step *s = plan->steps; s != NULL; s = s->next)
            if (s->kind == STEP_PULLED && pulls_in(&other, s->unit.id))
                plan->fault = arena_printf(&d->call, "a run of %s starts %s, which %s", service->id,
                                           s->unit.id, describe_other_user(&d->call, other.id));
    }
    globfree(&files);
    return rc == -ETIMEDOUT ? rc : 0;
}
