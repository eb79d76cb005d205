#include "node/network/host_report.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/log/log.h"
#include "base/memory.h"
#include "base/os/memory_left.h"
#include "groupmgr/state/indexes.h"
#include "groupmgr/state/nodes/guest_links.h"
#include "groupmgr/state/placement/attributes.h"
#include "groupmgr/state/placement/guest_memory.h"
#include "groupmgr/state/resources/guest_use.h"
#include "groupmgr/state/resources/held_guest.h"
#include "node/network/adapters.h"
#include "node/network/uplinks.h"
#include "node/peers/relay/relay.h"
#include "node/replica/replica.h"

enum {
    CHECK_MS = 1000,
    SOON_MS = 20, /* Delay of the next check after a write or a measurement. */
    MEASURE_MS = 10000,
    WRITE_TIMEOUT_MS = 2000,
    REFUSED_AGAIN_MS = 60000,
    /* A link stays reported as down for this long, so that a flapping one cannot flood the log. */
    DOWN_MS_MIN = 2000,
    LINKS_MAX = ATTRIBUTES_MAX / 2,
};

struct host_report {
    struct host_report_config config;
    uv_timer_t timer;
    uint64_t incarnation;
    bool is_scheduled, is_writing, is_measuring, closing;
    bool has_link_attributes; /* They are deleted even after the last guest is gone. */
    uint64_t written_index;   /* Log index of the last write; maybe not applied here yet. */
    uint64_t write_at_ms, recover_at_ms, measure_at_ms;
    uv_work_t work;
    uint64_t measured_bytes; /* The worker thread owns this while `is_measuring`. */
    char memory[24];         /* The value of GUEST_MEMORY_ATTRIBUTE; "": not known. */
    struct guest_link links[LINKS_MAX];
    unsigned link_count;
    uint64_t listed_index; /* The state from which `links` was listed. */
};

static void on_check_timer(uv_timer_t *timer);

static const struct cluster *state_of(const struct host_report *r)
{
    return replica_cluster(r->config.replica);
}

static void check_in(struct host_report *r, uint64_t ms)
{
    r->is_scheduled = true;
    if (!r->closing)
        uv_timer_start(&r->timer, on_check_timer, ms, 0);
}

/* ----------------------------------------------------------------- attributes */

static void on_written(uint32_t code, const struct reply *reply, void *data)
{
    struct host_report *r = data;

    r->is_writing = false;
    if (code != 0)
        return;
    r->written_index = reply->index;
    if (reply->code == 0)
        check_in(r, SOON_MS);
    if (reply->code != ERROR_NOT_ENOUGH_QUOTA)
        return;
    log_warn("guests", "cannot report this node's memory and links: %s", reply->detail);
    r->write_at_ms = clock_boot_ms() + REFUSED_AGAIN_MS;
}

/* Set an attribute of this node, or delete it if `value` is NULL. */
static void write_attribute(struct host_report *r, const char *name, const char *value,
                            enum attribute_lifetime lifetime)
{
    const struct command cmd = {
        .kind = value != NULL ? COMMAND_ATTRIBUTE_SET : COMMAND_ATTRIBUTE_DELETE,
        .name = name,
        .attribute = {.node = cluster_node(state_of(r), r->config.self)->name,
                      .value = value,
                      .lifetime = lifetime,
                      .writer = r->config.self,
                      .incarnation = r->incarnation}};

    r->is_writing = relay_change(r->config.relay, &cmd, WRITE_TIMEOUT_MS, on_written, r);
}

/* --------------------------------------------------------------------- memory */

static void measure_memory(uv_work_t *work)
{
    struct host_report *r = work->data;

    r->measured_bytes = memory_for_guests("");
}

static void on_memory_measured(uv_work_t *work, int status)
{
    struct host_report *r = work->data;

    r->is_measuring = false;
    if (status == 0 && r->measured_bytes != UINT64_MAX)
        snprintf(r->memory, sizeof r->memory, "%" PRIu64, r->measured_bytes >> 20);
    check_in(r, SOON_MS);
}

/* Returns whether a write has begun. */
static bool report_memory(struct host_report *r)
{
    const char *known = cluster_attribute_with_lifetime(state_of(r), r->config.self,
                                                        GUEST_MEMORY_ATTRIBUTE, ATTRIBUTE_FOREVER);

    if (!cluster_counts_guest_memory(state_of(r)))
        return false;
    if (!r->is_measuring && clock_boot_ms() >= r->measure_at_ms) {
        r->measure_at_ms = clock_boot_ms() + MEASURE_MS;
        r->is_measuring =
            uv_queue_work(r->config.loop, &r->work, measure_memory, on_memory_measured) == 0;
    }
    if (r->memory[0] == '\0' || (known != NULL && strcmp(known, r->memory) == 0))
        return false;
    write_attribute(r, GUEST_MEMORY_ATTRIBUTE, r->memory, ATTRIBUTE_FOREVER);
    return true;
}

