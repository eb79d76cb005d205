#include "resources/types/postgresql/rules.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/digest.h"

enum {
    MEMBERS_MAX = 6,           /* More standbys would not fit into the replication record. */
    SLOW_LAG_BYTES = 16 << 20, /* A lag this large slows a promotion, which must replay it. */
    SCORE_FORCED = 3000,
    SCORE_PRIMARY = 2000,
    SCORE_STANDBY = 1000,
    SCORE_OUTRUN = 900, /* The standby would have to fetch WAL from another standby. */
    SCORE_SLOW = 800,
    SCORE_DETACHED = 700,
    SCORE_LACKS_SLOTS = 600, /* A consumer of changes could not go on from this standby. */
    SCORE_UNLIKE = 550,      /* Some of the primary's clients may fail on this standby. */
    SCORE_CLOSED = 500,
    SCORE_LACKS_EXTENSION = 400,
    SCORE_LAST_RESORT = 1,
};

static uint64_t count_copies(uint64_t copies)
{
    return (uint64_t)__builtin_popcountll(copies);
}

static uint64_t select_copies(const struct view *v,
                              bool (*holds)(const struct view *, const struct copy *))
{
    uint64_t copies = 0;

    for (unsigned i = 0; i < v->count; i++)
        if (holds(v, &v->copies[i]))
            copies |= COPY_BIT(i);
    return copies;
}

static const struct copy_report *own_status(const struct view *v)
{
    return &v->copies[v->self].report;
}

/* WAL positions are comparable only between instances on the last primary's timeline. */
static bool is_on_current_timeline(const struct view *v, const struct copy *c)
{
    return c->report.system == v->record.system && c->report.lineage == v->record.lineage &&
           c->report.timeline == v->record.timeline;
}

static bool is_standby(const struct view *v, const struct copy *c)
{
    return is_on_current_timeline(v, c) &&
           (c->report.role == ROLE_STANDBY || c->report.role == ROLE_DETACHED);
}

static bool has_stopped_receiving_wal(const struct view *v, const struct copy *c)
{
    return c->report.fenced != 0 && c->report.fenced == v->record.version;
}

static bool copy_is_fenced_standby(const struct view *v, const struct copy *c)
{
    /* Require a WAL position: a restarted driver at first knows only that reception has ended. */
    return is_standby(v, c) && has_stopped_receiving_wal(v, c) && c->report.position != 0;
}

static bool node_has_database(const struct view *, const struct copy *c)
{
    return c->report.role >= ROLE_STARTING;
}

/* ----------------------------------------------------------------- standbys */

bool rules_record_is_outdated(const struct view *v)
{
    return v->record.epoch != 0 && v->epoch != 0 && v->record.epoch != v->epoch;
}

bool rules_primary_is_running(const struct view *v)
{
    const struct copy *primary = &v->copies[v->record.primary];

    return v->record.timeline != 0 && primary->is_promoted &&
           primary->report.role == ROLE_PRIMARY && !rules_record_is_outdated(v);
}

bool rules_promotion_is_moving(const struct view *v)
{
    for (unsigned i = 0; i < v->count; i++)
        if (v->copies[i].is_target && i != v->self)
            return true;
    return false;
}

bool rules_may_adopt_lineage(const struct view *v, uint64_t lineage, uint64_t timeline)
{
    return lineage == v->record.former_lineage && timeline != 0 &&
           timeline <= v->record.shared_timeline;
}

bool rules_may_follow_primary(const struct view *v)
{
    return rules_primary_is_running(v) && v->record.primary != v->self &&
           !has_stopped_receiving_wal(v, &v->copies[v->self]);
}

static bool is_near_standby(const struct view *v, const struct copy *c)
{
    return is_standby(v, c) && !c->is_distant;
}

uint64_t rules_near_standbys(const struct view *v)
{
    return select_copies(v, is_near_standby);
}

static bool is_cut_off(const struct view *v, const struct copy *c)
{
    return is_near_standby(v, c) && c->report.is_cut_off != 0;
}

