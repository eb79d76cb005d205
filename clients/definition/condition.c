/* Keeps an apply from undoing concurrent changes: between the approved plan and the apply, and
 * between its steps. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/text.h"
#include "clients/definition/calls.h"
#include "groupmgr/names.h"

/* The `changed_index` that an object has, if only the steps taken so far have changed it, and the
 * highest `wanted_index` that a group may have. */
struct expectation {
    const char *noun, *name;
    uint64_t index, wanted_index;
};

static int expectation_compare(const void *a, const void *b)
{
    const struct expectation *left = a, *right = b;
    int order = strcmp(left->noun, right->noun);

    return order != 0 ? order : name_compare(left->name, right->name);
}

/* Fence devices and networks count as settings of the cluster. */
static struct expectation *expectation_find(const struct planned *p, const char *noun,
                                            const char *name)
{
    bool of_cluster = strcmp(noun, "fence") == 0 || strcmp(noun, "network") == 0;
    struct expectation key = {.noun = of_cluster ? "cluster" : noun,
                              .name = of_cluster ? "" : name};

    return bsearch(&key, p->expectations, p->expectation_count, sizeof key, expectation_compare);
}

static void expectation_add(struct arena *a, struct planned *p, struct expectation e)
{
    p->expectations = tree_grow(a, p->expectations, p->expectation_count, sizeof e);
    p->expectations[p->expectation_count++] = e;
}

static void expect_all(struct arena *a, struct planned *p, const char *noun, struct value answers)
{
    for (uint32_t i = 0; i < answers.len; i++)
        expectation_add(a, p,
                        (struct expectation){noun, value_text(&answers.items[i], "name"),
                                             value_number(&answers.items[i], "changed_index"),
                                             value_number(&answers.items[i], "wanted_index")});
}

static bool is_call(const struct step *step, const char *method)
{
    return strcmp(step->method, method) == 0;
}

void expectations_init(struct arena *a, struct planned *p, const struct cluster_answers *answers)
{
    p->index = answers_index(answers);
    if (p->index == 0)
        return;
    expectation_add(
        a, p,
        (struct expectation){"cluster", "", value_number(&answers->cluster, "changed_index"), 0});
    expect_all(a, p, "node", answers->nodes);
    expect_all(a, p, "group", answers->groups);
    for (uint32_t i = 0; i < answers->groups.len; i++)
        expect_all(a, p, "resource", tree_array_at(&answers->groups.items[i], "resources"));
    for (unsigned i = 0; i < p->plan.step_count; i++) {
        const struct step *step = &p->plan.steps[i];

        if (step_is_creation(step))
            expectation_add(a, p, (struct expectation){step->noun, step->name, 0, 0});
    }
    qsort(p->expectations, p->expectation_count, sizeof *p->expectations, expectation_compare);
}

/* ------------------------------------------------------- since a former plan */

static bool refuse_changed(struct remote *r, const struct planned *p, const char *key,
                           const char *what, uint64_t index)
{
    r->refuse(r, planned_location(r->arena, p, key), ERROR_REVISION_MISMATCH,
              arena_printf(r->arena,
                           "%s at index %" PRIu64 ", after the plan was made at index %" PRIu64,
                           what, index, p->approved_index),
              "run `holdfast plan` again, and review the changes");
    return false;
}

static bool check_object(struct remote *r, const struct planned *p, const char *key,
                         const char *noun, const char *name)
{
    const struct expectation *e = expectation_find(p, noun, name);

    return e == NULL || e->index <= p->approved_index ||
           refuse_changed(
               r, p, key,
               arena_printf(r->arena, "%s was changed", planned_object(r->arena, e->noun, e->name)),
               e->index);
}

static bool check_tables(struct remote *r, const struct planned *p)
{
    const struct value *root = &p->toml.root;
    bool ok = true;

    for (uint32_t i = 0; ok && i < root->len; i++) {
        const char *noun = root->pairs[i].key.str;
        const struct value *tables = &root->pairs[i].value;

        if (strcmp(noun, "cluster") == 0)
            ok = check_object(r, p, noun, noun, "");
        else
            for (uint32_t k = 0; ok && k < tables->len; k++)
                ok = check_object(r, p, tables->pairs[k].key.str, noun, tables->pairs[k].key.str);
    }
    return ok;
}

bool step_sets_desired_state(const struct step *step)
{
    return step_is_start(step) || step_is_stop(step) ||
           value_get(&step->params, "persistent") != NULL;
}

