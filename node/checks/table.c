#include "node/checks/table.h"

#include "groupmgr/state/cluster_stop.h"
#include "node/checks/files/comparer.h"
#include "node/checks/files/describer.h"
#include "node/checks/files/recorder.h"
#include "node/checks/firewall.h"
#include "node/checks/guest_summaries.h"
#include "node/checks/guest_sync.h"
#include "node/checks/node_checks.h"
#include "node/checks/ports.h"
#include "node/checks/prerequisites.h"
#include "node/checks/unmanaged/probes.h"
#include "node/checks/unmanaged/unmanaged.h"
#include "node/services/disk_settings.h"
#include "resources/driver/protocol.h"

constexpr unsigned SECOND = 1000;

const struct check_row check_table[CHECK_COUNT] = {
    [CHECK_CONNECTIONS] = {"connections", SCOPE_NODE, .period_ms = 30 * SECOND,
                           .fault_period_ms = 5 * SECOND, .limit_ms = 300 * SECOND,
                           .confirmations = 2, .confirm_ms = 5 * SECOND, .sent_max = NODES_MAX,
                           .run = inspection_run, .need = inspection_need,
                           .task = "check whether it can connect to the other nodes"},
    /* This follows node/quorum/fencing/device_health.h, which says when a device is asked. */
    [CHECK_FENCING] = {"fencing", SCOPE_NODE, .limit_ms = 300 * SECOND, .sent_max = NODES_MAX,
                       .run = inspection_run, .need = inspection_need,
                       .task = "check the fence devices"},
    [CHECK_MACHINE] = {"machine", SCOPE_NODE, .period_ms = 90 * SECOND,
                       .fault_period_ms = 10 * SECOND, .limit_ms = 300 * SECOND, .confirmations = 1,
                       .confirm_ms = 10 * SECOND, .sent_max = 1, .run = inspection_run,
                       .need = inspection_need, .task = "check its machine"},
    [CHECK_RESOURCES] = {"resources", SCOPE_NODE, .sent_max = GAPS_LISTED_MAX, .run = gaps_run,
                         .need = gaps_need, .task = "check whether it could start all services"},

    [CHECK_PREREQUISITES] = {"prerequisites", SCOPE_RESOURCE, COST_PROCESS,
                             .period_ms = 30 * SECOND, .fault_period_ms = 5 * SECOND,
                             .limit_ms = DRIVER_SILENCE_MS, .run = prerequisites_run,
                             .covers = prerequisites_cover, .need = prerequisites_need,
                             .state_bytes = sizeof(struct prerequisites_state),
                             .task = "check the prerequisites of",
                             .finding = "lacks a prerequisite of"},
    [CHECK_FILES] = {"files", SCOPE_RESOURCE, COST_BATCH, .period_ms = 30 * SECOND,
                     .fault_period_ms = 5 * SECOND, .limit_ms = 20 * SECOND, .confirmations = 1,
                     .confirm_ms = 5 * SECOND, .run = comparison_run, .covers = comparison_covers,
                     .need = comparison_need, .state_bytes = sizeof(struct comparison),
                     .release = comparison_release, .task = "compare the files of",
                     .finding = "has other files than the owner of"},
    [CHECK_WRITES] = {"writes", SCOPE_RESOURCE, .made_by = CHECK_FILES,
                      .task = "compare the directories of",
                      .finding = "has a problem with a directory of"},
    [CHECK_PORTS] = {"ports", SCOPE_RESOURCE, .made_by = CHECK_FILES, .task = "check the ports of",
                     .finding = "has a problem with a port of"},
    [CHECK_CONFIGURATION] = {"configuration", SCOPE_RESOURCE, COST_PROCESS,
                             .period_ms = 90 * SECOND, .fault_period_ms = 15 * SECOND,
                             .limit_ms = DRIVER_SILENCE_MS, .confirmations = 1,
                             .confirm_ms = 5 * SECOND, .starts_late = true,
                             .run = configuration_run, .covers = configuration_covers,
                             .need = configuration_need, .is_obsolete = configuration_is_obsolete,
                             .state_bytes = sizeof(struct configuration_state),
                             .task = "check the configuration of",
                             .finding = "fails a test of the configuration of"},
    [CHECK_FIREWALL] = {"firewall", SCOPE_RESOURCE, COST_CALL, .period_ms = 90 * SECOND,
                        .fault_period_ms = 15 * SECOND, .limit_ms = 8 * SECOND, .confirmations = 1,
                        .confirm_ms = 5 * SECOND, .starts_late = true, .run = firewall_run,
                        .covers = configuration_covers, .need = firewall_need,
                        .state_bytes = sizeof(struct firewall_state),
                        .task = "test its firewall for", .finding = "blocks a port of"},
    /* The results for the resources that are not probed come from CHECK_SEARCH. */
    [CHECK_PROBE] = {"probe", SCOPE_RESOURCE, COST_PROBE, .is_for_all_nodes = true,
                     .run = probes_run, .covers = probes_cover, .need = probes_need,
                     .is_obsolete = probe_is_obsolete, .state_bytes = sizeof(struct watched),
                     .release = probes_release, .task = "probe for a second instance of",
                     .finding = "has found an instance of"},

    [CHECK_DESCRIPTION] = {"descriptions", SCOPE_RESOURCE, COST_BATCH, .period_ms = 30 * SECOND,
                           .limit_ms = 20 * SECOND, .sent_max = 1024, .run = description_run,
                           .covers = description_covers, .need = description_need,
                           .state_bytes = sizeof(struct described)},
    [CHECK_DISK_GUARD] = {"guards", SCOPE_RESOURCE, .sent_max = 256,
                          .made_by = CHECK_PREREQUISITES},
    [CHECK_ROOT_DIRECTORY] = {"root_directory", SCOPE_NODE, .period_ms = 3600 * SECOND,
                              .sent_max = 1, .is_lasting = true, .run = root_directory_run},
    [CHECK_CLOCK] = {"clocks", SCOPE_NODE, .period_ms = 60 * SECOND, .fault_period_ms = 2 * SECOND,
                     .limit_ms = 2 * SECOND, .sent_max = 1, .run = clock_run},
    [CHECK_GUESTS] = {"guests", SCOPE_NODE, .period_ms = GUEST_SUMMARY_INTERVAL_MS,
                      .limit_ms = 10 * SECOND, .sent_max = 500, .run = summaries_run},
    [CHECK_SEARCH] = {"search", SCOPE_NODE, .period_ms = 10 * SECOND, .fault_period_ms = 2 * SECOND,
                      .limit_ms = 10 * SECOND, .run = search_run, .need = search_need},
    [CHECK_UNMANAGED] = {"unmanaged", SCOPE_NODE, .sent_max = 100},
    [CHECK_DEFINITIONS] = {"definitions", SCOPE_RESOURCE, COST_SYNC, .sent_max = 100,
                           .is_for_all_nodes = true, .run = guest_sync_run,
                           .covers = guest_sync_covers, .need = guest_sync_need,
                           .state_bytes = sizeof(struct guest_sync), .release = guest_sync_release},
    /* The results of node/checks/unmanaged/boot_stops.h, which must work without a state. */
    [CHECK_BOOT_STOPS] = {"boot_stops", SCOPE_NODE, .sent_max = 100},
};

bool check_is_expected(const struct node *n, const struct resource *r, enum check_id check)
{
    bool runs_once = r->state == RESOURCE_ONLINE && r->original == nullptr;

    if (!resource_is_desired(r) || !standby_check_applies(r))
        return false;
    switch (check) {
    case CHECK_PREREQUISITES:
        return true;
    case CHECK_PROBE:
        return unmanaged_is_sought_on(r, n);
    case CHECK_FIREWALL:
        return runs_once && standby_check_has_program(r) && !resource_has_disk(r) &&
               list_client_ports(r).count > 0;
    default:
        return runs_once && recorder_observes_type(r);
    }
}
