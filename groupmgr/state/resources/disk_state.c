#include "groupmgr/state/resources/disk_state.h"

#include <stdlib.h>
#include <string.h>

#include "groupmgr/state/digest.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/refuse.h"
#include "groupmgr/state/resources/resource_claim.h"
#include "groupmgr/state/transition.h"

/* --------------------------------------------------------------- settings */

/* Hash in the time, so that clusters built by the same script get different reservation tags. The
 * tag is stored, so renaming the cluster does not change it. */
void disk_assign_group_tag(struct cluster *c, const struct resource_record *r)
{
    enum { TAGS = 0xFFFE };
    struct group_record *g = group_record(r->resource.group);
    uint64_t hash = c->now_ms;

    if (g->group.disk_tag != 0 || !resource_has_disk(&r->resource))
        return;
    for (const char *at = c->name; *at != '\0'; at++)
        hash = (hash ^ (uint8_t)*at) * UINT64_C(0x100000001b3);
    g->group.disk_tag = (uint16_t)(1 + (hash + g->group.id) % TAGS);
    digest_touch(c, &g->tracked);
}

static bool device_matches_claim(const struct resource *r, const char *device,
                                 const struct claim *claim)
{
    if (device == NULL)
        return false;
    const struct claim named = claim_from_text(r->type, device);
    return claim_compare(&named, claim) == 0;
}

bool disk_matches_device(const struct resource *r, const char *device)
{
    const struct claim next = claim_for_next_start(resource_record(r));

    return device_matches_claim(r, device, &next);
}

static bool properties_change_device(const struct resource *r, const struct property_list *list)
{
    struct claim given;

    return claim_from_properties(r->type, list, &given) && !disk_matches_device(r, given.name);
}

void disk_on_settings_change(struct resource_record *r, const struct property_list *list)
{
    struct disk_state *d = &r->resource.disk;

    /* With other settings, a service may need more than the lease, as if it had never run. */
    if (!resource_has_disk(&r->resource) && d->guard == DISK_GUARD_UNNEEDED && list->count > 0) {
        disk_state_release(d);
        *d = (struct disk_state){};
    }
    if (!properties_change_device(&r->resource, list))
        return;
    d->tested_ms = d->locked_ms = 0;
    if (!resource_uses_disk(&r->resource))
        d->flags &= ~(uint32_t)DISK_TEST_FAILED;
}

void disks_reset_tests_for_node(struct cluster *c, const struct node *n)
{
    for (struct group_record *g = c->groups; g != NULL && !n->witness; g = g->next) {
        for (unsigned i = 0; g->group.disk_tag != 0 && i < g->group.resource_count; i++) {
            struct resource *r = g->group.resources[i];

            if (r->disk.tested_ms == 0 || !resource_possible_on(r, n->id))
                continue;
            r->disk.tested_ms = 0;
            digest_touch(c, &resource_record(r)->tracked);
        }
    }
}

uint32_t disk_settings_check(const struct resource_record *r, const struct property_list *list,
                             struct reply *reply)
{
    const struct resource *res = &r->resource;
    enum disk_fencing fencing = DISK_FENCING_AUTO;
    struct claim next = claim_for_next_start(r);

    if (resource_disk_is_locked(res) && properties_change_device(res, list))
        return refuse(reply, ERROR_INVALID_STATE, "the disk of %s is being tested or released",
                      res->name);
    claim_from_properties(res->type, list, &next);
    if (res->disk.lost_count == 0 && !device_matches_claim(res, res->disk.reserved, &next))
        return 0;
    for (const struct property *p = list->items; p != NULL && p < list->items + list->count; p++)
        if (name_equal(p->name, "DiskFencing") && p->type == PROPERTY_SZ && p->text != NULL)
            disk_fencing_parse(p->text, &fencing);
    if (fencing == DISK_FENCING_AUTO || fencing == DISK_FENCING_RESERVATION)
        return 0;
    return refuse(reply, ERROR_INVALID_STATE,
                  "the disk is reserved, so with DiskFencing=%s no other node could write to it: "
                  "first take the resource offline and run `holdfast disk release`",
                  disk_fencing_name(fencing));
}

