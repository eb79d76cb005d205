/* Whom a node tells how far its log reaches. */
#include <criterion/criterion.h>

#include "node/quorum/membership/rollback_private.h"

enum { VOTERS = 7, STANDBYS = 56 };

static struct rollback m;

static void setup(void)
{
    m = (struct rollback){.other_count = VOTERS + STANDBYS, .position = {.term = 1, .index = 1}};
    for (unsigned i = 0; i < m.other_count; i++)
        m.others[i] = (struct rollback_peer){.server = true, .voter = i < VOTERS, .keeps = true};
}

/* Tell the chosen nodes, except `unreachable`, and return how many were chosen. */
static unsigned tell(const struct rollback_peer *unreachable)
{
    struct rollback_peer *hearers[OTHERS_MAX];
    unsigned count = choose_log_position_recipients(&m, hearers);

    for (unsigned i = 0; i < count; i++)
        if (hearers[i] != unreachable)
            hearers[i]->reported = m.position;
    return count;
}

TestSuite(rollback_log_end, .init = setup);

Test(rollback_log_end, a_voter_tells_all_nodes_at_once_and_only_once)
{
    m.self_votes = true;
    cr_assert_eq(tell(NULL), VOTERS + STANDBYS);
    cr_assert_eq(tell(NULL), 0);
}

Test(rollback_log_end, a_standby_tells_the_voters_each_time_and_the_standbys_in_turn)
{
    const struct rollback_peer *unreachable = &m.others[VOTERS];

    for (unsigned round = 0; round < STANDBYS; round++) {
        m.position.index++;
        cr_assert_eq(tell(unreachable), VOTERS + 1);
        for (unsigned i = 0; i < VOTERS; i++)
            cr_assert_eq(m.others[i].reported.index, m.position.index);
    }
    for (unsigned i = VOTERS + 1; i < m.other_count; i++)
        cr_assert_neq(m.others[i].reported.index, 0);
}

Test(rollback_log_end, a_standby_that_gets_a_vote_is_told_at_once)
{
    struct rollback_peer *last = &m.others[m.other_count - 1];

    tell(NULL);
    cr_assert_eq(last->reported.index, 0);
    last->voter = true;
    tell(NULL);
    cr_assert_eq(last->reported.index, m.position.index);
}
