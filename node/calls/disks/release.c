/* Clears a disk's SCSI reservation, for disk.release and after resource.delete. Reads the keys,
 * locks the resources that may rely on them, and clears the reservation if its holder is unchanged.
 *
 * A delayed release cannot clear a later owner's reservation: each start after a lock or a deletion
 * uses a new key, which makes disk_release() fail. */
#include <inttypes.h>

#include "base/error.h"
#include "base/format/shell_quote.h"
#include "node/calls/disks/job.h"
#include "node/calls/server/server.h"
#include "node/quorum/membership/disk_witness.h"
#include "node/services/disk_settings.h"
#include "node/status/views/disk_verdict.h"
#include "resources/os/reservations/reservation.h"

static const struct value *get_reservation_keys(const struct disk_job *j)
{
    return value_get(j->sites[0].found, "keys");
}

static bool disk_has_key_with_group_tag(const struct disk_job *j, uint16_t tag)
{
    VALUE_EACH (key, get_reservation_keys(j))
        if (disk_key_tag(key->uint) == tag)
            return true;
    return false;
}

/* Return whether a reservation key on the disk may belong to `r`, whatever its Device says. */
static bool resource_may_own_disk_key(const struct disk_job *j, const struct resource *r)
{
    bool may_be_taking = resource_uses_disk(r) && r->disk.guard == DISK_GUARD_UNKNOWN &&
                         r->disk.fencing != DISK_FENCING_NONE;

    return (r->disk.reserved != NULL || r->disk.lost_count > 0 || may_be_taking) &&
           disk_has_key_with_group_tag(j, r->disk.tag);
}

/* Refuse to clear the reservation if `r` may be using the disk. All disks of a group share one
 * reservation key, so only the group's owner node can tell which disk `r` uses. */
static void check_resource_allows_release(struct disk_job *j, struct disk_user *u,
                                          const struct resource *r)
{
    if (u->place != DISK_PLACE_HERE && !resource_may_own_disk_key(j, r))
        return;
    if (u->place != DISK_PLACE_ELSEWHERE || r->disk.lost_count > 0 || !resource_uses_disk(r))
        disk_job_require_idle(j, u);
    else if (r->group->owner != j->site->node)
        disk_job_fail(j, ERROR_BUSY,
                      "resource %s is online with a reservation key that is on this disk. Take it "
                      "offline, or release the disk on %s",
                      r->name, cluster_node_name(disk_job_get_cluster_state(j), r->group->owner));
}

static bool key_tag_is_from_this_cluster(const struct disk_job *j, uint16_t tag)
{
    const struct cluster *c = disk_job_get_cluster_state(j);
    bool is_own = tag == j->tag;

    for (const struct group *g = NULL;
         j->deletion.done == NULL && (g = cluster_next_group(c, g)) != NULL;) {
        is_own |= g->disk_tag == tag;
        for (unsigned i = 0; g->disk_tag != 0 && i < g->resource_count; i++)
            is_own |= g->resources[i]->disk.tag == tag;
    }
    return is_own && tag != 0;
}

static void refuse_foreign_or_witness_keys(struct disk_job *j)
{
    struct witness_setting witness;

    if (witness_setting_read_from_state(disk_job_get_cluster_state(j), &witness) &&
        strcmp(witness.disk, value_text(j->answer, "id")) == 0)
        disk_job_fail(j, ERROR_BUSY,
                      "%s is this cluster's witness disk. Run `holdfast cluster witness --remove` "
                      "first",
                      j->device);
    VALUE_EACH (item, get_reservation_keys(j)) {
        uint64_t key = item->uint;

        if (!key_tag_is_from_this_cluster(j, disk_key_tag(key)) &&
            !value_is_true(j->call->request.params, "force"))
            disk_job_fail(j, ERROR_BUSY,
                          "%s has the key 0x%016" PRIx64 " of %s. If no machine uses the disk any "
                          "more, release it with --node %s --force",
                          j->device, key,
                          disk_key_tag(key) == DISK_TAG_WITNESS
                              ? "a cluster's witness"
                              : "another cluster or program, or of a deleted group",
                          shell_word(j->site->name).text);
    }
}

