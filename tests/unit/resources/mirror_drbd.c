/* The comments name the kernel's functions that each part follows. */
#include "tests/unit/resources/mirror_drbd.h"

constexpr unsigned JUST_CREATED = 1;
/* The results of comparing UUIDs, besides the number of the node that is ahead. */
enum { SAME_DATA = 2, SPLIT_BRAIN, UNRELATED };

static bool is_connected(struct drbd_device s)
{
    return s.link >= DRBD_SYNCING;
}

static bool has_disk(struct drbd_device s)
{
    return s.disk >= DRBD_INCONSISTENT;
}

/* --------------------------------------------------------------------- UUIDs */

static void replace_bitmap_uuid(struct drbd_uuids *u, unsigned bitmap)
{
    if (u->bitmap != 0) {
        u->history[1] = u->history[0];
        u->history[0] = u->bitmap;
    }
    u->bitmap = bitmap;
}

static unsigned make_uuid(struct drbd_pair *p)
{
    return JUST_CREATED + ++p->uuid_count;
}

static void begin_generation(struct drbd_pair *p, int n)
{
    struct drbd_uuids *u = &p->disks[n].uuids;

    u->bitmap = u->current;
    u->current = p->kernels[n].exposed_uuid = make_uuid(p);
    p->kernels[n].owes_new_uuid = false;
    if (p->is_connection_alive && !has_disk(p->kernels[!n].state))
        p->kernels[!n].exposed_uuid = u->current;
}

static bool remembers(const struct drbd_uuids *u, unsigned uuid)
{
    return uuid != 0 && (u->history[0] == uuid || u->history[1] == uuid);
}

static int compare_equal_generations(const struct drbd_pair *p)
{
    const struct drbd_kernel *k = p->kernels;

    if ((p->disks[0].uuids.bitmap != 0) != (p->disks[1].uuids.bitmap != 0))
        return p->disks[1].uuids.bitmap != 0;
    if (!k[0].has_crashed && !k[1].has_crashed)
        return SAME_DATA;
    return k[0].state.is_primary || k[1].state.is_primary ? k[1].state.is_primary
                                                          : k[1].has_crashed;
}

/* drbd_uuid_compare() */
static int compare_uuids(const struct drbd_pair *p)
{
    const struct drbd_uuids *a = &p->disks[0].uuids, *b = &p->disks[1].uuids;

    if (a->current == JUST_CREATED || b->current == JUST_CREATED)
        return a->current == b->current ? SAME_DATA : a->current == JUST_CREATED;
    if (a->current == b->current)
        return compare_equal_generations(p);
    if (a->current == b->bitmap || remembers(b, a->current))
        return 1;
    if (b->current == a->bitmap || remembers(a, b->current))
        return 0;
    if ((a->bitmap == b->bitmap && a->bitmap != 0) || remembers(a, b->history[0]) ||
        remembers(a, b->history[1]))
        return SPLIT_BRAIN;
    return UNRELATED;
}

/* Rule 34 of that function. */
static void correct_missed_end_of_resync(struct drbd_uuids *source, const struct drbd_uuids *target)
{
    if (source->current == target->current && source->bitmap == target->history[0])
        replace_bitmap_uuid(source, 0);
}

/* ------------------------------------------------------------ changing state */

static bool has_unfenced_peer(struct drbd_device s)
{
    return s.is_primary && !is_connected(s) && s.peer_disk == DRBD_DISKLESS;
}

/* sanitize_state() */
static struct drbd_device sanitize(const struct drbd_kernel *k, struct drbd_device s)
{
    if (!is_connected(s)) {
        s.peer_is_primary = false;
        if (s.peer_disk > DRBD_OUTDATED)
            s.peer_disk = DRBD_DISKLESS;
    }
    if (s.link == DRBD_SYNCING && (!has_disk(s) || s.peer_disk == DRBD_DISKLESS))
        s.link = DRBD_CONNECTED;
    if (s.link == DRBD_CONNECTED && s.disk >= DRBD_OUTDATED)
        s.disk = DRBD_UP_TO_DATE;
    if (s.link == DRBD_CONNECTED && s.peer_disk >= DRBD_OUTDATED)
        s.peer_disk = DRBD_UP_TO_DATE;
    if (k->freezes && has_disk(s) && has_unfenced_peer(s) && !has_unfenced_peer(k->state))
        s.is_frozen = true;
    return s;
}

