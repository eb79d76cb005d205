#include "clients/common/copy_scores.h"

#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "clients/common/answers.h"

int64_t clone_promotion_score(const struct value *copy)
{
    const char *score = value_text(copy, "score");

    return score[0] >= '0' && score[0] <= '9' ? strtoll(score, NULL, 10) : -1;
}

static bool instance_is_unpromoted(const struct value *copy)
{
    return field_equals(copy, "role", "unpromoted");
}

bool clone_lacks_promotion_score(const struct value *copy)
{
    /* Only a mirror reports a state. Its copy may have a score before it has met the other. */
    const char *state = value_text(value_get(copy, "replication"), "state");

    return instance_is_unpromoted(copy) &&
           (clone_promotion_score(copy) < 0 || (state[0] != '\0' && strcmp(state, "in-sync") != 0));
}

static bool are_instances_of_same_clone(const char *first, const char *second)
{
    size_t len = strcspn(first, "@");

    return len == strcspn(second, "@") && strncmp(first, second, len) == 0;
}

bool other_instance_scores_higher(const struct value *resources, const struct value *copy)
{
    VALUE_EACH (other, resources)
        if (instance_is_unpromoted(other) &&
            clone_promotion_score(other) > clone_promotion_score(copy) &&
            are_instances_of_same_clone(value_text(other, "name"), value_text(copy, "name")))
            return true;
    return false;
}

static bool other_standby_has_higher_score(const struct value *resources, const char *set,
                                           const char *node)
{
    VALUE_EACH (copy, resources)
        if (instance_is_unpromoted(copy) && name_equal(value_text(copy, "owner"), node) &&
            are_instances_of_same_clone(value_text(copy, "group"), set) &&
            other_instance_scores_higher(resources, copy))
            return true;
    return false;
}

bool low_score_prevents_failback(const struct value *groups, const struct value *resources,
                                 const struct value *group, const char *node)
{
    if (value_get(group, "set") != NULL)
        return false;
    VALUE_EACH (p, value_get(group, "providers")) {
        const char *name = value_text(p, "name");

        if (!field_equals(p, "kind", "same-node"))
            continue;
        if (value_is_true(p, "implied")
                ? other_standby_has_higher_score(resources, name, node)
                : low_score_prevents_failback(groups, resources, tree_find_named(groups, name),
                                              node))
            return true;
    }
    return false;
}
