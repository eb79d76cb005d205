/* What the shared files ask about Raft, leases and keys. None of these is here, so nothing is
 * watched, and nothing is left to do. */
#include "tests/sim/history.h"
#include "tests/sim/keys.h"
#include "tests/sim/member.h"
#include "tests/sim/oracle.h"
#include "tests/sim/state/state.h"

bool trials_are_played(void)
{
    return false;
}

bool scenarios_are_played(void)
{
    return true;
}

bool member_restore(struct machine *leader)
{
    (void)leader;
    return true;
}

bool member_is_spare(const struct machine *m)
{
    (void)m;
    return true;
}

bool consensus_role_of(const struct consensus *c, uint32_t id, enum consensus_role *ret)
{
    (void)c;
    (void)id;
    *ret = CONSENSUS_SPARE;
    return false;
}

void moment_on_pulse(struct machine *m)
{
    (void)m;
}

void recover_if_stuck(void) {}

void keys_watch_joiners(void) {}

const char *oracle_keys_unrest(const struct cluster *c)
{
    (void)c;
    return NULL;
}

void oracle_watch_deaths(void) {}

void oracle_judge_death(const struct cluster *c, const struct command *cmd, uint32_t code)
{
    (void)c;
    (void)cmd;
    (void)code;
}

void oracle_watch_leases(void) {}

void oracle_judge_lease(const struct machine *m)
{
    (void)m;
}