static void record_disk_release(struct disk_job *j)
{
    for (struct disk_user *u = j->users; j->code == 0 && u < j->users + j->user_count; u++) {
        const struct resource *r = cluster_resource(disk_job_get_cluster_state(j), u->id);

        /* The disk of a "Physical Disk" dependent may be unknown because its LV is inactive. */
        if (u->place == DISK_PLACE_HERE ||
            (u->place == DISK_PLACE_UNKNOWN && r != NULL && resource_depends_on_disk(r)))
            u->flags = DISK_LOCK_RELEASED;
    }
    disk_job_finish(j);
}

static void on_disk_released(struct disk_job *j)
{
    disk_job_check_step_result(j);
    record_disk_release(j);
}

/* Release even a disk that showed no keys: a resource may have run since the inspection. */
static void run_release_step(struct disk_job *j)
{
    disk_job_step(j, j->sites, DISK_STEP_RELEASE, on_disk_released);
}

static void check_and_lock_disk_resources(struct disk_job *j)
{
    bool takes_reservations = j->result != DISK_STEP_UNSUPPORTED, is_relied_on = false;

    for (struct disk_user *u = j->users; u < j->users + j->user_count; u++) {
        const struct resource *r = cluster_resource(disk_job_get_cluster_state(j), u->id);

        if (r == NULL)
            continue;
        check_resource_allows_release(j, u, r);
        is_relied_on |= u->place == DISK_PLACE_HERE && r->disk.reserved != NULL;
    }
    if (is_relied_on && j->deletion.done != NULL) { /* Another resource still needs the disk. */
        j->code = 0;
        disk_job_finish(j);
        return;
    }
    refuse_foreign_or_witness_keys(j);
    /* Ignore a failed inspection if a resource uses a disk that supports no reservations: after a
     * move to such storage, the resource must be able to change its disk protection. */
    if (takes_reservations || !is_relied_on)
        disk_job_check_step_result(j);
    j->holder = value_number(j->answer, "holder");
    if (j->code != 0)
        disk_job_finish(j);
    else
        disk_job_lock(j, takes_reservations ? run_release_step : record_disk_release);
}

static void on_disk_inspected(struct disk_job *j)
{
    /* This node's path to the disk supports no reservations. Try another node, whose path may. */
    if (j->result == DISK_STEP_UNSUPPORTED && j->site_count > 1) {
        j->sites[0] = j->sites[--j->site_count];
        disk_job_step(j, j->sites, DISK_STEP_INSPECT, on_disk_inspected);
        return;
    }
    /* Reread the cluster state: a resource may have started before the disk's keys were read. */
    disk_job_refresh_state(j, check_and_lock_disk_resources);
}

static void run_inspect_step(struct disk_job *j)
{
    if (j->site_count == 0)
        disk_job_fail(j, ERROR_HOST_NODE_NOT_AVAILABLE,
                      "no possible owner is up. Start one of the resource's possible owners");
    if (j->code == 0)
        disk_job_step(j, j->sites, DISK_STEP_INSPECT, on_disk_inspected);
    else
        disk_job_finish(j);
}

static void add_live_possible_owners(struct disk_job *j, const struct resource *r)
{
    struct disk_hosts hosts;

    disk_find_possible_owners(disk_job_get_cluster_state(j), NULL, r->group, &hosts);
    for (unsigned i = 0; i < hosts.count; i++)
        if (hosts.nodes[i]->state != NODE_DOWN)
            disk_job_add_node(j, hosts.nodes[i]);
}

/* --------------------------------------------------------------- disk.release */

