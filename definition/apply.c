/* Takes the steps of a plan, turn by turn. */
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/error.h"
#include "definition/calls.h"

enum { POLL_MS_MIN = 5, POLL_MS_MAX = 250 };

/* Get the groups of the steps from turn `first` to turn `last`, as a sorted map. */
static struct value groups_of_turns(struct arena *a, const struct plan *plan, unsigned first,
                                    unsigned last)
{
    struct value groups = TREE_MAP;

    for (unsigned i = 0; i < plan->step_count; i++) {
        const struct step *s = &plan->steps[i];

        if (s->group != NULL && s->turn > 0 && s->turn >= first && s->turn <= last)
            tree_put(a, &groups, s->group, tree_bool(true));
    }
    tree_sort(&groups);
    return groups;
}

/* Find one of `groups` with an operation under way. A queued one may wait for ever: it counts only
 * while another operation runs, which may be making room for it. */
static bool find_busy(struct remote *r, const struct value *groups, struct arena *a,
                      const char **ret)
{
    const struct value *operations;
    struct remote_call call = {.method = "operation.list", .params = TREE_MAP};
    bool ok = r->call(r, &call, a, &operations);
    const char *found = NULL;
    bool any_runs = false;

    for (uint32_t i = 0; ok && i < operations->len; i++) {
        const char *group = tree_text_at(&operations->items[i], "group");

        any_runs |= !value_is_true(&operations->items[i], "queued");
        if (tree_find_sorted(groups, group).type != VALUE_NIL)
            found = group;
    }
    *ret = any_runs ? found : NULL;
    return ok;
}

/* Wait until none of `groups` has an operation under way. */
static bool await_rest(struct remote *r, const struct value *groups)
{
    for (long pause_ms = POLL_MS_MIN;; pause_ms += pause_ms < POLL_MS_MAX ? pause_ms / 2 : 0) {
        struct arena a = {0};
        const char *busy;
        bool ok = find_busy(r, groups, &a, &busy);

        if (busy != NULL && r->deadline_ms != 0 &&
            clock_boot_ms() + 2 * (uint64_t)pause_ms >= r->deadline_ms) {
            r->refuse(r, planned_object(r->arena, "group", busy), ERROR_TIMEOUT,
                      "its operation is still under way", "holdfast operation list");
            ok = false;
        }
        arena_release(&a);
        if (!ok || busy == NULL)
            return ok;
        nanosleep(&(struct timespec){.tv_nsec = pause_ms * 1000000}, NULL);
    }
}

static bool await_turn(struct remote *r, const struct plan *plan, unsigned turn)
{
    struct arena a = {0};
    struct value groups = groups_of_turns(&a, plan, turn - 1, turn);
    bool ok = await_rest(r, &groups);

    arena_release(&a);
    return ok;
}

static bool take_step(struct remote *r, struct planned *p, const struct step *step)
{
    struct arena a = {0};
    struct remote_call call = {.method = step->method,
                               .params = TREE_MAP,
                               .changing = true,
                               .about = planned_object(&a, step->noun, step->name)};
    const struct value *answer;
    uint64_t expect = condition_of(p, step);

    for (uint32_t i = 0; i < step->params.len; i++)
        tree_put(&a, &call.params, step->params.pairs[i].key.str, step->params.pairs[i].value);
    if (expect != 0)
        tree_put(&a, &call.params, "expect", tree_number((int64_t)expect));
    bool ok = r->call(r, &call, &a, &answer);
    if (ok)
        conditions_follow(p, step, value_number(answer, "index"));
    if (ok && value_get(answer, "warning") != NULL)
        r->warn(r, call.about, tree_text_at(answer, "warning"));
    arena_release(&a);
    return ok;
}

bool step_is_start(const struct step *step)
{
    return strcmp(step->method, "group.online") == 0 ||
           strcmp(step->method, "resource.online") == 0;
}

bool step_is_stop(const struct step *step)
{
    return strcmp(step->method, "group.offline") == 0 ||
           strcmp(step->method, "resource.offline") == 0;
}

/* Fail unless the object that `step` has started or stopped is so now, or is deleted. */
static bool check_outcome(struct remote *r, const struct step *step)
{
    const char *about = planned_object(r->arena, step->noun, step->name);
    const char *wanted = step_is_start(step) ? "Online" : "Offline";
    const struct value *object;
    struct arena a = {0};
    struct remote_call call = {
        .method = arena_printf(&a, "%s.get", step->noun), .params = TREE_MAP, .about = about};

    tree_put(&a, &call.params, "name", tree_text(step->name));
    bool ok = r->call(r, &call, &a, &object);
    /* A group without resources is always Offline. */
    const struct value *resources = ok ? value_get(object, "resources") : NULL;
    if (ok && !value_is_str(value_get(object, "state"), wanted) &&
        (resources == NULL || resources->len > 0)) {
        r->refuse(r, about, ERROR_INVALID_STATE,
                  arena_printf(&a, "all is set, but it is %s and not %s",
                               tree_text_at(object, "state"), wanted),
                  arena_printf(&a, "holdfast why \"%s\"", step->name));
        ok = false;
    }
    arena_release(&a);
    return ok;
}

static bool is_deleted(const struct plan *plan, const struct step *step)
{
    for (unsigned i = 0; i < plan->difference_count; i++)
        if (plan->differences[i].name == step->name)
            return plan->differences[i].kind == DIFFERENCE_DELETED;
    return false;
}

bool planned_await(struct remote *r, const struct planned *p)
{
    const struct plan *plan = &p->plan;
    struct value groups = groups_of_turns(r->arena, plan, 1, UINT32_MAX);
    bool ok = await_rest(r, &groups);

    for (unsigned i = 0; ok && i < plan->step_count; i++) {
        const struct step *step = &plan->steps[i];

        if (step_is_start(step) || (step_is_stop(step) && !is_deleted(plan, step)))
            ok = check_outcome(r, step);
    }
    return ok;
}

bool planned_apply(struct remote *r, struct planned *p)
{
    const struct plan *plan = &p->plan;

    for (p->steps_done = 0; p->steps_done < plan->step_count; p->steps_done++) {
        const struct step *step = &plan->steps[p->steps_done];
        unsigned turn_before = p->steps_done > 0 ? step[-1].turn : 0;

        if ((step->turn != turn_before && !await_turn(r, plan, step->turn)) ||
            !take_step(r, p, step))
            return false;
    }
    return true;
}
