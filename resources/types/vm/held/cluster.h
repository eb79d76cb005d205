/* The driver's calls about a definition that the cluster holds. They go to the daemon of this node,
 * and block for a few seconds at most. Results are in the arena. Any thread. */
#ifndef HOLDFAST_RESOURCES_VM_HELD_CLUSTER_H
#define HOLDFAST_RESOURCES_VM_HELD_CLUSTER_H

#include "base/guest_files.h"
#include "base/value.h"

/* The cluster's definition of one resource. Only `storage` may be NULL. */
struct held {
    uint64_t version; /* Of the newest definition; 0: the cluster holds none. */
    const char *xml;
    const char *defined_on; /* The node whose libvirt has the copy that counts; "": none. */
    const char *owner;
    enum guest_files files; /* Also of a guest that is not held. */
    const char *storage;    /* As last reported; "": never. NULL: the cluster's level lacks it. */
};

struct held_answer {
    uint32_t code;
    const char *message;
    struct held held; /* Valid if `code` is 0. After held_hand_in(), only `version` is. */
};

/* Ask this node's replica, which needs no quorum, but may be behind. A resource that is gone has
 * the version 0. */
struct held_answer held_query_replica(uint64_t resource, struct arena *a);
/* Like held_query_replica(), but the answer has each change that was complete before the call. */
struct held_answer held_query_cluster(uint64_t resource, struct arena *a);

enum held_claim {
    HELD_CLAIM,       /* Fails with ERROR_BUSY while a live node is `defined_on`. */
    HELD_FORCE_CLAIM, /* The former node loses the edits that it still has. */
    HELD_GIVE_UP,
    HELD_HAS_DIRECTORY, /* Only have the cluster record that the guest's directory exists. */
    HELD_IS_SAVED,      /* Only have the cluster record that the guest is saved. */
};
/* Make this node `defined_on`, or no node. */
struct held_answer held_claim(uint64_t resource, enum held_claim how, struct arena *a);
/* Have the cluster record `xml`, a <domain> with the storage that the running guest has open. */
struct held_answer held_report_storage(uint64_t resource, const char *xml, struct arena *a);
/* Make `xml`, which is an edit of the version `base`, the newest version. */
struct held_answer held_hand_in(uint64_t resource, uint64_t base, const char *xml, struct arena *a);

#endif
