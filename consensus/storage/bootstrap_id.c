#include "consensus/storage/bootstrap_id.h"

#include <stddef.h>

const char *check_same_initial_members(uint64_t theirs, uint64_t ours)
{
    if (theirs == 0 || ours == 0 || theirs == ours)
        return NULL;
    return "`peers` did not name the same nodes in the configuration files of these two nodes when "
           "they first started. Correct the file that is wrong, empty that node's data directory, "
           "and start it again. To add a node to a running cluster: `holdfast node join`";
}

const char *check_same_first_command(uint64_t theirs, uint64_t ours)
{
    if (theirs == 0 || ours == 0 || theirs == ours)
        return NULL;
    return "the same nodes have bootstrapped two clusters because one node lost its data, and "
           "these two nodes are in different clusters. Find out which cluster has the right "
           "groups, and rejoin the other cluster's nodes with `holdfast node join --replace`";
}