static void store_flags(struct drbd_kernel *k, struct backing_disk *disk)
{
    const struct drbd_device s = k->state;

    if (s.disk == DRBD_UP_TO_DATE && s.peer_disk == DRBD_UP_TO_DATE)
        k->has_crashed = false;
    disk->attaches_as = s.disk == DRBD_UP_TO_DATE ? DRBD_CONSISTENT : s.disk;
    disk->peer_is_outdated = s.peer_disk == DRBD_INCONSISTENT || s.peer_disk == DRBD_OUTDATED;
    disk->was_primary =
        k->has_crashed || s.is_primary || (s.peer_is_primary && s.peer_disk == DRBD_DISKLESS);
}

static bool peer_data_is_newly_out_of_reach(struct drbd_device old, struct drbd_device s)
{
    return s.peer_disk == DRBD_DISKLESS &&
           (old.peer_disk != DRBD_DISKLESS ||
            (is_connected(s) && (!is_connected(old) || s.peer_is_primary != old.peer_is_primary)));
}

/* _drbd_set_state() and after_state_ch() */
static void enter(struct drbd_pair *p, int n, struct drbd_device wanted)
{
    struct drbd_kernel *k = &p->kernels[n];
    const struct drbd_device old = k->state, s = sanitize(k, wanted);

    k->state = s;
    if (!has_disk(s))
        return;
    store_flags(k, &p->disks[n]);
    if (!peer_data_is_newly_out_of_reach(old, s) || !(s.is_primary || s.peer_is_primary) ||
        p->disks[n].uuids.bitmap != 0 || s.disk != DRBD_UP_TO_DATE)
        return;
    if (s.is_frozen)
        k->owes_new_uuid = true;
    else
        begin_generation(p, n);
}

static void enter_and_tell_peer(struct drbd_pair *p, int n, struct drbd_device wanted)
{
    struct drbd_device peer = p->kernels[!n].state;

    enter(p, n, wanted);
    peer.peer_disk = p->kernels[n].state.disk;
    peer.peer_is_primary = wanted.is_primary;
    if (p->is_connection_alive)
        enter(p, !n, peer);
}

/* drbd_req_complete(): a write that is given up succeeds if the own disk has it. */
static void complete_pending_write(struct drbd_pair *p, int n)
{
    p->kernels[n].completed |= p->kernels[n].pending;
    p->kernels[n].pending = 0;
}

/* conn_disconnect(), and conn_try_outdate_peer(), which thaws a primary without a disk. */
static void drop_connection(struct drbd_pair *p, int n, enum drbd_link link)
{
    struct drbd_device s = p->kernels[n].state;

    p->is_connection_alive = false;
    s.link = link;
    s.is_frozen = s.is_frozen && has_disk(s);
    enter(p, n, s);
    if (!p->kernels[n].state.is_frozen)
        complete_pending_write(p, n);
}

/* ------------------------------------------------------------------ commands */

bool drbd_create_metadata(struct drbd_pair *p, int n)
{
    if (p->disks[n].is_broken)
        return false;
    p->disks[n] = (struct backing_disk){
        .has_metadata = true, .uuids.current = JUST_CREATED, .attaches_as = DRBD_INCONSISTENT};
    return true;
}