/* --------------------------------------- starts and reports of a resource */

/* Get the reservation tag of a reserved disk that `r` depends on, directly or not; 0: none. */
static uint16_t reservation_tag_of_underlying_disk(const struct cluster *c,
                                                   const struct resource *r)
{
    uint16_t tag = 0;

    for (unsigned i = 0; tag == 0 && i < r->provider_count; i++) {
        const struct resource *p = r->providers[i];

        if (resource_record(p)->visit == c->visit)
            continue;
        resource_record(p)->visit = c->visit;
        tag = p->disk.reserved != NULL ? p->disk.tag : reservation_tag_of_underlying_disk(c, p);
    }
    return tag;
}

/* Choose the tag for the SCSI reservation key of `r`. A file system must use the tag of the
 * reserved disk below it, which keeps its old tag when it is moved to another group. */
static uint16_t choose_reservation_tag(struct cluster *c, const struct resource *r)
{
    c->visit++;
    uint16_t tag = r->disk.reserved == NULL ? reservation_tag_of_underlying_disk(c, r) : 0;
    return tag != 0 ? tag : resource_reservation_tag(r);
}

/* A "Physical Disk" stops after its dependents, so the watchdog must allow for their stop time. */
static uint32_t watchdog_budget_ms(const struct resource *r)
{
    uint32_t ms = 0;

    for (unsigned i = 0; strcmp(r->type, "Physical Disk") == 0 && i < r->group->resource_count; i++)
        if (r->group->resources[i] != r && r->group->resources[i]->terminate_budget_ms > ms)
            ms = r->group->resources[i]->terminate_budget_ms;
    ms += DISK_WATCHDOG_BUDGET_MS;
    return ms > r->budget_ms ? ms : r->budget_ms;
}

void record_disk_fencing_for_start(struct cluster *c, struct resource_record *r)
{
    struct resource *res = &r->resource;
    struct disk_state *d = &res->disk;

    INVARIANT(!resource_disk_is_locked(res));
    /* The last run's need probably stays, but this run holds no watchdog yet. */
    if (!resource_has_disk(res) && d->guard == DISK_GUARD_WATCHDOG)
        d->guard = DISK_GUARD_WAIT;
    if (res->group->disk_tag == 0 || !resource_has_disk(res))
        return;
    /* A disk test may have left its reservation key on the disk, so get a newer fencing token. */
    if (res->group->token <= d->lock)
        assign_fencing_token(c, group_record(res->group));
    d->lock = d->locked_ms = 0;
    d->fencing = resource_disk_fencing_mode(res);
    d->presumed = disk_protection_at_next_start(res);
    if (d->presumed == DISK_GUARD_UNKNOWN)
        d->presumed = DISK_GUARD_WAIT;
    INVARIANT(d->lost_count == 0 || d->presumed == DISK_GUARD_RESERVATION ||
              d->presumed == DISK_GUARD_UNNEEDED);
    d->tag = choose_reservation_tag(c, res);
    d->watchdog_ms = watchdog_budget_ms(res);
    if (d->presumed == DISK_GUARD_WATCHDOG)
        res->budget_ms = d->watchdog_ms;
    d->guard = DISK_GUARD_UNKNOWN;
    d->flags &= DISK_TEST_FAILED;
    free(d->reason);
    d->reason = NULL;
}

void disk_set_reserved(struct cluster *c, struct resource_record *r)
{
    struct disk_state *d = &r->resource.disk;
    const struct claim claim = resource_runs(r) ? claim_of_current_run(r) : claim_for_next_start(r);

    /* While a lost node may write, keep the old device name, so that its reservation stays. */
    if (d->lost_count > 0 || device_matches_claim(&r->resource, d->reserved, &claim))
        return;
    free(d->reserved);
    d->reserved = xstrdup(claim.name);
    resource_note_text(c, r, CAUSE_DISK_FENCING, "each start now needs a reservation");
}

void disk_clear_reserved(struct cluster *c, struct resource_record *r)
{
    if (r->resource.disk.reserved == NULL || r->resource.disk.lost_count > 0)
        return;
    free(r->resource.disk.reserved);
    r->resource.disk.reserved = NULL;
    resource_note_text(c, r, CAUSE_DISK_FENCING, "the reservation was released");
}