bool rules_has_cut_off_standby(const struct view *v)
{
    return select_copies(v, is_cut_off) != 0;
}

bool rules_primary_is_cut_off(const struct view *v)
{
    const struct standbys *s = &v->record.standbys;

    return count_copies(s->members & ~select_copies(v, is_cut_off)) < s->quorum;
}

bool rules_wal_is_in_history(const char *history, uint64_t timeline, uint64_t position)
{
    uint64_t fork = history_fork_position(history, timeline);

    return fork != 0 && position <= fork;
}

/* ---------------------------------------------------------------- promotion */

/* Return whether `copies` share a member with each quorum that may have acknowledged a commit. */
static bool overlaps_every_commit_quorum(struct standbys s, uint64_t copies)
{
    if (s.is_lossy != 0)
        return (s.members & copies) != 0;
    return count_copies(s.members & ~copies) < s.quorum;
}

static bool node_status_is_missing(const struct view *, const struct copy *c)
{
    return c->is_wanted && c->report.role == ROLE_UNKNOWN;
}

static bool is_restored(const struct view *, const struct copy *c)
{
    return c->report.role == ROLE_RESTORED;
}

static bool is_running_primary(const struct view *, const struct copy *c)
{
    return c->report.role == ROLE_PRIMARY;
}

/* A recovery target shows that the operator wants to go back. A backup without one may just as well
 * be meant as a standby, so it is not preferred to a database on another node. */
static bool restored_backup_may_take_over(const struct view *v)
{
    return select_copies(v, is_restored) == COPY_BIT(v->self) &&
           select_copies(v, own_status(v)->has_target != 0 ? is_running_primary
                                                           : node_has_database) == 0;
}

static bool is_near_and_empty(const struct view *, const struct copy *c)
{
    return !c->is_distant && c->report.role == ROLE_EMPTY;
}

static bool may_become_first_primary(const struct view *v)
{
    if (select_copies(v, node_status_is_missing) != 0)
        return false;
    if (select_copies(v, is_restored) != 0)
        return restored_backup_may_take_over(v);
    for (unsigned i = 0; i < v->count; i++) {
        const struct copy *other = &v->copies[i];

        if (i != v->self && node_has_database(v, other) &&
            (own_status(v)->role != ROLE_STOPPED || other->report.role >= ROLE_STOPPED ||
             other->report.system != own_status(v)->system ||
             other->report.timeline > own_status(v)->timeline))
            return false;
    }
    if (own_status(v)->role == ROLE_EMPTY)
        return !v->copies[v->self].is_distant || select_copies(v, is_near_and_empty) == 0;
    return own_status(v)->role == ROLE_STOPPED;
}

static bool is_last_primary(const struct view *v)
{
    if (v->record.primary != v->self)
        return false;
    if (!node_has_database(v, &v->copies[v->self]))
        return own_status(v)->role == ROLE_RESTORED && v->record.is_restoring != 0;
    /* Check role and timeline: an administrator may have replaced the data directory. */
    return v->record.timeline == 0 ||
           (own_status(v)->role >= ROLE_STOPPED && is_on_current_timeline(v, &v->copies[v->self]));
}

/* Return whether `c` is fenced, on the timeline that the handover has left or on its successor. */
static bool is_fenced_in_handover(const struct view *v, const struct copy *c)
{
    return c->report.system == v->record.system && c->report.lineage == v->record.lineage &&
           c->report.timeline >= v->record.handover.timeline &&
           (c->report.role == ROLE_STANDBY || c->report.role == ROLE_DETACHED) &&
           has_stopped_receiving_wal(v, c) && c->report.position != 0;
}

/* Return whether `c` may have commits of the handover's primary that this copy lacks. */
static bool has_more_of_new_timeline(const struct view *v, const struct copy *c)
{
    return is_fenced_in_handover(v, c) && c->report.timeline > v->record.handover.timeline &&
           (c->report.timeline != own_status(v)->timeline ||
            c->report.position > own_status(v)->position);
}

