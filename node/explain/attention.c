#include "node/explain/attention.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/format/duration.h"
#include "base/memory.h"
#include "node/explain/attention_private.h"

#define KIND(kind, name, severity, object) \
    [ATTENTION_##kind] = {name, SEVERITY_##severity, OBJECT_##object, false}
#define REPLICATED(kind, name, severity, object) \
    [ATTENTION_##kind] = {name, SEVERITY_##severity, OBJECT_##object, true}

static const struct attention_kind_info kinds[ATTENTION_KIND_COUNT] = {
    KIND(NO_QUORUM, "no-quorum", CRITICAL, CLUSTER),
    KIND(READ_ONLY, "read-only", CRITICAL, CLUSTER),
    KIND(COPIES_DIFFER, "copies-differ", CRITICAL, CLUSTER),
    KIND(RUNS_TWICE, "runs-twice", CRITICAL, GROUP),
    REPLICATED(FENCING_BLOCKS, "fencing-blocks", CRITICAL, NODE),
    REPLICATED(GROUP_UNFENCED, "group-unfenced", CRITICAL, GROUP),
    REPLICATED(GROUP_OBSTACLE, "group-obstacle", CRITICAL, GROUP),
    REPLICATED(GROUP_FAILED, "group-failed", CRITICAL, GROUP),
    REPLICATED(GROUP_OFFLINE, "group-offline", CRITICAL, GROUP),
    REPLICATED(GROUP_UNREACHABLE, "group-unreachable", CRITICAL, GROUP),
    REPLICATED(GROUP_LATE, "group-late", CRITICAL, GROUP),
    REPLICATED(COMMITS_WAIT, "commits-wait", CRITICAL, GROUP),
    REPLICATED(CLUSTER_STOPPED, "cluster-stopped", WARNING, CLUSTER),
    REPLICATED(CLUSTER_RELEASED, "cluster-released", WARNING, CLUSTER),
    REPLICATED(ADOPTION_UNFINISHED, "adoption-unfinished", WARNING, CLUSTER),
    REPLICATED(ROLL_STOPPED, "roll-stopped", WARNING, CLUSTER),
    KIND(RUNS_UNMANAGED, "runs-unmanaged", WARNING, GROUP),
    REPLICATED(GROUP_FAILING, "group-failing", WARNING, GROUP),
    REPLICATED(GROUP_SLOW, "group-slow", WARNING, GROUP),
    REPLICATED(GROUP_INCOMPLETE, "group-incomplete", WARNING, GROUP),
    REPLICATED(COPIES_MISSING, "copies-missing", WARNING, GROUP),
    REPLICATED(COPIES_UNWANTED, "copies-unwanted", WARNING, GROUP),
    REPLICATED(COPY_BEHIND, "copy-behind", WARNING, GROUP),
    REPLICATED(STATE_LOST, "state-lost", WARNING, GROUP),
    REPLICATED(RESOURCE_WARNING, "resource-warning", WARNING, GROUP),
    REPLICATED(CHECK_FAILS, "check-fails", WARNING, GROUP),
    REPLICATED(GROUP_UNSTARTABLE, "group-unstartable", WARNING, GROUP),
    KIND(STANDBY_UNFIT, "standby-unfit", WARNING, NODE),
    KIND(FILES_DIFFER, "files-differ", WARNING, NODE),
    KIND(DEFINITION_INVALID, "definition-invalid", WARNING, RESOURCE),
    KIND(DEFINITIONS_DIFFER, "definitions-differ", WARNING, RESOURCE),
    KIND(GUESTS_COLLIDE, "guests-collide", WARNING, RESOURCE),
    REPLICATED(MEMORY_SHORT, "memory-short", WARNING, NODE),
    KIND(DEFINITION_UNSYNCED, "definition-unsynced", WARNING, NODE),
    REPLICATED(LOCK_ABANDONED, "lock-abandoned", WARNING, GROUP),
    REPLICATED(LOCK_OVERDUE, "lock-overdue", WARNING, GROUP),
    REPLICATED(MAINTENANCE_OVERDUE, "maintenance-overdue", WARNING, GROUP),
    REPLICATED(CLUSTER_MAINTENANCE, "cluster-maintenance", WARNING, CLUSTER),
    KIND(STATE_FAULT, "state-fault", WARNING, CLUSTER),
    KIND(NO_SNAPSHOT, "no-snapshot", WARNING, CLUSTER),
    KIND(REFUSED_BY, "refused-by", WARNING, NODE),
    KIND(KEY_UNKNOWN, "key-unknown", WARNING, NODE),
    REPLICATED(NODE_DOWN, "node-down", WARNING, NODE),
    REPLICATED(NODE_VACANT, "node-vacant", WARNING, NODE),
    KIND(NODE_DEVIANT, "node-deviant", WARNING, NODE),
    KIND(NODE_REFUSED, "node-refused", WARNING, NODE),
    KIND(NODE_CLONED, "node-cloned", WARNING, NODE),
    KIND(NODE_TROUBLE, "node-trouble", WARNING, NODE),
    KIND(NODES_APART, "nodes-apart", WARNING, NODE),
    KIND(NETWORK_LOST, "network-lost", WARNING, NODE),
    KIND(NETWORK_MISSING, "network-missing", WARNING, NODE),
    KIND(NODE_DISK, "node-disk", WARNING, NODE),
    KIND(NODE_AIO, "node-aio", WARNING, NODE),
    REPLICATED(NODE_QUARANTINED, "node-quarantined", WARNING, NODE),
    REPLICATED(DRAIN_FAILED, "drain-failed", WARNING, NODE),
    REPLICATED(FENCING_FAILED, "fencing-failed", WARNING, NODE),
    REPLICATED(NO_FENCE_DEVICE, "no-fence-device", WARNING, NODE),
    KIND(FENCE_DEVICE_FAILS, "fence-device-fails", WARNING, NODE),
    KIND(CONNECTIONS_BLOCKED, "connections-blocked", WARNING, NODE),
    KIND(NODE_UNFIT, "node-unfit", WARNING, NODE),
    REPLICATED(DISK_DIFFERS, "disk-differs", WARNING, RESOURCE),
    REPLICATED(DISK_UNGUARDED, "disk-unguarded", WARNING, RESOURCE),
    KIND(CERTIFICATE, "certificate", WARNING, NODE),
    KIND(ALERTS_FAIL, "alerts-fail", WARNING, CLUSTER),
    KIND(WITNESS_UNUSED, "witness-unused", WARNING, CLUSTER),
    REPLICATED(ROLL_RUNNING, "roll-running", NOTICE, CLUSTER),
    REPLICATED(NODE_OFF, "node-off", NOTICE, NODE),
    KIND(NO_RESERVE, "no-reserve", NOTICE, CLUSTER),
    REPLICATED(NODE_DRAINING, "node-draining", NOTICE, NODE),
    REPLICATED(DRAIN_WAITS, "drain-waits", NOTICE, NODE),
    REPLICATED(NODE_PAUSED, "node-paused", NOTICE, NODE),
    REPLICATED(NODE_UNSTEADY, "node-unsteady", NOTICE, NODE),
    REPLICATED(GROUP_ENDING, "group-ending", NOTICE, GROUP),
    REPLICATED(GROUP_QUEUED, "group-queued", NOTICE, GROUP),
    REPLICATED(FAILOVERS_USED_UP, "failovers-used-up", NOTICE, GROUP),
    REPLICATED(NO_STANDBY, "no-standby", NOTICE, GROUP),
    KIND(IMAGE_MISSING, "image-missing", NOTICE, NODE),
    KIND(FAILOVER_WAITS, "failover-waits", NOTICE, RESOURCE),
    KIND(DISK_UNTESTED, "disk-untested", NOTICE, RESOURCE),
    REPLICATED(MAINTENANCE, "maintenance", NOTICE, RESOURCE),
    KIND(EXPOSED, "exposed", NOTICE, NODE),
    KIND(UDP_BLOCKED, "udp-blocked", NOTICE, NODE),
    KIND(CLOCK_DIFFERS, "clock-differs", NOTICE, NODE),
    KIND(VERSION_DIFFERS, "version-differs", NOTICE, NODE),
    KIND(OPEN, "open", NOTICE, CLUSTER),
    REPLICATED(LEVEL, "level", NOTICE, CLUSTER),
};

const struct attention_kind_info *attention_kind_info(enum attention_kind kind)
{
    assert(kind < ATTENTION_KIND_COUNT && kinds[kind].name != NULL);
    return &kinds[kind];
}

const char *severity_name(enum severity s)
{
    static const char *const names[] = {
        [SEVERITY_CRITICAL] = "critical",
        [SEVERITY_WARNING] = "warning",
        [SEVERITY_NOTICE] = "notice",
    };

    return names[s];
}

struct attention_item *attention_add(const struct finder *f, enum attention_kind kind,
                                     const char *subject)
{
    const struct attention_kind_info *info = attention_kind_info(kind);
    struct attention *list = f->found;

    if (list->count == list->size) {
        list->size = 2 * list->size + 16;
        list->items = xrealloc(list->items, list->size * sizeof *list->items);
    }
    list->items[list->count] = (struct attention_item){
        .kind = kind,
        .key = subject == NULL ? info->name : arena_printf(f->a, "%s:%s", info->name, subject),
        .severity = info->severity};
    return &list->items[list->count++];
}

struct attention_item *attention_add_for_object(const struct finder *f, enum attention_kind kind,
                                                uint64_t id, const char *name)
{
    struct attention_item *item = attention_add(f, kind, arena_printf(f->a, "%" PRIu64, id));

    attention_names_add(&item->names, name);
    return item;
}

void attention_names_add(struct attention_names *names, const char *name)
{
    if (names->count < ATTENTION_NAMES_MAX)
        names->first[names->count] = name;
    names->count++;
}

const char *attention_format_names(const struct finder *f, const struct attention_names *names)
{
    const char *text = "";

    for (unsigned i = 0; i < names->count && i < ATTENTION_NAMES_MAX; i++)
        text = arena_printf(f->a, "%s%s%s", text, i == 0 ? "" : ", ", names->first[i]);
    if (names->count > ATTENTION_NAMES_MAX)
        text = arena_printf(f->a, "%s and %u more", text, names->count - ATTENTION_NAMES_MAX);
    return text;
}

const char *attention_format_time_since(const struct finder *f, uint64_t since_ms)
{
    uint64_t now_ms = f->facts->now_ms;

    return text_duration(f->a, now_ms > since_ms ? now_ms - since_ms : 0);
}

const char *attention_format_time_until(const struct finder *f, uint64_t until_ms)
{
    uint64_t now_ms = f->facts->now_ms;

    return text_duration(f->a, until_ms > now_ms ? until_ms - now_ms : 0);
}

static int compare_health_warnings(const void *first, const void *second)
{
    const struct attention_item *a = first, *b = second;

    if (a->severity != b->severity)
        return a->severity < b->severity ? -1 : 1;
    if (a->kind != b->kind)
        return a->kind < b->kind ? -1 : 1;
    if (a->since_ms != b->since_ms)
        return a->since_ms < b->since_ms ? -1 : 1;
    return strcmp(a->key, b->key);
}

static bool advice_applies_without_quorum(enum attention_kind kind)
{
    return kind == ATTENTION_NO_QUORUM || kind == ATTENTION_REFUSED_BY ||
           kind == ATTENTION_NODE_DOWN || kind == ATTENTION_NODE_OFF ||
           kind == ATTENTION_NODE_DISK || kind == ATTENTION_GROUP_OBSTACLE ||
           kind == ATTENTION_CERTIFICATE || kind == ATTENTION_RUNS_TWICE;
}

void attention_collect_warnings(const struct attention_facts *facts, struct attention *ret)
{
    struct finder f = {.facts = facts, .found = ret, .a = &ret->arena};

    *ret = (struct attention){0};
    f.streaks = crash_loops_find(facts->cluster, f.a);
    attention_check_cluster(&f);
    attention_check_nodes(&f);
    attention_check_networks(&f);
    attention_check_groups(&f);
    attention_check_disks(&f);
    attention_check_unmanaged_services(&f);
    attention_check_failover_targets(&f);
    attention_check_guests(&f);
    /* Without quorum, keep all health warnings, or alerting would report them as fixed. But drop
     * their texts about automatic recovery, which needs quorum. */
    for (unsigned i = 0; !facts->quorum && i < ret->count; i++) {
        if (ret->items[i].kind != ATTENTION_NO_QUORUM)
            ret->items[i].does = NULL;
        if (!advice_applies_without_quorum(ret->items[i].kind))
            ret->items[i].advice = NULL;
    }
    for (unsigned i = 0; i < ret->count; i++)
        attention_add_title_and_actions(&f, &ret->items[i]);
    if (ret->count > 1)
        qsort(ret->items, ret->count, sizeof *ret->items, compare_health_warnings);
}

void attention_release(struct attention *a)
{
    free(a->items);
    arena_release(&a->arena);
}