/* drbd_adm_attach() */
bool drbd_attach(struct drbd_pair *p, int n, bool freezes)
{
    const struct backing_disk *disk = &p->disks[n];
    struct drbd_kernel *k = &p->kernels[n];
    struct drbd_device s = k->state;

    if (disk->is_broken || !disk->has_metadata || has_disk(s))
        return false;
    k->freezes = freezes;
    k->has_crashed = disk->was_primary;
    k->exposed_uuid = disk->uuids.current;
    s.disk = disk->attaches_as;
    if (disk->peer_is_outdated)
        s.peer_disk = DRBD_OUTDATED;
    if (s.disk == DRBD_CONSISTENT && (s.peer_disk == DRBD_OUTDATED || !freezes))
        s.disk = DRBD_UP_TO_DATE;
    enter(p, n, s);
    return true;
}

void drbd_detach(struct drbd_pair *p, int n)
{
    struct drbd_device s = p->kernels[n].state;

    s.disk = DRBD_DISKLESS;
    enter_and_tell_peer(p, n, s);
}

bool drbd_set_policy(struct drbd_pair *p, int n, bool freezes)
{
    if (has_disk(p->kernels[n].state))
        p->kernels[n].freezes = freezes;
    return has_disk(p->kernels[n].state);
}

bool drbd_connect(struct drbd_pair *p, int n, bool discards)
{
    struct drbd_kernel *k = &p->kernels[n];

    if (k->state.link != DRBD_STANDALONE || (discards && k->state.is_primary))
        return false;
    k->state.link = DRBD_CONNECTING;
    k->discards = discards;
    return true;
}

bool drbd_disconnect(struct drbd_pair *p, int n)
{
    if (p->kernels[n].state.link == DRBD_STANDALONE)
        return false;
    drop_connection(p, n, DRBD_STANDALONE);
    return true;
}

/* drbd_set_role(). The helper fence-peer does nothing, and so counts as broken. */
bool drbd_promote(struct drbd_pair *p, int n, bool is_forced)
{
    struct drbd_device s = p->kernels[n].state;

    s.is_primary = true;
    if (is_forced && has_disk(s)) {
        s.disk = DRBD_UP_TO_DATE;
        if (p->kernels[n].freezes && has_unfenced_peer(s))
            s.peer_disk = DRBD_OUTDATED;
    }
    if (s.peer_is_primary || (is_connected(s) && !p->is_connection_alive) ||
        (s.disk != DRBD_UP_TO_DATE && s.peer_disk != DRBD_UP_TO_DATE) ||
        (p->kernels[n].freezes && has_unfenced_peer(s)))
        return false;
    enter_and_tell_peer(p, n, s);
    if (is_forced || (has_disk(s) && p->disks[n].uuids.bitmap == 0 &&
                      (!is_connected(s) || s.peer_disk == DRBD_DISKLESS)))
        begin_generation(p, n);
    return true;
}

bool drbd_demote(struct drbd_pair *p, int n)
{
    struct drbd_device s = p->kernels[n].state;

    /* The file system cannot be unmounted before its writes have ended. */
    if (p->kernels[n].pending != 0 || s.is_frozen)
        return false;
    s.is_primary = false;
    enter_and_tell_peer(p, n, s);
    return true;
}

/* drbd_adm_resume_io() */
void drbd_resume(struct drbd_pair *p, int n)
{
    struct drbd_kernel *k = &p->kernels[n];

    if (k->owes_new_uuid && has_disk(k->state))
        begin_generation(p, n);
    k->owes_new_uuid = k->state.is_frozen = false;
    if (!is_connected(k->state))
        complete_pending_write(p, n);
}

static void enter_sync(struct drbd_pair *p, int n)
{
    struct drbd_device s = p->kernels[n].state;

    s.link = DRBD_CONNECTED;
    s.disk = s.peer_disk = DRBD_UP_TO_DATE;
    p->kernels[n].exposed_uuid = p->disks[n].uuids.current;
    enter(p, n, s);
}

