#include <assert.h>
#include <string.h>

#include "groupmgr/state/cluster.h"
#include "groupmgr/state/record.h"

#define NAME_IN(table, i) \
    ((size_t)(i) < sizeof(table) / sizeof((table)[0]) && (table)[i] ? (table)[i] : "?")

const char *node_state_name(enum node_state s)
{
    static const char *const names[] = {
        [NODE_UP] = "Up",
        [NODE_DOWN] = "Down",
        [NODE_PAUSED] = "Paused",
        [NODE_JOINING] = "Joining",
    };
    return NAME_IN(names, s);
}

const char *group_state_name(enum group_state s)
{
    static const char *const names[] = {
        [GROUP_ONLINE] = "Online",   [GROUP_OFFLINE] = "Offline",
        [GROUP_FAILED] = "Failed",   [GROUP_PARTIAL_ONLINE] = "PartialOnline",
        [GROUP_PENDING] = "Pending",
    };
    return NAME_IN(names, s);
}

const char *resource_state_name(enum resource_state s)
{
    static const char *const names[] = {
        [RESOURCE_INITIALIZING] = "Initializing",
        [RESOURCE_ONLINE] = "Online",
        [RESOURCE_OFFLINE] = "Offline",
        [RESOURCE_FAILED] = "Failed",
        [RESOURCE_ONLINE_PENDING] = "OnlinePending",
        [RESOURCE_OFFLINE_PENDING] = "OfflinePending",
    };
    return NAME_IN(names, s);
}

const char *log_state_name(enum log_state s)
{
    static const char *const names[] = {
        [LOG_CURRENT] = "current",
        [LOG_BEHIND] = "behind",
        [LOG_REFUSED] = "refused",
    };
    return NAME_IN(names, s);
}

const char *operation_kind_name(enum operation_kind k)
{
    static const char *const names[] = {
        [OPERATION_NONE] = "none",         [OPERATION_ONLINE] = "online",
        [OPERATION_OFFLINE] = "offline",   [OPERATION_MOVE] = "move",
        [OPERATION_FAILOVER] = "failover", [OPERATION_RESTART] = "restart",
    };
    return NAME_IN(names, k);
}

