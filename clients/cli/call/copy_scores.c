#include "clients/cli/call/copy_scores.h"

#include <stdlib.h>

#include "base/text.h"
#include "clients/common/answers.h"

int64_t copy_score(const struct value *copy)
{
    const char *score = value_text(copy, "score");

    return score[0] >= '0' && score[0] <= '9' ? strtoll(score, NULL, 10) : -1;
}

static bool is_standby(const struct value *copy)
{
    return field_equals(copy, "role", "unpromoted");
}

bool copy_is_behind(const struct value *copy)
{
    return is_standby(copy) && copy_score(copy) < 0;
}

/* Return whether two names are equal up to their "@NODE". */
static bool have_same_original(const char *first, const char *second)
{
    size_t len = strcspn(first, "@");

    return len == strcspn(second, "@") && strncmp(first, second, len) == 0;
}

bool copy_is_outscored(const struct value *resources, const struct value *copy)
{
    VALUE_EACH (other, resources)
        if (is_standby(other) && copy_score(other) > copy_score(copy) &&
            have_same_original(value_text(other, "name"), value_text(copy, "name")))
            return true;
    return false;
}

static bool set_is_outscored(const struct value *resources, const char *set, const char *node)
{
    VALUE_EACH (copy, resources)
        if (is_standby(copy) && name_equal(value_text(copy, "owner"), node) &&
            have_same_original(value_text(copy, "group"), set) &&
            copy_is_outscored(resources, copy))
            return true;
    return false;
}

bool failback_is_outscored(const struct value *groups, const struct value *resources,
                           const struct value *group, const char *node)
{
    if (value_get(group, "set") != NULL)
        return false;
    VALUE_EACH (p, value_get(group, "providers")) {
        const char *name = value_text(p, "name");

        if (!field_equals(p, "kind", "same-node"))
            continue;
        if (value_is_true(p, "implied")
                ? set_is_outscored(resources, name, node)
                : failback_is_outscored(groups, resources, tree_find_named(groups, name), node))
            return true;
    }
    return false;
}
