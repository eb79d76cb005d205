/* A model of the drivers `disk` and `filesystem` around the product's disk_take()
 * and disk_check_reservation().
 *
 * A machine can be paused before each command of a take. disk_take() blocks, so each
 * step runs it from its beginning: earlier commands get their recorded answers, one command goes to
 * the disk, and the following ones fail without effect. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

#include "resources/os/reservations/reservation.h"
#include "tests/sim/choice.h"
#include "tests/sim/shared_disk.h"

enum { PATHS = 2, LATE_STEPS_MAX = 60 };

struct answer {
    enum disk_result result;
    struct disk_holder holder;
    struct disk_keys keys;
};

struct trap {
    unsigned steps_left; /* 0: not set. */
    bool pauses;
};

struct mount {
    struct disk_user user;
    uint64_t key;
    enum disk_guard guard;
    enum mount_state state;
    bool is_mounted;
    struct answer *answers;
    unsigned answered, asked;
    struct trap trap;
    struct mount *next;
};

static struct mount *mounts;
static struct trap traps[SHARED_DISKS];
static struct rng rng;

/* ---------------------------------------------------------------- transport */

static unsigned find_paths(struct disk *d)
{
    (void)d;
    return PATHS;
}

static enum disk_result send_or_replay(struct disk *d, unsigned path, const struct disk_command *c)
{
    struct mount *m = d->data;

    if (m->state != MOUNT_TAKING)
        return shared_disk_send(&m->user, path, c);
    unsigned at = m->asked++;
    if (at > m->answered)
        return DISK_UNAVAILABLE;
    struct answer *a = &m->answers[at];
    if (at == m->answered) {
        struct disk_command own = *c;

        *a = (struct answer){0};
        own.holder = &a->holder;
        own.keys = &a->keys;
        a->result = shared_disk_send(&m->user, path, &own);
        trace(1, "%s asks disk d%u to %s: result %d", m->user.machine->name, m->user.disk,
              disk_action_name(c->action), a->result);
    }
    if (c->holder != NULL)
        *c->holder = a->holder;
    if (c->keys != NULL)
        *c->keys = a->keys;
    return a->result;
}

static struct disk *disk_of(struct mount *m)
{
    static const struct disk_transport transport = {.find_paths = find_paths,
                                                    .send = send_or_replay};
    static struct disk d;

    d = (struct disk){
        .multipath = m->user.disk == DISK_TWO_PATHS, .transport = &transport, .data = m};
    return &d;
}

/* -------------------------------------------------------------------- steps */

static void step_take(struct mount *m)
{
    m->answers = realloc(m->answers, (m->answered + 1) * sizeof *m->answers);
    m->asked = 0;
    enum disk_result result = disk_take(disk_of(m), m->key, NULL);
    if (m->asked <= ++m->answered)
        m->state = result == DISK_OK ? MOUNT_WRITING : MOUNT_FAILED;
}

static void spring_trap(struct mount *m)
{
    if (m->trap.steps_left == 0 || --m->trap.steps_left > 0 || sim.calm || moment_is_quiet())
        return;
    trace(1, "---- %s is in its start: %s", m->user.machine->name,
          m->trap.pauses ? "pause" : "thaw all");
    if (!m->trap.pauses)
        for (uint32_t id = 1; id <= sim.profile.machines; id++)
            machine_thaw(machine_of(id));
    else if (sim.profile.watchdog_s > 0) /* A physical machine. */
        machine_freeze(m->user.machine);
    else
        machine_pause(m->user.machine);
}

static void step(struct mount *m)
{
    bool reserves = m->guard == DISK_GUARD_RESERVATION;

    if (m->state == MOUNT_WRITING && !m->is_mounted) {
        shared_disk_read(&m->user);
        m->is_mounted = true;
    } else if (m->state == MOUNT_TAKING) {
        step_take(m);
    } else if (m->is_mounted) { /* The kernel writes on after a failure, too. */
        bool refused = !shared_disk_write(&m->user);

        if (reserves && (disk_check_reservation(disk_of(m), m->key) != DISK_OK || refused))
            m->state = MOUNT_FAILED;
    }
}

static void on_tick(void *arg)
{
    (void)arg;
    for (struct mount *m = mounts; m != NULL; m = m->next) {
        if (!m->user.machine->frozen)
            spring_trap(m);
        if (!m->user.machine->frozen)
            step(m);
    }
    event_at(sim.now_ns + CHOOSE(DISK_STEP_MS, "cluster", rng_range(&rng, 1, 20)) * MS, NULL,
             on_tick, NULL, NULL);
}

void mounts_on_thaw(const struct machine *machine)
{
    for (struct mount *m = mounts; m != NULL; m = m->next)
        for (uint64_t n = m->user.machine == machine ? CHOOSE(DISK_STEPS_AT_THAW, machine->name,
                                                              rng_below(&rng, LATE_STEPS_MAX))
                                                     : 0;
             n > 0; n--)
            step(m);
}

void mounts_trap(unsigned disk, unsigned step, bool pauses)
{
    traps[disk % SHARED_DISKS] = (struct trap){step, pauses};
}

void mounts_init(void)
{
    assert(mounts == NULL);
    shared_disks_init();
    memset(traps, 0, sizeof traps);
    choices_seed(&rng, 180);
    if (sim.profile.disks != 0)
        on_tick(NULL);
}

/* ------------------------------------------------------------------ handler */

/* Returns UNKNOWN if the order allows no guard that the node has. Now and then a node cannot
 * reserve, as without multipathd. */
static enum disk_guard choose_guard(const struct mount *m, const struct handler_context *c)
{
    bool can_reserve =
        m->user.disk != DISK_PLAIN &&
        (sim.calm || !CHOOSE(CANNOT_RESERVE, m->user.machine->name, rng_chance(&rng, 300)));
    char why[DISK_WHY_BYTES_MAX];

    if (c->disk.must_reserve || c->disk.fencing == DISK_FENCING_RESERVATION)
        return can_reserve ? DISK_GUARD_RESERVATION : DISK_GUARD_UNKNOWN;
    if (c->disk.fencing != DISK_FENCING_AUTO)
        return DISK_GUARD_WAIT;
    if (can_reserve)
        return DISK_GUARD_RESERVATION;
    if (sim.profile.watchdog_s > 0 && c->events->hold_watchdog(why, sizeof why, c->data) == 0)
        return DISK_GUARD_WATCHDOG;
    return DISK_GUARD_WAIT;
}

struct mount *mount_begin(const struct handler_context *context)
{
    struct mount *m = calloc(1, sizeof *m);
    unsigned disk = (unsigned)(context->resource[1] - '0');

    assert(disk < SHARED_DISKS);
    m->user = (struct disk_user){disk, sim.current->machine, context->token, 0};
    m->key = disk_key(context->disk.key_tag, context->token);
    m->guard = choose_guard(m, context);
    if (m->guard != DISK_GUARD_RESERVATION)
        m->state = m->guard == DISK_GUARD_UNKNOWN ? MOUNT_FAILED : MOUNT_WRITING;
    m->trap = traps[disk];
    traps[disk].steps_left = 0;
    LL_APPEND(mounts, m);
    return m;
}

enum mount_state mount_poll(struct mount *m, const struct handler_context *context)
{
    if (m->state == MOUNT_WRITING)
        context->events->guard(&(struct disk_report){m->guard, 0, ""}, context->data);
    return m->state;
}

void mount_end(struct mount *m)
{
    if (m == NULL)
        return;
    LL_DELETE(mounts, m);
    free(m->answers);
    free(m);
}
