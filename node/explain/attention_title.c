/* What a console shows of a health warning besides its text: a title, the detail below it, and the
 * actions that fix the problem. */
#include <ctype.h>

#include "groupmgr/sets.h"
#include "node/explain/attention_private.h"
#include "node/views/badge.h"
#include "node/views/parts.h"

/* Titles of warnings. '@' becomes a name, or "3 groups". The plural `many` defaults to `one`. */
static const struct {
    const char *one, *many;
} titles[ATTENTION_KIND_COUNT] = {
    [ATTENTION_NO_QUORUM] = {"No majority of the nodes can be reached", NULL},
    [ATTENTION_READ_ONLY] = {"Disks are full", NULL},
    [ATTENTION_COPIES_DIFFER] = {"The replicas of the cluster state differ", NULL},
    [ATTENTION_STATE_FAULT] = {"The cluster state breaks one of Holdfast's rules", NULL},
    [ATTENTION_NO_SNAPSHOT] = {"Snapshots cannot be saved", NULL},
    [ATTENTION_RUNS_TWICE] = {"@ runs twice", "@ run twice"},
    [ATTENTION_RUNS_UNMANAGED] = {"@ runs outside the cluster's control",
                                  "@ run outside the cluster's control"},
    [ATTENTION_FENCING_BLOCKS] = {"@ could not be fenced", NULL},
    [ATTENTION_GROUP_UNFENCED] = {"@ waits for fencing", "@ wait for fencing"},
    [ATTENTION_GROUP_OBSTACLE] = {"@ cannot be stopped", NULL},
    [ATTENTION_GROUP_FAILED] = {"@ has failed", "@ have failed"},
    [ATTENTION_GROUP_OFFLINE] = {"@ should run, and does not", "@ should run, and do not"},
    [ATTENTION_GROUP_UNREACHABLE] = {"Clients cannot reach @", NULL},
    [ATTENTION_GROUP_LATE] = {"@ is still pending", "@ are still pending"},
    [ATTENTION_GROUP_FAILING] = {"@ keeps failing", "@ keep failing"},
    [ATTENTION_GROUP_SLOW] = {"@ is still pending", "@ are still pending"},
    [ATTENTION_GROUP_INCOMPLETE] = {"@ is only partly online", "@ are only partly online"},
    [ATTENTION_COPIES_MISSING] = {"@ runs too few copies", "@ run too few copies"},
    [ATTENTION_COPIES_UNWANTED] = {"@ runs, but would not fail over",
                                   "@ run, but would not fail over"},
    [ATTENTION_COMMITS_WAIT] = {"Commits are blocked in @", NULL},
    [ATTENTION_COPY_BEHIND] = {"@ cannot take over", NULL},
    [ATTENTION_STATE_LOST] = {"@ has lost its state", "@ have lost their state"},
    [ATTENTION_RESOURCE_WARNING] = {"@ runs with a warning", "@ run with warnings"},
    [ATTENTION_GROUP_UNSTARTABLE] = {"@ would fail to restart", NULL},
    [ATTENTION_CHECK_FAILS] = {"The tracked check of @ does not pass",
                               "The tracked checks of @ do not pass"},
    [ATTENTION_STANDBY_UNFIT] = {"@ is not ready for a failover", NULL},
    [ATTENTION_FILES_DIFFER] = {"Files on @ differ from those on other nodes", NULL},
    [ATTENTION_DEFINITION_INVALID] = {"@ would fail to boot", NULL},
    [ATTENTION_DEFINITIONS_DIFFER] = {"The nodes have different definitions of @", NULL},
    [ATTENTION_GUESTS_COLLIDE] = {"@ share a UUID or a MAC address", NULL},
    [ATTENTION_MEMORY_SHORT] = {"The guests of @ would fit nowhere else", NULL},
    [ATTENTION_DEFINITION_UNSYNCED] = {"libvirt on @ disagrees with the cluster about a guest",
                                       NULL},
    [ATTENTION_LOCK_ABANDONED] = {"@ stays stopped after unfinished work",
                                  "@ stay stopped after unfinished work"},
    [ATTENTION_LOCK_OVERDUE] = {"@ has been locked for over an hour",
                                "@ have been locked for over an hour"},
    [ATTENTION_MAINTENANCE_OVERDUE] = {"@ is still down in maintenance",
                                       "@ are still down in maintenance"},
    [ATTENTION_REFUSED_BY] = {"@ does not accept this node", NULL},
    [ATTENTION_NODE_DOWN] = {"@ is down", NULL},
    [ATTENTION_NODE_VACANT] = {"@ must rejoin the cluster", NULL},
    [ATTENTION_NODE_DEVIANT] = {"@ had a diverged replica", NULL},
    [ATTENTION_NODE_REFUSED] = {"@ was refused by the cluster", NULL},
    [ATTENTION_NODE_CLONED] = {"A clone of @ was rejected", NULL},
    [ATTENTION_KEY_UNKNOWN] = {"@ answers with an unknown key", NULL},
    [ATTENTION_NODE_TROUBLE] = {"@ is not operational", NULL},
    [ATTENTION_NODES_APART] = {"@ cannot reach all other nodes", "@ cannot reach all other nodes"},
    [ATTENTION_NETWORK_LOST] = {"@ has lost a network", "@ have lost a network"},
    [ATTENTION_NETWORK_MISSING] = {"@ lacks a cluster network", "@ lack a cluster network"},
    [ATTENTION_NODE_DISK] = {"The disk of @ is full or slow", NULL},
    [ATTENTION_NODE_AIO] = {"@ is near the fs.aio-max-nr limit", NULL},
    [ATTENTION_NODE_QUARANTINED] = {"@ is in quarantine", NULL},
    [ATTENTION_DRAIN_FAILED] = {"@ could not be drained", NULL},
    [ATTENTION_FENCING_FAILED] = {"@ could not be fenced", NULL},
    [ATTENTION_NO_FENCE_DEVICE] = {"@ cannot be fenced", NULL},
    [ATTENTION_FENCE_DEVICE_FAILS] = {"A fence device of @ fails", NULL},
    [ATTENTION_CONNECTIONS_BLOCKED] = {"New connections to @ are blocked", NULL},
    [ATTENTION_NODE_UNFIT] = {"@ is not ready for a failure", NULL},
    [ATTENTION_DISK_DIFFERS] = {"The disk of @ differs between nodes", NULL},
    [ATTENTION_DISK_UNGUARDED] = {"@ could be mounted on two nodes", NULL},
    [ATTENTION_CERTIFICATE] = {"@ needs a new certificate", NULL},
    [ATTENTION_ALERTS_FAIL] = {"Alerts cannot be delivered", NULL},
    [ATTENTION_WITNESS_UNUSED] = {"The witness disk is of no use", NULL},
    [ATTENTION_NODE_OFF] = {"@ is off for maintenance", NULL},
    [ATTENTION_NO_RESERVE] = {"One more voter failure loses quorum", NULL},
    [ATTENTION_NODE_DRAINING] = {"@ is being drained", NULL},
    [ATTENTION_DRAIN_WAITS] = {"The drain of @ waits for a lock", NULL},
    [ATTENTION_NODE_PAUSED] = {"@ is paused", NULL},
    [ATTENTION_NODE_UNSTEADY] = {"@ fails often", NULL},
    [ATTENTION_GROUP_ENDING] = {"@ waits for a lost node", "@ wait for a lost node"},
    [ATTENTION_GROUP_QUEUED] = {"@ has a queued operation", "@ have queued operations"},
    [ATTENTION_FAILOVERS_USED_UP] = {"@ has no failover left", "@ have no failover left"},
    [ATTENTION_NO_STANDBY] = {"@ has no other possible owner", "@ have no other possible owner"},
    [ATTENTION_IMAGE_MISSING] = {"@ lacks an image", NULL},
    [ATTENTION_FAILOVER_WAITS] = {"@ would not fail over automatically", NULL},
    [ATTENTION_DISK_UNTESTED] = {"The disk protection of @ is untested", NULL},
    [ATTENTION_CLUSTER_MAINTENANCE] = {"The cluster is in maintenance", NULL},
    [ATTENTION_MAINTENANCE] = {"@ is in maintenance", "@ are in maintenance"},
    [ATTENTION_EXPOSED] = {"Services on @ could run twice", NULL},
    [ATTENTION_UDP_BLOCKED] = {"UDP does not reach @", NULL},
    [ATTENTION_CLOCK_DIFFERS] = {"The nodes' clocks differ", NULL},
    [ATTENTION_VERSION_DIFFERS] = {"@ runs an older release", "@ run an older release"},
    [ATTENTION_OPEN] = {"The cluster has no authentication", NULL},
    [ATTENTION_LEVEL] = {"The upgrade is not finalized", NULL},
};

