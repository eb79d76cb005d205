/* disk.test: tests SCSI reservations. The possible owners take the disk one after the other, and
 * the first owner again at the end. Each must see its predecessor's key and be able to write, and
 * the former owners must then be refused. Trying all pairs finds any two nodes that share an
 * initiator.
 *
 * Each key is the token of a disk lock, and the cluster state says "reserved" before the first
 * takeover. So the resource can start wherever the test stops. A free disk is released again. */
#include <inttypes.h>

#include "base/error.h"
#include "base/format/shell_quote.h"
#include "node/calls/disks/job.h"
#include "node/status/views/disk_verdict.h"
#include "resources/os/reservations/reservation.h"

static void write_disk_test_result(struct disk_job *j, struct sink *s)
{
    sink_map(s, 4);
    sink_kv_str(s, "wwid", value_text(j->sites[0].found, "id"));
    sink_kv_bool(s, "persists", !j->test.forgets);
    sink_kv_bool(s, "aborts", !j->test.cannot_abort);
    sink_kv_array(s, "nodes", j->site_count);
    for (unsigned i = 0; i < j->site_count; i++) {
        sink_map(s, 2);
        sink_kv_str(s, "node", j->sites[i].name);
        sink_kv_str(s, "device", value_text(j->sites[i].found, "path"));
    }
}

static void reply_to_caller(struct disk_job *j)
{
    disk_job_reply(j, write_disk_test_result);
}

/* Record whether the disk test passed or failed. An interrupted test keeps the previous result. */
static void store_disk_test_result(struct disk_job *j)
{
    if (j->code == 0)
        j->named->flags |= DISK_LOCK_PASSED;
    else if (j->code == ERROR_NOT_SUPPORTED)
        j->named->flags |= DISK_LOCK_FAILED;
    disk_job_finish(j);
}

static void on_test_disk_released(struct disk_job *j)
{
    disk_job_check_step_result(j);
    if (j->result == DISK_STEP_DONE)
        j->named->flags |= DISK_LOCK_RELEASED;
    store_disk_test_result(j);
}

static void run_release_step(struct disk_job *j)
{
    disk_job_step(j, j->test.owner, DISK_STEP_RELEASE, on_test_disk_released);
}

static void finish_test(struct disk_job *j)
{
    if (j->result == DISK_STEP_UNSAFE)
        j->error = arena_printf(j->arena,
                                "%s. Until a test passes, the group fails over only once a lost "
                                "owner is known to be off",
                                j->error);
    if (j->test.was_free)
        disk_job_lock(j, run_release_step);
    else
        store_disk_test_result(j);
}

static void run_next_disk_test_step(struct disk_job *j);

static void on_reservation_taken(struct disk_job *j)
{
    /* Track the reservation's holder even after an error: the node may have taken it first. */
    if (value_number(j->answer, "holder") == j->key) {
        j->holder = j->key;
        j->test.owner = j->site;
    }
    j->test.forgets |= !value_is_true(j->answer, "persists");
    j->test.cannot_abort |= value_is_true(j->answer, "cannot_abort");
    j->test.former = j->test.turn == j->site_count ? j->site_count - 1 : 0;
    run_next_disk_test_step(j);
}

static void take_reservation_on_next_node(struct disk_job *j)
{
    j->key = disk_key(j->tag, j->named->lock);
    disk_job_step(j, &j->sites[j->test.turn % j->site_count], DISK_STEP_TAKE, on_reservation_taken);
}

static void check_former_owner_locked_out(struct disk_job *j)
{
    disk_job_step(j, &j->sites[j->test.former++], DISK_STEP_LOCKED_OUT, run_next_disk_test_step);
}

static void run_next_disk_test_step(struct disk_job *j)
{
    disk_job_check_step_result(j);
    if (j->code == 0 && j->test.former < j->test.turn)
        disk_job_lock(j, check_former_owner_locked_out);
    else if (j->code == 0 && j->test.turn++ < j->site_count)
        disk_job_lock(j, take_reservation_on_next_node);
    else
        finish_test(j);
}

