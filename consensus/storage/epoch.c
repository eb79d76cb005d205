#include "consensus/storage/epoch.h"

#include <assert.h>

#include "base/error.h"

uint32_t epoch_refusal(uint32_t theirs, uint32_t ours, const char **ret_reason)
{
    assert(theirs != ours);
    *ret_reason =
        "the cluster was recovered and went on in a new epoch, without the nodes of the old one";
    return theirs < ours ? ERROR_CLUSTER_NODE_NOT_MEMBER : ERROR_ACCESS_DENIED;
}