static const char *format_warning_title(const struct finder *f, const struct attention_item *item)
{
    const char *text = titles[item->kind].one, *subject = item->names.first[0];
    struct phrase phrase;

    if (item->names.count > 1) {
        subject = arena_printf(f->a, "%u %ss", item->names.count,
                               object_kind_name(attention_kind_info(item->kind)->object));
        if (titles[item->kind].many != NULL)
            text = titles[item->kind].many;
    }
    return arena_printf(f->a, "%s", phrase_fill(text, subject, NULL, &phrase));
}

/* Make a sentence of the warning's detail, or else of its text. A detail is not capitalized, since
 * it may begin with a name. */
static const char *format_warning_detail(const struct finder *f, const struct attention_item *item)
{
    char *text = arena_printf(f->a, "%s.", item->detail != NULL ? item->detail : item->text);

    if (item->detail == NULL && item->kind != ATTENTION_NO_RESERVE)
        text[0] = (char)toupper((unsigned char)text[0]);
    return text;
}

static struct attention_action *add_suggested_action(struct attention_item *item, const char *label,
                                                     const char *method, const char *name)
{
    struct attention_action *action = &item->actions[item->action_count++];

    *action = (struct attention_action){.label = label, .method = method, .name = name};
    return action;
}

static void add_node_actions(const struct finder *f, struct attention_item *item,
                             const struct node *n)
{
    bool is_down = n->state == NODE_DOWN;

    switch (item->kind) {
    case ATTENTION_NODE_DOWN:
    case ATTENTION_NODE_VACANT:
        if (n->fencing.state != FENCING_UNDER_WAY && !node_owns_any_group(f->facts->cluster, n))
            add_suggested_action(item, "Permanently lost", "node.evict", n->name)->destructive =
                true;
        break;
    case ATTENTION_FENCING_BLOCKS:
    case ATTENTION_FENCING_FAILED:
        if (is_down && n->fence_levels.len > 0)
            add_suggested_action(item, "Fence it again", "fence.node", n->name)->destructive = true;
        break;
    case ATTENTION_DRAIN_FAILED:
        if (!is_down) {
            struct attention_action *again =
                add_suggested_action(item, "Drain it again", "node.pause", n->name);

            again->option = "drain";
            again->option_value = true;
        }
        break;
    case ATTENTION_NODE_QUARANTINED:
        if (!is_down)
            add_suggested_action(item, "End the quarantine", "node.resume", n->name);
        break;
    case ATTENTION_NODE_DRAINING:
    case ATTENTION_NODE_PAUSED:
        if (!is_down && !n->leaving)
            add_suggested_action(item, "Resume it", "node.resume", n->name);
        break;
    default:
        break;
    }
}

