/* Brings a state from the rules of the previous functional level to today's. */
#include <string.h>

#include "groupmgr/engine/review.h"
#include "groupmgr/engine/rule_table.h"
#include "groupmgr/groupmgr.h"
#include "groupmgr/rules/calls/call_outcome.h"
#include "groupmgr/rules/calls/queue_sleep.h"
#include "groupmgr/rules/dependents.h"
#include "groupmgr/state/digest.h"
#include "groupmgr/state/placement/agenda.h"
#include "groupmgr/state/record.h"
#include "groupmgr/state/resources/members.h"
#include "groupmgr/state/resources/state_path_list.h"
#include "groupmgr/state/settings/property.h"

/* STORED(0.5.0): a guest had no directory, and only the text of its stop said that it was saved. */
static void migrate_guest(const struct cluster *c, struct resource_record *r)
{
    const char *text = r->resource.status_text;

    state_paths_name_directory(c, r);
    if (r->directory_ms != 0 && r->resource.state == RESOURCE_OFFLINE && text != nullptr &&
        strstr(text, "saved to /") != nullptr)
        r->files = GUEST_FILES_SAVED;
}

/* A gated common property was stored as a private one, if a user had set that name. */
static void migrate_resources(struct cluster *c)
{
    for (const struct group_record *g = nullptr; (g = next_set_or_group(c, g)) != nullptr;) {
        for (unsigned i = 0; i < g->group.resource_count; i++) {
            struct resource_record *r = resource_record(g->group.resources[i]);

            resource_migrate_private_properties(c, r);
            migrate_guest(c, r);
            digest_touch(c, &r->tracked);
        }
    }
}

/* Convert the previous level's state. Closing a level removes the steps that are particular to it.
 */
static void migrate(struct cluster *c)
{
    c->level = LEVEL_MAX;
    migrate_resources(c);
}

void cluster_take_over(struct cluster *c)
{
    INVARIANT(c->level == LEVEL_MIN && c->keeper == nullptr && cluster_change_count(c) == 0);
    migrate(c);
    c->command = COMMAND_CLUSTER_LEVEL;
    changed_inputs_assume_all(c, 0, c->group_count);
    rules_run(c);
    finish_completed_calls(c, 0);
    review_plan(c);
    move_lists_update_batch(c);
    recheck_blocked_groups(c);
}
