#include "consensus/storage/epoch.h"

#include <assert.h>

#include "base/error.h"

uint32_t epoch_refusal(uint32_t theirs, uint32_t ours, const char **ret_reason)
{
    assert(theirs != ours);
    *ret_reason = "the cluster was recovered by force into a new epoch, which excludes the nodes "
                  "of the old epoch";
    return theirs < ours ? ERROR_CLUSTER_NODE_NOT_MEMBER : ERROR_ACCESS_DENIED;
}
