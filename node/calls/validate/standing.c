#include "node/calls/validate/standing.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/memory.h"
#include "consensus/consensus.h"
#include "node/calls/validate/inspection.h"
#include "node/checks/queue.h"
#include "node/host/config/config.h"
#include "node/quorum/fencing/device_health.h"
#include "node/quorum/fencing/fence.h"
#include "node/quorum/fencing/fence_devices.h"
#include "node/quorum/fencing/shared_outlets.h"

enum { FENCING_PAUSE_MS = 10000 }; /* After device tests that could not run, or not to their end. */

struct standing {
    struct validator *validator;
    const struct api_config *config;
    bool has_checked_machine;
    uint64_t test_devices_at_ms; /* UINT64_MAX while they are being tested. */
    /* The outlets that nodes share, or that were set for a former machine, as faults. They are
     * searched only when the settings change. */
    struct check_results wrong_outlets;
    uint64_t fence_settings;
};

static void on_inspected(struct inspection *in, void *data)
{
    struct check_job *job = data;
    const struct api *api = in->validator->api;

    /* Without a leader, the nodes that the state shows as up may be dead. */
    if (api->closing || in->is_incomplete ||
        (job->check == CHECK_CONNECTIONS && consensus_leader(api->consensus) == 0)) {
        check_job_finish_with_period(job, check_table[job->check].fault_period_ms);
        return;
    }
    check_results_append(&in->faults, &(struct check_result){.kind = RESULT_PASSED});
    check_job_record(job, job->check, &in->faults);
    check_job_finish(job);
}

static void add_fencing_fault(struct check_results *l, const struct node *n, bool has_fallback,
                              const char *text)
{
    check_results_add(l, 0, n->id, text)->kind = has_fallback ? RESULT_HAS_FALLBACK : RESULT_FAULT;
}

static void follow_wrong_outlets(struct standing *s, const struct cluster *c)
{
    uint64_t settings = 0;

    for (const struct node *n = NULL; (n = cluster_next_node(c, n)) != NULL;)
        settings =
            settings * 31 + (n->fence_levels.len > 0 ? fence_settings_digest(c, n) + n->id : 0);
    if (settings == s->fence_settings)
        return;
    s->fence_settings = settings;
    check_results_release(&s->wrong_outlets);
    for (const struct node *n = NULL; (n = cluster_next_node(c, n)) != NULL;) {
        const struct shared_outlet shared = find_shared_outlet(c, n);
        char text[DEVICE_FAULT_BYTES];

        if (fence_devices_find_foreign(n, text, sizeof text)) {
            add_fencing_fault(&s->wrong_outlets, n, node_has_own_fence_level(n), text);
            continue;
        }
        if (shared.with == NULL)
            continue;
        snprintf(text, sizeof text,
                 "device %.64s would switch the same machine for %.64s and for %.64s",
                 shared.item.device, n->name, shared.with->name);
        add_fencing_fault(&s->wrong_outlets, n, shared.is_fallback, text);
    }
    check_results_sort(&s->wrong_outlets);
}

static void on_devices_tested(struct inspection *in, void *data)
{
    struct standing *s = data;

    if (!in->validator->api->closing)
        s->test_devices_at_ms =
            clock_boot_ms() +
            MIN(FENCING_PAUSE_MS, fence_devices_health(s->config->fence)->interval_ms);
}

/* Add the result of the last test of the devices of `n`. Returns its time; 0 if none holds. */
static uint64_t add_device_result(const struct standing *s, const struct node *n,
                                  const struct device_health *h, struct check_results *found)
{
    const struct check_result *wrong = check_results_find(&s->wrong_outlets, 0, n->id);
    bool holds = device_test_holds(fence_devices_health(s->config->fence), h, clock_boot_ms());

    if (wrong != NULL && (!holds || h->last.can_fence))
        check_results_append(found, wrong);
    else if (holds && h->last.fault[0] != '\0')
        add_fencing_fault(found, n, h->last.can_fence, h->last.fault);
    else
        check_results_add(found, 0, n->id, "")->kind = holds ? RESULT_PASSED : RESULT_PENDING;
    found->items[found->count - 1].checked_ms = holds ? h->tested_ms : 0;
    return holds ? h->tested_ms : 0;
}

/* Only a voter can lead, and so only a voter may have to fence. */
static void follow_fence_devices(struct standing *s, struct check_job *job)
{
    const struct cluster *c = check_job_cluster(job);
    struct devices_health *all = fence_devices_health(s->config->fence);
    bool may_fence = consensus_role(s->validator->api->consensus) == CONSENSUS_VOTER &&
                     s->config->file->witness_host == 0;
    [[gnu::cleanup(check_results_release)]] struct check_results found = {0};
    uint64_t now_ms = clock_boot_ms(), oldest_ms = now_ms;
    bool is_due = false;

    follow_wrong_outlets(s, c);
    for (const struct node *n = NULL; (n = cluster_next_node(c, n)) != NULL;) {
        if (n->id == s->config->self || n->fence_levels.len == 0 || n->state == NODE_DOWN)
            continue;
        if (!may_fence) {
            check_results_add(&found, 0, n->id, "only a voter may have to fence")->kind =
                RESULT_NOT_NEEDED;
            continue;
        }
        const struct device_health *h = device_health_of(all, c, n, now_ms);
        uint64_t tested_ms = add_device_result(s, n, h, &found);

        oldest_ms = MIN(oldest_ms, tested_ms);
        is_due |= device_test_is_due(all, h, now_ms);
    }
    if (oldest_ms != 0)
        check_results_append(
            &found, &(struct check_result){.kind = RESULT_PASSED, .checked_ms = oldest_ms});
    check_job_record(job, job->check, &found);
    check_job_finish(job);
    if (!is_due || now_ms < s->test_devices_at_ms)
        return;
    s->test_devices_at_ms = UINT64_MAX;
    start_standing_inspection(s->validator, check_table[job->check].limit_ms, &check_fencing, NULL,
                              on_devices_tested, s);
}

static void inspect(struct check_job *job, void *data)
{
    struct standing *s = data;
    const struct check *first = job->check == CHECK_CONNECTIONS ? &check_paths : &check_machine;
    /* A disk witness uses the machine and the network of the node that runs it. */
    bool is_machine = s->config->file->witness_host == 0;
    /* The daemon has just read its configuration file at the first check. */
    bool reads_file = job->check == CHECK_MACHINE && s->has_checked_machine && is_machine;

    s->has_checked_machine |= job->check == CHECK_MACHINE;
    if (job->check == CHECK_FENCING)
        follow_fence_devices(s, job);
    else
        start_standing_inspection(s->validator, check_table[job->check].limit_ms,
                                  is_machine ? first : NULL, reads_file ? &check_boot : NULL,
                                  on_inspected, job);
}

struct standing *standing_open(struct validator *v)
{
    struct standing *s = xmalloc(sizeof *s);

    *s = (struct standing){.validator = v, .config = &v->api->config};
    standby_set_inspector(s->config->standby, inspect, s);
    return s;
}

void standing_free(struct standing *s)
{
    check_results_release(&s->wrong_outlets);
    free(s);
}
