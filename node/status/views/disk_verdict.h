/* Assesses how a resource's shared disk is protected on each node (a "verdict"), and what the loss
 * of that node would mean. disk_verdict.c decides, and disk_texts.c has the texts. The protection
 * on the owner comes from the cluster state; on other nodes it is predicted
 * (node/checks/standby.h). Pure; any thread. */
#ifndef HOLDFAST_NODE_STATUS_VIEWS_DISK_VERDICT_H
#define HOLDFAST_NODE_STATUS_VIEWS_DISK_VERDICT_H

#include "base/disk_guard.h"
#include "base/value.h"
#include "groupmgr/groupmgr.h"
#include "node/checks/check_results.h"

/* What follows the loss of a node while it runs the resource. */
enum after_loss {
    LOSS_UNKNOWN,
    LOSS_CANNOT_START, /* The node could not run the resource in the first place. */
    LOSS_STAYS,        /* The group has no other possible owner. */
    LOSS_FAILS_OVER,
    LOSS_FENCES,    /* The group waits for the node's fence devices. */
    LOSS_WAITS,     /* The group waits for a person, or for the node's return. */
    LOSS_UNGUARDED, /* The group fails over, although the node may still write. */
};

/* The nodes that may run one group. Pointers are borrowed. */
struct disk_hosts {
    const struct cluster *cluster;
    const struct check_results *predictions;     /* NULL: there are none. */
    const struct node *nodes[NODES_MAX];         /* The owner comes first. */
    const struct resource *waits_for[NODES_MAX]; /* Per node: a disk that delays the failover. */
    unsigned count;
};

struct disk_verdict {
    const struct resource *resource;
    const struct node *node;
    enum disk_fencing setting;
    enum disk_guard guard;
    enum after_loss loss;
    bool is_mirrored;   /* A mirror is the guard, so `guard` is UNNEEDED. */
    bool predicted;     /* Describes the next start on `node`, not a running resource. */
    bool in_guest;      /* `node` is known to be a virtual machine. */
    bool forgets;       /* The storage target loses reservations when it restarts. */
    bool cannot_abort;  /* The storage target completes writes accepted before a takeover. */
    bool untested;      /* The watchdog, or a reservation in a VM, has not passed its test. */
    bool failed_test;   /* `disk test` has failed, so the reservation is not trusted. */
    bool required;      /* FencingRequired applies to `node`. */
    const char *reason; /* Why the driver chose this protection; NULL: not given. */
    const struct resource *waits_for; /* A disk of the group that delays the failover, or NULL. */
    const char *wwid;                 /* WWID of the disk that `node` reserves; NULL: unknown. */
    const struct node *differs_from;  /* A node whose Device path names another disk, or NULL. */
    const char *other_wwid;           /* WWID of the disk that Device names on `differs_from`. */
};

/* Return whether the lease is not enough for `r`, now or from its next start. */
bool resource_needs_disk_protection(const struct resource *r);
void disk_find_possible_owners(const struct cluster *c, const struct check_results *predictions,
                               const struct group *g, struct disk_hosts *ret);
/* Assess the disk protection of the resource `r` on the node at `position` in `hosts`. */
struct disk_verdict assess_disk_protection_on_node(const struct disk_hosts *hosts,
                                                   const struct resource *r, unsigned position);

/* Texts about a disk's protection: clauses without a full stop; NULL: there is nothing to say. */
struct disk_texts {
    const char *reason;      /* Why the disk has no better protection. */
    const char *consequence; /* Never NULL. */
    const char *caveat;      /* What the disk protection does not cover. */
    const char *remedy;      /* Advice to the operator; quotes `command` in backticks. */
    const char *command;
};
/* Describe a disk's protection. `nodes` names the nodes that `d` applies to: "n1 or n2". */
struct disk_texts describe_disk_protection(const struct disk_verdict *d, const char *nodes,
                                           struct arena *a);
/* Explain why group `g` waits until its lost owner is known to be off; NULL: it does not wait. */
const char *explain_disk_fencing_wait(const struct cluster *c, const struct group *g,
                                      struct arena *a);

/* Write the disk protection of `r` (DiskGuard in docs/api/calls.md) on the node `only`, or with
 * NULL on all possible owners. resource_needs_disk_protection() must hold. */
void view_disk_protection(const struct cluster *c, const struct check_results *predictions,
                          const struct resource *r, const struct node *only, struct sink *s);

#endif
