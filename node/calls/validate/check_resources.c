/* Checks whether this node could start each resource that it may own, online or not. */
#include "base/format/scan.h"
#include "base/format/shell_quote.h"
#include "groupmgr/state/resources/sets.h"
#include "node/calls/validate/inspection.h"
#include "node/checks/ports.h"
#include "node/checks/standby_state.h"
#include "node/services/disk_settings.h"
#include "node/services/redact.h"
#include "node/services/type_report.h"
#include "node/status/views/view_role.h"
#include "node/status/warnings/startable.h"
#include "resources/driver/standby_question.h"

#define NO_ANSWER STANDBY_UNCHECKED "its driver failed or timed out"
#define OUT_OF_TIME "the validation timed out"

enum { RUNNING_MAX = 8, VISITS_PER_STEP = 50, TYPES_MS = 3000 };

struct resources_check {
    struct inspection *in;
    bool knows_types;
    uint64_t *ids;
    unsigned count, next;
    struct slot {
        struct resources_check *of;
        struct standby_check *check; /* NULL: this slot is free. */
        uint64_t id;
        bool is_standby; /* The check assumes that the resource does not run here. */
        bool is_killed;  /* The check was killed, and its finding has been added. */
    } slots[RUNNING_MAX];
};

static void add_cannot_start_finding(struct inspection *in, const struct resource *r,
                                     const char *lack)
{
    struct validation_finding f = {"cannot-start", SEVERITY_WARNING, in->node,
                                   "resource",     r->name,          .fix = NULL};
    const char *verb = "could not start";

    if (scan_text(&lack, STANDBY_UNCHECKED)) {
        f = make_not_checked_finding(in->node, "resource", r->name);
        if (strcmp(lack, OUT_OF_TIME) != 0) /* A longer --timeout would not help. */
            f.fix = "Validate again when the node is less busy, and the resource is not starting.";
        verb = "did not finish checking";
    } else if (scan_text(&lack, STANDBY_UNSURE)) {
        f.reason = "inconclusive";
        f.severity = SEVERITY_NOTICE;
        f.fix = "Fix that, unless a dependency of the resource provides it. To be sure, start the "
                "resource on that node.";
        verb = "may be unable to start";
    } else if (scan_text(&lack, STANDBY_SKIPPED)) {
        f.reason = "inconclusive";
        f.severity = SEVERITY_NOTICE;
        f.fix = "To test the resource, start it on that node.";
        verb = "skipped a check of";
    } else if (scan_text(&lack, STANDBY_UNWATCHED)) {
        f.reason = "check-cannot-run";
        f.fix =
            arena_printf(in->a, "Install the program on %s, or correct CheckCommand.", in->node);
        verb = "could not run the CheckCommand of";
    } else if (scan_text(&lack, STANDBY_RISK)) {
        f.reason = "risky-setup";
        f.fix = "Remove the risk before the next failover.";
        verb = "found a risk for";
    } else if (scan_text(&lack, STANDBY_CAVEAT)) {
        f.reason = "risky-setup";
        f.severity = SEVERITY_NOTICE;
        f.fix = "Remove the risk if it applies to the resource.";
        verb = "found a possible risk for";
    } else if (scan_text(&lack, STANDBY_NOT_USABLE)) {
        f.fix = "Correct that before the next failover, or clients could not follow the group.";
        verb = "could start, but not serve";
    } else if (scan_text(&lack, STANDBY_RUNNING_GUEST)) {
        f.fix = arena_printf(in->a,
                             "Correct that on %s, or shut the guest down and boot it with "
                             "hardware that all nodes have. Until then, no move or drain takes "
                             "it there.",
                             in->node);
        verb = "could boot, but not take over the running";
    } else if (scan_text(&lack, STANDBY_PULLS)) {
        f.reason = "image-missing";
        f.fix = arena_printf(in->a, "Pull or load the image on %s.", in->node);
        verb = "would need the image registry to start";
    } else {
        f.fix = arena_printf(in->a,
                             "Install, create or correct that on %s. If the resource is not meant "
                             "to run there, run `holdfast resource owners %s remove %s`.",
                             in->node, shell_operand(resource_definition(r)->name).text,
                             shell_operand(in->node).text);
    }
    findings_add(&in->findings, f, "Node %s %s resource %s of group %s: %s.", in->node, verb,
                 r->name, r->group->name, lack);
}

/* A resource may refuse to start for a cause that no check sees; placement then avoids the node. */
static void add_refused_start_finding(struct inspection *in, const struct resource *r)
{
    const struct validation_finding f = {
        "start-refused",
        SEVERITY_WARNING,
        in->node,
        "resource",
        r->name,
        .fix = arena_printf(in->a,
                            "Fix the cause that `holdfast why %s` shows. The refusal expires once "
                            "the group has been healthy for ten minutes.",
                            shell_operand(r->name).text)};

    findings_add(&in->findings, f, "Node %s refused the last start of resource %s.", in->node,
                 r->name);
}

