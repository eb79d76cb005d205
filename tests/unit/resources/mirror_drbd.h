/* A model of DRBD 8.4 on two nodes, after drivers/block/drbd of Linux 6.1, with the options that
 * the driver of a mirror gives it. Nodes are 0 and 1. Pure.
 *
 * A connection can break long before either kernel notices that. While it works, each kernel knows
 * the state of the other at once. */
#ifndef HOLDFAST_TESTS_UNIT_RESOURCES_MIRROR_DRBD_H
#define HOLDFAST_TESTS_UNIT_RESOURCES_MIRROR_DRBD_H

#include "resources/types/mirror/rules.h"

/* A set of the service's writes, with one bit for each. */
typedef uint64_t write_set;

struct drbd_uuids {
    unsigned current, bitmap, history[2];
};

struct backing_disk {
    write_set writes;
    bool is_broken, has_metadata;
    bool is_old_image; /* DRBD does not know that. */
    struct drbd_uuids uuids;
    enum drbd_disk attaches_as;
    bool peer_is_outdated, was_primary;
};

struct drbd_kernel {
    struct drbd_device state;
    bool freezes;          /* The fencing policy is resource-and-stonith. */
    bool discards;         /* The next handshake has --discard-my-data. */
    bool owes_new_uuid;    /* The peer was lost, but the writes have been frozen since. */
    bool has_crashed;      /* The disk was that of a primary, and has not been in sync since. */
    unsigned exposed_uuid; /* The generation that the device's users have seen. */
    write_set pending;     /* The write is on the own disk, and waits for the peer. */
    write_set completed;   /* The kernel has reported success. The caller empties this. */
};

struct drbd_pair {
    struct backing_disk disks[2];
    struct drbd_kernel kernels[2];
    bool is_connection_alive;
    int source; /* The node that a resync copies from, once its `synced_percent` is not 0. */
    unsigned uuid_count;
};

/* The commands of drbdsetup and drbdmeta. Those with a result can be refused. */
bool drbd_create_metadata(struct drbd_pair *p, int n);
bool drbd_attach(struct drbd_pair *p, int n, bool freezes);
void drbd_detach(struct drbd_pair *p, int n); /* A disk that fails has the same effect. */
bool drbd_set_policy(struct drbd_pair *p, int n, bool freezes);
bool drbd_connect(struct drbd_pair *p, int n, bool discards);
bool drbd_disconnect(struct drbd_pair *p, int n);
bool drbd_promote(struct drbd_pair *p, int n, bool is_forced);
bool drbd_demote(struct drbd_pair *p, int n);
void drbd_resume(struct drbd_pair *p, int n);
bool drbd_skip_first_sync(struct drbd_pair *p, int n);
bool drbd_invalidate_peer(struct drbd_pair *p, int n);
bool drbd_has_unsent_blocks(const struct drbd_pair *p, int n);
void drbd_vanish(struct drbd_pair *p, int n); /* `down`, or a power cut. */

/* What the kernels do by themselves. Each returns false, and does nothing, if it is not due. */
bool drbd_write(struct drbd_pair *p, int n, write_set write);
bool drbd_shake_hands(struct drbd_pair *p);
bool drbd_notice_lost_peer(struct drbd_pair *p, int n);
bool drbd_begin_resync(struct drbd_pair *p);
/* Without `source_learns`, the connection breaks when only the target has finished. */
bool drbd_finish_resync(struct drbd_pair *p, bool source_learns);

#endif
