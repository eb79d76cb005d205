/* Takes the steps of a plan, turn by turn. */
#include <time.h>

#include "base/clock.h"
#include "base/error.h"
#include "cli/definition/commands.h"
#include "cli/output.h"
#include "definition/tree.h"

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
static int find_busy(struct cli *cli, const struct value *groups, struct arena *a, const char **ret)
{
    const struct value *operations;
    struct call call;

    call_init(&call, "operation.list", false);
    int status = cli_call(cli, &call, NULL, a, &operations);
    const char *found = NULL;
    bool any_runs = false;
    for (uint32_t i = 0; status == CLI_DONE && i < operations->len; i++) {
        const char *group = tree_text_at(&operations->items[i], "group");

        any_runs |= !value_is_true(&operations->items[i], "queued");
        if (tree_find_sorted(groups, group).type != VALUE_NIL)
            found = group;
    }
    *ret = any_runs ? found : NULL;
    return status;
}

/* Wait until none of `groups` has an operation under way. */
static int await_rest(struct cli *cli, const struct value *groups)
{
    for (long pause_ms = POLL_MS_MIN;; pause_ms += pause_ms < POLL_MS_MAX ? pause_ms / 2 : 0) {
        struct arena a = {0};
        const char *busy;
        int status = find_busy(cli, groups, &a, &busy);

        if (busy != NULL && cli->deadline_ms != 0 &&
            clock_boot_ms() + 2 * (uint64_t)pause_ms >= cli->deadline_ms) {
            cli_report(cli, planned_object(cli, "group", busy), ERROR_TIMEOUT,
                       "its operation is still under way", "holdfast operation list");
            status = CLI_TIMED_OUT;
        }
        arena_release(&a);
        if (status != CLI_DONE || busy == NULL)
            return status;
        nanosleep(&(struct timespec){.tv_nsec = pause_ms * 1000000}, NULL);
    }
}

static int await_turn(struct cli *cli, const struct plan *plan, unsigned turn)
{
    struct arena a = {0};
    struct value groups = groups_of_turns(&a, plan, turn - 1, turn);
    int status = await_rest(cli, &groups);

    arena_release(&a);
    return status;
}

static int take_step(struct cli *cli, const struct step *step)
{
    const char *about = planned_object(cli, step->noun, step->name);
    const struct value *answer;
    struct arena a = {0};
    struct call call;

    call_init(&call, step->method, true);
    for (uint32_t i = 0; i < step->params.len; i++)
        sink_value(call_value(&call, step->params.pairs[i].key.str), &step->params.pairs[i].value);
    int status = cli_call(cli, &call, about, &a, &answer);
    if (status == CLI_DONE && value_get(answer, "warning") != NULL)
        fprintf(cli->io->err, "! %s: %s\n", text_clean(&a, about, strlen(about)),
                text_field(&a, answer, "warning"));
    arena_release(&a);
    return status;
}

static bool is_start(const struct step *step)
{
    return strcmp(step->method, "group.online") == 0 ||
           strcmp(step->method, "resource.online") == 0;
}

static bool is_stop(const struct step *step)
{
    return strcmp(step->method, "group.offline") == 0 ||
           strcmp(step->method, "resource.offline") == 0;
}

/* Fail unless the object that `step` has started or stopped is so now, or is deleted. */
static int check_outcome(struct cli *cli, const struct step *step)
{
    const char *about = planned_object(cli, step->noun, step->name);
    const char *wanted = is_start(step) ? "Online" : "Offline";
    const struct value *object;
    struct arena a = {0};
    struct call call;

    call_init(&call, arena_printf(&a, "%s.get", step->noun), false);
    call_str(&call, "name", step->name);
    int status = cli_call(cli, &call, about, &a, &object);
    /* A group without resources is always Offline. */
    const struct value *resources = status == CLI_DONE ? value_get(object, "resources") : NULL;
    if (status == CLI_DONE && !value_is_str(value_get(object, "state"), wanted) &&
        (resources == NULL || resources->len > 0)) {
        cli_report(cli, about, ERROR_INVALID_STATE,
                   arena_printf(&a, "all is set, but it is %s and not %s",
                                text_field(&a, object, "state"), wanted),
                   arena_printf(&a, "holdfast why \"%s\"", step->name));
        status = CLI_FAILED;
    }
    arena_release(&a);
    return status;
}

static bool is_deleted(const struct plan *plan, const struct step *step)
{
    for (unsigned i = 0; i < plan->difference_count; i++)
        if (plan->differences[i].name == step->name)
            return plan->differences[i].kind == DIFFERENCE_DELETED;
    return false;
}

static int await_outcome(struct cli *cli, const struct plan *plan)
{
    struct value groups = groups_of_turns(&cli->arena, plan, 1, UINT32_MAX);
    int status = await_rest(cli, &groups);

    for (unsigned i = 0; status == CLI_DONE && i < plan->step_count; i++) {
        const struct step *step = &plan->steps[i];

        if (is_start(step) || (is_stop(step) && !is_deleted(plan, step)))
            status = check_outcome(cli, step);
    }
    return status;
}

int plan_apply(struct cli *cli, const struct planned *p)
{
    const struct plan *plan = &p->plan;

    for (unsigned i = 0; i < plan->step_count; i++) {
        const struct step *step = &plan->steps[i];
        int status = CLI_DONE;

        if (step->turn != (i > 0 ? step[-1].turn : 0))
            status = await_turn(cli, plan, step->turn);
        if (status == CLI_DONE)
            status = take_step(cli, step);
        if (status == CLI_DONE)
            continue;
        if (!cli_has(cli, OPTION_JSON))
            fprintf(cli->io->err,
                    "! %u of %u steps are done: `holdfast apply` goes on from there\n", i,
                    plan->step_count);
        return status;
    }
    return cli_has(cli, OPTION_WAIT) ? await_outcome(cli, plan) : CLI_DONE;
}