/* Report a clone instance that has no promotion score. If another instance can take over, that is
 * only a notice: some agents give a score to just one unpromoted instance. */
static void check_promotion_score(struct inspection *in, const struct resource *r)
{
    if (!copy_is_standby(r) || standby_can_be_promoted(r))
        return;
    const struct validation_finding f = {
        "copy-behind",
        count_other_promotable_instances(r) > 1 ? SEVERITY_NOTICE : SEVERITY_WARNING,
        in->node,
        "resource",
        r->name,
        .fix = arena_printf(in->a,
                            "Check its replication. `holdfast resource show %s` lists the scores.",
                            shell_operand(resource_promotion(r)->name).text)};

    findings_add(&in->findings, f, "Instance %s is not promotable now: %s.", r->name,
                 mirror_copy_lacks_sync(inspection_get_cluster_state(in), r)
                     ? "the mirror is not in sync"
                     : "its agent does not rate its data as current");
}

static void check_resource_ports_are_free(struct inspection *in, const struct resource *r,
                                          const struct type *t)
{
    const struct port_conflict port =
        find_port_conflict(inspection_get_cluster_state(in), in->config->self, r, t);
    const struct validation_finding f = {
        "port-in-use",
        port.may_be_meant ? SEVERITY_NOTICE : SEVERITY_WARNING,
        in->node,
        "resource",
        r->name,
        .fix = port.user != NULL ? "Use another port, or keep the two resources on different nodes."
                                 : "Find the program with `ss -lntup`. If the resource itself must "
                                   "listen there, disable that program, or use another port."};

    if (port.property != NULL)
        findings_add(&in->findings, f, "Resource %s sets port %u in %s, but on %s %s%s uses it.",
                     r->name, (unsigned)port.number, port.property, in->node,
                     port.user != NULL ? "resource " : "another program",
                     port.user != NULL ? port.user->name : "");
}

/* Record a resource check's result. `lack` says why `r` cannot start here; "": it can. */
static void record_check_result(struct inspection *in, const struct resource *r, const char *lack)
{
    in->resources++;
    standby_recheck_if_result_differs(in->config->standby, r->id, lack[0] != '\0');
    if (lack[0] != '\0')
        add_cannot_start_finding(in, r, lack);
    if (result_is_fault(standby_answer_kind(lack)))
        check_results_add(&in->lacks, in->config->self, r->id, lack);
    for (unsigned i = 0; lack[0] == '\0' && i < r->refused_count; i++)
        if (r->refused[i] == in->config->self)
            add_refused_start_finding(in, r);
}

/* Free the slot of a finished check. Returns its resource; NULL if deleted, or the check killed. */
static const struct resource *free_slot_and_get_resource(struct slot *slot)
{
    slot->check = NULL;
    return slot->is_killed ? NULL
                           : cluster_resource(inspection_get_cluster_state(slot->of->in), slot->id);
}

static void on_resource_recheck_done(const struct standby_answer *answer, void *data)
{
    const char *lack = answer->lack;
    struct slot *slot = data;
    struct inspection *in = slot->of->in;
    const struct resource *r = free_slot_and_get_resource(slot);

    if (r != NULL && (lack == NULL || lack[0] != '\0'))
        add_cannot_start_finding(
            in, r, lack != NULL ? arena_printf(in->a, STANDBY_UNSURE "%s", lack) : NO_ANSWER);
    inspection_unref(in);
}

/* Check the resource again without assuming that a dependency creates what is missing. Skip storage
 * resources, whose device LVM or DRBD is meant to provide. */
static void recheck_without_dependencies(struct slot *slot, const struct resource *r)
{
    if (!resource_depends_on_program(r) || disk_type_uses_storage(r->type))
        return;
    slot->of->in->holds++;
    slot->check = standby_check_start(slot->of->in->config->standby, r, STANDBY_STRICT,
                                      on_resource_recheck_done, slot);
}

static void on_resource_check_done(const struct standby_answer *answer, void *data)
{
    const struct disk_report *disk = &answer->disk;
    const char *lack = answer->lack;
    struct slot *slot = data;
    struct inspection *in = slot->of->in;
    const struct resource *r = free_slot_and_get_resource(slot);

    if (r != NULL && lack == NULL) {
        add_cannot_start_finding(in, r, NO_ANSWER);
    } else if (r != NULL) {
        const struct guard_prediction guard = {disk_settings_for_next_start(r).fencing, disk->guard,
                                               disk->flags};

        record_check_result(in, r, lack);
        if (lack[0] == '\0')
            recheck_without_dependencies(slot, r);
        if (guard.setting != DISK_FENCING_NONE)
            check_results_add(&in->guards, in->config->self, r->id, disk->why)->prediction = guard;
    }
    inspection_unref(in);
}

