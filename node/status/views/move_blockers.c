#include "node/status/views/move_blockers.h"

#include "base/error.h"
#include "base/format/reason.h"
#include "base/format/shell_quote.h"
#include "base/password.h"
#include "groupmgr/rehearse.h"
#include "groupmgr/state/placement/attributes.h"
#include "groupmgr/state/placement/group_dependencies.h"
#include "groupmgr/state/placement/move_check.h"
#include "groupmgr/state/resources/alternatives.h"
#include "groupmgr/state/resources/data_places.h"
#include "groupmgr/state/resources/locks.h"
#include "groupmgr/state/resources/sets.h"
#include "node/status/views/locks.h"
#include "node/status/views/view_role.h"

enum { NODES_SHOWN_MAX = 4 };

static const struct resource *find_resource_barred_from_node(const struct group *g, uint32_t node)
{
    for (unsigned i = 0; i < g->resource_count; i++)
        if (!resource_possible_on(g->resources[i], node) &&
            !resource_is_alternative(g->resources[i]))
            return g->resources[i];
    return NULL;
}

static const struct resource *find_resource_pinned_to_owner(const struct group *g)
{
    for (unsigned i = 0; i < g->resource_count; i++) {
        const struct resource *r = g->resources[i];

        if (r->possible != NULL && r->possible_count == 1 && r->possible[0] == g->owner &&
            !resource_is_alternative(r))
            return r;
    }
    return NULL;
}

static const char *format_acceptance_of_loss(const struct data_pin *pin, struct arena *a)
{
    return arena_printf(a, "`holdfast resource set %s MayDiffer+=%s`",
                        shell_operand(pin->resource->name).text, shell_path(pin->path).text);
}

const char *explain_wait_for_data(const struct cluster *c, const struct group *g, struct arena *a)
{
    const struct data_pin pin = group_awaited_data(c, g);

    if (pin.resource == nullptr)
        return explain_wait_for_mirror(c, g, a);
    return arena_printf(
        a, "%s waits for %s%s, whose own disk has %s; to start without that data, run %s", g->name,
        pin.is_lost ? "the former node " : "", pin.node, pin.path,
        format_acceptance_of_loss(&pin, a));
}

/* Why one node cannot take a group. */
struct blocker {
    enum placement_rule rule;
    const char *text;   /* To follow the node's name. */
    const char *remedy; /* NULL: none is known. */
};

static const char *find_remedy(const struct group *g, const char *node, enum placement_rule rule,
                               struct arena *a)
{
    switch (rule) {
    case PLACEMENT_PAUSED:
    case PLACEMENT_QUARANTINED:
        return arena_printf(a, "`holdfast node resume %s`", shell_operand(node).text);
    case PLACEMENT_DOWN:
        return arena_printf(a, "start holdfastd on %s", node);
    case PLACEMENT_STORAGE_MISSING:
        return arena_printf(a, "mount on %s what `holdfast resource show` lists as data", node);
    case PLACEMENT_UNFIT:
        return arena_printf(a, "fix what `holdfast cluster validate` finds on %s, and drain again",
                            node);
    case PLACEMENT_REFUSED_BY_HANDLER:
        return arena_printf(
            a, "fix the cause on %s, then `holdfast group online %s` clears that failure", node,
            shell_operand(g->name).text);
    default:
        return NULL;
    }
}

/* Report permanent reasons first: resuming a node does not help if it is no possible owner. */
static struct blocker explain_node_exclusion(const struct cluster *c, const struct group *g,
                                             const struct candidate *excluded, struct arena *a)
{
    const char *node = cluster_node_name(c, excluded->node);
    const struct resource *r = find_resource_barred_from_node(g, excluded->node);
    struct blocker b = {.rule = excluded->rule, .remedy = find_remedy(g, node, excluded->rule, a)};
    const struct data_pin pin = group_data_missing_on(g, cluster_node(c, excluded->node));
    struct phrase phrase;

    if (b.rule == PLACEMENT_WITNESS) {
        b.text = "is a witness";
    } else if (r != NULL) {
        b.rule = PLACEMENT_NOT_POSSIBLE_OWNER;
        b.text = arena_printf(a, "is not a possible owner of %s", r->name);
        /* Put "--" before at most one of the names: a second "--" would be an operand. */
        b.remedy =
            arena_printf(a, "`holdfast resource owners %s add %s`", shell_operand(r->name).text,
                         r->name[0] == '-' ? shell_word(node).text : shell_operand(node).text);
    } else if (pin.resource != nullptr) {
        b.rule = PLACEMENT_DATA_ELSEWHERE;
        b.text = arena_printf(a, "lacks the data in %s of %s", pin.path, pin.node);
        b.remedy = arena_printf(a,
                                "put %s on the group's storage, mirror it with `holdfast mirror "
                                "create`, or accept its loss with %s",
                                pin.path, format_acceptance_of_loss(&pin, a));
    } else if (b.rule == PLACEMENT_REQUIRES) {
        b.text = arena_printf(
            a, "does not meet %s",
            password_mask("Requires", group_unmet_requirement(g, cluster_node(c, excluded->node)),
                          a));
    } else if (b.rule == PLACEMENT_TYPE_MISSING) {
        b.text = arena_printf(a, "lacks the type %s", g->resources[excluded->value]->type);
    } else if (b.rule == PLACEMENT_REFUSED_BY_HANDLER) {
        b.text = arena_printf(a, "is the node where %s could not come online",
                              g->resources[excluded->value]->name);
    } else {
        b.text = arena_printf(a, "%s",
                              placement_rule_text(b.rule, cluster_node_name(c, g->owner), &phrase));
    }
    return b;
}

