/* Chooses the faults, and switches the machines on and off. Each history has only some kinds of
 * faults, so that these come often enough to meet each other. */
#include <sys/param.h>

#include "tests/sim/database/wal.h"

enum { STRIKE_MS = 20000, HANG_MS = 27000, PLOT_CALM_MS = 3000 };

static unsigned kinds;        /* A bit for each fault of this history. */
static unsigned restlessness; /* How often in a thousand a change is followed by a fault. */
static uint64_t pause_ms, next_ms, calm_ms;
static bool is_next_primary_doomed;
static struct node *favourite; /* The operator's choice until the healing; nullptr: any copy. */
static uint64_t doom_ms, hang_ms;

static uint64_t a_while(void)
{
    return world.now_ms + between(200, 8000);
}

static struct node *any_node(void)
{
    return &world.nodes[between(0, world.count - 1)];
}

/* ----------------------------------------------------------------- machines */

static void lose_lease(struct node *n)
{
    if (n->has_lease)
        n->declared_down_ms = world.now_ms + between(0, 1000);
    n->has_lease = false;
}

static void switch_off(struct node *n, uint64_t boots_ms)
{
    lose_lease(n);
    n->server.disk_hangs_ms = 0;
    n->has_hung = false;
    process_kill_copy(n);
    n->has_power = false;
    n->dies_ms = n->paused_ms = 0;
    n->boots_ms = boots_ms;
}

static void tend_machine(struct node *n)
{
    if (is_due(n->declared_down_ms))
        cluster_declare_down(n);
    if (is_due(n->dies_ms)) {
        trace(n, "notices that its lease has expired");
        switch_off(n, world.now_ms + between(0, 1000));
    }
    if (is_due(n->boots_ms)) {
        n->boots_ms = 0;
        n->has_power = true;
        cluster_admit(n);
    }
}

/* ------------------------------------------------------------------- faults */

static void cut_power(struct node *n)
{
    switch_off(n, a_while());
    wal_lose_power(n);
}

static void cut_all_power(struct node *unused)
{
    (void)unused;
    EACH_NODE (n)
        cut_power(n);
}

/* The node goes on for a while, with the view that it had. */
static void expel(struct node *n)
{
    lose_lease(n);
    n->dies_ms = MAX(n->paused_ms, world.now_ms) + between(0, 6000);
}

static void pause_machine(struct node *n)
{
    n->paused_ms = a_while();
    if (chance(700))
        expel(n);
}

static void cut_link(struct node *n)
{
    n->cut_ms[any_node()->id] = a_while();
}

static void isolate(struct node *n)
{
    uint64_t until_ms = a_while();

    EACH_NODE (other)
        n->cut_ms[other->id] = until_ms;
    if (chance(500))
        expel(n);
}

/* The node keeps its lease, but may hardly reach the leader. */
static void isolate_for_long(struct node *n)
{
    uint64_t until_ms = a_while() + HANG_MS;

    EACH_NODE (other)
        n->cut_ms[other->id] = until_ms;
    if (chance(500))
        n->writes_lag_ms = n->replica_lags_ms = until_ms;
    if (chance(500)) /* Most other faults would come before the verdict. */
        calm_ms = until_ms;
}

/* The primary's disk hangs in a moment. Its standbys may lack the commits of that moment. */
static void doom_disk(struct node *n)
{
    hang_ms = world.now_ms + between(1, 500);
    if (chance(500))
        isolate_for_long(n);
    else if (chance(500))
        calm_ms = hang_ms + HANG_MS;
}

static void crash_backend(struct node *n)
{
    if (n->server.pid != 0 && !n->is_stuck)
        postgres_crash(n);
}

static void kill_server(struct node *n)
{
    n->server = (struct server){0};
}

/* A promote or demote that is cut short kills the copy. */
static void replace_driver(struct node *n)
{
    if (n->promotion == PROMOTION_STARTING || n->promotion == PROMOTION_STOPPING ||
        (n->promotion == PROMOTION_ONLINE && n->must_stop))
        process_kill_copy(n);
    else if (process_runs(n))
        process_start(n);
}

static void restart_copy(struct node *n)
{
    n->must_stop = n->is_online;
}

static void move_promotion(struct node *n)
{
    if (n->promotion == PROMOTION_ONLINE)
        n->promotion = PROMOTION_STOPPING;
}

static void lag_replica(struct node *n)
{
    n->replica_lags_ms = a_while();
}