/* Refuse a step that the approved plan may not have had, although no named setting has changed. */
static bool check_steps(struct remote *r, const struct planned *p,
                        const struct cluster_answers *answers)
{
    uint64_t removed = value_number(&answers->cluster, "removed_index");
    struct value groups = TREE_MAP;

    for (uint32_t i = 0; i < answers->groups.len; i++)
        tree_put(r->arena, &groups, value_text(&answers->groups.items[i], "name"),
                 answers->groups.items[i]);
    tree_sort(&groups);
    for (unsigned i = 0; i < p->plan.step_count; i++) {
        const struct step *step = &p->plan.steps[i];

        if (is_call(step, "group.create") && removed > p->approved_index)
            return refuse_changed(r, p, step->name, "a group was deleted or renamed", removed);
        if (!step_sets_desired_state(step))
            continue;
        struct value group = tree_find_sorted(&groups, step->group);
        uint64_t index = value_number(&group, "wanted_index");
        if (index > p->approved_index)
            return refuse_changed(
                r, p, step->group,
                arena_printf(r->arena, "group %s was started or stopped", step->group), index);
    }
    return true;
}

bool check_approved_index(struct remote *r, const struct planned *p,
                          const struct cluster_answers *answers)
{
    if (p->approved_index == 0)
        return true;
    if (p->index == 0) {
        r->refuse(r, NULL, ERROR_CLUSTER_INCOMPATIBLE_VERSIONS,
                  "applying with a plan index needs functional level 3",
                  "`holdfast cluster update-level` once all nodes are upgraded");
        return false;
    }
    if (p->approved_index > p->index) {
        r->refuse(r, NULL, ERROR_REVISION_MISMATCH,
                  arena_printf(r->arena,
                               "no plan has index %" PRIu64
                               ": the cluster is only at index %" PRIu64,
                               p->approved_index, p->index),
                  "run `holdfast plan` again, against this cluster");
        return false;
    }
    return check_tables(r, p) && check_steps(r, p, answers);
}

/* ------------------------------------------------------------ between steps */

uint64_t step_expected_index(const struct planned *p, const struct step *step)
{
    if (p->index == 0 || step_is_start(step) || step_is_stop(step))
        return 0;
    if (is_call(step, "resource.create"))
        return expectation_find(p, "group", step->group)->index;
    return expectation_find(p, step->noun, step->name)->index;
}

/* A change that comes between this check and the step is not lost: the step sets no setting, and
 * the group was not yet as the step leaves it. The stop of a resource takes its dependents along,
 * so no resource of its group may have been changed. */
bool check_step_precondition(struct remote *r, const struct planned *p, const struct step *step)
{
    if (p->index == 0 || !step_sets_desired_state(step))
        return true;
    const char *noun = step_is_stop(step) ? "group" : step->noun;
    const char *name = step_is_stop(step) ? step->group : step->name;
    const struct value *object;
    struct arena a = {0};
    bool ok = remote_get(r, noun, name, &a, &object);
    const char *cause = NULL;

    if (ok && value_number(object, "changed_index") > expectation_find(p, noun, name)->index)
        cause = "another client has changed this object since the plan was made";
    else if (ok && value_number(object, "wanted_index") >
                       expectation_find(p, "group", step->group)->wanted_index)
        cause = "the group has been started or stopped since the plan was made";
    if (cause != NULL)
        r->refuse(r, planned_object(&a, noun, name), ERROR_REVISION_MISMATCH, cause,
                  "run `holdfast plan` again, and review the changes");
    arena_release(&a);
    return ok && cause == NULL;
}

/* Add the plan's epoch to `index`. After a recovery it is stale, so the next step is refused. */
static uint64_t in_epoch_of_plan(const struct planned *p, uint64_t index)
{
    return p->index >> TOKEN_INDEX_BITS << TOKEN_INDEX_BITS | index;
}

static void expect_index(struct planned *p, const char *noun, const char *name, uint64_t index)
{
    struct expectation *e = p->index != 0 ? expectation_find(p, noun, name) : NULL;

    if (e != NULL)
        e->index = in_epoch_of_plan(p, index);
}

void planned_note_change(struct planned *p, const struct step *about, uint64_t index)
{
    expect_index(p, about->noun, about->name, index);
    if (about->group != NULL)
        expect_index(p, "group", about->group, index);
}

void expectations_update(struct planned *p, const struct step *step, uint64_t index)
{
    if (p->index != 0 && (step_sets_desired_state(step) || is_call(step, "group.create")))
        expectation_find(p, "group", step->group)->wanted_index = in_epoch_of_plan(p, index);
    if (!step_is_start(step) && !step_is_stop(step))
        planned_note_change(p, step, index);
}
