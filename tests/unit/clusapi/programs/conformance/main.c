/* Judges the cluster API by what Microsoft documents, and by the differences that the headers
 * state. It runs against the cluster of this machine's node; world.h says what that must be.
 *
 *     conformance [FAMILY]
 *
 * Without an argument all families run, except `membership`. */
#include <stdio.h>

#include "world.h"

static const struct {
    const char *name;
    void (*run)(void);
} families[] = {
    {"cluster", cluster_checks},
    {"groups", group_checks},
    {"resources", resource_checks},
    {"dependencies", dependency_checks},
    {"group_sets", group_set_checks},
    {"locks", lock_checks},
    {"nodes", node_checks},
    {"enumerations", enumeration_checks},
    {"controls", control_checks},
    {"types", type_checks},
    {"networks", network_checks},
    {"registry", registry_checks},
    {"batches", batch_checks},
    {"notify", notify_checks},
    {"notify_v2", notify_v2_checks},
    {"resutil_values", resutil_value_checks},
    {"resutil_tables", resutil_table_checks},
    {"resutil_resources", resutil_resource_checks},
    {"declared_lists", declared_list_checks},
    {"habits", habit_checks},
    {"left_out", left_out_checks},
    {"read_only", read_only_checks},
    {"membership", membership_checks},
};

int main(int argc, char **argv)
{
    setvbuf(stdout, NULL, _IOLBF, 0);
    cluster = OpenCluster(NULL);
    n1 = OpenClusterNode(cluster, L"n1");
    n2 = OpenClusterNode(cluster, L"n2");
    n3 = OpenClusterNode(cluster, L"n3");
    if (n1 == NULL || n2 == NULL || n3 == NULL) {
        printf("no cluster of n1, n2 and n3: error %u\n", GetLastError());
        return 2;
    }
    for (size_t i = 0; i < ARRAYSIZE(families); i++)
        if (argc > 1 ? strcmp(argv[1], families[i].name) == 0
                     : families[i].run != membership_checks)
            families[i].run();
    CloseClusterNode(n1);
    CloseClusterNode(n2);
    CloseClusterNode(n3);
    CloseCluster(cluster);
    return check_report();
}