static const struct {
    const char *name;
    const char *text;
} causes[CAUSE_COUNT] = {
    [CAUSE_NONE] = {"none", ""},
    [CAUSE_CREATED] = {"created", "it was created"},
    [CAUSE_DELETED] = {"deleted", "it was deleted"},
    [CAUSE_REQUESTED_ONLINE] = {"requested-online", "a client requested a start"},
    [CAUSE_REQUESTED_OFFLINE] = {"requested-offline", "a client requested a stop"},
    [CAUSE_REQUESTED_MOVE] = {"requested-move", "a client asked for a move"},
    [CAUSE_REQUESTED_FAIL] = {"requested-fail", "a client injected a failure"},
    [CAUSE_REPORTED] = {"reported", "@ reported it"},
    [CAUSE_FAILED] = {"failed", "it failed"},
    [CAUSE_PROVIDER_FAILED] = {"provider-failed", "a dependency failed"},
    [CAUSE_RESTART] = {"restart", "it is restarted after a failure"},
    [CAUSE_FAILOVER] = {"failover", "a resource failed on @, and had no restarts left there"},
    [CAUSE_NODE_UP] = {"node-up", "@ came up"},
    [CAUSE_NODE_LEASE_EXPIRED] = {"node-lease-expired", "the lease of @ expired"},
    [CAUSE_NODE_STOPPED] = {"node-stopped", "@ was stopped gracefully"},
    [CAUSE_NODE_RESTARTED] = {"node-restarted", "@ restarted"},
    [CAUSE_NODE_LEAVING] = {"node-leaving", "@ is about to stop"},
    [CAUSE_PERSISTENT_STATE] = {"persistent-state", "the desired state is being restored"},
    [CAUSE_OPERATION_ENDED] = {"operation-ended", "the operation finished"},
    [CAUSE_LOCKED] = {"locked", "a resource is locked"},
    [CAUSE_UNLOCKED] = {"unlocked", "a lock was released"},
    [CAUSE_DEPENDENT_UNCONFIRMED] = {"dependent-unconfirmed",
                                     "a group that depends on it may still run on a lost node"},
    [CAUSE_LOCK_EXPIRED] = {"lock-expired", "a lock has expired"},
    [CAUSE_TARGET_UNFIT] = {"target-unfit", "the target has failed the check before the move"},
    [CAUSE_NO_TARGET_FITS] = {"no-target-fits",
                              "no target has passed the check: the group was not stopped"},
    [CAUSE_LOCK_ABANDONED] = {"lock-abandoned",
                              "the work under a lock has not succeeded, so the lock stays"},
    [CAUSE_LOCK_LOST] = {"lock-lost", "an operator's lock has ended before it was released"},
    [CAUSE_PROBE] = {"probe", "its node checks whether it was started manually in maintenance"},
    [CAUSE_NOT_RUNNING] = {"not-running", "it was not started manually"},
    [CAUSE_CONFIGURED] = {"configured", "a client changed its settings"},
    [CAUSE_REQUESTED_RESTART] = {"requested-restart", "a client asked for a restart"},
    [CAUSE_CANCELLED] = {"cancelled", "a client cancelled the operation"},
    [CAUSE_RETURNED] = {"returned", "the move failed: the group returns to its previous node"},
    [CAUSE_RETRY] = {"retry", "the start is retried after RetryPeriodOnFailure"},
    [CAUSE_CANNOT_ONLINE_HERE] = {"cannot-online-here", "it cannot come online on @"},
    [CAUSE_CANNOT_ONLINE_ANYWHERE] = {"cannot-online-anywhere",
                                      "it cannot come online on any node"},
    [CAUSE_RUN_REQUESTED] = {"run-requested", "a run of its job was requested"},
    [CAUSE_UNMANAGED_STOPPED] = {"unmanaged-stopped",
                                 "an instance outside the cluster's control was stopped"},
    [CAUSE_UNMANAGED_STOP_FAILED] = {"unmanaged-stop-failed",
                                     "an instance outside the cluster's control was not stopped"},
    [CAUSE_WITNESS_DROPPED] = {"witness-dropped", "the forced recovery removed the witness"},
    [CAUSE_DATA_FOUND] = {"data-found", "it keeps data outside its group's storage"},
    [CAUSE_JOB_FAILED] = {"job-failed", "a run of its job has failed"},
    [CAUSE_EMBEDDED_FAILURE] = {"embedded-failure", "a component inside it failed"},
    [CAUSE_EMBEDDED_RECOVERED] = {"embedded-recovered", "the failed component inside it recovered"},
    [CAUSE_MAINTENANCE_BEGUN] = {"maintenance-begun", "a client turned maintenance mode on"},
    [CAUSE_MAINTENANCE_PROBES] = {"maintenance-probes",
                                  "all resources are checked before recovery resumes"},
    [CAUSE_CLUSTER_IN_MAINTENANCE] = {"cluster-in-maintenance",
                                      "recovery is suspended, so the cluster moves nothing"},
    [CAUSE_MAINTENANCE_ENDED] = {"maintenance-ended", "the maintenance is over"},
    [CAUSE_RESTART_ACTION_NONE] = {"restart-action-none", "its RestartAction is none"},
    [CAUSE_RESTARTS_USED_UP] =
        {"restarts-used-up",
         "the resource's restarts are used up, and its RestartAction is restart"},
    [CAUSE_FAILOVERS_USED_UP] =
        {"failovers-used-up",
         "the group has reached FailoverThreshold, which limits retries only if you have set it"},
    [CAUSE_NO_OTHER_NODE] = {"no-other-node", "no other node can take its group now"},
    [CAUSE_NOT_WANTED] = {"not-wanted", "its desired state is Offline"},
    [CAUSE_IN_MAINTENANCE] = {"in-maintenance",
                              "the resource or another of its group is in maintenance"},
    [CAUSE_WAS_STOPPING] = {"was-stopping", "the resource was going offline anyway"},
    [CAUSE_WAITS_FOR_LOCK] = {"waits-for-lock", "the group waits until a resource is unlocked"},
    [CAUSE_WAITS_FOR_CAPACITY] = {"waits-for-capacity", "no node has enough free capacity"},
    [CAUSE_WAITS_FOR_NODE] = {"waits-for-node", "no node can take the group now"},
    [CAUSE_WAITS_FOR_PENDING] = {"waits-for-pending",
                                 "the group waits for another operation to finish"},
    [CAUSE_WAITS_FOR_TURN] = {"waits-for-turn", "the ParallelMoves limit is reached"},
    [CAUSE_START_DELAY] = {"start-delay", "the group's GroupStartDelay is not over"},
    [CAUSE_PREEMPTED] = {"preempted", "a group of higher priority preempts it"},
    [CAUSE_PRIORITY_DISABLED] = {"priority-disabled", "groups of priority 0 are not started"},
    [CAUSE_COLD_START_SETTING] = {"cold-start-setting",
                                  "the group's ColdStartSetting keeps it from starting"},
    [CAUSE_IGNORE_PERSISTENT_STATE] =
        {"ignore-persistent-state", "IgnorePersistentStateOnStartup keeps the group from starting"},
    [CAUSE_PAUSED] = {"paused", "a client paused @"},
    [CAUSE_RESUMED] = {"resumed", "a client resumed @"},
    [CAUSE_DRAIN] = {"drain", "@ is being drained"},
    [CAUSE_DRAIN_COMPLETED] = {"drain-completed", "all groups have moved away from @"},
    [CAUSE_DRAIN_FAILED] = {"drain-failed", "some groups could not move away from @"},
    [CAUSE_EVICTED] = {"evicted", "a client evicted @"},
    [CAUSE_FAILBACK] = {"failback",
                        "the group fails back to a preferred or previously drained node"},
    [CAUSE_QUARANTINED] = {"quarantined", "@ failed too often"},
    [CAUSE_QUARANTINE_ENDED] = {"quarantine-ended", "the quarantine of @ is over"},
    [CAUSE_ISOLATED] = {"isolated", "the group waits for @ to come back"},
    [CAUSE_JOINED] = {"joined", "the node was added and has not come up yet"},
    [CAUSE_RESILIENCY_ENDED] = {"resiliency-ended", "@ did not come back in time"},
    [CAUSE_FENCING_BEGUN] = {"fencing-begun", "@ must be fenced"},
    [CAUSE_FENCING_ATTEMPT] = {"fencing-attempt", "fencing is in progress"},
    [CAUSE_FENCING_LEVEL_FAILED] = {"fencing-level-failed",
                                    "one of the node's fence levels failed"},
    [CAUSE_FENCING_FAILED] = {"fencing-failed", "@ could not be powered off"},
    [CAUSE_FENCING_CANCELLED] = {"fencing-cancelled", "@ stopped without being fenced"},
    [CAUSE_FENCED] = {"fenced", "@ was powered off"},
    [CAUSE_FENCING_CONFIRMED] = {"fencing-confirmed", "a client confirmed that @ is off"},
    [CAUSE_POWERED_ON] = {"powered-on", "@ was powered on again"},
    [CAUSE_POWER_ON_FAILED] = {"power-on-failed", "@ could not be powered on again"},
    [CAUSE_LAPSE_NO_CONNECTION] = {"lapse-no-connection", "no other node was reachable"},
    [CAUSE_LAPSE_NO_LEADER] = {"lapse-no-leader", "no Raft leader was known"},
    [CAUSE_LAPSE_NO_ANSWER] = {"lapse-no-answer", "the leader did not renew its lease"},
    [CAUSE_LAPSE_DISK] = {"lapse-disk", "its disk stalled"},
    [CAUSE_LAPSE_BUSY] = {"lapse-busy", "holdfastd was stalled by its own work"},
    [CAUSE_LAPSE_FROZEN] = {"lapse-frozen", "holdfastd or holdfast-monitor was frozen"},
    [CAUSE_LAPSE_DAEMON_DEAD] = {"lapse-daemon-dead", "holdfastd was not running"},
    [CAUSE_ENDING] =
        {"ending",
         "@ is down and may still be stopping the resource until its TerminateBudget expires"},
    [CAUSE_ENDED] = {"ended", "the wait for the resource's TerminateBudget on @ is over"},
    [CAUSE_LEVEL_RAISED] = {"level-raised", "an operator raised the functional level"},
    [CAUSE_RECOVERED] = {"recovered",
                         "quorum was permanently lost, and an operator forced a recovery"},
    [CAUSE_LOG_BEHIND] = {"log-behind", "the node's Raft log is stalled"},
    [CAUSE_LOG_BEHIND_WORK] =
        {"log-behind-work",
         "the node's Raft log is stalled while it has work pending, so its lease is not renewed"},
    [CAUSE_LOG_CAUGHT_UP] = {"log-caught-up", "the node's Raft log has caught up"},
    [CAUSE_DISK_LOW] = {"disk-low", "the node's disk has no space for the Raft log"},
    [CAUSE_DISK_ROOM] = {"disk-room", "the node's disk has free space again"},
    [CAUSE_DAEMON_RESTARTED] =
        {"daemon-restarted",
         "the daemon of @ restarted within its lease: its services kept running"},
    [CAUSE_ACCESS_CHANGED] = {"access-changed", "access permissions were changed"},
    [CAUSE_KEYS_CHANGED] = {"keys-changed", "the keys of a node were registered"},
    [CAUSE_INVITED] = {"invited", "an invitation was created"},
    [CAUSE_INVITATION_REVOKED] = {"invitation-revoked", "an invitation was revoked"},
    [CAUSE_LINK_CHANGED] = {"link-changed", "a network adapter's link went up or down"},
    [CAUSE_WAITS_FOR_SCORE] = {"waits-for-score",
                               "the agent has given no available copy a promotion score"},
    [CAUSE_SCORE_LOST] = {"score-lost", "the agent has withdrawn the owner's promotion score"},
    [CAUSE_ELECTION] = {"election", "the agent has given another copy a higher promotion score"},
    [CAUSE_FOUND_PROMOTED] = {"found-promoted", "a copy was found promoted without an order"},
    [CAUSE_STOPPED_BY_DEMOTE] = {"stopped-by-demote", "the agent stopped the copy to demote it"},
    [CAUSE_ENOUGH_COPIES] = {"enough-copies", "other nodes were chosen for the set's copies"},
    [CAUSE_COPY_DRAINED] = {"copy-drained", "the copy's node is drained"},
    [CAUSE_COPY_NODE_UNAVAILABLE] = {"copy-node-unavailable", "the copy's node cannot host it"},
    [CAUSE_COPY_NEEDED] = {"copy-needed", "the set needs another copy"},
    [CAUSE_CONDITION_UNMET] = {"condition-unmet", "the node did not meet the group's Requires"},
    [CAUSE_CONDITION_MET] = {"condition-met", "the node meets the group's Requires again"},
    [CAUSE_GIVES_WAY] = {"gives-way", "it gave way to a group of the same anti-affinity class"},
    [CAUSE_CHECK_FAILED] = {"check-failed", "the group's tracked check failed on its node"},
    [CAUSE_DEAD_PORT] = {"dead-port", "clients could not reach the group's address on its node"},
    [CAUSE_UNUSED] = {"unused", "it is an alternative that does not fit its group's node"},
    [CAUSE_REACH_CHANGED] = {"reach-changed", "nodes stopped or resumed answering over a network"},
    [CAUSE_EARLY_RETRY] =
        {"early-retry", "the start is tried again, since the cause of its failure may have passed"},
    [CAUSE_DISK_FENCING] = {"disk-fencing", "its disk fencing was updated"},
    [CAUSE_SUSPENDED] = {"suspended", "it was suspended while its node had no lease, and resumed"},
    [CAUSE_RULES_CUT_OFF] = {"rules-cut-off", "the scheduler did not converge (a bug in Holdfast)"},
    [CAUSE_TYPES_CHANGED] = {"types-changed", "resource types were installed or removed"},
    [CAUSE_RENAMED] = {"renamed", "a client renamed it"},
    [CAUSE_LAPSE_MONITOR_KILLED] =
        {"lapse-monitor-killed",
         "holdfast-monitor was killed, and the node stayed out of the cluster"},
    [CAUSE_STAYED_ONLINE] = {"stayed-online", "a stop failed: the resources keep running"},
    [CAUSE_MUST_NOT_STAY] = {"must-not-stay",
                             "the resource's graceful stop failed, so it is terminated"},
    [CAUSE_ENDED_ITSELF] = {"ended-itself", "the resource exited cleanly without a stop request"},
    [CAUSE_WAITS_FOR_PROVIDER] = {"waits-for-provider",
                                  "a group that it depends on is not online yet"},
    [CAUSE_PROVIDER_STOPS] = {"provider-stops", "a group that it depends on stops or moves"},
    [CAUSE_PROVIDER_LOST] = {"provider-lost",
                             "a group that it depends on has failed or lost its node"},
    [CAUSE_COPY_READY] = {"copy-ready",
                          "the copy that it needs had stopped, and another node's was ready"},
    [CAUSE_PROVIDER_BACK] = {"provider-back", "it starts again with the groups that it depends on"},
    [CAUSE_FAILBACK_DROPPED] = {"failback-dropped",
                                "the primary does not return to the resumed node"},
    [CAUSE_PROVIDER_ENDED] = {"provider-ended", "a dependency exited without a stop request"},
    [CAUSE_END_HELD_UP] = {"end-held-up", "terminating the resource is taking a long time"},
};

