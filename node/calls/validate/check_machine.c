/* Checks the disk of the data directory, and the watchdog that the configuration asks for. */
#include <stdio.h>

#include "base/format/duration.h"
#include "node/calls/validate/inspection.h"
#include "node/calls/validate/probe.h"
#include "node/host/config/self_fencing.h"

/* A Raft election and the first commit after it take about four disk syncs in sequence. Together
 * they may use half of the lease. */
enum { SYNCS_PER_LEASE = 8 };

struct machine {
    struct inspection *in;
    struct probe *sync, *watchdog, *sleep;
    bool has_watchdog;
    uint64_t elapsed_ms;
};

static bool any_disk_relies_on_watchdog(const struct cluster *c)
{
    for (const struct group *g = NULL; (g = cluster_next_group(c, g)) != NULL;)
        for (unsigned i = 0; i < g->resource_count; i++)
            if (g->resources[i]->disk.guard == DISK_GUARD_WATCHDOG)
                return true;
    return false;
}

static void *machine_check_start(struct inspection *in)
{
    const struct config *file = in->config->file;
    struct machine *m = arena_alloc(in->a, sizeof *m);
    struct probe question = {.run = measure_disk_sync_time,
                             .limit_ms = file->timing.lease_ms / SYNCS_PER_LEASE};

    snprintf(question.dir, sizeof question.dir, "%s", file->data_dir);
    snprintf(question.device, sizeof question.device, "%s",
             file->watchdog != NULL ? file->watchdog : "/dev/watchdog");
    m->in = in;
    if (!in->is_standing)
        m->sync = probe_start(&in->validator->probes, &question);
    m->has_watchdog = config_requests_watchdog(file);
    question.run = probe_watchdog;
    if (m->has_watchdog)
        m->watchdog = probe_start(&in->validator->probes, &question);
    if (in->is_standing)
        return m;
    question.run = check_machine_may_suspend;
    if (m->has_watchdog ||
        (file->witness_host == 0 && any_disk_relies_on_watchdog(inspection_get_cluster_state(in))))
        m->sleep = probe_start(&in->validator->probes, &question);
    return m;
}

static bool machine_check_poll(void *state, uint64_t elapsed_ms)
{
    struct machine *m = state;

    m->elapsed_ms = elapsed_ms;
    return ((m->in->is_standing || probe_is_done(m->sync)) &&
            (!m->has_watchdog || probe_is_done(m->watchdog)) &&
            (m->sleep == NULL || probe_is_done(m->sleep))) ||
           elapsed_ms > 2 * (uint64_t)m->in->config->file->timing.lease_ms;
}

static void report_disk_speed(const struct machine *m)
{
    struct inspection *in = m->in;
    const char *dir = in->config->file->data_dir;
    unsigned lease_ms = in->config->file->timing.lease_ms;
    struct validation_finding f = {"disk-slow",
                                   SEVERITY_WARNING,
                                   in->node,
                                   "device",
                                   dir,
                                   .fix = "Move the data directory to a faster or less busy disk, "
                                          "or raise [timing] lease_ms on all nodes."};

    if (!probe_is_done(m->sync)) {
        if (m->sync == NULL || m->elapsed_ms < lease_ms)
            f = make_not_checked_finding(in->node, "device", dir);
        findings_add(&in->findings, f, "The test writes to %s on %s did not finish within %s.", dir,
                     in->node, text_duration(in->a, m->elapsed_ms));
    } else if (m->sync->fault[0] != '\0') {
        f.reason = "disk-failed";
        f.fix = "Free some space on that disk, or repair it.";
        findings_add(&in->findings, f, "Node %s cannot write to %s: %s.", in->node, dir,
                     m->sync->fault);
    } else {
        in->sync_ms = (int64_t)m->sync->took_ms;
        if (m->sync->took_ms > m->sync->limit_ms)
            findings_add(&in->findings, f,
                         "A synced write to %s on %s takes %s, but a lease of %s allows only %s.",
                         dir, in->node, text_duration(in->a, m->sync->took_ms),
                         text_duration(in->a, lease_ms), text_duration(in->a, m->sync->limit_ms));
    }
}

static void report_unusable_watchdog(struct inspection *in, const struct probe *p)
{
    if (!probe_is_done(p)) {
        in->is_incomplete = true;
        findings_add(&in->findings, make_not_checked_finding(in->node, "node", in->node),
                     "The check of the watchdog on %s did not finish.", in->node);
    } else if (p->fault[0] != '\0') {
        const struct validation_finding f = {
            "watchdog-unusable",
            SEVERITY_WARNING,
            in->node,
            "device",
            p->device,
            .fix = "Load the watchdog's driver with nowayout=0 and stop its other users, or "
                   "correct [fencing] watchdog."};

        findings_add(&in->findings, f, "Node %s cannot rely on its watchdog: %s.", in->node,
                     p->fault);
        inspection_add_fault(in, in->config->self,
                             arena_printf(in->a, "cannot rely on its watchdog: %s", p->fault));
    }
}

static void report_machine_may_suspend(struct inspection *in, const struct probe *p)
{
    const struct validation_finding f = {
        "risky-setup", SEVERITY_NOTICE, in->node,
        "node",        in->node,        .fix = "Run `systemctl mask sleep.target` there."};

    if (probe_is_done(p) && p->fault[0] != '\0')
        findings_add(&in->findings, f,
                     "Node %s can be put to sleep, since %s. Sleep stops its watchdog, so on "
                     "waking the node could write to a disk at the same time as the new owner.",
                     in->node, p->fault);
}

static void machine_check_finish(void *state)
{
    const struct machine *m = state;

    if (!m->in->is_standing)
        report_disk_speed(m);
    if (m->has_watchdog)
        report_unusable_watchdog(m->in, m->watchdog);
    report_machine_may_suspend(m->in, m->sleep);
    probe_abandon(m->sleep);
    probe_abandon(m->sync);
    probe_abandon(m->watchdog);
}

const struct check check_machine = {machine_check_start, machine_check_poll, machine_check_finish};