/* Invariant 7. */
static bool is_heir(const struct view *v)
{
    const struct handover *h = &v->record.handover;
    uint64_t fenced = select_copies(v, is_fenced_in_handover);

    return h->timeline != 0 && v->record.primary != v->self &&
           !v->copies[v->record.primary].is_promoted && (fenced & COPY_BIT(v->self)) != 0 &&
           own_status(v)->position >= h->position &&
           overlaps_every_commit_quorum(h->standbys, fenced) &&
           select_copies(v, has_more_of_new_timeline) == 0 && !v->copies[v->self].is_distant;
}

uint64_t rules_data_loss_consent_value(const struct view *v)
{
    return v->record.version != 0 ? v->record.version : 1;
}

bool rules_asynchronous_primary_hangs(const struct view *v)
{
    const struct record *r = &v->record;
    const struct copy *primary = &v->copies[r->primary];

    return (r->standbys.is_lossy != 0 || r->handover.standbys.is_lossy != 0) &&
           (primary->has_hung || (primary->report.role == ROLE_PRIMARY &&
                                  (primary->report.waiting != 0 || !primary->is_promoted)));
}

enum eligibility rules_promotion_eligibility(const struct view *v)
{
    const struct copy *self = &v->copies[v->self];
    uint64_t standbys = select_copies(v, is_standby) & v->record.standbys.members;
    bool is_proof = v->record.version != 0 && !rules_record_is_outdated(v);
    bool may_succeed = is_proof && !rules_asynchronous_primary_hangs(v);

    if (v->record.version == 0 && may_become_first_primary(v))
        return ELIGIBLE_BOOTSTRAP;
    if (may_succeed && (standbys & COPY_BIT(v->self)) != 0 &&
        overlaps_every_commit_quorum(v->record.standbys, standbys))
        return ELIGIBLE_STANDBY;
    if (may_succeed && is_heir(v))
        return ELIGIBLE_HEIR;
    if (self->accepts_loss == rules_data_loss_consent_value(v) &&
        (node_has_database(v, self) || is_restored(v, self)) && !rules_primary_is_running(v))
        return ELIGIBLE_FORCED;
    return is_proof && is_last_primary(v) ? ELIGIBLE_LAST_PRIMARY : ELIGIBLE_NOT;
}

uint64_t rules_awaited_copies(const struct view *v)
{
    if (v->record.version == 0)
        return select_copies(v, node_status_is_missing);
    return COPY_BIT(v->record.primary) |
           (v->record.standbys.members & ~select_copies(v, is_standby)) |
           (v->record.handover.standbys.members & ~select_copies(v, is_fenced_in_handover));
}

bool rules_switchover_would_lose_commits(const struct view *v, uint64_t position)
{
    const struct copy_report *former = &v->copies[v->record.primary].report;

    return v->record.standbys.is_lossy != 0 && former->role == ROLE_STOPPED &&
           former->last_record != 0 && position <= former->last_record;
}

struct comparison rules_compare_wal(const struct view *v)
{
    uint64_t fenced = select_copies(v, copy_is_fenced_standby);
    uint64_t coming = v->record.standbys.members & select_copies(v, node_has_database);
    struct comparison c = {.is_enough = overlaps_every_commit_quorum(v->record.standbys, fenced),
                           .is_complete = (coming & ~fenced) == 0,
                           .best = -1};

    /* Another copy may have more WAL, but no commit, and a promotion must not depend on it. */
    if (c.is_enough)
        fenced &= v->record.standbys.members;
    for (unsigned i = 0; i < v->count; i++)
        if ((fenced & COPY_BIT(i)) != 0 &&
            (c.best < 0 || v->copies[i].report.position > v->copies[c.best].report.position))
            c.best = (int)i;
    return c;
}

static bool other_node_has_score(const struct view *v, const struct copy *c)
{
    return c->has_score && c != &v->copies[v->self];
}

