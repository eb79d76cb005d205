/* Computes the plan for a definition, and builds the plan's report. */
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/text.h"
#include "clients/definition/calls.h"

const char *format_location(struct arena *a, const struct planned *p, const char *key)
{
    unsigned line = toml_line_of_key(&p->toml, key);

    return line != 0 ? arena_printf(a, "%s:%u", p->path, line) : p->path;
}

const char *make_object_label(struct arena *a, const char *noun, const char *name)
{
    return name[0] != '\0' ? arena_printf(a, "%s %s", noun, name) : noun;
}

bool map_has_name_or_base_name(const struct value *map, const char *name)
{
    char stem[NAME_BYTES_MAX + 1];

    snprintf(stem, sizeof stem, "%.*s", (int)strcspn(name, "@"), name);
    return tree_find_sorted(map, name).type != VALUE_NIL ||
           tree_find_sorted(map, stem).type != VALUE_NIL;
}

bool plan_parse_toml(struct remote *r, struct planned *p, const char *text, size_t len)
{
    struct toml_error error;

    if (toml_read(text, len, r->arena, &p->toml, &error))
        return true;
    if (len > 0 && text[0] == '{') {
        error.cause = "this is JSON, and TOML is expected";
        error.remedy = "`holdfast export` without --json writes TOML";
    }
    r->blame = (struct blame){.line = error.line};
    r->refuse(r, arena_printf(r->arena, "%s:%u", p->path, error.line), ERROR_INVALID_DATA,
              error.cause, error.remedy);
    return false;
}

static bool step_accepts_risk_running_twice(const struct step *step)
{
    static const char *const methods[] = {
        "group.delete",    "group.online",    "group.set",    "resource.create",
        "resource.delete", "resource.online", "resource.set",
    };

    for (size_t i = 0; i < sizeof methods / sizeof methods[0]; i++)
        if (strcmp(step->method, methods[i]) == 0)
            return true;
    return false;
}

static void let_step_ignore_locks(struct arena *a, struct step *step)
{
    enum { FLAG_IGNORE_LOCKED = 0x1 };
    const struct value *properties = value_get(&step->params, "properties");

    if (step_is_start(step) || step_is_stop(step)) {
        uint64_t flags = value_number(&step->params, "flags") | FLAG_IGNORE_LOCKED;

        step->params = *tree_merge(a, &step->params, TREE_OF(TREE_PAIR("flags", tree_uint(flags))));
    } else if (strcmp(step->method, "resource.delete") == 0 ||
               (strcmp(step->method, "group.set") == 0 &&
                value_get(properties, "Copies") != NULL)) {
        tree_put(a, &step->params, "ignore_locked", tree_bool(true));
    }
}

bool plan_compute_and_simulate(struct remote *r, struct planned *p, bool deletes)
{
    struct cluster_answers answers;
    struct definition_fault fault;
    const char *denial;

    if (p->toml.root.type != VALUE_MAP || p->toml.root.len == 0) {
        /* Refuse an empty definition: the command that generated it has probably failed. */
        r->refuse(r, p->path, ERROR_INVALID_DATA, "the file defines nothing",
                  "`holdfast export` writes a definition that you can use as a starting point");
        return false;
    }
    if (!read_cluster_for_plan(r, &p->toml.root, &answers))
        return false;
    if (!definition_compute_plan(r->arena, &p->toml.root, &answers, deletes, &p->plan, &fault)) {
        r->blame = (struct blame){.key = fault.key, .line = toml_line_of_key(&p->toml, fault.key)};
        r->refuse(r, format_location(r->arena, p, fault.key), ERROR_INVALID_DATA, fault.cause,
                  fault.remedy);
        return false;
    }
    for (unsigned i = 0; p->risk_running_twice && i < p->plan.step_count; i++)
        if (step_accepts_risk_running_twice(&p->plan.steps[i]))
            tree_put(r->arena, &p->plan.steps[i].params, "risk_running_twice", tree_bool(true));
    for (unsigned i = 0; p->ignores_locks && i < p->plan.step_count; i++)
        let_step_ignore_locks(r->arena, &p->plan.steps[i]);
    for (unsigned i = 0; p->discards_states && i < p->plan.step_count; i++)
        if (strcmp(p->plan.steps[i].method, "resource.delete") == 0)
            tree_put(r->arena, &p->plan.steps[i].params, "discard_state", tree_bool(true));
    record_expected_versions(r->arena, p, &answers);
    if (!check_operator_rights(r, p, &denial) || !check_approved_plan_is_current(r, p, &answers) ||
        !simulate_plan(r, p, &answers) || !check_guest_steps(r, p, &answers))
        return false;
    if (denial != NULL)
        tree_append(r->arena, &p->warnings, tree_text(denial));
    update_unmet_goals(r->arena, p);
    return predict_disk_protection(r, p) && rehearse_take_overs(r, p, &answers);
}

bool plan_change_waits_for_start(const struct planned *p, const struct difference *d)
{
    return d->group != NULL &&
           tree_find_sorted(d->runs ? &p->deferred : &p->unstarted, d->name).type != VALUE_NIL;
}

/* The plan's report omits the steps' parameters, which may hold secrets. */
struct value plan_build_report(struct arena *a, const struct planned *p, bool applied)
{
    static const char *const actions[] = {[DIFFERENCE_NEW] = "create",
                                          [DIFFERENCE_CHANGED] = "change",
                                          [DIFFERENCE_DELETED] = "delete",
                                          [DIFFERENCE_KEPT] = "keep"};
    struct value document = TREE_MAP, differences = TREE_ARRAY, steps = TREE_ARRAY;
    struct value groups = TREE_ARRAY;

    for (unsigned i = 0; i < p->plan.difference_count; i++) {
        const struct difference *d = &p->plan.differences[i];
        struct value map = TREE_MAP;

        tree_put(a, &map, "action", tree_text(actions[d->kind]));
        tree_put(a, &map, "object", tree_text(d->noun));
        tree_put(a, &map, "name", tree_text(d->name));
        tree_put(a, &map, "group", tree_text(d->group));
        tree_put(a, &map, "settings", d->settings);
        tree_put(a, &map, "at_next_start", tree_bool(plan_change_waits_for_start(p, d)));
        tree_append(a, &differences, map);
    }
    for (unsigned i = 0; i < p->plan.step_count; i++) {
        struct value map = TREE_MAP;

        tree_put(a, &map, "method", tree_text(p->plan.steps[i].method));
        tree_put(a, &map, "name", tree_text(p->plan.steps[i].name));
        tree_append(a, &steps, map);
    }
    for (uint32_t i = 0; i < p->effects.len; i++)
        tree_append(a, &groups, p->effects.pairs[i].value);
    tree_put(a, &document, "index", tree_number((int64_t)p->index));
    tree_put(a, &document, "differences", differences);
    tree_put(a, &document, "steps", steps);
    tree_put(a, &document, "groups", groups);
    tree_put(a, &document, "resources", p->transitions);
    tree_put(a, &document, "unmet", plan_list_unmet_goals(a, p));
    tree_put(a, &document, "warnings", p->warnings);
    if (p->disk_guards.len > 0)
        tree_put(a, &document, "disk_guards", p->disk_guards);
    if (p->take_over.len > 0)
        tree_put(a, &document, "take_over", p->take_over);
    tree_put(a, &document, "rehearsed", tree_bool(p->is_rehearsed));
    tree_put(a, &document, "applied", tree_bool(applied));
    return document;
}
