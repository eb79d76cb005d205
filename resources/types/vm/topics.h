/* The topics of the driver's notices: driver_tell_notice(). */
#ifndef HOLDFAST_RESOURCES_VM_TOPICS_H
#define HOLDFAST_RESOURCES_VM_TOPICS_H

enum topic {
    TOPIC_STANDSTILL, /* Why the guest, its start or its stop does not go on. */
    TOPIC_RISK,       /* What a failover or the next boot would lose. */
    TOPIC_PENDING,    /* The definition has an edit that the guest lacks. */
    TOPIC_CHANGES,    /* The guest has changes that the definition lacks. */
};

#endif
