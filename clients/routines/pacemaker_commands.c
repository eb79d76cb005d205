/* Builds the crm_attribute commands that give Pacemaker the agents' current attributes after
 * `cluster release`. With old attributes it could demote a primary, or promote a stale copy. */
#include <inttypes.h>
#include <sys/param.h>

#include "base/format/sanitize.h"
#include "clients/common/shell_text.h"
#include "clients/routines/hand_over.h"
#include "groupmgr/state/placement/attributes.h"
#include "groupmgr/state/resources/promotion.h"

/* The promotion score that keeps the primary promoted: above any agent's score, below INFINITY.
 * Agents such as Redis' may score standbys above the primary when they find them running. */
enum { PRIMARY_SCORE = 100000 };

/* Build a crm_attribute command. An empty `node` means the cluster; a NULL `value`, a deletion. */
static struct value crm_attribute_command(struct arena *a, const char *node, const char *lifetime,
                                          const char *name, const char *value)
{
    const char *place =
        node[0] != '\0' ? arena_printf(a, "--node=%s --lifetime=%s", shell_text(a, node), lifetime)
                        : "--type=crm_config";

    return tree_text(arena_printf(a, "crm_attribute %s --name=%s %s%s", place, shell_text(a, name),
                                  value != NULL ? "--update=" : "--delete",
                                  value != NULL ? shell_text(a, value) : ""));
}

static bool has_attribute(const struct value *all, const char *node, const char *name,
                          bool is_temporary)
{
    VALUE_EACH (item, all)
        if (field_equals(item, "name", name) && field_equals(item, "node", node) &&
            field_equals(item, "lifetime", "reboot") == is_temporary)
            return true;
    return false;
}

/* Add crm_attribute commands that set each permanent attribute, and that delete it on the nodes
 * without it, where Pacemaker may still have an old value. */
static void add_permanent_attributes(struct hand_over *h, const struct value *all, struct value *to)
{
    struct value names = TREE_ARRAY;
    struct arena *a = h->schedule.routine.arena;

    VALUE_EACH (one, all) {
        const char *node = value_text(one, "node"), *name = value_text(one, "name");

        if (!attribute_is_permanent(one))
            continue;
        tree_append(a, to,
                    crm_attribute_command(a, node, "forever", name, value_text(one, "value")));
        if (node[0] == '\0' || value_has_str(&names, name))
            continue;
        tree_append(a, &names, tree_text(name));
        VALUE_EACH (item, value_get(h->schedule.status, "nodes")) {
            const char *other = value_text(item, "name");

            if (!value_is_true(item, "witness") && !has_attribute(all, other, name, false))
                tree_append(a, to, crm_attribute_command(a, other, "forever", name, NULL));
        }
    }
}

/* Build the command that keeps the primary promoted. If its promotion score is permanent, set the
 * permanent attribute: a temporary score would hide the agent's later changes. */
static struct value format_primary_score_command(struct arena *a, const struct value *all,
                                                 const struct value *probe)
{
    const char *name = arena_printf(a, SCORE_PREFIX "%s", value_text(probe, "resource"));
    const char *node = value_text(probe, "node");
    bool lasts = has_attribute(all, node, name, false) && !has_attribute(all, node, name, true);
    int64_t highest = lasts ? 0 : PRIMARY_SCORE, score;

    VALUE_EACH (item, all)
        if (field_equals(item, "name", name) && attribute_number(value_text(item, "value"), &score))
            highest = MAX(highest, score);
    return crm_attribute_command(a, node, lasts ? "forever" : "reboot", name,
                                 arena_printf(a, "%" PRId64, highest));
}

struct value pacemaker_commands_show(struct hand_over *h)
{
    struct routine *r = &h->schedule.routine;
    struct value commands = TREE_ARRAY;
    const struct value all =
        tree_array_at(routine_read(r, "attribute.list", NULL, r->arena), "attributes");

    if (r->halt.reason != NULL)
        return commands;
    add_permanent_attributes(h, &all, &commands);
    for (uint32_t i = 0; i < h->probes.len; i++)
        if (field_equals(&h->probes.pairs[i].value, "state", "promoted"))
            tree_append(r->arena, &commands,
                        format_primary_score_command(r->arena, &all, &h->probes.pairs[i].value));
    if (commands.len > 0)
        routine_print(r, "! if Pacemaker takes over, run these commands before you end its "
                         "maintenance mode, or it may demote a primary or promote a stale copy:");
    VALUE_EACH (item, &commands) {
        const char *line = arena_printf(r->arena, "    %s", item->str);
        bool is_exact = strlen(line) < ROUTINE_LINE_BYTES &&
                        strcmp(sanitize_for_terminal(r->arena, line, strlen(line)), line) == 0;

        routine_print(
            r, "%s",
            is_exact
                ? line
                : "! one command is too long or has special characters: only --json can show it");
    }
    return commands;
}
