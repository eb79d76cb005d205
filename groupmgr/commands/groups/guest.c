/* The commands for guests whose definition the cluster holds:
 * groupmgr/state/resources/held_guest.h. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "groupmgr/commands/groups/persistent.h"
#include "groupmgr/commands/groups/resource.h"
#include "groupmgr/commands/handlers.h"
#include "groupmgr/rules/calls/locking.h"
#include "groupmgr/rules/dependency_order.h"
#include "groupmgr/rules/providers.h"
#include "groupmgr/state/digest.h"
#include "groupmgr/state/kept_offline.h"
#include "groupmgr/state/management.h"
#include "groupmgr/state/placement/refused_nodes.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/refuse.h"
#include "groupmgr/state/resources/double_run.h"
#include "groupmgr/state/resources/guest_store.h"
#include "groupmgr/state/resources/locks.h"
#include "groupmgr/state/resources/state_path_list.h"
#include "groupmgr/state/settings/changed.h"
#include "groupmgr/state/settings/property.h"
#include "groupmgr/state/snapshot/state_paths.h"
#include "groupmgr/state/transition.h"

static uint32_t find_guest(struct cluster *c, const struct command *cmd, struct reply *reply,
                           struct resource_record **ret)
{
    struct resource_record *r = find_resource(c, cmd->guest.resource);

    *ret = r;
    if (r == NULL)
        return refuse_unknown(reply, ERROR_RESOURCE_NOT_FOUND, cmd->name);
    if (strcmp(r->resource.type, GUEST_TYPE) != 0)
        return refuse(reply, ERROR_INVALID_PARAMETER, "%s is not a virtual machine",
                      r->resource.name);
    if (r->held == NULL && cmd->kind != COMMAND_GUEST_DEFINE)
        return refuse(reply, ERROR_NOT_FOUND, "the cluster does not hold the definition of %s",
                      r->resource.name);
    return 0;
}

/* ----------------------------------------------------------- new versions */

static bool repeats_newest_version(const struct resource_record *r, const struct command *cmd)
{
    return r->held != NULL && cmd->guest.xml != NULL &&
           strcmp(held_guest_newest(r->held)->xml, cmd->guest.xml) == 0;
}

static uint32_t check_base(const struct resource_record *r, const struct command *cmd,
                           struct reply *reply)
{
    uint64_t newest = resource_definition_version(&r->resource);

    if (cmd->guest.base == newest)
        return 0;
    return refuse(reply, ERROR_REVISION_MISMATCH,
                  "the definition of %.120s has changed: its newest version is %" PRIu64
                  ", not %" PRIu64,
                  r->resource.name, newest, cmd->guest.base);
}

static const char *find_shared_mac(const struct held_guest *h, const struct name_list *macs)
{
    for (unsigned i = 0; i < h->mac_count; i++)
        for (unsigned k = 0; k < macs->count; k++)
            if (strcmp(h->macs[i], macs->items[k]) == 0)
                return h->macs[i];
    return NULL;
}

static uint32_t check_unique(const struct cluster *c, const struct resource *own,
                             const struct guest_facts *facts, struct reply *reply)
{
    for (const struct resource *r = NULL; (r = cluster_next_held_guest(c, r)) != NULL;) {
        const struct held_guest *other = resource_held_guest(r);
        const char *mac = find_shared_mac(other, &facts->macs);

        if (r == own)
            continue;
        if (strcmp(other->domain, facts->domain) == 0)
            return refuse(reply, ERROR_ALREADY_EXISTS,
                          "the domain of %s has the same name: choose another <name>", r->name);
        if (strcmp(other->uuid, facts->uuid) == 0)
            return refuse(reply, ERROR_ALREADY_EXISTS,
                          "%s has the same UUID: leave out <uuid> to get a new one", r->name);
        if (mac != NULL)
            return refuse(reply, ERROR_ALREADY_EXISTS,
                          "%s has the MAC address %s, too: leave out <mac> to get a new one",
                          r->name, mac);
    }
    return 0;
}