static void lag_writes(struct node *n)
{
    n->writes_lag_ms = a_while();
}

static void lag_receiver(struct node *n)
{
    n->receiver_lags_ms = a_while() + 4000;
}

static void lag_replay(struct node *n)
{
    n->replay_lags_ms = a_while();
}

static void busy_checkpointer(struct node *n)
{
    n->checkpoint_ms = a_while();
}

static void empty_disk(struct node *n)
{
    if (!oracle_covers_loss(n))
        return;
    trace(n, "the disk is empty");
    cut_power(n);
    oracle_on_disk_loss(n);
    disk_wipe(n);
    n->data = (struct directory){0};
    n->slot = (struct slot){0};
    n->role.wal = (struct wal_settings){0};
    n->is_marked_rewinding = n->is_marked_starting = false;
}

static void damage_primary(struct node *n)
{
    if (world.record.primary != n->id || lasts(n->server.disk_hangs_ms) || !oracle_covers_loss(n))
        return;
    trace(n, "the data is damaged");
    process_kill_copy(n);
    n->data.is_damaged = true;
}

static void force(struct node *n)
{
    if (world.record.version != 0)
        cluster_give_consent(n);
}

/* Only the copy with the least WAL is left, and the operator goes on with it. */
static void force_after_disaster(struct node *survivor)
{
    EACH_NODE (n)
        if (node_has_data(n) && n->data.length < survivor->data.length)
            survivor = n;
    EACH_NODE (n)
        if (n != survivor)
            cut_power(n);
    force(survivor);
}

static void recover_by_force(struct node *unused)
{
    if (cluster_recover_by_force())
        cut_all_power(unused);
}

static void recover_with(struct node *n)
{
    favourite = n;
    for (unsigned tries = 0; tries < 10 && !oracle_record_is_outdated(); tries++)
        recover_by_force(n);
}

static void admit_stranger(struct node *unused)
{
    (void)unused;
    world.stranger_ms = a_while() + STRIKE_MS;
}

static void open_savepoints(struct node *n)
{
    world.savepoints_pid = n->server.pid;
    world.savepoints_ms = a_while() + 10000;
}

/* The next copy to be promoted loses power a moment after its claim. */
static void doom_next_primary(struct node *n)
{
    is_next_primary_doomed = true;
    move_promotion(n);
}

static void change_mode(struct node *unused)
{
    (void)unused;
    cluster_set_mode((enum replication)between(0, REPLICATION_ASYNCHRONOUS));
}

static const struct fault {
    const char *name;
    void (*strike)(struct node *n);
    unsigned share;      /* Of a thousand histories, so many have it. */
    unsigned at_primary; /* Of a thousand, so many are aimed at the primary. */
} faults[] = {
    {"power cut", cut_power, 700, 600},
    {"power cut of all", cut_all_power, 200, 0},
    {"lease expires", expel, 400, 600},
    {"pause", pause_machine, 400, 600},
    {"link is cut", cut_link, 500, 700},
    {"isolation", isolate, 500, 500},
    {"backend crashes", crash_backend, 300, 400},
    {"server is killed", kill_server, 400, 500},
    {"driver is replaced", replace_driver, 500, 200},
    {"copy is restarted", restart_copy, 300, 200},
    {"switchover", move_promotion, 400, 1000},
    {"replica lags", lag_replica, 400, 200},
    {"writes lag", lag_writes, 400, 400},
    {"receiver lags", lag_receiver, 800, 0},
    {"replay lags", lag_replay, 300, 0},
    {"long checkpoint", busy_checkpointer, 300, 800},
    {"disk may be lost", empty_disk, 300, 400},
    {"data may be damaged", damage_primary, 300, 1000},
    {"consent to a loss", force, 100, 0},
    {"disaster", force_after_disaster, 150, 0},
    {"forced recovery", recover_by_force, 100, 0},
    {"stranger", admit_stranger, 150, 0},
    {"many savepoints", open_savepoints, 200, 1000},
    {"switchover to a doomed node", doom_next_primary, 400, 1000},
    {"mode changes", change_mode, 150, 0},
    {"long isolation", isolate_for_long, 100, 1000},
    {"disk may hang", doom_disk, 150, 1000},
};

/* Random faults seldom meet a primary that alone has the oldest waiting WAL. So when the
 * repository stays away, they wait for one of these, which strikes once its disk is this full. */
