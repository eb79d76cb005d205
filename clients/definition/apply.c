/* Executes the steps of a plan, batch by batch. */
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/format/shell_quote.h"
#include "clients/common/request.h"
#include "clients/definition/calls.h"

/* Get the groups of the steps from batch `first` to batch `last`, as a sorted map. */
static struct value collect_groups_in_batches(struct arena *a, const struct plan *plan,
                                              unsigned first, unsigned last)
{
    struct value groups = TREE_MAP;

    for (unsigned i = 0; i < plan->step_count; i++) {
        const struct step *s = &plan->steps[i];

        if (s->group != NULL && s->batch > 0 && s->batch >= first && s->batch <= last)
            tree_put(a, &groups, s->group, tree_bool(true));
    }
    tree_sort(&groups);
    return groups;
}

/* Find one of `groups` with an operation in progress. Ignore queued operations if nothing is
 * running: then nothing frees capacity for them, so they might wait forever. */
static bool find_busy_group(struct remote *r, const struct value *groups, struct arena *a,
                            const char **ret)
{
    const struct value *operations;
    struct remote_call call = {.method = "operation.list", .params = TREE_MAP};
    bool ok = r->call(r, &call, a, &operations);
    const char *found = NULL;
    bool any_runs = false;

    for (uint32_t i = 0; ok && i < operations->len; i++) {
        const char *group = value_text(&operations->items[i], "group");

        any_runs |= !value_is_true(&operations->items[i], "queued");
        if (map_has_name_or_base_name(groups, group))
            found = group;
    }
    *ret = any_runs ? found : NULL;
    return ok;
}

bool remote_backoff(struct remote *r, const char *group, const char *cause, const char *remedy,
                    long *pause_ms)
{
    if (r->deadline_ms != 0 && clock_boot_ms() + 2 * (uint64_t)*pause_ms >= r->deadline_ms) {
        r->refuse(r, make_object_label(r->arena, "group", group), ERROR_TIMEOUT, cause, remedy);
        return false;
    }
    sleep_ms((uint64_t)*pause_ms);
    if (*pause_ms < POLL_MS_MAX)
        *pause_ms += *pause_ms / 2;
    return true;
}

static bool await_idle_groups(struct remote *r, const struct value *groups)
{
    for (long pause_ms = POLL_MS_MIN;;) {
        [[gnu::cleanup(arena_release)]] struct arena a = {0};
        const char *busy;
        bool ok = find_busy_group(r, groups, &a, &busy);

        if (busy != NULL)
            ok = remote_backoff(r, busy, "the group's operation is still in progress",
                                "holdfast operation list", &pause_ms);
        if (!ok || busy == NULL)
            return ok;
    }
}

/* Wait until the next step, the first of its batch, may run. */
static bool await_next_batch(struct remote *r, const struct planned *p)
{
    const struct step *steps = p->plan.steps;
    unsigned batch = steps[p->steps_done].batch;
    struct step_failure failure = {0};
    struct arena a = {0};
    struct value groups = collect_groups_in_batches(&a, &p->plan, batch - 1, batch);
    bool ok = await_idle_groups(r, &groups);

    arena_release(&a);
    for (unsigned i = p->steps_done;
         ok && failure.code == 0 && i-- > 0 && steps[i].batch == batch - 1;)
        if (step_is_stop(&steps[i]))
            ok = await_step(r, p, i, &failure);
    if (failure.code != 0)
        step_failure_report(r, &failure);
    return ok && failure.code == 0;
}

/* Wait for the stops that an earlier apply has begun, before this apply starts anything. */
static bool await_stops_of_earlier_apply(struct remote *r, const struct planned *p)
{
    struct value groups = TREE_MAP;

    for (unsigned i = 0; i < p->plan.goal_count; i++) {
        const struct goal *goal = &p->plan.goals[i];

        if (goal->is_offline && goal->state != NULL && strcmp(goal->state, "Offline") != 0)
            tree_put(r->arena, &groups, goal->group, tree_bool(true));
    }
    tree_sort(&groups);
    return await_idle_groups(r, &groups) && (p->risk_running_twice || check_earlier_stops(r, p));
}

static bool error_is_already_exists(uint32_t code)
{
    return code == ERROR_OBJECT_ALREADY_EXISTS;
}