/* Return whether starting the group could help: its node is up, it is not in maintenance, and no
 * operation or restart is pending. */
static bool starting_group_could_help(const struct finder *f, const struct group *g)
{
    const struct view v = {.cluster = f->facts->cluster};

    return g->operation.kind == OPERATION_NONE && g->resource_count > 0 &&
           !group_is_down_in_maintenance(g) &&
           cluster_node(v.cluster, g->owner)->state != NODE_DOWN && !view_group_recovers(&v, g);
}

static void add_resource_start_action(const struct finder *f, struct attention_item *item,
                                      const struct resource *r)
{
    if (r->state == RESOURCE_OFFLINE)
        add_suggested_action(item, arena_printf(f->a, "Start %s", r->name), "resource.online",
                             r->name);
}

/* Only terminating a resource interrupts its start or stop; cancelling the operation does not. */
static void add_terminate_action(const struct finder *f, struct attention_item *item)
{
    struct attention_action *action =
        add_suggested_action(item, arena_printf(f->a, "Terminate %s", item->resource),
                             "resource.offline", item->resource);

    action->flags = RESOURCE_OFFLINE_FORCE_WITH_TERMINATION;
    action->destructive = true;
}

static void add_end_maintenance_action(const struct finder *f, struct attention_item *item,
                                       const char *resource)
{
    const char *label = item->names.count == 1
                            ? "End the maintenance"
                            : arena_printf(f->a, "End the maintenance of %s", resource);

    add_suggested_action(item, label, "resource.maintenance", resource)->option = "on";
}

