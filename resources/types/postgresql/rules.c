#include "resources/types/postgresql/rules.h"

#include <stdlib.h>
#include <sys/param.h>

enum {
    MEMBERS_MAX = 6,           /* More would not fit into the record. */
    SLOW_LAG_BYTES = 16 << 20, /* A standby must replay its lag before it can be promoted. */
    SCORE_FORCED = 3000,
    SCORE_PRIMARY = 2000,
    SCORE_STANDBY = 1000,
    SCORE_OUTRUN = 900, /* It would have to fetch WAL from another standby. */
    SCORE_SLOW = 800,
    SCORE_DETACHED = 700,
    SCORE_LAST_RESORT = 1,
};

static uint64_t count_copies(uint64_t copies)
{
    return (uint64_t)__builtin_popcountll(copies);
}

static uint64_t copies_where(const struct view *v,
                             bool (*holds)(const struct view *, const struct copy *))
{
    uint64_t copies = 0;

    for (unsigned i = 0; i < v->count; i++)
        if (holds(v, &v->copies[i]))
            copies |= COPY_BIT(i);
    return copies;
}

static const struct copy_report *own_report(const struct view *v)
{
    return &v->copies[v->self].report;
}

/* WAL positions can be compared only between copies on the record's timeline. */
static bool is_on_timeline(const struct view *v, const struct copy *c)
{
    return c->report.system == v->record.system && c->report.lineage == v->record.lineage &&
           c->report.timeline == v->record.timeline;
}

static bool is_standby(const struct view *v, const struct copy *c)
{
    return is_on_timeline(v, c) &&
           (c->report.role == ROLE_STANDBY || c->report.role == ROLE_DETACHED);
}

static bool has_promised(const struct view *v, const struct copy *c)
{
    return c->report.fenced != 0 && c->report.fenced == v->record.version;
}

static bool is_fenced(const struct view *v, const struct copy *c)
{
    /* A new driver knows the promise before it knows the position. */
    return is_standby(v, c) && has_promised(v, c) && c->report.position != 0;
}

static bool has_data(const struct view *v, const struct copy *c)
{
    (void)v;
    return c->report.role >= ROLE_STARTING;
}

/* ----------------------------------------------------------------- standbys */

bool rules_primary_is_running(const struct view *v)
{
    const struct copy *primary = &v->copies[v->record.primary];

    return v->record.timeline != 0 && primary->is_promoted && primary->report.role == ROLE_PRIMARY;
}

bool rules_may_follow(const struct view *v)
{
    return rules_primary_is_running(v) && v->record.primary != v->self &&
           !has_promised(v, &v->copies[v->self]);
}

bool rules_is_on_history(const char *history, uint64_t timeline, uint64_t position)
{
    /* Each line has a timeline, and the position at which its successor has left it. */
    for (const char *line = history; *line != '\0'; line += strspn(line, "\n")) {
        char *rest = NULL;

        if (strtoull(line, &rest, 10) == timeline)
            return position <= position_parse(rest);
        line += strcspn(line, "\n");
    }
    return false;
}

/* ---------------------------------------------------------------- promotion */

/* Return whether `copies` share a member with each quorum that may have acknowledged a commit. */
static bool covers_every_quorum(struct standbys s, uint64_t copies)
{
    if (s.is_lossy != 0)
        return (s.members & copies) != 0;
    return count_copies(s.members & ~copies) < s.quorum;
}

static bool has_not_reported(const struct view *v, const struct copy *c)
{
    (void)v;
    return c->is_wanted && c->report.role == ROLE_UNKNOWN;
}

static bool may_bootstrap(const struct view *v)
{
    if (copies_where(v, has_not_reported) != 0)
        return false;
    for (unsigned i = 0; i < v->count; i++) {
        const struct copy *other = &v->copies[i];

        if (i != v->self && has_data(v, other) &&
            (own_report(v)->role != ROLE_STOPPED || other->report.role >= ROLE_STOPPED ||
             other->report.system != own_report(v)->system ||
             other->report.timeline > own_report(v)->timeline))
            return false;
    }
    return own_report(v)->role == ROLE_EMPTY || own_report(v)->role == ROLE_STOPPED;
}

static bool is_last_primary(const struct view *v)
{
    if (v->record.primary != v->self || !has_data(v, &v->copies[v->self]))
        return false;
    /* Any directory other than the primary's own was put there manually. */
    return v->record.timeline == 0 ||
           (own_report(v)->role >= ROLE_STOPPED && is_on_timeline(v, &v->copies[v->self]));
}

uint64_t rules_consent_value(const struct view *v)
{
    return v->record.version != 0 ? v->record.version : 1;
}

enum eligibility rules_eligibility(const struct view *v)
{
    const struct copy *self = &v->copies[v->self];
    uint64_t standbys = copies_where(v, is_standby) & v->record.standbys.members;

    if (v->record.version == 0 && may_bootstrap(v))
        return ELIGIBLE_BOOTSTRAP;
    if ((standbys & COPY_BIT(v->self)) != 0 && covers_every_quorum(v->record.standbys, standbys))
        return ELIGIBLE_STANDBY;
    if (self->accepts_loss == rules_consent_value(v) && has_data(v, self) &&
        !rules_primary_is_running(v))
        return ELIGIBLE_FORCED;
    return v->record.version != 0 && is_last_primary(v) ? ELIGIBLE_LAST_PRIMARY : ELIGIBLE_NOT;
}

