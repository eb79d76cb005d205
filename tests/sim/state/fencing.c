/* A model of the leader's fencing, and of devices that are slow and sometimes fail. */
#include "groupmgr/state/management.h"
#include "node/quorum/fencing/fence_devices.h"
#include "tests/sim/choice.h"
#include "tests/sim/state/state.h"

enum { DEVICE_MS_MAX = 4000, DEVICE_FAILS_PER_MILLE = 300, AGAIN_MS = 8000 };

static uint64_t busy_until_ns[MACHINES_MAX + 1]; /* By the machine that is being switched. */

static void pass(const struct node *n, uint64_t ms)
{
    busy_until_ns[host_of(n->id)->id] = sim.now_ns + ms * MS;
}

static uint64_t device_ms(const struct node *n)
{
    return CHOOSE(FENCE_DEVICE_MS, n->name, rng_skewed(&sim.net, 1, DEVICE_MS_MAX));
}

static void report(struct machine *leader, const struct node *n, enum fence_result result)
{
    pass(n, result == FENCE_RESULT_FAILED ? AGAIN_MS : device_ms(n));
    log_apply(leader, &(struct command){
                          .kind = COMMAND_FENCE_RESULT,
                          .fence_result = {n->id, n->incarnation, n->fencing.attempt, result}});
}

/* Find a node that can run the agents against `n`; NULL: there is none. */
static const struct node *find_executioner(const struct node *n)
{
    const struct node *other = NULL;

    while ((other = cluster_next_node(log_state(), other)) != NULL)
        if (other != n && log_is_reached_by(host_of(other->id)))
            break;
    return other;
}

static void begin_attempt(struct machine *leader, const struct node *n)
{
    const struct node *by = find_executioner(n);
    unsigned level = fence_level_next(n, n->fencing.level);

    if (by == NULL || level == 0) {
        report(leader, n, FENCE_RESULT_FAILED);
        return;
    }
    pass(n, device_ms(n));
    log_apply(leader, &(struct command){.kind = COMMAND_FENCE_ATTEMPT,
                                        .fence_attempt = {n->id, n->incarnation, level, by->id}});
}

static bool device_fails(const struct node *n)
{
    return !sim.calm &&
           CHOOSE(FENCE_DEVICE_FAILS, n->name, rng_chance(&sim.net, DEVICE_FAILS_PER_MILLE));
}

static void switch_power(struct machine *leader, const struct node *n, bool on)
{
    if (device_fails(n)) {
        report(leader, n, on ? FENCE_RESULT_NOT_ON : FENCE_RESULT_LEVEL_FAILED);
        return;
    }
    if (on)
        machine_on(host_of(n->id));
    else
        machine_off(host_of(n->id));
    report(leader, n, on ? FENCE_RESULT_ON : FENCE_RESULT_OFF);
}

static bool is_to_be_fenced(const struct node *n, uint64_t silent_ms)
{
    if (n->fence_levels.len == 0 || cluster_is_released(log_state()))
        return false;
    if (n->state == NODE_DOWN)
        return n->fencing.state == FENCING_FAILED && node_awaits_fencing(log_state(), n);
    /* The model sees only renewals, which may be further apart than FencingAfter. The product also
     * counts heartbeats, so it fences no healthy node once the faults are over. */
    if (sim.calm && log_is_reached_by(host_of(n->id)))
        return false;
    return n->fencing.state == FENCING_NONE && n->fencing_after_ms > 0 &&
           silent_ms > n->fencing_after_ms;
}

void fencing_advance(struct machine *leader, const struct node *n, uint64_t silent_ms)
{
    const struct fencing *f = &n->fencing;

    if (sim.now_ns < busy_until_ns[host_of(n->id)->id])
        return;
    if (f->state == FENCING_UNDER_WAY && f->attempt == 0)
        begin_attempt(leader, n);
    else if (f->state == FENCING_UNDER_WAY || (f->state == FENCING_CONFIRMED && f->power_on))
        switch_power(leader, n, f->state == FENCING_CONFIRMED);
    else if (!is_to_be_fenced(n, silent_ms))
        return;
    else if (n->state != NODE_DOWN && n->life.direct && n->suspicion == 0)
        log_apply(leader,
                  &(struct command){.kind = COMMAND_NODE_SUSPECT,
                                    .node_suspect = {n->id, n->incarnation, n->renewed_seq}});
    else
        log_apply(leader, &(struct command){.kind = COMMAND_FENCE_NODE,
                                            .fence_node = {.node = n->id,
                                                           .incarnation = n->incarnation,
                                                           .renewed_seq = n->renewed_seq}});
}