void disk_report(struct cluster *c, struct resource_record *r, uint32_t code, const char *reason)
{
    struct disk_state *d = &r->resource.disk;
    uint32_t guard = code & ((1u << REPORT_GUARD_BITS) - 1);

    bool has_disk = resource_has_disk(&r->resource);

    if (!resource_runs(r) || guard >= DISK_GUARD_COUNT ||
        (has_disk ? d->fencing == DISK_FENCING_NONE : guard == DISK_GUARD_RESERVATION))
        return;
    digest_touch(c, &r->tracked);
    if (!has_disk && guard == DISK_GUARD_UNKNOWN) {
        d->presumed = DISK_GUARD_WAIT;
        return;
    }
    /* Only the user, not a node's report, can turn disk protection off. */
    d->guard = guard == DISK_GUARD_NONE ? DISK_GUARD_WAIT : guard;
    d->flags = (d->flags & DISK_TEST_FAILED) | code >> REPORT_GUARD_BITS;
    free(d->reason);
    d->reason = xstrdup(reason);
    if (guard == DISK_GUARD_WATCHDOG)
        r->resource.budget_ms = has_disk ? d->watchdog_ms : watchdog_budget_ms(&r->resource);
    if (guard == DISK_GUARD_RESERVATION)
        disk_set_reserved(c, r);
}

/* -------------------------------------------------------------- snapshots */

static void write_disk_state_fields(const void *object, struct field_writer *w)
{
    const struct disk_state *d = object;

    field_uint(w, "tag", d->tag);
    field_uint(w, "fencing", d->fencing);
    field_uint(w, "presumed", d->presumed);
    field_uint(w, "watchdog_ms", d->watchdog_ms);
    field_uint(w, "guard", d->guard);
    field_uint(w, "flags", d->flags);
    field_str(w, "reason", d->reason);
    field_str(w, "reserved", d->reserved);
    numbers_write(w, "lost", d->lost, d->lost_count);
    field_uint(w, "lock", d->lock);
    field_uint(w, "locked_ms", d->locked_ms);
    field_uint(w, "tested_ms", d->tested_ms);
}

static bool is_in_use(const struct disk_state *d)
{
    return d->tag != 0 || d->guard != DISK_GUARD_UNKNOWN || d->presumed != DISK_GUARD_UNKNOWN;
}

void disk_state_write(const struct disk_state *d, struct field_writer *w)
{
    if (field_object(w, "disk", is_in_use(d)))
        fields_write(d, write_disk_state_fields, w->s);
}

void disk_state_read(struct field_reader *r, struct disk_state *ret)
{
    const struct value *v = read_object(r, "disk");
    struct field_reader f;

    if (v == NULL)
        return;
    fields_begin(&f, v);
    ret->tag = (uint16_t)read_uint(&f, "tag", UINT16_MAX - 1);
    ret->fencing = (enum disk_fencing)read_uint(&f, "fencing", DISK_FENCING_COUNT - 1);
    ret->presumed = (enum disk_guard)read_uint(&f, "presumed", DISK_GUARD_COUNT - 1);
    ret->watchdog_ms = read_u32(&f, "watchdog_ms");
    ret->guard = (enum disk_guard)read_uint(&f, "guard", DISK_GUARD_COUNT - 1);
    ret->flags = read_u32(&f, "flags");
    ret->reason = xstrdup(read_str(&f, "reason"));
    ret->reserved = xstrdup(read_str(&f, "reserved"));
    ret->lost_count = numbers_read(&f, "lost", NODES_MAX, &ret->lost);
    ret->lock = read_uint(&f, "lock", UINT64_MAX);
    ret->locked_ms = read_uint(&f, "locked_ms", UINT64_MAX);
    ret->tested_ms = read_uint(&f, "tested_ms", UINT64_MAX);
    r->bad |= !fields_end(&f) || !is_in_use(ret);
}

void disk_state_release(struct disk_state *d)
{
    free(d->reason);
    free(d->reserved);
    free(d->lost);
}