static void add_group_actions(const struct finder *f, struct attention_item *item,
                              const struct group *g)
{
    bool alone = item->names.count == 1;
    const char *it = alone ? "it" : g->name;

    if (item->kind == ATTENTION_GROUP_QUEUED)
        add_suggested_action(item, alone ? "Cancel" : arena_printf(f->a, "Cancel for %s", it),
                             "group.cancel", g->name);
    else if (item->kind == ATTENTION_GROUP_LATE && item->resource != NULL)
        add_terminate_action(f, item);
    else if (item->kind == ATTENTION_MAINTENANCE_OVERDUE && !view_failed_resource(g)->with_cluster)
        add_end_maintenance_action(f, item, view_failed_resource(g)->name);
    else if (!starting_group_could_help(f, g))
        return;
    else if (item->kind == ATTENTION_GROUP_FAILED)
        add_suggested_action(item, arena_printf(f->a, "Start %s again", it), "group.online",
                             g->name);
    else if (item->kind == ATTENTION_GROUP_OFFLINE)
        add_suggested_action(item, arena_printf(f->a, "Start %s", it), "group.online", g->name);
    else if (item->kind == ATTENTION_GROUP_INCOMPLETE)
        add_resource_start_action(f, item, find_unhealthy_resource(g));
    else if (item->kind == ATTENTION_STATE_LOST)
        add_suggested_action(item,
                             alone ? "Acknowledge" : arena_printf(f->a, "Acknowledge for %s", it),
                             "resource.online", find_resource_with_lost_state(g)->name);
    else if (item->kind == ATTENTION_FAILOVERS_USED_UP)
        add_suggested_action(item, arena_printf(f->a, "Reset failovers for %s", it), "group.online",
                             g->name);
}

static void add_object_actions(const struct finder *f, struct attention_item *item,
                               const char *name)
{
    const struct cluster *c = f->facts->cluster;
    enum object_kind object = attention_kind_info(item->kind)->object;

    if (item->kind == ATTENTION_COPIES_UNWANTED) {
        add_suggested_action(item, arena_printf(f->a, "Keep %s online", name), "group.online",
                             name);
    } else if (object == OBJECT_GROUP && !group_is_set(cluster_group_by_name(c, name))) {
        add_group_actions(f, item, cluster_group_by_name(c, name));
    } else if (object == OBJECT_NODE && cluster_node_by_name(c, name) != NULL) {
        add_node_actions(f, item, cluster_node_by_name(c, name));
    } else if (item->kind == ATTENTION_MAINTENANCE) {
        add_end_maintenance_action(f, item, name);
    }
}

void attention_add_title_and_actions(const struct finder *f, struct attention_item *item)
{
    if (item->title == NULL)
        item->title = format_warning_title(f, item);
    item->detail = format_warning_detail(f, item);
    /* Offer no actions if the warning omits some objects: they would look like a fix for all. */
    if (!f->facts->quorum || f->facts->read_only != NULL || item->names.count > ATTENTION_NAMES_MAX)
        return;
    for (unsigned i = 0; i < item->names.count; i++)
        add_object_actions(f, item, item->names.first[i]);
}