static void check_inspected_disk(struct disk_job *j)
{
    const char *first = value_text(j->sites[0].found, "id"), *id = value_text(j->answer, "id");

    for (unsigned i = 0; i < j->user_count; i++)
        if (j->users[i].place == DISK_PLACE_HERE)
            disk_job_require_idle(j, &j->users[i]);
    disk_job_check_step_result(j);
    if (strcmp(first, id) != 0)
        disk_job_fail(j, ERROR_NOT_SUPPORTED,
                      "%s is the disk \"%s\" on %s, but \"%s\" on %s. Set Device to a path in "
                      "/dev/disk/by-id",
                      j->device, first, j->sites[0].name, id, j->site->name);
    VALUE_EACH (key, value_get(j->answer, "keys"))
        if (disk_key_tag(key->uint) != j->tag)
            disk_job_fail(j, ERROR_BUSY,
                          "%s has the key 0x%016" PRIx64 " of another group, cluster or program. "
                          "If nothing else uses the disk any more, run "
                          "`holdfast disk release %s --node %s --force`",
                          j->device, key->uint, shell_path(j->device).text,
                          shell_word(j->site->name).text);
}

static void inspect_on_next_node(struct disk_job *j);

static void on_test_disk_inspected(struct disk_job *j)
{
    const struct resource *r = cluster_resource(disk_job_get_cluster_state(j), j->named->id);

    check_inspected_disk(j);
    if (r == NULL || strcmp(resource_text_property(r, "Device"), j->device) != 0)
        disk_job_fail(j, ERROR_BUSY, "the resource was changed during the disk test. Try again");
    if (r == NULL || j->code != 0) {
        store_disk_test_result(j);
    } else if (j->site + 1 < j->sites + j->site_count) {
        disk_job_lock(j, inspect_on_next_node);
    } else {
        j->holder = value_number(j->sites[0].found, "holder");
        j->test.was_free = j->holder == 0 && r->disk.reserved == NULL;
        j->test.owner = j->sites;
        j->named->flags = DISK_LOCK_RESERVED;
        disk_job_lock(j, take_reservation_on_next_node);
    }
}

static void inspect_on_next_node(struct disk_job *j)
{
    disk_job_step(j, j->site != NULL ? j->site + 1 : j->sites, DISK_STEP_INSPECT_FOR_TAKE,
                  on_test_disk_inspected);
}

static void choose_test_nodes(struct disk_job *j, const struct resource *r)
{
    struct disk_hosts hosts;

    disk_find_possible_owners(disk_job_get_cluster_state(j), NULL, r->group, &hosts);
    for (unsigned i = 0; i < hosts.count; i++) {
        if (!resource_possible_on(r, hosts.nodes[i]->id))
            continue;
        disk_job_add_node(j, hosts.nodes[i]);
        if (hosts.nodes[i]->state == NODE_DOWN)
            disk_job_fail(j, ERROR_HOST_NODE_NOT_AVAILABLE,
                          "%s is down, and the test needs every possible owner. Start that node",
                          hosts.nodes[i]->name);
    }
    if (j->site_count < 2)
        disk_job_fail(j, ERROR_HOST_NODE_NOT_AVAILABLE,
                      "the test needs two possible owners of %s. Add a node or an owner", r->name);
}

static void start_test(struct disk_job *j)
{
    const char *name = value_text(j->call->request.params, "name");
    const struct resource *r = cluster_resource_by_name(disk_job_get_cluster_state(j), name);

    if (r == NULL) {
        disk_job_fail(j, ERROR_RESOURCE_NOT_FOUND, "%s", name);
    } else {
        disk_job_set_resource(j, r);
        choose_test_nodes(j, r);
        j->device = arena_printf(j->arena, "%s", resource_text_property(r, "Device"));
    }
    if (j->code == 0)
        disk_job_lock(j, inspect_on_next_node);
    else
        disk_job_finish(j);
}

void disk_test_serve(const struct request *r)
{
    disk_job_refresh_state(disk_job_new(r, reply_to_caller), start_test);
}
