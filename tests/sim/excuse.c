#include "tests/sim/excuse.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

/* tests/system/text/test_excuses.py looks for the words in the page, which is in docs/. */
static const struct {
    const char *name, *page, *words;
} excuses[EXCUSES] = {
    [EXCUSE_THAW] = {"thaw", "guarantees.md",
                     "These cases remain for a resource whose guard is the lease."},
    [EXCUSE_UNSEEN_PAUSE] = {"unseen-pause", "internals/consistency.md",
                             "This misses pauses below 10 ms (23 ms if the monitor is delayed)."},
    [EXCUSE_UNREPORTED_GUARD] = {"unreported-guard", "guarantees.md",
                                 "A service that was started before `update-level` has only the "
                                 "lease until its node has reported another guard"},
    [EXCUSE_LOG_BEHIND] =
        {"log-behind", "internals/consistency.md",
         "So it loses its lease once the state has work for it, if it has a result that it cannot "
         "report, or if it has not joined yet."},
    [EXCUSE_NO_RESPONDING_MAJORITY] = {"no-responding-majority", "internals/consistency.md",
                                       "The leader also needs a responding majority"},
    [EXCUSE_LEADER_LISTENS] =
        {"leader-listens", "internals/consistency.md",
         "must have listened without interruption for the same period, or for two election "
         "timeouts if N does not answer at all."},
    [EXCUSE_VOTERS_CHANGED_TWICE] =
        {"voters-changed-twice", "internals/consistency.md",
         "After two such changes in a row, the leader also waits out the leases that the "
         "earlier voters may have granted."},
    [EXCUSE_DISK_ERROR] = {"disk-error", "how-to/troubleshooting.md",
                           "| 70 | A Raft or disk error, or a differing replica | yes |"},
    [EXCUSE_EVICTED_VOTER] =
        {"evicted-voter", "reference/membership.md",
         "The node keeps its vote until Raft removes it, normally within a second, but longer "
         "while quorum depends on it."},
    [EXCUSE_STOPS_BEFORE_LEAVING] =
        {"stops-before-leaving", "reference/daemon.md",
         "At shutdown, running offline and move operations finish first."},
    [EXCUSE_TWO_CLUSTERS] = {"two-clusters", "guarantees.md",
                             "This creates two clusters, even if the old nodes' disks hang."},
    [EXCUSE_LOST_CHANGES] = {"lost-changes", "how-to/recover-quorum.md",
                             "It loses any changes that the survivor had not received"},
    [EXCUSE_NO_ELECTABLE_LEADER] =
        {"no-electable-leader", "how-to/recover-quorum.md",
         "Recovery also helps if one voter lost its data while another was down, and no leader "
         "is elected afterwards."},
    [EXCUSE_CLUSTER_MAINTENANCE] = {"cluster-maintenance", "how-to/maintenance.md",
                                    "Meanwhile, nothing is restarted or moved."},
    [EXCUSE_RESTART_AFTER_LEASE] =
        {"restart-after-lease", "reference/failover.md",
         "resources that were stopped restart there after RestartDelay, regardless of "
         "RestartAction and maintenance."},
    [EXCUSE_RELEASED_PRIMARY] = {"released-primary", "how-to/migrate-from-pacemaker.md",
                                 "The services keep running, and show as Offline."},
    [EXCUSE_RELEASED_NODE] = {"released-node", "how-to/migrate-from-pacemaker.md",
                              "from now on does not start, stop, move, drain or fence."},
    [EXCUSE_FORCED_STOP] =
        {"forced-stop", "reference/operations.md",
         "The resource is terminated instead if the stop is due to a failover, a returning "
         "move, a lost dependency, preemption, `resource offline --force`, `resource fail`, "
         "node shutdown or lease expiry."},
    [EXCUSE_LOCKED_OFFLINE] =
        {"locked-offline", "reference/operations.md",
         "Nothing starts it automatically: no restart, retry, failover, failback, drain or "
         "cluster restart."},
    [EXCUSE_QUEUED_BEHIND_LOCK] = {"queued-behind-lock", "reference/operations.md",
                                   "An online that was queued before the lock waits."},
    [EXCUSE_DRAIN_REMAINS] = {"drain-remains", "reference/operations.md",
                              "With `--remain`, locked groups stay"},
    [EXCUSE_ALREADY_STOPPING] =
        {"already-stopping", "reference/operations.md",
         "A call fails if a resource ends without the instruction for its type: it was already "
         "stopping"},
    [EXCUSE_STOPPED_BY_DEMOTE] =
        {"stopped-by-demote", "types/promotion.md",
         "An agent's `demote` takes no instruction, so the call does not fail if that action "
         "stops the copy."},
    [EXCUSE_OVERTAKEN] = {"overtaken", "reference/operations.md",
                          "unless another operation of the group begins first."},
    [EXCUSE_LOST_DEPENDENT] =
        {"lost-dependent", "reference/operations.md",
         "Only an offline waits while the group or a dependent may still run on a lost node."},
    [EXCUSE_SERVED_BY_ANOTHER_COPY] = {"served-by-another-copy", "reference/placement.md",
                                       "One Online copy suffices"},
    [EXCUSE_TEMPORARY_DEPENDENT] = {"temporary-dependent", "reference/failover.md",
                                    "They start again when it recovers."},
    [EXCUSE_NO_ELIGIBLE_NODE] =
        {"no-eligible-node", "reference/placement.md",
         "If every node is excluded, the group waits until one becomes suitable."},
    [EXCUSE_PROVIDER_OFFLINE] = {"provider-offline", "reference/placement.md",
                                 "Starting a dependent does not start its providers."},
    [EXCUSE_ENOUGH_COPIES] = {"enough-copies", "reference/copies.md",
                              "chooses N members, and the others are *spares*."},
    [EXCUSE_SECOND_HOLDER] = {"second-holder", "reference/operations.md",
                              "They never run at once: the later start fails"},
    [EXCUSE_RETRY_PENDING] =
        {"retry-pending", "reference/failover.md",
         "A Failed resource is retried after 5, 5, 10, 20 s and so on, up to 5 minutes"},
    [EXCUSE_RESTART_ACTION_NONE] = {"restart-action-none", "reference/failover.md",
                                    "`RestartAction=none` disables steps 2 to 4"},
    [EXCUSE_RETRY_NEVER] = {"retry-never", "reference/failover.md", "`never` disables retries."},
    [EXCUSE_FAILED_STOP] = {"failed-stop", "reference/operations.md",
                            "A resource whose stop fails becomes Failed and is not recovered"},
    [EXCUSE_NEW_RESOURCE] = {"new-resource", "reference/operations.md",
                             "A new resource is Offline, even in an online group."},
    [EXCUSE_MOVED_RESOURCE] =
        {"moved-resource", "reference/operations.md",
         "An Offline resource keeps its desired state, but the move does not start it, even if "
         "its former group was about to."},
    [EXCUSE_DESIRED_STATE_ONLY] = {"desired-state-only", "api/calls.md",
                                   "sets the desired state without starting or stopping anything"},
    [EXCUSE_TEMPORARY_OFFLINE] =
        {"temporary-offline", "reference/operations.md",
         "With `--temporary`, an online or offline does not change the desired state."},
    [EXCUSE_CANCELLED_START] = {"cancelled-start", "reference/operations.md",
                                "Online, restart or failover: starting resources are stopped"},
    [EXCUSE_PRIORITY_DISABLED] =
        {"priority-disabled", "reference/failover.md",
         "A group with `Priority=disabled` is not started after a node loss or cold start"},
    [EXCUSE_COLD_START_SETTING] =
        {"cold-start-setting", "reference/failover.md",
         "`ColdStartSetting=never` and IgnorePersistentStateOnStartup keep groups offline "
         "until you start or move them."},
    [EXCUSE_EVICTED_UNAWARE] =
        {"evicted-unaware", "reference/membership.md",
         "A non-voter, or a node that was still joining, may never learn that it was evicted"},
    [EXCUSE_NAME_TAKEN] =
        {"name-taken", "reference/membership.md",
         "A plain join is refused while a member has the same name, even one that an "
         "interrupted join has left behind."},
    [EXCUSE_JOIN_NEEDS_FIRST_NETWORK] = {"join-needs-first-network", "reference/networks.md",
                                         "Joining needs the configured addresses"},
    [EXCUSE_SERVICE_FAILURES] =
        {"service-failures", "guarantees.md",
         "a failed service that an eligible node can run returns within six minutes"},
    [EXCUSE_HUNG_START] = {"hung-start", "guarantees.md",
                           "plus the timeout of each start that hangs."},
    [EXCUSE_FROZEN_PREDECESSOR] =
        {"frozen-predecessor", "guarantees.md",
         "**A frozen service keeps its locks and connections**, so its successor may have to "
         "wait for them."},
    [EXCUSE_RESOURCE_MAINTENANCE] = {"resource-maintenance", "reference/operations.md",
                                     "of a resource only records its failures"},
    [EXCUSE_QUARANTINE] =
        {"quarantine", "reference/failover.md",
         "A node that is unexpectedly lost QuarantineThreshold times within an hour is in "
         "quarantine for QuarantineDuration."},
    [EXCUSE_RECENT_FAILURES] = {"recent-failures", "reference/attention.md",
                                "`group-failing` clears after ten minutes without a failure"},
    [EXCUSE_UNFORESEEN_FAILURE] = {"unforeseen-failure", "reference/cli.md",
                                   "Starts and stops succeed instantly"},
    [EXCUSE_UNFORESEEN_FAULT] =
        {"unforeseen-fault", "reference/cli.md",
         "`what-if` is a dry run of the real rules on a copy of the state."},
    [EXCUSE_FORCED_PROMOTION] =
        {"forced-promotion", "types/postgresql.md",
         "That promotes this standby once, and **loses the commits that only the missing nodes "
         "have**."},
    [EXCUSE_ASYNCHRONOUS] = {"asynchronous", "types/postgresql.md",
                             "**a failover loses what the standby lacks**"},
    [EXCUSE_ARCHIVE_GAP] = {"archive-gap", "types/postgresql.md",
                            "The copies delete all that waits at that moment."},
    [EXCUSE_LOST_WAL] = {"lost-wal", "types/postgresql.md",
                         "If the disks that had a file are lost, take a new base backup"},
    [EXCUSE_OTHER_HISTORY] = {"other-history", "types/postgresql.md",
                              "So take a new base backup after a forced promotion."},
};