void view_move_blockers(const struct cluster *c, const struct group *g, struct sink *s)
{
    struct candidate others[NODES_MAX];
    unsigned count =
        group_is_set(group_definition(g)) ? 0 : group_list_excluded_nodes(c, g, others);
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    sink_kv_array_begin(s, "blockers");
    for (unsigned i = 0; i < count; i++) {
        if (others[i].rule == PLACEMENT_CHOSEN)
            continue;
        const struct blocker b = explain_node_exclusion(c, g, &others[i], &a);

        sink_map(s, 4);
        sink_kv_str(s, "node", cluster_node_name(c, others[i].node));
        sink_kv_str(s, "kind", placement_rule_name(b.rule));
        sink_kv_str(s, "text", b.text);
        sink_kv_str(s, "remedy", b.remedy);
    }
    sink_end(s);
}

const char *move_blocker_reason(const struct cluster *c, const struct group *g, struct arena *a)
{
    struct candidate others[NODES_MAX];
    const struct resource *pinned = find_resource_pinned_to_owner(g);

    if (group_is_set(group_definition(g)))
        return "a copy (clone instance) cannot move to another node";
    if (pinned != NULL)
        return arena_printf(a, "%s may run only on %s", pinned->name,
                            cluster_node_name(c, g->owner));
    unsigned count = group_list_excluded_nodes(c, g, others);
    for (unsigned i = 0; i < count; i++)
        if (others[i].rule == PLACEMENT_CHOSEN)
            return NULL;
    const struct data_pin pin = group_data_pin(c, g);
    struct reply refusal;

    if (pin.resource != nullptr && refuse_pinned(&refusal, pin) != 0)
        return arena_strdup(a, refusal.detail);
    const char *text = count == 0 ? "there is no other node" : "";
    for (unsigned i = 0; i < count && i < NODES_SHOWN_MAX; i++)
        text = arena_printf(a, "%s%s%s %s", text, i == 0 ? "" : "; ",
                            cluster_node_name(c, others[i].node),
                            explain_node_exclusion(c, g, &others[i], a).text);
    if (count > NODES_SHOWN_MAX)
        text = arena_printf(a, "%s; and %u more cannot take it", text, count - NODES_SHOWN_MAX);
    return text;
}

static const char *describe_failed_move(const struct cluster *c, const struct group *g,
                                        struct arena *a)
{
    for (unsigned i = cluster_event_count(c); i-- > 0;) {
        const struct event *e = cluster_event(c, i);

        if (e->object != OBJECT_RESOURCE || e->to != RESOURCE_FAILED || e->from == e->to ||
            e->node == g->owner)
            continue;
        const struct resource *r = cluster_resource(c, e->id);
        const char *node = cluster_node_name(c, e->node);
        if (r != NULL && r->group == g && node != NULL)
            return arena_printf(a, "it came back, because resource %s failed on %s: %s", r->name,
                                node, e->text != NULL ? e->text : error_text(e->code));
    }
    return "it came back, because it failed on its new node";
}

const char *explain_why_group_not_drained(const struct cluster *c, const struct group *g,
                                          struct arena *a)
{
    const struct node *owner = cluster_node(c, g->owner);

    if (timer_job_delaying_drain(g) != NULL)
        return describe_resource_lock(timer_job_delaying_drain(g), a);
    if (g->set != nullptr && g->drain_failed)
        return "no other copy could start in its place";
    if (owner == NULL || g->spare != CAUSE_NONE ||
        (owner->drain != DRAIN_FAILED && !drain_waits_for_locks(owner)))
        return NULL;
    const struct resource *locked = drain_respects_locks(owner) ? group_stop_locked_by(g) : NULL;

    if (group_why_no_target_fits(g) != NULL)
        return arena_printf(a, "the group keeps running, because no target fits: %s",
                            group_why_no_target_fits(g));
    if (g->drain_failed && group_data_pin(c, g).resource == nullptr)
        return g->why.cause == CAUSE_STAYED_ONLINE
                   ? "the group could not be stopped, and is still running"
                   : describe_failed_move(c, g, a);
    if (locked != NULL)
        return describe_resource_lock(locked, a);
    if (owner->drain != DRAIN_FAILED)
        return NULL;
    if (g->set != NULL)
        return group_dependent_at(g, 0) == nullptr
                   ? "no other copy of the set serves, or could start"
                   : "no other copy of the set could start, or a group that stays needs this one";
    const char *reason = move_blocker_reason(c, g, a);
    return reason != NULL ? reason : "the group could not move during the drain, but can now";
}

const char *explain_move_refusal(const struct cluster *c, const struct reply *reply,
                                 struct arena *a)
{
    const struct reason refusal = reason_of_error(reply->code, reply->detail);

    if (reason_is(&refusal, "no-drain-target"))
        return "all other nodes are paused, down or take no groups";
    if (!reason_is(&refusal, "no-other-node"))
        return NULL;
    const struct group *g = cluster_group_by_name(c, refusal.subject);
    const char *reason = g != NULL ? move_blocker_reason(c, g, a) : NULL;
    return reason != NULL ? reason : "no node is available";
}
