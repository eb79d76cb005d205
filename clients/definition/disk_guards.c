/* Asks the cluster how each shared disk that a plan creates will be protected from other nodes. */
#include <string.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/text.h"
#include "clients/definition/calls.h"
#include "groupmgr/state/resources/claim.h"

/* Limits for asking how new shared disks will be protected: total time, and dependencies sent per
 * disk. Disks skipped for lack of time get their warnings during the apply. */
enum { PREDICTION_MS_MAX = 5000, DESCRIBED_MAX = 64 };

static const struct step *find_step(const struct plan *plan, const char *method, const char *name)
{
    for (const struct step *s = plan->steps; s < plan->steps + plan->step_count; s++)
        if (strcmp(s->method, method) == 0 && name_equal(s->name, name))
            return s;
    return NULL;
}

static struct value describe_resource(struct arena *a, const struct plan *plan, const char *name)
{
    static const char *const keys[] = {"group", "type", "properties"};
    const struct step *step = find_step(plan, "resource.create", name);
    struct value map = tree_map_of(a, "name", tree_text(name));

    for (size_t i = 0; step != NULL && i < COUNT(keys); i++)
        if (value_get(&step->params, keys[i]) != NULL)
            tree_put(a, &map, keys[i], *value_get(&step->params, keys[i]));
    return map;
}

/* Add the resources that `name` will depend on, directly or not, and those that they promote. */
static void add_providers(struct arena *a, const struct plan *plan, const char *name,
                          struct value *providers)
{
    const struct step *step = find_step(plan, "resource.dependencies", name);
    const char *at = step != NULL ? value_text(&step->params, "expression") : "";

    while ((at = strchr(at, '[')) != NULL && providers->len < DESCRIBED_MAX) {
        at++;
        const char *provider = arena_strndup(a, at, strcspn(at, "]"));
        if (tree_find_named(providers, provider) != NULL)
            continue;
        const struct value described = describe_resource(a, plan, provider);
        const char *promoted = value_text(value_get(&described, "properties"), "Of");

        tree_append(a, providers, described);
        if (promoted[0] != '\0')
            tree_append(a, providers, describe_resource(a, plan, promoted));
        add_providers(a, plan, provider, providers);
    }
}

/* Ignore any error of the prediction call: read-only users are refused, for example. */
static bool tolerates_any_error(uint32_t code)
{
    return code != 0;
}

bool predict_disk_protection(struct remote *r, struct planned *p)
{
    uint64_t until_ms = clock_boot_ms() + PREDICTION_MS_MAX;

    p->disk_guards = TREE_ARRAY;
    p->predicted = TREE_MAP;
    for (const struct step *s = p->plan.steps; s < p->plan.steps + p->plan.step_count; s++) {
        struct remote_call call = {.method = "resource.predict_guard",
                                   .tolerates = tolerates_any_error};
        struct value providers = TREE_ARRAY;
        const struct value *answer;

        if (r->stale || strcmp(s->method, "resource.create") != 0 ||
            !(claim_types_overlap(s->type, "File System") ||
              claim_types_overlap(s->type, "ocf:heartbeat:LVM-activate")) ||
            clock_boot_ms() >= until_ms)
            continue;
        call.params = describe_resource(r->arena, &p->plan, s->name);
        add_providers(r->arena, &p->plan, s->name, &providers);
        tree_put(r->arena, &call.params, "providers", providers);
        if (!r->call(r, &call, r->arena, &answer))
            return call.refused != 0;
        tree_put(r->arena, &p->predicted, s->name, tree_bool(true));
        if (value_get_map(answer, "disk_guard") != NULL)
            tree_append(r->arena, &p->disk_guards, *value_get(answer, "disk_guard"));
    }
    return true;
}

void warn_about_disk_protection(struct remote *r, struct planned *p, const char *about,
                                const struct value *guard)
{
    VALUE_EACH (one, value_get(guard, "cases"))
        if (value_is_str(value_get(one, "mark"), "warning") &&
            tree_find(&p->predicted, value_text(guard, "resource")).type == VALUE_NIL)
            warn_unless_predicted(r, p, about, value_text(one, "text"));
}