static const struct plot {
    const char *name;
    void (*strike)(struct node *n);
    unsigned percent;
} plots[] = {
    {"switchover with a backlog", move_promotion, 85},
    {"forced recovery with a backlog", recover_with, 85},
    {"forced recovery with a full disk", recover_with, 100},
};
static const struct plot *plot; /* nullptr: there is none, or it is over. */

/* ----------------------------------------------------------------- choosing */

void faults_choose(void)
{
    while (kinds == 0)
        for (unsigned i = 0; i < COUNT(faults); i++)
            kinds |= chance(faults[i].share) ? 1U << i : 0;
    /* WAL gets lost when it changes hands, so most histories with an archive have switchovers. */
    for (unsigned i = 0; world.has_archive && i < COUNT(faults); i++)
        kinds |= faults[i].strike == move_promotion && chance(700) ? 1U << i : 0;
    if (world.has_archive)
        plot = &plots[between(0, COUNT(plots) - 1)];
    world.lateness = chance(300) ? 0 : (unsigned)between(10, 150);
    restlessness = (unsigned)between(0, 200);
    pause_ms = between(1000, world.has_archive ? 16000 : 4000);
    next_ms = world.now_ms + between(0, 5000);
    calm_ms = chance(700) ? next_ms : 0;
}

void faults_note_change(void)
{
    if (chance(restlessness))
        next_ms = world.now_ms + between(0, 200);
}

void faults_strike(unsigned nodes)
{
    calm_ms = world.now_ms + STRIKE_MS;
    EACH_NODE (n)
        if ((nodes & 1U << n->id) != 0)
            switch_off(n, calm_ms);
}

static void strike_doomed_primary(void)
{
    if (is_next_primary_doomed && world.record.handover.timeline != 0) {
        is_next_primary_doomed = false;
        doom_ms = world.now_ms + between(1, 1500);
    }
    if (!is_due(doom_ms) || world.is_healed)
        return;
    doom_ms = 0;
    trace(&world.nodes[world.record.primary], "FAULT: power cut of the new primary");
    cut_power(&world.nodes[world.record.primary]);
}

static void hang_doomed_disk(void)
{
    if (!is_due(hang_ms))
        return;
    struct node *n = cluster_promoted();

    hang_ms = 0;
    if (n == NULL || n->promotion != PROMOTION_ONLINE || !n->server.is_primary ||
        n->server.exit_ms != 0 || world.record.timeline != n->data.timeline)
        return;
    trace(n, "the disk hangs");
    n->server.disk_hangs_ms = a_while() + (chance(800) ? HANG_MS : 0);
    if (chance(300) && process_runs(n)) {
        trace(n, "the driver hangs, too");
        n->has_hung = true;
        process_kill_copy(n);
    }
}

/* After a forced recovery, the operator chooses any copy that has data. */
static void act_as_operator(void)
{
    if (!oracle_record_is_outdated() || !chance(3))
        return;
    struct node *n = favourite != nullptr && !world.is_healed ? favourite : any_node();

    if (n->has_power && node_has_data(n))
        force(n);
}

static void follow_plot(void)
{
    struct node *n = cluster_promoted();

    if (plot == nullptr || !repository_stays_away() || world.is_healed || n == nullptr ||
        n->promotion != PROMOTION_ONLINE)
        return;
    calm_ms = MAX(calm_ms, world.now_ms + PLOT_CALM_MS);
    if (100 * disk_of(n)->used < plot->percent * disk_of(n)->capacity)
        return;
    trace(n, "FAULT: %s", plot->name);
    plot->strike(n);
    plot = nullptr;
}

void faults_tick(void)
{
    unsigned kind = 0;

    EACH_NODE (n)
        tend_machine(n);
    strike_doomed_primary();
    hang_doomed_disk();
    follow_plot();
    act_as_operator();
    if (world.is_healed || lasts(next_ms) || lasts(calm_ms))
        return;
    do
        kind = (unsigned)between(0, COUNT(faults) - 1);
    while ((kinds & 1U << kind) == 0);
    struct node *n = chance(faults[kind].at_primary) ? cluster_promoted() : NULL;

    n = n != NULL ? n : any_node();
    next_ms = world.now_ms + between(0, chance(300) ? 300 : pause_ms);
    if (!n->has_power)
        return;
    trace(n, "FAULT: %s", faults[kind].name);
    faults[kind].strike(n);
}
