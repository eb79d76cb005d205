/* Judges a history by what clients were told and what the disks hold:
 *
 * - The record's primary has every acknowledged commit.
 * - No rewind destroys the last copy of one.
 * - No second database is created.
 * - No copy is cloned needlessly.
 * - Each acknowledged commit is on a quorum of the record's standbys. If one is not, the nodes that
 *   have it lose power, so that the history shows the loss.
 * - After the healing commits go on, and each copy could take over.
 *
 * A promotion that is forced or asynchronous begins a new *era*. The commits that the new primary
 * lacks stay in the old one, as do those that a deposed primary acknowledges later. They may be
 * missing, but only an asynchronous promotion allows to rewind them. */
#include "tests/sim/database/wal.h"
#include "tests/sim/excuse.h"

enum { ERAS_MAX = 256 };

static unsigned era, node_eras[NODE_COUNT_MAX];
static bool ended_asynchronously[ERAS_MAX];
static bool was_asynchronous, has_broken_promise, was_in_step;
static unsigned commit_count, commits_since_healing;

#define EACH_COMMIT(r)                                     \
    for (unsigned(r) = 0; (r) < world.record_count; (r)++) \
        if (world.records[r].is_acknowledged)

static const struct node *primary(void)
{
    return &world.nodes[world.record.primary];
}

bool oracle_record_is_outdated(void)
{
    return world.record.version != 0 && world.record.epoch != world.epoch;
}

static unsigned holders_of(unsigned record)
{
    unsigned nodes = 0;

    EACH_NODE (n)
        nodes |= directory_has(&n->data, record) ? 1U << n->id : 0;
    return nodes;
}

static bool is_only_on(const struct node *n, unsigned record)
{
    return holders_of(record) == 1U << n->id && !world.records[record].is_set_aside;
}

/* ------------------------------------------------------------------- safety */

static void check_primary_has(unsigned record)
{
    const struct wal_record *r = &world.records[record];
    bool is_missing = !directory_has(&primary()->data, record);

    is_missing = is_unexcused(EXCUSE_ASYNCHRONOUS, is_missing,
                              r->era != era && ended_asynchronously[r->era]);
    if (is_unexcused(EXCUSE_FORCED_PROMOTION, is_missing,
                     r->era != era && !ended_asynchronously[r->era]))
        fail("the primary %s lacks the acknowledged commit %u of timeline %u", primary()->name,
             r->index + 1, r->timeline);
}

static void check_promise(unsigned record)
{
    const struct standbys *s = &world.record.standbys;
    unsigned holders = holders_of(record), uncounted = 0;

    /* A standby that has lost its data is not compared, and its clone will have the commit. */
    EACH_NODE (n)
        uncounted |= node_has_data(n) ? 0 : 1U << n->id;
    if (has_broken_promise || world.records[record].era != era ||
        (uint64_t)__builtin_popcountll(s->members & (holders | uncounted)) >= s->quorum)
        return;
    trace(NULL, "too few of the recorded standbys have commit %u", world.records[record].index + 1);
    has_broken_promise = true;
    faults_strike(holders);
}

static void begin_era(bool is_asynchronous)
{
    if (era + 1 == ERAS_MAX)
        fail("the promotions do not end");
    ended_asynchronously[era++] = is_asynchronous;
    EACH_COMMIT (r)
        if (directory_has(&primary()->data, r))
            world.records[r].era = era;
}

void oracle_on_record(const struct record *former)
{
    bool is_asynchronous =
        (former->standbys.is_lossy != 0 || former->handover.standbys.is_lossy != 0) &&
        was_asynchronous && former->epoch == world.epoch;
    const struct node *replaced = &world.nodes[former->primary];

    if (oracle_record_is_outdated())
        return;
    /* Only the loss of an asynchronous primary may lose commits, and a hang is none. */
    is_asynchronous &= !(replaced->is_stuck || replaced->has_hung) || !replaced->has_lease;
    if (former->lineage != world.record.lineage)
        oracle_on_lineage(cluster_has_consent(primary()));
    was_asynchronous |= world.mode == REPLICATION_ASYNCHRONOUS;
    if (world.record.timeline == 0 && (is_asynchronous || cluster_has_consent(primary())))
        begin_era(is_asynchronous);
    node_eras[world.record.primary] = era;
    EACH_COMMIT (r)
        check_promise(r);
}