/* drbd_adm_new_c_uuid() */
bool drbd_skip_first_sync(struct drbd_pair *p, int n)
{
    if (!p->is_connection_alive || p->disks[n].uuids.current != JUST_CREATED ||
        !has_disk(p->kernels[0].state) || !has_disk(p->kernels[1].state))
        return false;
    p->disks[0].uuids = p->disks[1].uuids = (struct drbd_uuids){.current = make_uuid(p)};
    enter_sync(p, 0);
    enter_sync(p, 1);
    return true;
}

void drbd_vanish(struct drbd_pair *p, int n)
{
    p->kernels[n] = (struct drbd_kernel){};
    p->is_connection_alive = false;
}

/* -------------------------------------------------------------------- writes */

bool drbd_write(struct drbd_pair *p, int n, write_set write)
{
    struct drbd_kernel *k = &p->kernels[n];
    bool is_sent = is_connected(k->state) && k->state.peer_disk >= DRBD_INCONSISTENT;

    if (!k->state.is_primary || k->state.is_frozen || k->pending != 0 ||
        (k->state.disk != DRBD_UP_TO_DATE &&
         (k->state.peer_disk != DRBD_UP_TO_DATE || !p->is_connection_alive)))
        return false;
    if (has_disk(k->state))
        p->disks[n].writes |= write;
    if (is_sent && p->is_connection_alive)
        p->disks[!n].writes |= write;
    k->pending = write;
    if (!is_sent || p->is_connection_alive)
        complete_pending_write(p, n);
    return true;
}

/* ------------------------------------------------------------ the connection */

/* drbd_sync_handshake() and receive_uuids(). A result above SAME_DATA is a refusal. */
static int choose_source(const struct drbd_pair *p)
{
    const struct drbd_kernel *k = p->kernels;

    if (k[0].state.is_primary && k[1].state.is_primary)
        return SPLIT_BRAIN;
    for (int n = 0; n < 2; n++)
        if (!has_disk(k[n].state) && k[n].state.is_primary && has_disk(k[!n].state) &&
            k[n].exposed_uuid != p->disks[!n].uuids.current)
            return UNRELATED;
    if (!has_disk(k[0].state) || !has_disk(k[1].state))
        return SAME_DATA;
    int source = compare_uuids(p);

    if (source == UNRELATED || (k[0].discards && k[1].discards))
        return UNRELATED;
    if ((k[0].state.disk == DRBD_INCONSISTENT) != (k[1].state.disk == DRBD_INCONSISTENT))
        source = k[0].state.disk == DRBD_INCONSISTENT;
    if (source == SPLIT_BRAIN && k[0].discards != k[1].discards)
        source = k[0].discards;
    if (source < SAME_DATA &&
        (k[source].state.disk == DRBD_INCONSISTENT || k[!source].state.is_primary))
        return SPLIT_BRAIN;
    return source;
}

static struct drbd_device state_after_handshake(const struct drbd_pair *p, int n, int source)
{
    const struct drbd_device peer = p->kernels[!n].state;
    struct drbd_device s = p->kernels[n].state;

    s.link = source == SAME_DATA ? DRBD_CONNECTED : DRBD_SYNCING;
    s.peer_disk = peer.disk;
    s.peer_is_primary = peer.is_primary;
    s.synced_percent = 0;
    s.is_frozen = false;
    if (source == n) {
        s.disk = DRBD_UP_TO_DATE;
        s.peer_disk = peer.disk == DRBD_UP_TO_DATE ? DRBD_CONSISTENT : peer.disk;
    } else if (source == !n) {
        s.disk = s.disk == DRBD_INCONSISTENT ? DRBD_INCONSISTENT : DRBD_OUTDATED;
        s.peer_disk = DRBD_UP_TO_DATE;
    }
    return s;
}

/* receive_state(): a frozen primary refuses a disk that is only Consistent. It completes its frozen
 * writes then, and the peer has already taken its disk for up to date. */
static bool refuses_consistent_peer(struct drbd_pair *p, int n)
{
    if (!p->kernels[n].owes_new_uuid || p->kernels[!n].state.disk != DRBD_CONSISTENT)
        return false;
    enter(p, !n, state_after_handshake(p, !n, SAME_DATA));
    complete_pending_write(p, n);
    begin_generation(p, n);
    return true;
}