/* Skip a storage resource that runs here: its driver's check would find the disk in use. */
static bool resource_needs_driver_check(const struct resource *r, uint32_t self)
{
    return standby_check_applies(r) && !resource_is_promotion(r) &&
           !(resource_is_active_on_node(r, self) && disk_type_uses_storage(r->type));
}

static void check_resource(struct resources_check *k, const struct resource *r, struct slot *slot)
{
    struct inspection *in = k->in;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const struct type *t = get_type_for_redaction(inspection_get_cluster_state(in), r, &a);
    const char *fault = t != NULL ? find_settings_error_preventing_start(t, r, &a) : NULL;
    const char *lack = find_missing_type_or_setting(&in->config->standby->config, r, &a);

    check_promotion_score(in, r);
    check_resource_ports_are_free(in, r, t);
    if (fault != NULL) {
        const struct validation_finding f = {
            "misconfigured",
            SEVERITY_WARNING,
            in->node,
            "resource",
            r->name,
            .fix = arena_printf(&a, "Fix the setting with `holdfast resource set %s PROP=VALUE`.",
                                shell_operand(resource_definition(r)->name).text)};

        in->resources++;
        findings_add(&in->findings, f, "No node could start resource %s: %s.", r->name, fault);
    } else if (lack != NULL || !resource_needs_driver_check(r, in->config->self)) {
        record_check_result(in, r, lack != NULL ? lack : "");
    } else {
        in->holds++;
        *slot = (struct slot){
            .of = k, .id = r->id, .is_standby = !resource_is_active_on_node(r, in->config->self)};
        slot->check = standby_check_start(in->config->standby, r, STANDBY_THOROUGH,
                                          on_resource_check_done, slot);
    }
}

static void on_installed_types_scanned(void *data)
{
    struct resources_check *k = data;

    k->knows_types = true;
    inspection_unref(k->in);
}

static void *resources_check_start(struct inspection *in)
{
    struct resources_check *k = arena_alloc(in->a, sizeof *k);

    k->in = in;
    k->ids = inspection_list_resources(in, node_may_run_resource, &k->count);
    in->holds++;
    type_report_refresh(in->config->catalog, on_installed_types_scanned, k);
    return k;
}

static void kill_check(struct slot *slot, const char *lack)
{
    const struct resource *r =
        cluster_resource(inspection_get_cluster_state(slot->of->in), slot->id);

    if (slot->is_killed)
        return;
    slot->is_killed = true;
    standby_check_kill(slot->check);
    if (r != NULL)
        add_cannot_start_finding(slot->of->in, r, lack);
}

/* Invariant: a resource check overlaps a start of the resource by at most one poll, because the
 * replica shows the resource as pending before it is started. The check's agent might hold a lock
 * that the start needs. */
static void kill_check_if_starting(struct slot *slot)
{
    const struct resource *r =
        cluster_resource(inspection_get_cluster_state(slot->of->in), slot->id);

    if (slot->is_standby && r != NULL && resource_is_active_on_node(r, slot->of->in->config->self))
        kill_check(slot, STANDBY_UNCHECKED "the resource began to start on that node");
}

/* Start at most one check process per call, so that the event loop is not blocked. */
static bool resources_check_poll(void *state, uint64_t elapsed_ms)
{
    struct resources_check *k = state;
    struct slot *idle = NULL;
    bool is_done = k->next == k->count;

    for (struct slot *slot = k->slots; slot < k->slots + RUNNING_MAX; slot++) {
        if (slot->check != NULL)
            kill_check_if_starting(slot);
        is_done &= slot->check == NULL;
        idle = slot->check == NULL ? slot : idle;
    }
    if (idle == NULL || (!k->knows_types && elapsed_ms < TYPES_MS))
        return is_done;
    for (unsigned i = 0; i < VISITS_PER_STEP && idle->check == NULL && k->next < k->count; i++) {
        const struct resource *r =
            cluster_resource(inspection_get_cluster_state(k->in), k->ids[k->next++]);

        if (r != NULL)
            check_resource(k, r, idle);
    }
    return is_done;
}

static void resources_check_finish(void *state)
{
    struct resources_check *k = state;
    struct inspection *in = k->in;

    for (struct slot *slot = k->slots; slot < k->slots + RUNNING_MAX; slot++)
        if (slot->check != NULL)
            kill_check(slot, STANDBY_UNCHECKED OUT_OF_TIME);
    if (k->next < k->count)
        findings_add(&in->findings, make_not_checked_finding(in->node, "node", in->node),
                     "Node %s had no time to check %u of %u resources.", in->node,
                     k->count - k->next, k->count);
}

const struct check check_resources = {resources_check_start, resources_check_poll,
                                      resources_check_finish};