static void write_release_result(struct disk_job *j, struct sink *s)
{
    sink_map(s, 5);
    sink_kv_str(s, "node", j->site->name);
    sink_kv_str(s, "device", value_text(j->site->found, "path"));
    sink_kv_str(s, "wwid", value_text(j->site->found, "id"));
    sink_kv_bool(s, "supported", j->result != DISK_STEP_UNSUPPORTED);
    sink_kv_array_begin(s, "keys");
    VALUE_EACH (key, get_reservation_keys(j))
        sink_str(s, arena_printf(j->arena, "0x%016" PRIx64, key->uint));
    sink_end(s);
}

static void reply_to_caller(struct disk_job *j)
{
    disk_job_reply(j, write_release_result);
}

static void start_disk_release(struct disk_job *j)
{
    const struct request *call = &j->call->request;
    const struct cluster *c = disk_job_get_cluster_state(j);
    const char *name = value_text(call->params, "name");
    const char *device = value_text(call->params, "device");
    const char *node = value_text(call->params, "node");
    const struct resource *r = cluster_resource_by_name(c, name);
    const struct node *n =
        node[0] != '\0' ? cluster_node_by_name(c, node) : cluster_node(c, call->api->config.self);

    if ((name[0] == '\0') == (device[0] == '\0'))
        disk_job_fail(j, ERROR_INVALID_PARAMETER, "give either `name` or `device`");
    else if (device[0] != '\0')
        j->device = device;
    else if (r != NULL)
        disk_job_set_resource(j, r);
    else
        disk_job_fail(j, ERROR_RESOURCE_NOT_FOUND, "%s", name);

    if (r != NULL && node[0] == '\0')
        add_live_possible_owners(j, r);
    else if (n == NULL)
        disk_job_fail(j, ERROR_CLUSTER_NODE_NOT_FOUND, "%s", node);
    else if (n->state == NODE_DOWN)
        disk_job_fail(j, ERROR_HOST_NODE_NOT_AVAILABLE, "%s is down. Name another node", n->name);
    else
        disk_job_add_node(j, n);
    run_inspect_step(j);
}

void disk_release_serve(const struct request *r)
{
    disk_job_refresh_state(disk_job_new(r, reply_to_caller), start_disk_release);
}

/* ------------------------------------------------------------ resource.delete */

static void report_release_after_deletion(struct disk_job *j)
{
    const char *warning = NULL;

    if (j->code != 0 && !j->deletion.has_disk_below)
        warning = arena_printf(
            j->arena, "the disk may still be reserved: %s. Then run `holdfast disk release %s`",
            j->error, shell_path(j->device).text);
    j->deletion.done(warning, j->deletion.data);
}

struct disk_job *disk_release_job_for_deletion(const struct request *r, const struct command *cmd)
{
    const struct resource *deleted =
        cmd->kind == COMMAND_RESOURCE_DELETE && cmd->name != NULL
            ? cluster_resource_by_name(replica_cluster(r->api->config.replica), cmd->name)
            : NULL;

    if (deleted == NULL || deleted->disk.reserved == NULL)
        return NULL;
    struct disk_job *j = disk_job_new(r, report_release_after_deletion);
    j->device = arena_printf(j->arena, "%s", deleted->disk.reserved);
    j->tag = resource_reservation_tag(deleted);
    j->deletion.has_disk_below = resource_depends_on_disk(deleted);
    add_live_possible_owners(j, deleted);
    /* Keep the reservation after a forced deletion: a lost node may still use the disk. */
    if (cmd->risk_running_twice)
        disk_job_fail(j, ERROR_BUSY,
                      "a lost node may still use it, so a resource could run twice and destroy "
                      "data. Make sure that no node uses the disk");
    return j;
}

void disk_release_after_deletion(struct disk_job *j, disk_deletion_done done, void *data)
{
    j->deletion.done = done;
    j->deletion.data = data;
    disk_job_refresh_state(j, run_inspect_step);
}