uint64_t rules_awaited_copies(const struct view *v)
{
    if (v->record.version == 0)
        return copies_where(v, has_not_reported);
    return COPY_BIT(v->record.primary) |
           (v->record.standbys.members & ~copies_where(v, is_standby));
}

struct comparison rules_compare(const struct view *v)
{
    uint64_t fenced = copies_where(v, is_fenced);
    uint64_t coming = v->record.standbys.members & copies_where(v, has_data);
    struct comparison c = {.is_enough = covers_every_quorum(v->record.standbys, fenced),
                           .is_complete = (coming & ~fenced) == 0,
                           .best = -1};

    for (unsigned i = 0; i < v->count; i++)
        if ((fenced & COPY_BIT(i)) != 0 &&
            (c.best < 0 || v->copies[i].report.position > v->copies[c.best].report.position))
            c.best = (int)i;
    return c;
}

static bool has_score(const struct view *v, const struct copy *c)
{
    return c->has_score && c != &v->copies[v->self];
}

static unsigned standby_score(const struct view *v)
{
    int best = rules_compare(v).best;

    if (own_report(v)->role == ROLE_DETACHED && rules_primary_is_running(v))
        return SCORE_DETACHED;
    if (own_report(v)->lag_bytes >= SLOW_LAG_BYTES)
        return SCORE_SLOW;
    if (best >= 0 && has_promised(v, &v->copies[v->self]) &&
        own_report(v)->position < v->copies[best].report.position)
        return SCORE_OUTRUN;
    return SCORE_STANDBY;
}

unsigned rules_score(const struct view *v, enum fitness fitness)
{
    /* A primary that gives up its score is stopped, which helps only if another can take over. */
    if (own_report(v)->role == ROLE_PRIMARY)
        return fitness == FITNESS_DISK_FULL && copies_where(v, has_score) != 0 ? 0 : SCORE_PRIMARY;
    switch (rules_eligibility(v)) {
    case ELIGIBLE_FORCED:
        return SCORE_FORCED;
    case ELIGIBLE_BOOTSTRAP:
        return SCORE_STANDBY;
    case ELIGIBLE_STANDBY:
        return fitness == FITNESS_DISK_FULL ? 0 : standby_score(v);
    case ELIGIBLE_LAST_PRIMARY:
        if (fitness == FITNESS_BEHIND)
            return 0;
        return fitness == FITNESS_GOOD ? SCORE_PRIMARY : SCORE_LAST_RESORT;
    default:
        return 0;
    }
}

struct record rules_claim_record(const struct view *v, enum eligibility basis)
{
    struct record r = v->record;

    if (basis == ELIGIBLE_LAST_PRIMARY)
        return r;
    if (r.version == 0) {
        r.system = own_report(v)->system;
        r.lineage = own_report(v)->lineage;
    }
    if (basis == ELIGIBLE_FORCED)
        r.lineage = MAX(r.lineage + 1, r.version);
    /* Until standbys have caught up on the new timeline, only this copy is known to have all. Nor
     * may another be promoted meanwhile: it could make a second timeline with the same number. */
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
    return (copies_where(v, has_promised) & ~COPY_BIT(v->self)) != 0;
}

struct standbys rules_desired_standbys(const struct view *v, enum replication mode,
                                       struct standbys setting, uint64_t fit)
{
    uint64_t members = fit & copies_where(v, has_data) & ~COPY_BIT(v->self);

    while (count_copies(members) > MEMBERS_MAX)
        members &= members - 1;
    if (mode == REPLICATION_ASYNCHRONOUS)
        return (struct standbys){.members = members, .is_lossy = 1};
    if (members == 0 && mode == REPLICATION_STRICT)
        return setting.quorum > 0 ? setting : (struct standbys){.quorum = 1};
    /* With the primary that is a majority, so any majority of the copies can be compared. */
    return (struct standbys){.members = members, .quorum = (count_copies(members) + 1) / 2};
}

struct standbys rules_server_setting(struct standbys desired)
{
    return desired.is_lossy != 0 ? (struct standbys){0} : desired;
}

static bool can_follow_soon(const struct view *v, const struct copy *c)
{
    return c->report.lineage == v->record.lineage &&
           (c->report.role == ROLE_STANDBY || c->report.role == ROLE_DETACHED);
}

struct standbys rules_first_setting(const struct view *v, enum replication mode)
{
    if (v->record.standbys.quorum > 0)
        return v->record.standbys;
    /* A former primary may need a rewind, so commits wait for it only if no other copy is up. */
    uint64_t fit = copies_where(v, can_follow_soon) & ~COPY_BIT(v->self);

    if (fit == 0 && v->record.timeline == 0)
        fit = UINT64_MAX;
    return rules_server_setting(rules_desired_standbys(v, mode, (struct standbys){0}, fit));
}

struct standbys rules_weakened(struct standbys recorded, struct standbys setting,
                               struct standbys desired)
{
    uint64_t quorum = MIN(recorded.quorum, desired.quorum);
    /* Somebody else may have changed the setting. */
    bool was_enforced =
        setting.quorum >= recorded.quorum + count_copies(setting.members & ~recorded.members);

    if (quorum == 0 || !was_enforced)
        return (struct standbys){0};
    return (struct standbys){.members = recorded.members | desired.members, .quorum = quorum};
}

bool rules_is_confirmed(struct standbys desired, uint64_t streaming, uint64_t caught_up)
{
    return (desired.members & ~streaming) == 0 &&
           count_copies(desired.members & caught_up) >= desired.quorum;
}
