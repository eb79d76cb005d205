/* Answers the checks before planned moves (node/checks/move_checker.h) without asking the target.
 * The number of a check decides how long it takes, and whether a healthy target is found unfit. */
#include "node/checks/move_checker.h"

#include <stdlib.h>

#include "groupmgr/state/placement/move_check.h"
#include "node/peers/relay/relay.h"
#include "node/replica/replica.h"
#include "tests/sim/redirect.h"
#include "tests/sim/sim.h"

enum { REPORT_MS = 10000 };

struct move_checker {
    struct standby_config config;
    uv_timer_t timer;
    bool is_busy, closing;
};

static const struct group *find_waiting_group(const struct move_checker *m)
{
    const struct cluster *c = replica_cluster(m->config.replica);
    const struct group *g;

    for (unsigned i = 0; (g = cluster_group_awaiting_move_check(c, i)) != NULL; i++)
        if (g->owner == m->config.self)
            break;
    return g;
}

static void on_reported(uint32_t code, const struct reply *reply, void *data)
{
    struct move_checker *m = data;

    (void)code;
    (void)reply;
    m->is_busy = false;
    move_checker_on_state_change(m);
}

static void report_result(uv_timer_t *timer)
{
    struct move_checker *m = timer->data;
    const struct group *g = find_waiting_group(m);

    m->is_busy = g != NULL;
    if (g == NULL)
        return;
    uint64_t number = group_awaited_move_check(g);
    bool fits = sim.calm || number % 4 != 0;
    const struct node *self = cluster_node(replica_cluster(m->config.replica), m->config.self);
    const struct report report = {.resource = g->resources[0]->id,
                                  .operation = number,
                                  .event = fits ? REPORT_TARGET_FITS : REPORT_TARGET_UNFIT,
                                  .code = g->operation.target,
                                  .text = fits ? NULL : "the target lacks a CPU feature"};

    relay_change(m->config.relay,
                 &(struct command){.kind = COMMAND_REPORT,
                                   .report = {.node = self->id,
                                              .incarnation = self->incarnation,
                                              .reports = {&report, 1}}},
                 REPORT_MS, on_reported, m);
}

void move_checker_on_state_change(struct move_checker *m)
{
    const struct group *g = m == NULL || m->is_busy || m->closing ? NULL : find_waiting_group(m);

    if (g == NULL)
        return;
    m->is_busy = true;
    uv_timer_start(&m->timer, report_result, group_awaited_move_check(g) % 3 == 0 ? 400 : 10, 0);
}

struct move_checker *move_checker_open(const struct standby_config *config)
{
    struct move_checker *m = calloc(1, sizeof *m);

    m->config = *config;
    uv_timer_init(config->loop, &m->timer);
    m->timer.data = m;
    return m;
}

void move_checker_close(struct move_checker *m)
{
    m->closing = true;
    uv_close((uv_handle_t *)&m->timer, NULL);
}

void move_checker_free(struct move_checker *m)
{
    free(m);
}
