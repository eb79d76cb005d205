#include "clients/cli/help_pages.h"

#include "base/text.h"

/* The first row that matches is used. A row without verbs matches the noun and all of its verbs. */
static const struct {
    const char *nouns, *verbs; /* Each is a list, separated by spaces. */
    const char *page;
} pages[] = {
    {"cluster node group resource network", "get set", "docs/reference/properties.md"},
    {"group resource", "depend undepend",
     "docs/reference/placement.md#dependencies-between-groups"},
    {"group resource", "create", "docs/how-to/add-service.md"},
    {"group resource", "delete", "docs/how-to/move-or-stop-a-service.md#remove-a-service"},
    {"group resource", "online offline restart move", "docs/how-to/move-or-stop-a-service.md"},
    {"group", "drill", "docs/how-to/tune-failover.md#test-a-failover"},
    {"group", "cancel", "docs/reference/operations.md"},
    {"resource", "logs", "docs/how-to/find-the-cause.md#find-out-what-happened"},
    {"resource", "run", "docs/how-to/run-a-job-once.md"},
    {"resource", "maintenance", "docs/how-to/maintenance.md#work-on-a-service-by-hand"},
    {"resource", "lock unlock", "docs/how-to/maintenance.md#protect-a-service-from-interruption"},
    {"resource", "owners", "docs/how-to/placement.md"},
    {"resource", "fail", "docs/how-to/tune-failover.md"},
    {"group resource", NULL, "docs/concepts.md"},

    {"cluster", "status", "docs/how-to/monitoring.md"},
    {"cluster", "validate", "docs/reference/validation.md"},
    {"cluster", "readiness", "docs/reference/validation.md#the-results-of-the-takeover-checks"},
    {"cluster", "maintenance", "docs/how-to/maintenance.md#suspend-recovery-in-the-whole-cluster"},
    {"cluster", "drill", "docs/how-to/tune-failover.md#test-a-failover"},
    {"cluster", "stop start", "docs/how-to/maintenance.md#shut-down-the-whole-cluster"},
    {"cluster", "release", "docs/how-to/migrate-from-pacemaker.md#return-to-pacemaker"},
    {"cluster", "adopt", "docs/how-to/migrate-from-pacemaker.md"},
    {"cluster", "create", "docs/tutorial.md"},
    {"cluster", "secure", "docs/how-to/access.md#secure-an-open-cluster"},
    {"cluster", "witness", "docs/how-to/two-nodes.md"},
    {"cluster", "recover", "docs/how-to/recover-quorum.md"},
    {"cluster", "update-level", "docs/how-to/upgrade.md"},
    {"cluster node", "roll pause resume", "docs/how-to/maintenance.md"},
    {"node", "invite join", "docs/how-to/add-node.md"},
    {"node", "evict", "docs/how-to/add-node.md#remove-a-node"},
    {"node", "rekey", "docs/how-to/access.md#rotate-a-nodes-key"},
    {"node", "attributes", "docs/how-to/placement.md#place-groups-by-attribute"},
    {"node", NULL, "docs/reference/membership.md"},

    {"fence", "confirm", "docs/how-to/fencing.md#confirm-that-a-lost-node-is-off"},
    {"fence", NULL, "docs/how-to/fencing.md"},
    {"guest", NULL, "docs/how-to/run-a-virtual-machine.md"},
    {"operation", NULL, "docs/reference/operations.md"},
    {"disk", NULL, "docs/how-to/shared-disks.md"},
    {"mirror", NULL, "docs/how-to/mirror.md"},
    {"access user login logout whoami", NULL, "docs/how-to/access.md#give-a-user-access"},
    {"token", NULL, "docs/how-to/access.md#let-a-job-operate-a-service-over-http"},
    {"version", NULL, "docs/how-to/upgrade.md"},
    {"network", NULL, "docs/how-to/networks-and-sites.md#add-a-second-network"},
    {"attribute", NULL, "docs/how-to/placement.md#place-groups-by-attribute"},
    {"registry", NULL, "docs/api/registry.md"},
    {"type", NULL, "docs/types/README.md"},
    {"init", NULL, "docs/how-to/add-service.md"},
    {"export plan apply", NULL, "docs/how-to/export-and-apply.md"},
    {"import", NULL, "docs/how-to/migrate-from-pacemaker.md"},
    {"events stories replay", NULL, "docs/how-to/find-the-cause.md#find-out-what-happened"},
    {"why", NULL, "docs/how-to/find-the-cause.md#find-out-why-a-service-is-down"},
    {"report", NULL, "docs/how-to/troubleshooting.md#report-a-bug"},
};

const char *help_page_of(const char *noun, const char *verb)
{
    for (size_t i = 0; i < sizeof pages / sizeof pages[0]; i++) {
        if (name_is_in_list(noun, pages[i].nouns) &&
            (pages[i].verbs == NULL || (verb != NULL && name_is_in_list(verb, pages[i].verbs))))
            return pages[i].page;
    }
    return "docs/reference/cli.md";
}
