/* Finds nodes whose fence levels name the same outlet, as after a copied line. Each status request
 * passes then, but fencing one node would switch off the other, and confirm a node that runs on.
 * That is not refused: guests on one host may really share its outlet. Pure. */
#ifndef HOLDFAST_NODE_QUORUM_FENCING_SHARED_OUTLETS_H
#define HOLDFAST_NODE_QUORUM_FENCING_SHARED_OUTLETS_H

#include "groupmgr/groupmgr.h"

struct shared_outlet {
    const struct node *with; /* NULL: the node shares no outlet. */
    struct fence_item item;  /* The first one that it shares. */
    bool is_fallback;        /* The node has an earlier fence level. */
};

struct shared_outlet find_shared_outlet(const struct cluster *c, const struct node *n);
/* Return whether `d` is the management controller of one machine, such as IPMI or Redfish. */
bool fence_device_is_controller(const struct fence_device *d);

#endif