/* ---------------------------------------------------------------------- links */

static bool link_is_listed(const struct host_report *r, const char *name)
{
    for (unsigned i = 0; i < r->link_count; i++)
        if (strcmp(r->links[i].name, name) == 0)
            return true;
    return false;
}

static void list_links(struct host_report *r)
{
    const struct cluster *c = state_of(r);
    const struct resource_span guests = cluster_resources_of_type(c, GUEST_TYPE);
    struct guest_link link;

    if (r->listed_index == cluster_index(c))
        return;
    r->listed_index = cluster_index(c);
    r->link_count = 0;
    for (unsigned i = 0; i < guests.count; i++)
        for (size_t at = 0; guest_next_link(guests.items[i], &at, &link);)
            if (r->link_count < LINKS_MAX && !link_is_listed(r, link.name))
                r->links[r->link_count++] = link;
}

/* Returns whether a write has begun. */
static bool report_link(struct host_report *r, const struct adapter_survey *survey,
                        const struct guest_link *link)
{
    char name[sizeof LINK_ATTRIBUTE_PREFIX + sizeof link->name];

    snprintf(name, sizeof name, LINK_ATTRIBUTE_PREFIX "%s", link->name);
    const char *known =
        cluster_attribute_with_lifetime(state_of(r), r->config.self, name, ATTRIBUTE_REBOOT);
    const struct uplink_state now = uplink_state_of(survey, link->name, known);

    if (known != NULL && strcmp(known, now.value) == 0)
        return false;
    if (known != NULL && text_starts_with(known, LINK_VALUE_DOWN) &&
        clock_boot_ms() < r->recover_at_ms)
        return false;
    if (text_starts_with(now.value, LINK_VALUE_DOWN))
        r->recover_at_ms = clock_boot_ms() + DOWN_MS_MIN;
    if (known != NULL || text_starts_with(now.value, LINK_VALUE_DOWN))
        log_info("guests", "the link %s is %s", link->name, now.value);
    write_attribute(r, name, now.value, ATTRIBUTE_REBOOT);
    return true;
}

/* Get this node's attribute for a link that no guest uses any more; NULL: there is none. */
static const struct attribute *find_stale_link(const struct host_report *r)
{
    const struct attribute *a;

    for (unsigned i = 0; (a = cluster_attribute_at(state_of(r), r->config.self, i)) != NULL; i++)
        if (a->lifetime == ATTRIBUTE_REBOOT && text_starts_with(a->name, LINK_ATTRIBUTE_PREFIX) &&
            !link_is_listed(r, a->name + strlen(LINK_ATTRIBUTE_PREFIX)))
            return a;
    return NULL;
}

static void report_links(struct host_report *r)
{
    const struct adapter_scan_result *scan = adapters_last_scan(r->config.adapters);

    list_links(r);
    r->has_link_attributes = r->link_count > 0 || find_stale_link(r) != NULL;
    for (unsigned i = 0; scan != NULL && i < r->link_count; i++)
        if (report_link(r, &scan->survey, &r->links[i]))
            return;
    if (find_stale_link(r) != NULL)
        write_attribute(r, find_stale_link(r)->name, NULL, ATTRIBUTE_REBOOT);
}

/* --------------------------------------------------------------------- checks */

static bool has_work(const struct host_report *r)
{
    const struct cluster *c = state_of(r);
    const struct node *self = cluster_node(c, r->config.self);

    return (cluster_counts_guest_memory(c) || cluster_has_guest_links(c) ||
            r->has_link_attributes) &&
           self != NULL && !self->witness && self->state != NODE_DOWN &&
           self->incarnation == r->incarnation;
}

static void on_check_timer(uv_timer_t *timer)
{
    struct host_report *r = timer->data;

    r->is_scheduled = false;
    if (!has_work(r))
        return;
    check_in(r, CHECK_MS);
    if (r->is_writing || cluster_index(state_of(r)) < r->written_index ||
        clock_boot_ms() < r->write_at_ms)
        return;
    if (!report_memory(r))
        report_links(r);
}

void host_report_on_state_change(struct host_report *r, uint64_t incarnation)
{
    if (incarnation != r->incarnation) /* A forced recovery may rewind the log. */
        r->written_index = r->listed_index = 0;
    r->incarnation = incarnation;
    if (!r->is_scheduled && has_work(r))
        check_in(r, SOON_MS);
}

struct host_report *host_report_open(const struct host_report_config *config)
{
    struct host_report *r = xcalloc(1, sizeof *r);

    r->config = *config;
    uv_timer_init(config->loop, &r->timer);
    r->timer.data = r->work.data = r;
    return r;
}

void host_report_close(struct host_report *r)
{
    r->closing = true;
    uv_close((uv_handle_t *)&r->timer, NULL);
}

void host_report_free(struct host_report *r)
{
    free(r);
}