/* Return whether the guest may run, even if its resource is not shown as running. */
static bool guest_may_run(const struct resource_record *r)
{
    return resource_runs(r) || r->may_run_manually || group_awaits_adoption(r->resource.group);
}

/* The driver finds a running guest by its name, and saved states and snapshots belong to a UUID. */
static uint32_t check_identity(const struct resource_record *r, const struct guest_facts *facts,
                               struct reply *reply)
{
    if (strcmp(r->held->uuid, facts->uuid) != 0)
        return refuse(reply, ERROR_INVALID_PARAMETER,
                      "the UUID of a guest cannot change: keep %s, or leave out <uuid>",
                      r->held->uuid);
    if (strcmp(r->held->domain, facts->domain) != 0 && guest_may_run(r))
        return refuse(reply, ERROR_RESOURCE_ONLINE,
                      "the domain cannot be renamed while it may run: shut %s down first",
                      r->resource.name);
    if (strcmp(r->held->domain, facts->domain) != 0 && resource_is_saved(&r->resource))
        return refuse(reply, ERROR_INVALID_STATE,
                      "%.100s has a saved state, which a rename would lose: keep the name until "
                      "you have resumed the guest and shut it down",
                      r->resource.name);
    return 0;
}

static uint32_t check_version(const struct cluster *c, const struct resource_record *r,
                              const struct command *cmd, struct reply *reply)
{
    const char *xml = cmd->guest.xml;

    if (r->held != NULL && r->held->is_released)
        return refuse(reply, ERROR_INVALID_STATE, "%s has been handed back to libvirt",
                      r->resource.name);
    if (xml == NULL || xml[0] == '\0' || strlen(xml) > GUEST_XML_BYTES_MAX)
        return refuse(reply, ERROR_INVALID_PARAMETER, "a definition must have 1 to %u bytes",
                      (unsigned)GUEST_XML_BYTES_MAX);
    uint32_t code = check_base(r, cmd, reply);

    if (code == 0)
        code = guest_facts_check(&cmd->guest.facts, reply);
    if (code == 0 && r->held != NULL)
        code = check_identity(r, &cmd->guest.facts, reply);
    return code != 0 ? code : check_unique(c, &r->resource, &cmd->guest.facts, reply);
}

static struct property domain_property(const char *domain)
{
    return (struct property){.name = (char *)"Domain",
                             .type = PROPERTY_SZ,
                             .text = (char *)domain,
                             .text_len = strlen(domain)};
}

static bool runs_with_former_domain(const struct resource *r)
{
    for (unsigned i = 0; i < r->in_force_count; i++)
        if (name_equal(r->in_force[i].name, "Domain"))
            return true;
    return false;
}

/* A running guest keeps running when it is handed over, so the first version must come from it. */
static uint32_t check_first_version(const struct cluster *c, const struct resource_record *r,
                                    const struct command *cmd, struct reply *reply)
{
    const struct property domain = domain_property(cmd->guest.facts.domain);
    const struct resource *res = &r->resource;
    uint32_t node = cmd->guest.node;

    if (node == 0 && guest_may_run(r))
        return refuse(reply, ERROR_RESOURCE_ONLINE,
                      "%s may be running: hand it over with `holdfast guest adopt` first",
                      res->name);
    if (node != 0 && find_node(c, node) == NULL)
        return refuse(reply, ERROR_CLUSTER_NODE_NOT_FOUND, "node %u", node);
    if (resource_is_pending(r) || (resource_runs(r) && res->group->owner != node))
        return refuse(reply, ERROR_INVALID_STATE,
                      "%s is starting, stopping or moving: try again afterwards", res->name);
    if (runs_with_former_domain(res))
        return refuse(reply, ERROR_INVALID_STATE,
                      "%s runs with a former value of Domain: set that again, or restart it",
                      res->name);
    return resource_properties_check(c, r, &(struct property_list){&domain, 1}, reply);
}

