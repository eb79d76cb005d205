/* The stored state of promotions and of the actions on clone instances
 * (groupmgr/state/resources/promotion.h). rules/sets/steps.h and rules/sets/election.h act on this
 * state. Private to groupmgr. */
#ifndef HOLDFAST_GROUPMGR_STATE_ROLE_H
#define HOLDFAST_GROUPMGR_STATE_ROLE_H

#include "groupmgr/state/fields.h"
#include "groupmgr/state/record.h"
#include "groupmgr/state/resources/promotion.h"
#include "groupmgr/state/resources/sets.h"

/* Flags of a copy for clone notifications. The argument is an enum step_list. */
#define ROLE_LISTED(list) (0x1u << (list))        /* The copy is in `list` (up to STEP_SLAVE). */
#define ROLE_POST_DUE(action) (0x40u << (action)) /* The action's `post` notification is due. */
#define ROLE_DONE(action) (0x400u << (action))    /* The planned demote or stop is done. */

enum {
    /* Flags of a copy (clone instance). */
    ROLE_STARTED = 0x1000,
    ROLE_PROMOTED = 0x2000,
    ROLE_LISTENS = 0x4000,
    ROLE_NOTIFY_DUE = 0x8000,
    ROLE_LOST = 0x10000,      /* The instance's node went down during the current clone actions. */
    ROLE_MAY_STAY = 0x20000,  /* The start in progress need not demote an existing primary. */
    ROLE_FOUND = 0x40000,     /* Found already primary; no Promotion has taken it over yet. */
    ROLE_UNSCORED = 0x80000,  /* Found already primary, and has no promotion score yet. */
    ROLE_DEMOTING = 0x100000, /* The clone instance was last told to demote. */
    /* A pending clone instance or Promotion resource must not begin its start or stop yet. */
    ROLE_HELD = 0x200000,
    ROLE_ACTS = 0x400000, /* The pending start or stop belongs to the current clone action. */
    /* Flag of a Promotion resource: a promotion score changed during its last start. */
    ROLE_RESCORED = 0x800000,
    /* The probe after cluster maintenance found this clone instance promoted manually. */
    ROLE_MANUAL = 0x1000000,
    /* Promotion history (last_primary.h). At most one instance has each of the next three. */
    ROLE_LAST = 0x2000000,        /* The clone instance that was promoted last. */
    ROLE_NEWEST = 0x4000000,      /* The clone instance whose promote action began last. */
    ROLE_HANDED_OVER = 0x8000000, /* The last primary, which was then demoted gracefully. */
    ROLE_CURRENT = 0x10000000,    /* The instance has run for as long as the last primary. */
    ROLE_FOLLOWED = 0x40000000,   /* The instance has been a secondary since it was last primary. */
    ROLE_HISTORY = ROLE_LAST | ROLE_NEWEST | ROLE_HANDED_OVER | ROLE_CURRENT | ROLE_FOLLOWED,
    ROLE_RECOVERS = 0x20000000, /* The start in progress may do crash recovery as a primary. */
    ROLE_FLAGS_ALL = 0x7FFFFFFF,
};

/* Promotion state of a resource. A NULL pointer to it is equivalent to all zeros. */
struct role {
    uint32_t flags;
    struct copy_step step; /* In a clone's definition: the action that its instances run now. */
    uint32_t elections;    /* Elections of a primary since the Promotion was last Online. */
    /* The members below are not stored in snapshots. */
    struct resource_record *link; /* Links a cloned resource and its Promotion, both ways. */
    bool woken[2];                /* Whether an election, or a clone action check, is scheduled. */
};

enum role_work { ROLE_WORK_ELECTION, ROLE_WORK_STEPS };

struct role_ids {
    uint64_t *items;
    unsigned count, size;
};

/* Promotion work scheduled during the current command; part of the cluster. */
struct roles {
    struct role_ids woken[2]; /* Cloned resources due for an election, or an action check. */
    struct role_ids changes;  /* The result of resources_changed_by_clone_steps(). */
    uint64_t changes_index;
};

static inline bool role_has(const struct resource *r, uint32_t flags)
{
    return r != NULL && resource_record(r)->role != NULL &&
           (resource_record(r)->role->flags & flags) != 0;
}

/* Get the promotion state of `r` for writing; this invalidates the resource's digest. */
struct role *role_get_for_update(const struct resource *r);
void role_change_flags(const struct resource *r, uint32_t off, uint32_t on);

/* Get the clone instance of `original` in member `i` of its group set; NULL after the last. */
const struct resource *clone_instance_at(const struct resource *original, unsigned i);
/* Get the definition of a promotable or OCF clone. `r` is that definition, one of its instances, or
 * its Promotion resource. Returns NULL for any other resource. */
const struct resource *clone_definition_of(const struct resource *r);
bool resource_is_ocf_agent(const struct resource *r);

/* Get the property `Of`, which names the resource to promote; NULL if not in the list. */
const char *promotion_original_name(const struct property_list *properties);
/* Get why `original` cannot be promoted, as text to follow its name; NULL if it is promotable. */
const char *why_not_promotable(const struct resource *original);
/* Link the Promotion resource `r` to the set's resource that its `Of` names; ignore other resources
 * and clone instances. Returns false if the named resource is not promotable or has another
 * Promotion. */
bool link_promotion_to_target(struct cluster *c, struct resource_record *r);
void promotion_unlink(struct resource_record *r);

/* Return whether the cluster records the last primary of `original`. True if there is one primary
 * at a time, and the resource type does not itself know which clone instances may be promoted. */
bool tracks_last_primary(const struct resource *original);
const struct resource *last_primary(const struct resource *original);
/* Before the clone instance `r` starts, stop counting it as a secondary (ROLE_FOLLOWED) if it has
 * missed over a minute of the primary's writes: some servers boot as primaries. */
void clear_stale_secondary_flag(const struct resource *r);
void record_promote_started(const struct resource *copy);
void record_new_primary(const struct resource *copy);

void role_on_state_change(const struct resource *r, enum resource_state from);
/* Schedule the election of a primary and the next clone action, for the cloned resource `original`
 * or for all clones that `g` runs or promotes. Both run before the command ends. */
void schedule_role_update(const struct resource *original);
void schedule_group_role_updates(const struct group_record *g);
/* Call `work` for each cloned resource that schedule_role_update() has queued. False if none. */
bool run_scheduled_role_updates(struct cluster *c, enum role_work kind,
                                void (*work)(struct cluster *, const struct resource *original));
/* Add `r` to resources_changed_by_clone_steps(). */
void record_role_change(const struct resource *r);
void roles_free(struct roles *roles);

/* Write and read a resource's promotion state. Call link_all_promotions() once all are read. */
void role_write(const struct resource_record *r, struct field_writer *w);
void role_read(struct resource_record *r, struct field_reader *reader);
bool link_all_promotions(struct cluster *c);

#endif