static unsigned standby_score(const struct view *v)
{
    int best = rules_compare_wal(v).best;

    if (own_status(v)->lacks_extension != 0)
        return SCORE_LACKS_EXTENSION;
    if (own_status(v)->is_closed != 0)
        return SCORE_CLOSED;
    if (own_status(v)->is_unlike != 0)
        return SCORE_UNLIKE;
    if (own_status(v)->lacks_slots != 0)
        return SCORE_LACKS_SLOTS;
    if (own_status(v)->role == ROLE_DETACHED && rules_primary_is_running(v))
        return SCORE_DETACHED;
    if (own_status(v)->lag_bytes >= SLOW_LAG_BYTES)
        return SCORE_SLOW;
    if (best >= 0 && has_stopped_receiving_wal(v, &v->copies[v->self]) &&
        own_status(v)->position < v->copies[best].report.position)
        return SCORE_OUTRUN;
    return SCORE_STANDBY;
}

unsigned rules_promotion_score(const struct view *v, enum fitness fitness)
{
    bool should_resign = fitness == FITNESS_DISK_FULL ||
                         (fitness == FITNESS_HUNG && v->record.standbys.is_lossy == 0);

    /* A primary resigns (score 0) only if a standby can take over. */
    if (own_status(v)->role == ROLE_PRIMARY)
        return should_resign && select_copies(v, other_node_has_score) != 0 ? 0 : SCORE_PRIMARY;
    switch (rules_promotion_eligibility(v)) {
    case ELIGIBLE_FORCED:
        return SCORE_FORCED;
    case ELIGIBLE_BOOTSTRAP:
        return SCORE_STANDBY;
    case ELIGIBLE_STANDBY:
    case ELIGIBLE_HEIR:
        return fitness == FITNESS_DISK_FULL ? 0 : standby_score(v);
    case ELIGIBLE_LAST_PRIMARY:
        if (fitness == FITNESS_BEHIND)
            return 0;
        return fitness == FITNESS_GOOD ? SCORE_PRIMARY : SCORE_LAST_RESORT;
    default:
        return 0;
    }
}

/* Get a lineage that no other history has, even one that a forced recovery has hidden. */
static uint64_t invent_lineage(const struct view *v)
{
    const char *node = v->copies[v->self].node;
    const uint64_t parts[] = {digest_bytes(node, strlen(node)), v->index, v->epoch,
                              own_status(v)->lineage};

    return (digest_bytes(parts, sizeof parts) >> 16) + 1;
}

static struct standbys first_desired_standbys(const struct view *v, enum replication mode,
                                              bool is_new);

struct record rules_record_for_new_primary(const struct view *v, enum eligibility basis,
                                           enum replication mode, uint64_t position)
{
    const struct copy_report *own = own_status(v);
    struct record r = v->record;

    if (basis == ELIGIBLE_LAST_PRIMARY && own->role != ROLE_RESTORED)
        return r;
    if (r.version == 0) {
        r.system = own->system;
        r.lineage = own->lineage;
        r.first_timeline = own->timeline;
    }
    r.is_restoring = own->role == ROLE_RESTORED;
    if (basis == ELIGIBLE_FORCED || r.is_restoring != 0) {
        r.lineage = invent_lineage(v);
        r.shared_timeline = r.first_timeline = 0;
        r.former_lineage = r.is_restoring != 0 ? 0 : own->lineage;
        r.forced_timeline = r.is_restoring != 0 ? 0 : own->timeline;
    } else if (basis == ELIGIBLE_HEIR && own->timeline == r.handover.timeline) {
        r.former_lineage = r.lineage;
        r.shared_timeline = own->timeline;
        r.forced_timeline = 0;
        r.lineage = invent_lineage(v);
    }
    r.handover = (struct handover){own->timeline, position, first_desired_standbys(v, mode, true)};
    if ((basis != ELIGIBLE_STANDBY && basis != ELIGIBLE_HEIR) || position == 0 ||
        (r.handover.standbys.quorum == 0 && r.handover.standbys.is_lossy == 0))
        r.handover = (struct handover){0};
    /* Record no standbys: until they catch up, only this instance surely has every commit. */
    r.primary = v->self;
    r.timeline = 0;
    r.standbys = (struct standbys){0};
    return r;
}

