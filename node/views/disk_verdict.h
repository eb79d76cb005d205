/* What guards a resource's storage on each node, and what the loss of that node would mean.
 * disk_verdict.c decides, and disk_texts.c has all texts about it. The owner's guard comes from
 * the state; all others are predictions (node/inventory/standby.h). Pure; any thread. */
#ifndef HOLDFAST_NODE_VIEWS_DISK_VERDICT_H
#define HOLDFAST_NODE_VIEWS_DISK_VERDICT_H

#include "base/disk_guard.h"
#include "base/value.h"
#include "groupmgr/groupmgr.h"
#include "node/inventory/lacks.h"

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
    const struct lacks *predictions;             /* NULL: there are none. */
    const struct node *nodes[NODES_MAX];         /* The owner comes first. */
    const struct resource *waits_for[NODES_MAX]; /* A resource with the guard `wait` there. */
    unsigned count;
};

struct disk_verdict {
    const struct resource *resource;
    const struct node *node;
    enum disk_fencing setting;
    enum disk_guard guard;
    enum after_loss loss;
    bool predicted;     /* The verdict is about the next start on `node`. */
    bool in_guest;      /* `node` is known to be a virtual machine. */
    bool forgets;       /* The target loses reservations when it restarts. */
    bool cannot_abort;  /* The target completes the writes that it accepted before a takeover. */
    bool untested;      /* A watchdog, or a reservation in a guest, has not passed its test. */
    bool failed_test;   /* A reservation counts as `wait`, because `disk test` has failed. */
    bool required;      /* FencingRequired applies to `node`. */
    const char *reason; /* The driver's; NULL: none. */
    const struct resource *waits_for; /* As in struct disk_hosts. */
    const char *wwid;                 /* Of the disk that `node` reserves; NULL: unknown. */
    const struct node *differs_from;  /* A node on which Device is another disk, or NULL. */
    const char *other_wwid;           /* Of that disk. */
};

/* Return whether `r` writes to storage that other nodes may reach, now or from its next start. An
 * agent that depends on a `disk` or on DRBD does not count: that one's verdict covers it. */
bool disk_verdict_applies(const struct resource *r);
void disk_find_possible_owners(const struct cluster *c, const struct lacks *predictions,
                               const struct group *g, struct disk_hosts *ret);
/* Get the verdict on `r` for the node at `position` in `hosts`. */
struct disk_verdict disk_verdict_on(const struct disk_hosts *hosts, const struct resource *r,
                                    unsigned position);

/* The texts of a verdict: clauses without a full stop; NULL: there is nothing to say. */
struct disk_texts {
    const char *reason;      /* Why no better guard applies. */
    const char *consequence; /* Never NULL. */
    const char *caveat;      /* What the guard does not cover. */
    const char *remedy;      /* Has `command` in backticks. */
    const char *command;
};
/* Get the texts of a verdict. `nodes` names the nodes that it applies to: "n1 or n2". */
struct disk_texts disk_verdict_texts(const struct cluster *c, const struct disk_verdict *d,
                                     const char *nodes, struct arena *a);
/* Get why `g` waits until its lost owner is known to be off; NULL: it does not. */
const char *disk_wait_cause(const struct cluster *c, const struct group *g, struct arena *a);

/* Write the DiskGuard of `r` (docs/api/calls.md), to which verdicts apply.
 * `only` NULL: for all possible owners. */
void view_disk_guard(const struct cluster *c, const struct lacks *predictions,
                     const struct resource *r, const struct node *only, struct sink *s);

#endif