static bool execute_step(struct remote *r, struct planned *p, const struct step *step)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    struct remote_call call = {.method = step->method,
                               .params = TREE_MAP,
                               .changing = true,
                               .tolerates = step_is_creation(step) ? error_is_already_exists : NULL,
                               .about = make_object_label(&a, step->noun, step->name)};
    const struct value *answer;
    uint64_t expect = step_expected_index(p, step);

    for (uint32_t i = 0; i < step->params.len; i++)
        tree_put(&a, &call.params, step->params.pairs[i].key.str, step->params.pairs[i].value);
    if (expect != 0)
        tree_put(&a, &call.params, "expect", tree_number((int64_t)expect));
    bool ok = r->call(r, &call, &a, &answer);
    if (!ok && call.refused != 0)
        r->refuse(r, call.about, call.refused,
                  "another client has created this object since the plan was made",
                  CREATED_MEANWHILE_REMEDY);
    if (ok) {
        p->indexes[p->steps_done] = value_number(answer, "index");
        expected_versions_update(p, step, p->indexes[p->steps_done]);
        warn_about_disk_protection(r, p, call.about, value_get_map(answer, "disk_guard"));
    }
    if (ok && value_get(answer, "warning") != NULL)
        warn_unless_predicted(r, p, call.about, value_text(answer, "warning"));
    VALUE_EACH (warning, ok ? value_get_array(answer, "warnings") : NULL)
        warn_unless_predicted(r, p, call.about, warning->str);
    return ok;
}