/* ------------------------------------------------------------------ primary */

bool standbys_equal(struct standbys a, struct standbys b)
{
    return a.members == b.members && a.quorum == b.quorum && a.is_lossy == b.is_lossy;
}

bool rules_has_fenced_standby(const struct view *v)
{
    return (select_copies(v, has_stopped_receiving_wal) & ~COPY_BIT(v->self)) != 0;
}

/* Invariant 4: a copy counts only on the timeline that this primary writes, or the one before. */
static bool copy_may_acknowledge(const struct view *v, const struct copy *c)
{
    bool begins_timeline = own_status(v)->role < ROLE_STOPPED;
    uint64_t distance = begins_timeline ? 0 : 1 + own_status(v)->skipped;

    return node_has_database(v, c) && !c->is_distant &&
           (c->report.lineage == v->record.lineage ||
            rules_may_adopt_lineage(v, c->report.lineage, c->report.timeline)) &&
           c->report.timeline + distance >= own_status(v)->timeline;
}

struct standbys rules_desired_standbys(const struct view *v, enum replication mode,
                                       struct standbys setting, uint64_t fit)
{
    uint64_t members = fit & select_copies(v, copy_may_acknowledge) & ~COPY_BIT(v->self);

    while (count_copies(members) > MEMBERS_MAX)
        members &= members - 1;
    if (mode == REPLICATION_ASYNCHRONOUS)
        return (struct standbys){.members = members, .is_lossy = 1};
    if (members == 0 && mode == REPLICATION_STRICT)
        return (struct standbys){.members = setting.quorum > 0 ? setting.members : 0,
                                 .quorum = MAX(setting.quorum, 1)};
    /* The awaited standbys plus the primary are a majority, so any majority has each commit. */
    return (struct standbys){.members = members, .quorum = (count_copies(members) + 1) / 2};
}

struct standbys rules_sync_standbys(struct standbys desired)
{
    return desired.is_lossy != 0 ? (struct standbys){0} : desired;
}

static bool node_can_replicate_soon(const struct view *v, const struct copy *c)
{
    return copy_may_acknowledge(v, c) &&
           (c->report.role == ROLE_STANDBY || c->report.role == ROLE_DETACHED);
}

/* `is_new`: this copy has not been the primary on its timeline yet. */
static struct standbys first_desired_standbys(const struct view *v, enum replication mode,
                                              bool is_new)
{
    /* A former primary may need a rewind, so commits wait for it only if no other copy is up. */
    uint64_t fit = select_copies(v, node_can_replicate_soon) & ~COPY_BIT(v->self);

    return rules_desired_standbys(v, mode, (struct standbys){0},
                                  fit == 0 && is_new ? UINT64_MAX : fit);
}

struct standbys rules_initial_sync_standbys(const struct view *v, enum replication mode)
{
    const struct record *r = &v->record;

    if (r->standbys.quorum > 0)
        return rules_sync_standbys(r->standbys);
    if (r->handover.timeline != 0)
        return rules_sync_standbys(r->handover.standbys);
    return rules_sync_standbys(first_desired_standbys(v, mode, r->timeline == 0));
}

struct standbys rules_standbys_during_change(struct standbys recorded, struct standbys setting,
                                             struct standbys desired)
{
    uint64_t quorum = MIN(recorded.quorum, desired.quorum);
    /* Check that synchronous_standby_names backs the recorded quorum: it may have been edited. */
    bool was_enforced =
        setting.quorum >= recorded.quorum + count_copies(setting.members & ~recorded.members);

    if (quorum == 0 || !was_enforced)
        return (struct standbys){0};
    return (struct standbys){.members = recorded.members | desired.members, .quorum = quorum};
}

bool rules_standbys_have_caught_up(struct standbys desired, uint64_t streaming, uint64_t caught_up)
{
    return (desired.members & ~streaming) == 0 &&
           count_copies(desired.members & caught_up) >= desired.quorum;
}
