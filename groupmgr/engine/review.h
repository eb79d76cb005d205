/* The review runs all rules a second after a change, whatever their rows in rule_table.c say. If a
 * row lacks an input, the rule is then late by a second, or by a few with thousands of groups, and
 * no service stays down. Private to groupmgr.
 *
 * The review is part of a lease renewal entry, so no call waits for it, and it needs no entry of
 * its own. It looks at a limited number of groups in each such entry, which keeps the loop
 * responsive. While changes keep coming, it takes one such step a second, so its cost does not grow
 * with the cluster. It is not planned again for what it does itself, so an idle cluster writes
 * nothing.
 */
#ifndef HOLDFAST_GROUPMGR_ENGINE_REVIEW_H
#define HOLDFAST_GROUPMGR_ENGINE_REVIEW_H

struct cluster;

enum {
    REVIEW_DELAY_MS = 1000,
    REVIEW_GROUPS_MAX = 1024, /* In one step, which then takes about 2 ms. */
};

/* Make sure that each group is reviewed once more. */
void review_plan(struct cluster *c);
/* Take the review's next step, if one is due. */
void review_run(struct cluster *c);

#endif