const char *cause_name(enum cause c)
{
    return (unsigned)c < CAUSE_COUNT ? causes[c].name : "?";
}

const char *phrase_fill(const char *text, const char *node, const char *resource,
                        struct phrase *ret)
{
    size_t used = 0;

    for (; *text != '\0'; text++) {
        const char *part = text;
        size_t len = 1;

        if (*text == '@')
            part = node != NULL ? node : "its previous node";
        else if (*text == '#')
            part = resource != NULL ? resource : "one of its resources";
        if (part != text)
            len = strlen(part);
        assert(used + len < sizeof ret->text);
        memcpy(ret->text + used, part, len);
        used += len;
    }
    ret->text[used] = '\0';
    return ret->text;
}

const char *cause_text(enum cause c, const char *node, struct phrase *ret)
{
    return phrase_fill((unsigned)c < CAUSE_COUNT ? causes[c].text : "?", node, NULL, ret);
}

bool cause_has_node(enum cause c)
{
    return strchr(causes[c].text, '@') != NULL;
}

const struct command_info *command_info(enum command_kind k)
{
    static const struct command_info table[COMMAND_KIND_END] = {
        {.name = "?"},
#define COMMAND(kind, text, handler, double_run, fields, ...) {.name = (text), __VA_ARGS__},
#include "groupmgr/state/commands.def"
    };
    return &table[k < COMMAND_KIND_END ? k : COMMAND_NONE];
}