static uint32_t check_define(const struct cluster *c, const struct resource_record *r,
                             const struct command *cmd, struct reply *reply)
{
    if (repeats_newest_version(r, cmd))
        return 0;
    uint32_t code = check_version(c, r, cmd, reply);

    return code != 0 || r->held != NULL ? code : check_first_version(c, r, cmd, reply);
}

/* Domain gets its new value at once, without a restart: it still means the same guest. */
static void add_version(struct cluster *c, struct resource_record *r, const struct command *cmd,
                        const char *by)
{
    const struct property domain = domain_property(cmd->guest.facts.domain);
    char text[64];

    guest_add_version(c, r, cmd->guest.xml, &cmd->guest.facts, by);
    resource_properties_set(c, r, &(struct property_list){&domain, 1});
    refusals_clear(c, r); /* The new version may start where the former one could not. */
    resource_settings_changed(c, r);
    snprintf(text, sizeof text, "the definition (version %" PRIu64 "%s)",
             resource_definition_version(&r->resource),
             cmd->kind == COMMAND_GUEST_HAND_IN ? ", edited in libvirt" : "");
    resource_note_text(c, r, CAUSE_CONFIGURED, text);
}

static uint32_t answer_with_version(const struct resource_record *r, struct reply *reply)
{
    snprintf(reply->detail, sizeof reply->detail, GUEST_VERSION_DETAIL "%" PRIu64,
             resource_definition_version(&r->resource));
    return 0;
}

uint32_t apply_guest_define(struct cluster *c, const struct command *cmd, struct reply *reply)
{
    struct resource_record *r;
    uint32_t code = find_guest(c, cmd, reply, &r);

    if (code == 0)
        code = check_define(c, r, cmd, reply);
    if (code != 0)
        return code;
    bool is_first = r->held == NULL;

    if (!repeats_newest_version(r, cmd))
        add_version(c, r, cmd, c->by != NULL ? c->by->name : "cluster");
    if (is_first)
        guest_set_defined_on(c, r, cmd->guest.node);
    return answer_with_version(r, reply);
}

uint32_t apply_guest_hand_in(struct cluster *c, const struct command *cmd, struct reply *reply)
{
    struct resource_record *r;
    uint32_t code = find_guest(c, cmd, reply, &r);
    char by[NAME_BYTES_MAX + 16];

    if (code != 0)
        return code;
    if (cmd->guest.node == 0 || r->held->defined_on != cmd->guest.node)
        return refuse(reply, ERROR_NOT_OWNER,
                      "the definition of %s in this node's libvirt no longer counts",
                      r->resource.name);
    if (repeats_newest_version(r, cmd))
        return answer_with_version(r, reply);
    code = check_version(c, r, cmd, reply);
    if (code != 0)
        return code;
    snprintf(by, sizeof by, "libvirt on %s", find_node(c, cmd->guest.node)->node.name);
    add_version(c, r, cmd, by);
    return answer_with_version(r, reply);
}

/* ----------------------------------------------------------------- claims */

/* A late copy of the command must not undo a claim that its node has made since. */
static void give_up_claim(struct cluster *c, struct resource_record *r, const struct command *cmd)
{
    if (r->held->defined_on == cmd->guest.node && r->held->claimed_index <= cmd->guest.base)
        guest_set_defined_on(c, r, 0);
}