void oracle_on_acknowledgement(const struct node *n, unsigned record)
{
    was_asynchronous |= world.mode == REPLICATION_ASYNCHRONOUS;
    world.records[record].is_acknowledged = true;
    world.records[record].era = node_eras[n->id];
    commit_count++;
    commits_since_healing += world.is_healed && n == primary();
    if (node_has_data(primary()))
        check_primary_has(record);
    check_promise(record);
}

void oracle_on_primary(const struct node *n)
{
    if (n != primary())
        return;
    EACH_COMMIT (r)
        check_primary_has(r);
}

void oracle_on_rewind(const struct node *n, const struct directory *source)
{
    EACH_COMMIT (r)
        if (is_only_on(n, r) && !directory_has(source, r) &&
            !excuse(EXCUSE_ASYNCHRONOUS, ended_asynchronously[world.records[r].era]))
            fail("the rewind of %s destroys the last copy of the acknowledged commit %u of "
                 "timeline %u",
                 n->name, world.records[r].index + 1, world.records[r].timeline);
}

void oracle_on_clone(const struct node *n, const struct record *record)
{
    /* With an archive, the WAL that a cheaper repair needs may be gone. */
    if (!world.has_archive && n->data.system != 0 && !n->is_half_rewound &&
        n->data.lineage == record->lineage &&
        world.records[n->data.wal[n->data.length - 1]].timeline >= record->first_timeline)
        fail("%s is cloned, although it could follow the primary or be rewound", n->name);
}

void oracle_on_creation(const struct node *n)
{
    EACH_NODE (other)
        if (other->data.system != 0)
            fail("%s creates a database, although %s has one", n->name, other->name);
}

bool oracle_covers_loss(const struct node *n)
{
    const struct record *r = &world.record;

    if (r->timeline == 0 || oracle_record_is_outdated() || cluster_record_may_change() ||
        has_broken_promise || (n == primary() && r->standbys.quorum == 0))
        return false;
    /* One loss at a time. */
    EACH_NODE (other)
        if (!node_has_data(other) || other->data.is_damaged || other->data.lineage != r->lineage ||
            other->data.timeline != r->timeline)
            return false;
    EACH_COMMIT (commit)
        if (is_only_on(n, commit))
            return false;
    return true;
}

/* ----------------------------------------------------------------- liveness */

const char *oracle_complaint(void)
{
    const struct node *promoted = cluster_promoted();

    if (has_broken_promise)
        return "no loss has shown, but the record has promised more than the standbys had";
    if (oracle_archive_is_blocked())
        return NULL;
    /* The checks below fail for a moment now and then, which would hide a lasting complaint. */
    if (was_in_step && oracle_archive_complaint() != NULL)
        return oracle_archive_complaint();
    if (promoted != primary() || promoted->promotion != PROMOTION_ONLINE ||
        !promoted->server.is_primary) {
        commits_since_healing = 0;
        return "there is no primary";
    }
    if (commits_since_healing == 0)
        return "commits do not go on";
    EACH_NODE (n) {
        if (!n->has_lease || lasts(n->paused_ms) || !cluster_has_score(n))
            return "a copy has no score";
        if (n != promoted &&
            (!postgres_streams(n, promoted) || (world.record.standbys.members & 1U << n->id) == 0 ||
             !directory_has(&n->data, promoted->data.wal[promoted->data.length - 1])))
            return "a standby is not in step";
    }
    if (promoted->server.released < promoted->data.length)
        return "commits wait";
    was_in_step = true;
    if (oracle_archive_complaint() != NULL)
        return oracle_archive_complaint();
    oracle_on_primary(promoted);
    return NULL;
}

unsigned oracle_commit_count(void)
{
    return commit_count;
}
