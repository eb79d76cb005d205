#include "groupmgr/state/placement/tracked_check.h"
#include "groupmgr/state/resources/alternatives.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/format/scan.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/resources/sets.h"
#include "groupmgr/state/settings/attribute_store.h"

const struct group *cluster_group_with_conditions_at(const struct cluster *c, unsigned at)
{
    return at < c->requiring.count ? &c->requiring.groups[at]->group : NULL;
}

bool tracked_check_runs_on(const struct group *g, const struct node *n)
{
    if (!group_has_tracked_check(g) || n->witness || n->state == NODE_DOWN)
        return false;
    if (g->set != NULL)
        return g->owner == n->id;
    return group_is_set(g) ? set_member_on_node(g, n->id) != NULL
                           : g->owner == n->id || group_is_allowed_on(g, n);
}

struct track_attribute_name track_attribute_name(uint64_t group)
{
    struct track_attribute_name name;

    snprintf(name.text, sizeof name.text, TRACK_ATTRIBUTE_PREFIX "%" PRIu64, group);
    return name;
}

uint64_t track_attribute_group(const char *name)
{
    uint64_t id = 0;

    return scan_text(&name, TRACK_ATTRIBUTE_PREFIX) && scan_u64(&name, &id) && *name == '\0' ? id
                                                                                             : 0;
}

enum track_result track_result_of_value(const char *value)
{
    if (strcmp(value, TRACK_VALUE_PASSES) == 0)
        return TRACK_PASSES;
    return text_starts_with(value, TRACK_VALUE_FAILS) ? TRACK_FAILS : TRACK_UNKNOWN;
}

const struct attribute *group_track_attribute(const struct group *g, const struct node *n)
{
    return attribute_find(group_record(g)->cluster, node_record(n),
                          track_attribute_name(group_definition(g)->id).text, ATTRIBUTE_REBOOT);
}

enum track_result group_track_result(const struct group *g, const struct node *n)
{
    if (!group_has_tracked_check(g))
        return TRACK_PASSES;
    const struct attribute *result = group_track_attribute(g, n);

    return result != NULL ? track_result_of_value(result->value) : TRACK_UNKNOWN;
}

bool tracked_check_bars_node(const struct group *g, const struct node *n)
{
    if (!group_requires_tracked_check(g))
        return false;
    enum track_result result = group_track_result(g, n);

    return result == TRACK_UNKNOWN ? g->owner != n->id || !group_runs(group_record(g))
                                   : result == TRACK_FAILS;
}
