/* Faults at the worst moment, which no random time hits: the step says what is to happen, and the
 * history goes on until it is time.
 *
 *   fell            the leader loses its power when the others have its last pulse, and before
 *                   they know that it is committed
 *   rewind-leader MS   the leader's file system is set back by a moment, to an image of which
 *                   the others cannot tell by what they kept that it is old: only one of them has
 *                   what was acknowledged since
 *   silent-leaders N   the leader is cut off, and the next N leaders lose their power as soon as
 *                   they are elected. The last of them stays off, and the first leader is back:
 *                   it has the longest log, and the others have a later term
 *
 * After silent-leaders there are no other faults for a while, so that an election can be judged.
 * After rewind-leader there are none until that node is a member again, or refused:
 * docs/reference/membership.md says that an image is found only if one of those who know better
 * is there. */
#include <string.h>

#include "consensus/consensus_private.h"
#include "node/daemon.h"
#include "tests/sim/disk.h"
#include "tests/sim/oracle.h"

enum { QUIET_S = 15 };

static struct {
    bool armed;
    const struct machine *rewound; /* NULL: nobody. */
    uint64_t until_ns;
    struct {
        struct machine *machine;
        const struct process *daemon;
        raft_term term;
    } leader;
    struct {
        const struct machine *cut_off;
        unsigned left; /* Leaders that are still to fall. */
        const struct process *falling;
        uint64_t quiet_until_ns;
    } silent;
} moment;

void moment_init(void)
{
    memset(&moment, 0, sizeof moment);
}

static const struct raft *raft_of(const struct machine *m)
{
    return &m->daemon->daemon->consensus->raft;
}

static void fall(void *arg)
{
    machine_off(arg);
}

void moment_arm(void)
{
    moment.armed = true;
}

void moment_on_pulse(struct machine *m)
{
    const struct consensus *consensus = m->daemon->daemon->consensus;

    /* NULL: it is just being opened, and applies what it finds. */
    if (!moment.armed || sim.calm || consensus == NULL || !consensus_is_leader(consensus))
        return;
    moment.armed = false;
    trace(1, "---- %s loses its power, and the others have its last pulse", m->name);
    event_at(sim.now_ns, NULL, fall, m, NULL);
}

/* Somebody who is well has entries that came after the backup of the leader. */
static bool somebody_knows(const struct machine *leader)
{
    for (uint32_t id = 1; id <= sim.profile.machines; id++) {
        const struct machine *m = &sim.machines[id];
        if (m != leader && oracle_is_well(m) && raft_of(m)->state == RAFT_FOLLOWER &&
            raft_of(m)->current_term == moment.leader.term &&
            raft_last_index((struct raft *)raft_of(m)) > disk_last(leader->backup))
            return true;
    }
    return false;
}

static void rewind_now(void *arg)
{
    struct machine *m = moment.leader.machine;

    (void)arg;
    moment.leader.machine = NULL;
    if (sim.calm || m->daemon != moment.leader.daemon || !oracle_is_well(m) ||
        raft_of(m)->current_term != moment.leader.term || sim.bad_network || links_are_cut() ||
        m->backup == NULL || !somebody_knows(m) || !machine_rewind(m))
        return;
    moment.rewound = m;
    moment.until_ns = sim.now_ns + QUIET_S * SECONDS;
    for (uint32_t id = 1; id <= sim.profile.machines; id++)
        machine_on(&sim.machines[id]);
}

void moment_rewind(struct machine *m, uint64_t ms)
{
    if (m == NULL || moment.leader.machine != NULL || !oracle_is_well(m))
        return;
    machine_back_up(m);
    moment.leader.machine = m;
    moment.leader.daemon = m->daemon;
    moment.leader.term = raft_of(m)->current_term;
    event_at(sim.now_ns + ms * MS, NULL, rewind_now, NULL, NULL);
}

void moment_silence(struct machine *leader, unsigned successors)
{
    if (leader == NULL)
        return;
    for (uint32_t id = 1; id <= sim.profile.machines; id++)
        if (id != leader->id) {
            link_cut(id, leader->id);
            link_cut(leader->id, id);
        }
    moment.silent.cut_off = leader;
    moment.silent.left = successors;
    moment.silent.quiet_until_ns = sim.now_ns + QUIET_S * SECONDS;
}

static void fall_silently(void *arg)
{
    moment.silent.falling = NULL;
    machine_off(arg);
    if (moment.silent.left > 0) {
        machine_on(arg);
        return;
    }
    links_mend();
    moment.silent.quiet_until_ns = sim.now_ns + QUIET_S * SECONDS;
}

bool moment_on_lead(struct machine *m)
{
    if (moment.silent.falling == m->daemon)
        return true;
    if (moment.silent.left == 0 || m == moment.silent.cut_off || sim.calm)
        return false;
    moment.silent.left--;
    moment.silent.falling = m->daemon;
    trace(1, "---- %s loses its power, and nobody has heard that it leads", m->name);
    event_at(sim.now_ns, NULL, fall_silently, m, NULL);
    return true;
}

bool moment_is_quiet(void)
{
    if (moment.rewound != NULL && (sim.now_ns >= moment.until_ns || moment.rewound->condemned ||
                                   !machine_is_set_back(moment.rewound)))
        moment.rewound = NULL;
    return moment.rewound != NULL || sim.now_ns < moment.silent.quiet_until_ns;
}
