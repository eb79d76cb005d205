/* Plans for a cluster that `cluster stop` has stopped: a definition's settings are applied, but its
 * starts are deferred, because the nodes may be powered off at any moment. */
#include "base/format/shell_quote.h"
#include "clients/definition/planner.h"

static bool group_was_started_while_cluster_stopped(const struct entry *have)
{
    for (unsigned i = 0; have != NULL && i < have->resources.count; i++) {
        const struct entry *r = &have->resources.items[i];

        if (r->state == DESIRED_ONLINE && r->runs)
            return true;
    }
    return false;
}

/* Return whether `cluster start` will start `r`. NULL is a new resource, which follows `group`. */
static bool resource_starts_with_cluster(const struct entry *group, const struct entry *r)
{
    if (r != NULL)
        return r->awaits_cluster_start;
    if (group == NULL || group->state == DESIRED_ONLINE)
        return false;
    for (unsigned i = 0; i < group->resources.count; i++)
        if (group->resources.items[i].awaits_cluster_start)
            return true;
    return false;
}

/* Warn that `cluster start` will start an object defined as offline; no step can prevent that. */
static void warn_of_start_with_cluster(struct planner *p, const char *noun, const char *name)
{
    tree_append(
        p->arena, &p->plan.warnings,
        tree_text(arena_printf(p->arena,
                               "%s %s: the definition declares it offline, but `holdfast cluster "
                               "start` will start it, unless you run `holdfast %s offline %s`",
                               noun, name, noun, shell_operand(name).text)));
}

void planner_defer_starts(struct planner *p, struct entry *want)
{
    const struct entry *have = entries_find(&p->present.of[ENTRY_GROUP], want->name);
    bool is_desired = have != NULL && have->state == DESIRED_ONLINE, would_start = false;

    if (want->state == DESIRED_ABSENT || group_was_started_while_cluster_stopped(have))
        return;
    for (unsigned i = 0; i < want->resources.count; i++) {
        struct entry *r = &want->resources.items[i];
        const struct entry *now = have != NULL ? entries_find(&have->resources, r->name) : NULL;

        if (r->state == DESIRED_ONLINE) {
            r->is_held = !r->is_blocked;
            /* Set a new resource offline, or it would inherit its group's state Online. */
            r->state = now == NULL && is_desired ? DESIRED_OFFLINE : DESIRED_AS_IS;
        } else if (r->state == DESIRED_OFFLINE && resource_starts_with_cluster(have, now)) {
            would_start = true;
            if (want->state != DESIRED_OFFLINE)
                warn_of_start_with_cluster(p, "resource", r->name);
        }
    }
    if (would_start && want->state == DESIRED_OFFLINE && !is_desired)
        warn_of_start_with_cluster(p, "group", want->name);
    if (want->state == DESIRED_ONLINE)
        want->state = DESIRED_AS_IS;
}