bool drbd_shake_hands(struct drbd_pair *p)
{
    struct drbd_kernel *k = p->kernels;

    if (k[0].state.link != DRBD_CONNECTING || k[1].state.link != DRBD_CONNECTING)
        return false;
    int source = p->source = choose_source(p);
    const struct drbd_device next[] = {state_after_handshake(p, 0, source),
                                       state_after_handshake(p, 1, source)};

    k[0].discards = k[1].discards = false;
    if (source < SAME_DATA)
        correct_missed_end_of_resync(&p->disks[source].uuids, &p->disks[!source].uuids);
    if (source > SAME_DATA)
        return drbd_disconnect(p, 0) && drbd_disconnect(p, 1);
    if (source == SAME_DATA && (refuses_consistent_peer(p, 0) || refuses_consistent_peer(p, 1)))
        return true;
    p->is_connection_alive = true;
    for (int n = 0; n < 2; n++) {
        k[n].owes_new_uuid = false;
        enter(p, n, next[n]);
        if (has_disk(next[!n]))
            p->disks[!n].writes |= k[n].pending;
        complete_pending_write(p, n);
    }
    return true;
}

bool drbd_notice_lost_peer(struct drbd_pair *p, int n)
{
    if (p->is_connection_alive || !is_connected(p->kernels[n].state))
        return false;
    drop_connection(p, n, DRBD_CONNECTING);
    return true;
}

static bool is_syncing(const struct drbd_pair *p, bool has_begun)
{
    return p->is_connection_alive && p->kernels[0].state.link == DRBD_SYNCING &&
           (p->kernels[p->source].state.synced_percent != 0) == has_begun;
}

/* drbd_start_resync(), after the exchange of the bitmaps. */
bool drbd_begin_resync(struct drbd_pair *p)
{
    if (!is_syncing(p, false))
        return false;
    struct backing_disk *source = &p->disks[p->source], *target = &p->disks[!p->source];
    struct drbd_device s = p->kernels[!p->source].state;

    replace_bitmap_uuid(&source->uuids, make_uuid(p));
    target->uuids.current = source->uuids.bitmap;
    target->uuids.bitmap = 0;
    target->writes = 0;
    s.disk = DRBD_INCONSISTENT;
    enter_and_tell_peer(p, !p->source, s);
    p->kernels[p->source].state.synced_percent = 1;
    return true;
}

/* drbd_adm_invalidate_peer() */
bool drbd_invalidate_peer(struct drbd_pair *p, int n)
{
    if (!p->is_connection_alive || p->kernels[n].state.link != DRBD_CONNECTED ||
        p->kernels[n].state.disk != DRBD_UP_TO_DATE || !has_disk(p->kernels[!n].state))
        return false;
    p->source = n;
    p->kernels[0].state.link = p->kernels[1].state.link = DRBD_SYNCING;
    p->kernels[n].state.synced_percent = 0;
    return drbd_begin_resync(p);
}

/* The real bitmap lists at least these writes. */
bool drbd_has_unsent_blocks(const struct drbd_pair *p, int n)
{
    return (p->disks[n].writes & ~p->disks[!n].writes & ~p->kernels[n].pending) != 0;
}

/* drbd_resync_finished() */
bool drbd_finish_resync(struct drbd_pair *p, bool source_learns)
{
    if (!is_syncing(p, true))
        return false;
    struct backing_disk *source = &p->disks[p->source], *target = &p->disks[!p->source];

    target->writes = source->writes;
    target->uuids = source->uuids;
    replace_bitmap_uuid(&target->uuids, 0);
    enter_sync(p, !p->source);
    p->is_connection_alive = source_learns;
    if (source_learns) {
        source->uuids = target->uuids;
        enter_sync(p, p->source);
    }
    return true;
}