const char *command_kind_name(enum command_kind k)
{
    return command_info(k)->name;
}

const char *network_state_name(enum network_state s)
{
    static const char *const names[] = {
        [NETWORK_UNAVAILABLE] = "Unavailable",
        [NETWORK_DOWN] = "Down",
        [NETWORK_PARTITIONED] = "Partitioned",
        [NETWORK_UP] = "Up",
    };
    return NAME_IN(names, s);
}

const char *interface_state_name(enum interface_state s)
{
    static const char *const names[] = {
        [INTERFACE_UNAVAILABLE] = "Unavailable",
        [INTERFACE_FAILED] = "Failed",
        [INTERFACE_UNREACHABLE] = "Unreachable",
        [INTERFACE_UP] = "Up",
    };
    return NAME_IN(names, s);
}

const char *fencing_state_name(enum fencing_state s)
{
    static const char *const names[] = {
        [FENCING_NONE] = "none",
        [FENCING_UNDER_WAY] = "under-way",
        [FENCING_CONFIRMED] = "confirmed",
        [FENCING_FAILED] = "failed",
    };
    return NAME_IN(names, s);
}

const char *drain_status_name(enum drain_status s)
{
    static const char *const names[] = {
        [DRAIN_NOT_INITIATED] = "not-initiated",
        [DRAIN_IN_PROGRESS] = "in-progress",
        [DRAIN_COMPLETED] = "completed",
        [DRAIN_FAILED] = "failed",
    };
    return NAME_IN(names, s);
}

