#include "groupmgr/engine/review.h"

#include "groupmgr/engine/rule_table.h"
#include "groupmgr/state/record.h"

static unsigned review_step_count(const struct cluster *c)
{
    return c->group_count / REVIEW_GROUPS_MAX + 1;
}

/* The steps take the groups in a circle. So whatever step comes next, one full round covers all
 * groups, and changes that never cease cannot keep the review from the last of them. */
void review_plan(struct cluster *c)
{
    if (c->level < RULE_INPUTS_LEVEL)
        return;
    if (c->review.steps_left == 0)
        c->review.since_ms = c->now_ms;
    if (c->review.steps_left < review_step_count(c))
        c->review.steps_left += review_step_count(c);
}

void review_run(struct cluster *c)
{
    unsigned steps = review_step_count(c), changes = cluster_change_count(c);

    /* If the clock was set back, the difference wraps round, and the step is due. */
    if (c->review.steps_left == 0 || c->now_ms - c->review.since_ms < REVIEW_DELAY_MS / steps)
        return;
    c->review.steps_left--;
    c->review.since_ms = c->review.steps_left > 0 ? c->now_ms : 0;
    changed_inputs_assume_all(c, c->review.steps_left % steps * REVIEW_GROUPS_MAX,
                              REVIEW_GROUPS_MAX);
    rules_run(c);
    if (cluster_change_count(c) > changes)
        c->review.late_change = changes + 1;
}

bool cluster_awaits_review(const struct cluster *c)
{
    return c->review.steps_left > 0;
}
