#include "node/views/view_role.h"

#include <inttypes.h>

#include "groupmgr/promotion.h"
#include "groupmgr/sets.h"

static bool has_role(const struct resource *r)
{
    return r->original != NULL && resource_promotion(r) != NULL;
}

static bool has_text(const struct resource *r)
{
    return resource_promotion(r) != NULL || promotion_original(r) != NULL || resource_is_held(r);
}

unsigned view_role_pairs(const struct resource *r)
{
    return 2u * has_role(r) + has_text(r);
}

static const char *role_name(const struct resource *copy)
{
    if (copy->state == RESOURCE_OFFLINE || copy->state == RESOURCE_FAILED)
        return "stopped";
    return copy_is_promoted(copy) ? "promoted" : "unpromoted";
}

static const char *score_text(const struct resource *original, uint32_t node, struct arena *a)
{
    int64_t score;

    if (promotion_is_outdated(original, node))
        return "outdated";
    return promotion_score(original, node, &score) ? arena_printf(a, "%" PRId64, score) : "none";
}

/* "master-db: n1 10 (promoted), n2 5, n3 none" */
static const char *scores_text(const struct cluster *c, const struct resource *original,
                               struct arena *a)
{
    const char *text = arena_printf(a, "scores (" SCORE_PREFIX "%s):", original->name);

    for (unsigned i = 0; i < original->group->member_count; i++) {
        const struct group *member = original->group->members[i];

        text = arena_printf(
            a, "%s%s %s %s%s", text, i > 0 ? "," : "", cluster_node(c, member->owner)->name,
            score_text(original, member->owner, a),
            copy_is_promoted(resource_copy_in(original, member)) ? " (promoted)" : "");
    }
    return text;
}

static const char *hold_text(const struct resource *r, struct arena *a)
{
    const struct resource *awaited = step_awaited(r);
    struct copy_step step = resource_step(r);

    if (awaited == NULL)
        return "waits until the promoted copy is demoted";
    if (step.phase == STEP_ACTION)
        return arena_printf(a, "waits for the %s action of %s", step_list_name(step.action),
                            awaited->name);
    return arena_printf(a, "waits for %s to handle the notification `%s %s`", awaited->name,
                        step_phase_name(step.phase), step_list_name(step.action));
}

static const char *role_text(const struct cluster *c, const struct resource *r, struct arena *a)
{
    if (resource_is_held(r))
        return hold_text(r, a);
    if (has_role(r))
        return arena_printf(a, "%s, score %s", role_name(r),
                            score_text(r->original, r->group->owner, a));
    return scores_text(c, promotion_original(r) != NULL ? promotion_original(r) : r, a);
}

void view_role(const struct view *v, const struct resource *r, struct sink *s)
{
    struct arena a = {0};

    if (has_role(r)) {
        sink_kv_str(s, "role", role_name(r));
        sink_kv_str(s, "score", score_text(r->original, r->group->owner, &a));
    }
    if (has_text(r))
        sink_kv_str(s, "role_text", role_text(v->cluster, r, &a));
    arena_release(&a);
}