static const struct {
    const char *name;
    const char *text;
} placement_rules[PLACEMENT_RULE_COUNT] = {
    [PLACEMENT_CHOSEN] = {"chosen", "was chosen"},
    [PLACEMENT_DOWN] = {"down", "is down"},
    [PLACEMENT_PAUSED] = {"paused", "is paused"},
    [PLACEMENT_LEAVING] = {"leaving", "is about to stop"},
    [PLACEMENT_QUARANTINED] = {"quarantined", "is in quarantine"},
    [PLACEMENT_WITNESS] = {"witness", "is a witness: it votes and owns no groups"},
    [PLACEMENT_BEING_FENCED] = {"being-fenced", "is being powered off"},
    [PLACEMENT_OWNER_NOT_FENCED] = {"owner-not-fenced", "has to wait until @ is known to be off"},
    [PLACEMENT_OWNER_ENDING] = {"owner-ending",
                                "has to wait until @ has certainly stopped the group"},
    [PLACEMENT_NOT_POSSIBLE_OWNER] = {"not-possible-owner",
                                      "is not a possible owner of one of the group's resources"},
    [PLACEMENT_REFUSED_BY_HANDLER] = {"refused-by-handler",
                                      "one of the group's resources cannot come online there"},
    [PLACEMENT_TYPE_MISSING] = {"type-missing", "lacks the type of one of the group's resources"},
    [PLACEMENT_LEFT_BEHIND] = {"left-behind", "is the node that the group is leaving"},
    [PLACEMENT_ANTI_AFFINITY_ENFORCED] = {"anti-affinity-enforced",
                                          "is excluded by enforced anti-affinity"},
    [PLACEMENT_CAPACITY] = {"capacity", "has too little free capacity"},
    [PLACEMENT_NOT_TARGET] = {"not-target", "is not the node that was asked for"},
    [PLACEMENT_ANTI_AFFINITY] = {"anti-affinity", "has more anti-affinity conflicts"},
    [PLACEMENT_AVOIDED] = {"avoided", "has AvoidPlacement set"},
    [PLACEMENT_LESS_PREFERRED] = {"less-preferred", "is less preferred"},
    [PLACEMENT_NOT_DEFAULT_OWNER] = {"not-default-owner", "is not the group's DefaultOwner"},
    [PLACEMENT_SITE] = {"site", "is in another site"},
    [PLACEMENT_ANTI_AFFINITY_RACK] = {"anti-affinity-rack",
                                      "has more anti-affinity conflicts in its rack"},
    [PLACEMENT_ANTI_AFFINITY_SITE] = {"anti-affinity-site",
                                      "has more anti-affinity conflicts in its site"},
    [PLACEMENT_AFFINITY] = {"affinity", "has fewer groups of the same affinity class"},
    [PLACEMENT_MORE_LOADED] = {"more-loaded", "has more groups"},
    [PLACEMENT_MORE_ACTIVE] = {"more-active", "has more groups that are not offline"},
    [PLACEMENT_PROVIDER_NOT_THERE] = {"provider-not-there",
                                      "does not run a group that it needs on the same node"},
    [PLACEMENT_DEPENDENTS] = {"dependents", "cannot run the groups that depend on it"},
    [PLACEMENT_NO_SCORE] = {"no-score", "has no promotion score, or a negative one"},
    [PLACEMENT_OUTDATED] = {"outdated", "has outdated data, and must not be promoted"},
    [PLACEMENT_NOT_LAST_PRIMARY] =
        {"not-last-primary", "may lack writes of the last primary, which it has not followed"},
    [PLACEMENT_COPIES_STARTING] = {"copies-starting",
                                   "must wait until the other copies have started"},
    [PLACEMENT_PROMOTED_ELSEWHERE] = {"promoted-elsewhere",
                                      "cannot be promoted while another node's copy is"},
    [PLACEMENT_LOWER_SCORE] = {"lower-score", "has a lower promotion score"},
    [PLACEMENT_COPY_STAYS] = {"copy-stays", "is not the node of this copy"},
    [PLACEMENT_REQUIRES] = {"requires", "does not meet the group's Requires"},
    [PLACEMENT_PREFERS] = {"prefers", "does not meet the group's Prefers"},
    [PLACEMENT_HIGHER_ID] = {"higher-id", "is equally suitable, but older members win a tie"},
    [PLACEMENT_LOG_BEHIND] = {"log-behind", "has a stalled Raft log"},
    [PLACEMENT_FAILED_THERE] = {"failed-there", "is where the group failed recently"},
    [PLACEMENT_LINK_FAILED] = {"link-failed", "has no link on the network of the group's address, "
                                              "or a port that is dead or not probed yet"},
    [PLACEMENT_NO_ALTERNATIVE] = {"no-alternative",
                                  "can run none of the alternatives that a resource depends on"},
    [PLACEMENT_CHECK_FAILS] = {"check-fails", "does not pass the group's tracked check"},
    [PLACEMENT_UNFIT] = {"unfit", "has failed the check before the move"},
    [PLACEMENT_DATA_ELSEWHERE] = {"data-elsewhere",
                                  "lacks the data that the group has on another node's own disk"},
    [PLACEMENT_STORAGE_MISSING] = {"storage-missing", "lacks a mount with the group's data"},
    [PLACEMENT_DEFECT] = {"defect", "has failed a readiness check for the group"},
    [PLACEMENT_CHECK_WORSE] = {"check-worse", "has not passed the group's tracked check"},
    [PLACEMENT_MEMORY] = {"memory", "would lack more MiB of memory for its guests"},
    [PLACEMENT_DEAD_PORT] = {"dead-port", "reaches no node on the network of the group's address"},
};