bool step_is_creation(const struct step *step)
{
    return strcmp(step->method, "group.create") == 0 ||
           strcmp(step->method, "resource.create") == 0;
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

bool step_defines_guest(const struct step *step)
{
    return strcmp(step->method, GUEST_DEFINE) == 0;
}

const char *format_why_command(struct arena *a, const char *name)
{
    return arena_printf(a, "holdfast why %s", shell_operand(name).text);
}

/* The objects that have not reached their desired state after an apply. */
struct mismatches {
    struct value groups; /* The groups of these objects, in the order found. */
    struct step_failure first;
};

static void record_state_mismatch(struct remote *r, struct mismatches *m, const char *group,
                                  const struct step_failure *f)
{
    if (m->groups.len == 0)
        m->first = *f;
    if (tree_find(&m->groups, group).type == VALUE_NIL)
        tree_put(r->arena, &m->groups, group, tree_bool(true));
}

static void add_state_mismatch(struct remote *r, struct mismatches *m, const char *group,
                               const char *about, const char *state, const char *desired,
                               const char *remedy)
{
    struct step_failure f = {
        .code = ERROR_INVALID_STATE,
        .about = arena_printf(r->arena, "%s", about),
        .cause =
            arena_printf(r->arena, "the configuration was applied, but the state is %s and not %s",
                         state, desired),
        .remedy = arena_printf(r->arena, "%s", remedy)};

    record_state_mismatch(r, m, group, &f);
}

static void report_mismatches(struct remote *r, const struct mismatches *m)
{
    [[gnu::cleanup(bytes_release)]] struct bytes cause = BYTES_INIT;
    struct step_failure f = m->first;

    bytes_printf(&cause, "%s", f.cause);
    for (uint32_t i = 1; i < m->groups.len; i++)
        bytes_printf(&cause, "%s%s",
                     i > 1 ? ", " : "; other groups that are not in their defined state: ",
                     m->groups.pairs[i].key.str);
    f.cause = arena_strndup(r->arena, (const char *)cause.data, cause.len);
    step_failure_report(r, &f);
}

/* Return whether a resource is in an `or` dependency and cannot run on its node: not a failure. */
static bool is_unused_alternative(const struct value *resource)
{
    return value_text(resource, "unused")[0] != '\0';
}

/* Record a mismatch unless the object of a start or stop has the desired state now. */
static bool check_state_after_step(struct remote *r, const struct step *step, struct mismatches *m)
{
    const char *about = make_object_label(r->arena, step->noun, step->name);
    const char *desired = step_is_start(step) ? "Online" : "Offline";
    const struct value *object;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    bool ok = remote_read_object(r, step->noun, step->name, &a, &object);

    /* A group without resources is always Offline. */
    const struct value *resources = ok ? value_get(object, "resources") : NULL;
    if (ok && !value_is_str(value_get(object, "state"), desired) &&
        !is_unused_alternative(object) && (resources == NULL || resources->len > 0))
        add_state_mismatch(r, m, step->group, about, value_text(object, "state"), desired,
                           format_why_command(&a, step->name));
    return ok;
}

static bool object_is_deleted(const struct plan *plan, const struct step *step)
{
    for (unsigned i = 0; i < plan->difference_count; i++)
        if (plan->differences[i].name == step->name)
            return plan->differences[i].kind == DIFFERENCE_DELETED;
    return false;
}

/* Find the first resource in `group`, a reply to group.get, that is not in its desired state. */
static const struct goal *find_unmet_goal(const struct goal goals[], unsigned count,
                                          const struct value *group, const char **ret_state)
{
    struct value resources = tree_array_at(group, "resources");

    for (const struct goal *goal = goals; goal < goals + count; goal++) {
        const struct value *found = tree_find_named(&resources, goal->name);

        *ret_state = found != NULL ? value_text(found, "state") : "gone";
        if ((goal->is_online && strcmp(*ret_state, "Online") != 0 &&
             !is_unused_alternative(found)) ||
            (goal->is_offline && strcmp(*ret_state, "Offline") != 0 &&
             strcmp(*ret_state, "Failed") != 0))
            return goal;
    }
    return NULL;
}

/* Wait for restarts and failovers of one group, and record a mismatch unless its resources reach
 * the desired states in `goals`. */
static bool await_group_desired_states(struct remote *r, const struct goal goals[], unsigned count,
                                       struct mismatches *m)
{
    bool ok = true, waits = true;

    for (long pause_ms = POLL_MS_MIN; ok && waits;) {
        const struct value *group;
        [[gnu::cleanup(arena_release)]] struct arena a = {0};
        const char *state = "";

        ok = remote_read_object(r, "group", goals->group, &a, &group);
        const struct goal *unmet = ok ? find_unmet_goal(goals, count, group, &state) : NULL;
        waits = unmet != NULL && tree_find(&m->groups, goals->group).type == VALUE_NIL &&
                (value_is_true(group, "recovers") || strstr(state, "Pending"));
        if (waits) {
            ok = remote_backoff(r, goals->group, "the group has not reached its desired state yet",
                                format_why_command(&a, goals->group), &pause_ms);
        } else if (unmet != NULL) {
            bool is_left = unmet->shortfall == SHORTFALL_NOT_STARTED ||
                           unmet->shortfall == SHORTFALL_NOT_STOPPED;
            const char *desired = unmet->is_held     ? "Online, because the cluster is stopped"
                                  : unmet->is_online ? "Online"
                                                     : "Offline";

            add_state_mismatch(
                r, m, unmet->group, make_object_label(&a, "resource", unmet->name), state, desired,
                is_left ? advise_on_unmet_goal(&a, unmet) : format_why_command(&a, unmet->name));
        }
    }
    return ok;
}

/* Get the groups that the plan starts or stops, or gives a desired state, as a sorted map. */
static struct value collect_groups_to_await(struct arena *a, const struct plan *plan)
{
    struct value groups = collect_groups_in_batches(a, plan, 1, UINT32_MAX);

    for (unsigned i = 0; i < plan->goal_count; i++)
        if (plan->goals[i].is_online || plan->goals[i].is_offline)
            tree_put(a, &groups, plan->goals[i].group, tree_bool(true));
    tree_sort(&groups);
    return groups;
}

bool plan_await_desired_states(struct remote *r, const struct planned *p)
{
    const struct plan *plan = &p->plan;
    struct value groups = collect_groups_to_await(r->arena, plan);
    struct mismatches mismatches = {.groups = TREE_MAP};
    bool ok = await_idle_groups(r, &groups);

    for (unsigned i = 0; ok && i < plan->step_count; i++) {
        const struct step *step = &plan->steps[i];
        struct step_failure failure;

        if (!step_is_start(step) && (!step_is_stop(step) || object_is_deleted(plan, step)))
            continue;
        ok = await_step(r, p, i, &failure);
        if (failure.code != 0)
            record_state_mismatch(r, &mismatches, step->group, &failure);
        else if (ok)
            ok = check_state_after_step(r, step, &mismatches);
    }
    for (unsigned first = 0, next = 0; ok && first < plan->goal_count; first = next) {
        while (next < plan->goal_count && plan->goals[next].group == plan->goals[first].group)
            next++;
        ok = await_group_desired_states(r, &plan->goals[first], next - first, &mismatches);
    }
    if (ok && mismatches.groups.len > 0)
        report_mismatches(r, &mismatches);
    return ok && mismatches.groups.len == 0;
}

struct value plan_list_operation_ids(struct arena *a, const struct planned *p)
{
    const struct step *steps = p->plan.steps;
    struct value ids = TREE_ARRAY;

    for (unsigned i = 0; i < p->steps_done; i++)
        if (step_is_start(&steps[i]) ||
            (step_is_stop(&steps[i]) && steps[i].batch == steps[p->steps_done - 1].batch))
            tree_append(a, &ids, tree_number((int64_t)p->indexes[i]));
    return ids;
}

bool plan_apply_steps(struct remote *r, struct planned *p)
{
    const struct plan *plan = &p->plan;
    bool has_started = false;

    p->indexes = arena_alloc(r->arena, (plan->step_count + 1) * sizeof *p->indexes);
    for (p->steps_done = 0; p->steps_done < plan->step_count; p->steps_done++) {
        const struct step *step = &plan->steps[p->steps_done];
        unsigned batch_before = p->steps_done > 0 ? step[-1].batch : 0;

        if ((step->batch != batch_before && !await_next_batch(r, p)) ||
            (step_is_start(step) && !has_started && !await_stops_of_earlier_apply(r, p)) ||
            !check_step_precondition(r, p, step) || !execute_step(r, p, step))
            return false;
        has_started |= step_is_start(step);
    }
    return true;
}
