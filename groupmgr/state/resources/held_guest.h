/* Guests whose definition the cluster holds. A "Virtual Machine" is *held* once the state has
 * libvirt's XML for it. Its property Domain is then the domain's name. The state machine parses no
 * XML: the commands bring the facts that it needs.
 *
 * Invariant: no start misses an edit that was made in libvirt, unless its node is Down or the claim
 * was forced.
 *
 * Why: only the node `defined_on` may hand in an edit, and only on top of the newest version. A
 * driver starts the guest only after its node has become `defined_on`. That claim is refused until
 * the former node has given up, which it does after it has handed in its edits.
 *
 * Any part of the XML may be private. It must not get into events, replies, logs or reports. Pure.
 * All pointers are borrowed until the next command. */
#ifndef HOLDFAST_GROUPMGR_STATE_RESOURCES_HELD_GUEST_H
#define HOLDFAST_GROUPMGR_STATE_RESOURCES_HELD_GUEST_H

#include "base/value.h"
#include "groupmgr/state/cluster.h"

#define GUEST_TYPE "Virtual Machine"
/* The detail of a reply to GUEST_DEFINE and GUEST_HAND_IN is this, and the newest version. */
#define GUEST_VERSION_DETAIL "version "

enum {
    GUEST_XML_BYTES_MAX = 256 << 10,
    /* The oldest versions of a guest are dropped beyond either of these two limits. */
    GUEST_VERSIONS_MAX = 10,
    GUEST_HISTORY_BYTES_MAX = 2 * GUEST_XML_BYTES_MAX,
    GUEST_MACS_MAX = 256,
    GUEST_UUID_CHARS = 36,
    GUEST_MAC_CHARS = 17,
};

struct guest_version {
    uint64_t number; /* 1 for the first; each further version has the next. */
    uint64_t time_ms;
    char *by;  /* The caller's name, or "libvirt on n1". */
    char *xml; /* With its secrets. "" in a state from cluster_write_for_dry_run(). */
};

struct held_guest {
    struct guest_version versions[GUEST_VERSIONS_MAX]; /* The oldest first. */
    unsigned version_count;                            /* At least 1. */
    /* Facts of the newest version. Names, UUIDs and MAC addresses are unique among held guests. */
    char *domain;
    char uuid[GUEST_UUID_CHARS + 1];   /* In lower case, with four hyphens. */
    char (*macs)[GUEST_MAC_CHARS + 1]; /* In lower case, with five colons. */
    unsigned mac_count;
    uint32_t memory_mib;
    /* The storage that the guest had open when it last ran, as a <domain> that the owner's driver
     * has cut from the live XML; NULL: unknown. A new version does not take a disk from QEMU. */
    char *storage;
    uint32_t defined_on;    /* The node whose libvirt has the definition that counts; 0: none. */
    uint64_t claimed_index; /* The command with which that node has last claimed it. */
    /* The guest was handed back to libvirt. The resource is OfflinePending, and that stop leaves
     * the guest running. The report of its success deletes the resource, in the same command: an
     * Offline resource could be started on another node, beside its running guest. */
    bool is_released;
    uint64_t digest; /* Private: a cache, which is 0 if it is out of date. */
    /* Belongs to node/checks/guest_paths.c, and is no part of the state. */
    struct guest_path_cache {
        uint64_t version;
        const struct guest_path *first;
        struct arena arena;
    } path_cache;
};

/* Get the definition of `r`; NULL if `r` is not a held guest. */
const struct held_guest *resource_held_guest(const struct resource *r);
const struct guest_version *held_guest_newest(const struct held_guest *h);
/* Find a version by its number; NULL if it has been dropped, or has never existed. */
const struct guest_version *held_guest_version(const struct held_guest *h, uint64_t number);
/* Get the number of the newest version; 0 if `r` is not a held guest. */
uint64_t resource_definition_version(const struct resource *r);
bool resource_is_released_guest(const struct resource *r);
/* Walk the held guests, in order of their groups. Start with NULL; NULL is the end. */
const struct resource *cluster_next_held_guest(const struct cluster *c,
                                               const struct resource *after);

/* Return 0 if the state would accept `cmd` now, or else the code, with the reason in `reply`.
 * `cmd` is a GUEST_DEFINE or a GUEST_RELEASE. Its author's permission is not checked. */
[[nodiscard]] uint32_t guest_command_check(struct cluster *c, const struct command *cmd,
                                           struct reply *reply);

/* Like cluster_write(), but leave out the XML of all guests, on which no rule depends. */
void cluster_write_for_dry_run(const struct cluster *c, struct sink *s);

#endif