const char *placement_rule_name(enum placement_rule r)
{
    return (unsigned)r < PLACEMENT_RULE_COUNT ? placement_rules[r].name : "?";
}

const char *placement_rule_text(enum placement_rule r, const char *owner, struct phrase *ret)
{
    return phrase_fill((unsigned)r < PLACEMENT_RULE_COUNT ? placement_rules[r].text : "?", owner,
                       NULL, ret);
}

const char *object_kind_name(enum object_kind k)
{
    static const char *const names[] = {
        [OBJECT_NODE] = "node",         [OBJECT_GROUP] = "group",
        [OBJECT_RESOURCE] = "resource", [OBJECT_CLUSTER] = "cluster",
        [OBJECT_NETWORK] = "network",   [OBJECT_INTERFACE] = "interface",
    };
    return NAME_IN(names, k);
}

const char *event_state_name(const struct event *e, uint32_t state)
{
    switch (e->object) {
    case OBJECT_NODE:
        return node_state_name((enum node_state)state);
    case OBJECT_GROUP:
        return group_state_name((enum group_state)state);
    case OBJECT_RESOURCE:
        return resource_state_name((enum resource_state)state);
    case OBJECT_NETWORK:
        return network_state_name((enum network_state)state);
    case OBJECT_INTERFACE:
        return interface_state_name((enum interface_state)state);
    case OBJECT_CLUSTER:
        break;
    }
    return "?";
}

bool cause_is_lapse(enum cause cause)
{
    return (cause >= CAUSE_LAPSE_NO_CONNECTION && cause <= CAUSE_LAPSE_DAEMON_DEAD) ||
           cause == CAUSE_LAPSE_MONITOR_KILLED;
}

bool cause_ends_lives(enum cause cause)
{
    return cause == CAUSE_NODE_LEASE_EXPIRED || cause == CAUSE_NODE_STOPPED ||
           cause == CAUSE_NODE_RESTARTED || cause == CAUSE_FENCED ||
           cause == CAUSE_FENCING_CONFIRMED || cause == CAUSE_RECOVERED;
}
