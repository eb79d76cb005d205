/* What the state keeps about promotions and steps (groupmgr/promotion.h). rules/sets/steps.h and
 * rules/sets/election.h act on it. Private to groupmgr. */
#ifndef HOLDFAST_GROUPMGR_STATE_ROLE_H
#define HOLDFAST_GROUPMGR_STATE_ROLE_H

#include "groupmgr/promotion.h"
#include "groupmgr/sets.h"
#include "groupmgr/state/fields.h"
#include "groupmgr/state/record.h"

/* Flags of a copy, by enum step_list. */
#define ROLE_LISTED(list) (0x1u << (list))      /* Up to STEP_SLAVE. */
#define ROLE_POST_DUE(action) (0x40u << (action)) /* Done, and its `post` has not begun. */
#define ROLE_DONE(action) (0x400u << (action))  /* Done in this plan: demote and stop only. */

enum {
    /* Of a copy. */
    ROLE_STARTED = 0x1000,
    ROLE_PROMOTED = 0x2000,
    ROLE_LISTENS = 0x4000,
    ROLE_NOTIFY_DUE = 0x8000,
    ROLE_LOST = 0x10000,      /* The copy stopped in this plan with its node's incarnation. */
    ROLE_MAY_STAY = 0x20000,  /* copy_may_stay_promoted(), during the start. */
    ROLE_FOUND = 0x40000,     /* Found promoted, and its promotion has not been Online yet. */
    ROLE_UNSCORED = 0x80000,  /* Found promoted, and without a score since. */
    ROLE_DEMOTING = 0x100000, /* The last order for the copy was to demote it. */
    /* Of a pending copy or promotion. */
    ROLE_HELD = 0x200000,
    ROLE_ACTS = 0x400000, /* The present step is about this start or stop. */
    /* Of a promotion: a score has changed during its last start. */
    ROLE_RESCORED = 0x800000,
    /* Of a copy: the last check after the cluster's maintenance found it promoted manually. */
    ROLE_MANUAL = 0x1000000,
    /* Of a copy: rules/sets/last_primary.h. At most one copy has each of the first three. */
    ROLE_LAST = 0x2000000,        /* The last one that has been promoted. */
    ROLE_NEWEST = 0x4000000,      /* The last one whose promote has begun. */
    ROLE_HANDED_OVER = 0x8000000, /* With ROLE_LAST: it has been demoted gracefully since. */
    ROLE_CURRENT = 0x10000000,    /* The copy ran for as long as the last primary did. */
    ROLE_FOLLOWED = 0x40000000,   /* The copy has been a standby since its own last promote. */
    ROLE_HISTORY = ROLE_LAST | ROLE_NEWEST | ROLE_HANDED_OVER | ROLE_CURRENT | ROLE_FOLLOWED,
    ROLE_RECOVERS = 0x20000000, /* copy_may_recover(), during the start. */
    ROLE_FLAGS_ALL = 0x7FFFFFFF,
};

/* A resource without a role behaves like one whose role is all zero. */
struct role {
    uint32_t flags;
    struct copy_step step; /* Of an original. */
    uint32_t elections;    /* Of a promotion: since it was last Online. */
    /* Not in snapshots. */
    struct resource_record *link; /* Between an original and the definition of its promotion. */
    bool woken[2];                /* By enum role_work. */
};

enum role_work { ROLE_WORK_ELECTION, ROLE_WORK_STEPS };

struct role_ids {
    uint64_t *items;
    unsigned count, size;
};

/* Part of the cluster, about the present command only. */
struct roles {
    struct role_ids woken[2]; /* Originals, by enum role_work. */
    struct role_ids changes;  /* cluster_step_changes() */
    uint64_t changes_index;
};

/* Return whether `r`, which may be NULL, has any of `flags`. */
static inline bool role_has(const struct resource *r, uint32_t flags)
{
    return r != NULL && resource_record(r)->role != NULL &&
           (resource_record(r)->role->flags & flags) != 0;
}

/* Get the role of `r` in order to change it. */
struct role *role_edit(const struct resource *r);
/* Clear the flags `off`, then set the flags `on`. */
void role_change(const struct resource *r, uint32_t off, uint32_t on);

/* Get a copy of `original`; NULL after the last. */
const struct resource *copy_at(const struct resource *original, unsigned i);
/* Get the original in whose steps `r` takes part; NULL: none. */
const struct resource *step_original_of(const struct resource *r);
/* Return whether an OCF agent runs `r`. */
bool resource_has_agent(const struct resource *r);

/* Get the value of `Of`; NULL: it is not in the list. */
const char *promotion_original_name(const struct property_list *properties);
/* Get why `original` cannot be promoted, as the rest of a sentence; NULL: it can. */
const char *promotion_obstacle(const struct resource *original);
/* Link `r` to the original that its `Of` names, if `r` is the definition of a promotion. Returns
 * false if that original cannot get this promotion. */
bool promotion_link(struct cluster *c, struct resource_record *r);
void promotion_unlink(struct resource_record *r);

/* Return whether the state remembers the last primary of `original`. It does if there is one
 * primary at a time, and the type does not know itself which copies may be promoted. */
bool role_tracks_primary(const struct resource *original);
/* Get the copy with ROLE_LAST; NULL: none. */
const struct resource *last_primary(const struct resource *original);
/* Call this before the stopped resource `r` starts. A copy that has missed over a minute of the
 * primary's writes loses ROLE_FOLLOWED, because some servers boot as primaries. */
void role_before_restart(const struct resource *r);
/* Note that the promote of `copy` begins; that `copy` has been promoted. */
void role_note_promote(const struct resource *copy);
void role_note_primary(const struct resource *copy);

/* Update the roles after `r` has changed its state. */
void role_on_state_change(const struct resource *r, enum resource_state from);
/* Schedule the elections and steps of an original, or of those that `g` takes part in, to run
 * before the command ends. */
void role_wake(const struct resource *original);
void roles_wake_group(const struct group_record *g);
/* Call `work` for each original that has been woken since the last call. False: there was none. */
bool roles_run_woken(struct cluster *c, enum role_work kind,
                     void (*work)(struct cluster *, const struct resource *original));
/* Add `r` to cluster_step_changes(). */
void role_note_change(const struct resource *r);
void roles_free(struct roles *roles);

/* The fields of a resource in a snapshot. Call promotions_link() once all resources are read. */
void role_write(const struct resource_record *r, struct field_writer *w);
void role_read(struct resource_record *r, struct field_reader *reader);
bool promotions_link(struct cluster *c);

#endif