uint32_t apply_guest_claim(struct cluster *c, const struct command *cmd, struct reply *reply)
{
    struct resource_record *r;
    uint32_t code = find_guest(c, cmd, reply, &r);

    if (code != 0)
        return code;
    const struct node_record *owner = group_record(r->resource.group)->owner;
    const struct node_record *former = find_node(c, r->held->defined_on);

    if (cmd->guest.files != GUEST_FILES_UNKNOWN) {
        if (resource_runs(r) || cmd->guest.files <= r->files ||
            cmd->guest.files > GUEST_FILES_SAVED)
            return 0;
        r->files = cmd->guest.files;
        state_paths_add(r); /* StatePath may be changed before the first start. */
        digest_touch(c, &r->tracked);
        return 0;
    }
    if (cmd->guest.gives_up) {
        give_up_claim(c, r, cmd);
        return 0;
    }
    if (owner->node.id != cmd->guest.node)
        return refuse(reply, ERROR_NOT_OWNER, "%.120s belongs to %.120s", r->resource.name,
                      owner->node.name);
    if (cmd->guest.storage != nullptr) {
        guest_set_storage(c, r, cmd->guest.storage);
        return 0;
    }
    if (former != NULL && former != owner && former->node.state != NODE_DOWN && !cmd->guest.force)
        return refuse(reply, ERROR_BUSY, "%.100s has yet to hand in its edits of %.100s",
                      former->node.name, r->resource.name);
    guest_set_defined_on(c, r, owner->node.id);
    return 0;
}

/* ---------------------------------------------------------------- release */

static const struct command stay_offline = {.kind = COMMAND_RESOURCE_SET,
                                            .settings.persistent = PERSISTENT_OFFLINE};

/* The resource of a running guest goes offline first, which would also stop its dependents. */
static uint32_t check_release(const struct resource_record *r, const struct command *cmd,
                              struct reply *reply)
{
    const struct group_record *g = group_record(r->resource.group);
    const struct group *dependent = resource_runs(r) ? group_running_dependent(g) : NULL;
    uint32_t code = check_base(r, cmd, reply);

    if (code != 0)
        return code;
    if (g->owner->node.id != cmd->guest.node)
        return refuse(reply, ERROR_INVALID_STATE, "%.100s has moved to %.100s: try again",
                      r->resource.name, g->owner->node.name);
    if (r->resource.state != RESOURCE_ONLINE)
        return resource_delete_check(r, cmd, reply);
    if (dependent != NULL)
        return refuse(reply, ERROR_DEPENDENT_RESOURCE_EXISTS,
                      "the group %.100s depends on %.100s: remove that dependency first",
                      dependent->name, g->group.name);
    code = refuse_if_resource_has_dependent(r, reply);
    if (code == 0 && resource_is_locked(&r->resource))
        code = refuse_if_locked(&r->resource, reply);
    return code != 0 ? code : check_desired_state_change(g, &stay_offline, reply);
}

/* The stop is no operation of the group, so nobody can cancel it. If its node is lost meanwhile,
 * the guest may run on unmanaged: the resource then stays Offline until an administrator starts it.
 */
static void begin_release(struct cluster *c, struct resource_record *r)
{
    store_resource_desired_state(c, r, &stay_offline);
    resource_settings_changed(c, r);
    plan_clear(c, r);
    plan_set(c, r, MOTIVE_OFFLINE, PLAN_STOP, CAUSE_REQUESTED_OFFLINE);
    r->resource.stop_call = r->resource.stop_digest = 0;
    resource_enter(c, r, RESOURCE_OFFLINE_PENDING, CAUSE_REQUESTED_OFFLINE);
    guest_set_released(c, r, true);
}

uint32_t apply_guest_release(struct cluster *c, const struct command *cmd, struct reply *reply)
{
    struct resource_record *r;
    uint32_t code = find_guest(c, cmd, reply, &r);

    if (code == 0)
        code = check_release(r, cmd, reply);
    if (code != 0)
        return code;
    snprintf(reply->detail, sizeof reply->detail, "%s", find_node(c, cmd->guest.node)->node.name);
    if (r->resource.state != RESOURCE_ONLINE) {
        resource_delete(c, r);
        return 0;
    }
    begin_release(c, r);
    return ERROR_IO_PENDING;
}

uint32_t guest_command_check(struct cluster *c, const struct command *cmd, struct reply *reply)
{
    struct resource_record *r;
    uint32_t code = find_guest(c, cmd, reply, &r);

    if (code == 0)
        code = double_run_check(c, cmd, reply);
    if (code != 0)
        return code;
    return cmd->kind == COMMAND_GUEST_RELEASE ? check_release(r, cmd, reply)
                                              : check_define(c, r, cmd, reply);
}
