#include "resources/types/vm/held/running_guest.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"

/* virt-manager attaches a device to the running guest, and then adds it to the definition. That
 * would fail if the device were there already. */
enum { TOOL_MS = 3000 };

static bool hand_in_device_changes(struct running_guest *r, struct sync *s, struct devices *d,
                                   bool is_urgent)
{
    const char *changes;

    d->definition = xml_parse(sync_definition(s), d->record->arena, NULL);
    d->held_version = s->held.version;
    devices_apply_to_definition(d, &changes);
    if (changes[0] != '\0' && r->changed_ms == 0)
        r->changed_ms = clock_boot_ms();
    if (changes[0] != '\0' && !is_urgent && clock_boot_ms() < r->changed_ms + TOOL_MS) {
        r->needs_retry = true;
        return true;
    }
    r->changed_ms = 0;
    return sync_hand_in_device_changes(s, d);
}

static void remember_version(struct running_guest *r, const struct sync *s)
{
    free(r->xml);
    r->xml = xstrdup(sync_definition(s));
    r->version = s->held.version;
    r->has_lists = s->has_lists;
}

/* Leave out the parts of `live` that differ with each start, so that a failover changes nothing. */
static void report_storage(const struct sync *s, const struct xml *live)
{
    static const char *const paths[] = {"devices/disk", "devices/tpm", "devices/memory",
                                        "devices/pstore", nullptr};
    struct xml *domain = xml_new("domain", s->arena), *devices = xml_add(domain, "devices");

    xml_copy(domain, xml_find(live, "os"));
    for (const char *const *path = paths; *path != nullptr; path++)
        for (const struct xml *e = xml_find(live, *path); e != nullptr; e = xml_next(e))
            xml_copy(devices, e);
    if (s->held.storage != nullptr && strcmp(s->held.storage, xml_print(domain)) != 0)
        held_report_storage(s->resource, xml_print(domain), s->arena); /* Each sync retries. */
}

void running_guest_sync(struct running_guest *r, virConnectPtr connection, struct devices *d,
                        const struct xml *live, bool has_restored_lists, bool is_urgent)
{
    struct arena *a = d->record->arena;
    struct sync s = {.connection = connection,
                     .dir = r->dir,
                     .node = r->node,
                     .resource = r->resource,
                     .arena = a};
    bool is_open = sync_open(&s);

    if (xml_get(live, "id")[0] != '\0') /* Otherwise the guest has just stopped. */
        report_storage(&s, live);
    r->needs_retry = false;
    bool is_done = is_open && (s.held.version == 0 ||
                               (sync_hand_in(&s, false) && sync_claim(&s, HELD_CLAIM) &&
                                sync_define(&s) && hand_in_device_changes(r, &s, d, is_urgent)));

    if (is_done && has_restored_lists)
        sync_note_lists(&s);
    if (is_open && s.held.version != 0)
        remember_version(r, &s);
    sync_close(&s);
    r->needs_retry |= !is_done && s.code == ERROR_BUSY;
    if (r->version == 0)
        return;
    d->definition = xml_parse(r->xml, a, NULL);
    d->held_version = r->version;
    /* A daemon that restarts, or has no quorum, matters here only if it keeps an edit waiting. */
    bool is_quiet = is_done || s.code == ERROR_BUSY || (s.awaits_cluster && !s.has_edit);
    const char *problem = is_quiet ? sync_describe_lost_edit(r->dir, r->resource, a) : s.problem;

    snprintf(r->problem, sizeof r->problem, "%s", problem != NULL ? problem : "");
}