/* Some checks are made millions of times, so a process counts on its own until it submits. */
static struct {
    uint64_t judged, excused;
} counts[EXCUSES];

static struct {
    _Atomic uint64_t judged, excused;
} *sums;

static bool is_off[EXCUSES];

bool excuse(enum excuse name, bool applies)
{
    bool is_excused = applies && !is_off[name];

    if (is_excused)
        counts[name].excused++;
    else
        counts[name].judged++;
    return is_excused;
}

bool excuse_switch_off(const char *name)
{
    for (unsigned i = 0; i < EXCUSES; i++) {
        if (strcmp(excuses[i].name, name) == 0) {
            is_off[i] = true;
            return true;
        }
    }
    return false;
}

void excuses_share(void)
{
    sums = mmap(NULL, EXCUSES * sizeof *sums, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS,
                -1, 0);
    if (sums == MAP_FAILED)
        abort();
}

void excuses_submit(void)
{
    for (unsigned i = 0; i < EXCUSES; i++) {
        sums[i].judged += counts[i].judged;
        sums[i].excused += counts[i].excused;
    }
    memset(counts, 0, sizeof counts);
}

void excuses_print(void)
{
    printf("%-26s %12s %9s\n", "exemption", "judged", "excused");
    for (unsigned i = 0; i < EXCUSES; i++) {
        uint64_t judged = sums[i].judged, excused = sums[i].excused;

        if (judged + excused > 0)
            printf("%-26s %12" PRIu64 " %9" PRIu64 "\n", excuses[i].name, judged, excused);
    }
}

bool excuses_are_reached(enum excuse first, enum excuse end)
{
    bool are_reached = true;

    for (unsigned i = first; i < end; i++) {
        if (sums[i].excused > 0)
            continue;
        printf("No history reaches the exemption %s, which rests on docs/%s: \"%s\" Add a "
               "regression that reaches it, or remove it.\n",
               excuses[i].name, excuses[i].page, excuses[i].words);
        are_reached = false;
    }
    return are_reached;
}
