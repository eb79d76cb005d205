#include "tests/sim/member.h"

#include <raft.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "consensus/consensus_private.h"
#include "consensus/third_vote.h"
#include "node/daemon.h"
#include "tests/sim/pair.h"
#include "tests/sim/redirect.h"

#undef malloc
#undef free
#undef calloc

enum { VOTERS_MIN = 3 };

struct change {
    struct machine *machine;
    char verb[12];
};

static const struct raft_server *server_of(const struct raft *r, uint32_t id)
{
    for (unsigned i = 0; i < r->configuration.n; i++)
        if (r->configuration.servers[i].id == id)
            return &r->configuration.servers[i];
    return NULL;
}

static unsigned voters(const struct raft *r)
{
    unsigned n = 0;

    for (unsigned i = 0; i < r->configuration.n; i++)
        n += r->configuration.servers[i].role == RAFT_VOTER;
    return n;
}

/* What consensus_add() and its kin return; ERROR_INVALID_STATE: it makes no sense now. */
static uint32_t submit(struct consensus *consensus, const struct change *c)
{
    const struct raft *r = &consensus->raft;
    const struct raft_server *s = server_of(r, c->machine->id);
    bool may_lose = voters(r) > VOTERS_MIN && c->machine->id != r->id;

    if (strcmp(c->verb, "add") == 0) {
        if (s == NULL)
            return consensus_add(consensus, c->machine->id,
                                 c->machine->config->peers[c->machine->id - 1].address);
        return s->role == RAFT_SPARE
                   ? consensus_assign(consensus, c->machine->id, CONSENSUS_STANDBY)
                   : ERROR_INVALID_STATE;
    }
    if (strcmp(c->verb, "promote") == 0)
        return s != NULL && s->role != RAFT_VOTER
                   ? consensus_assign(consensus, c->machine->id, CONSENSUS_VOTER)
                   : ERROR_INVALID_STATE;
    if (s == NULL || (s->role == RAFT_VOTER && !may_lose) || c->machine->id == r->id)
        return ERROR_INVALID_STATE;
    if (strcmp(c->verb, "demote") == 0)
        return s->role == RAFT_VOTER
                   ? consensus_assign(consensus, c->machine->id, CONSENSUS_STANDBY)
                   : ERROR_INVALID_STATE;
    return consensus_remove(consensus, c->machine->id);
}

static void change_now(void *arg)
{
    const struct change *c = arg;
    struct consensus *consensus = sim.current->daemon->consensus;
    uint32_t code = submit(consensus, c);

    trace(1, "membership: %s %s: %s", c->verb, c->machine->name,
          code == 0 ? "submitted" : error_name(code));
}

void member_change(struct machine *leader, struct machine *m, const char *verb)
{
    struct change *c = calloc(1, sizeof *c);

    c->machine = m;
    strncpy(c->verb, verb, sizeof c->verb - 1);
    event_at(sim.now_ns, leader->daemon, change_now, c, free);
}

/* That of the last election; an older one may not know yet. */
static struct daemon *newest_leader(void)
{
    struct daemon *newest = NULL;

    for (uint32_t id = 1; id <= sim.profile.machines; id++) {
        const struct process *p = sim.machines[id].daemon;
        if (p == NULL || !p->started || p->daemon->consensus == NULL ||
            !consensus_is_settled(p->daemon->consensus) || !oracle_is_current(p->machine))
            continue;
        if (newest == NULL ||
            p->daemon->consensus->raft.current_term > newest->consensus->raft.current_term)
            newest = p->daemon;
    }
    return newest;
}

const struct cluster *member_newest_state(void)
{
    const struct cluster *newest = NULL;

    for (uint32_t id = 1; id <= sim.profile.machines; id++) {
        const struct process *p = sim.machines[id].daemon;
        const struct cluster *c =
            p != NULL && p->started ? replica_cluster(p->daemon->replica) : NULL;

        if (c != NULL && (newest == NULL || cluster_index(c) > cluster_index(newest)))
            newest = c;
    }
    return newest;
}

/* Its folder is there, and is to stay; nor will it be no voter in a moment, since it is about to
 * go. */
static bool keeps_vote(const struct daemon *boss, uint32_t id)
{
    const struct cluster *c = replica_cluster(boss->replica);
    const struct node *n = cluster_node(c, id);

    return !cluster_departed(c, id, NULL) && !cluster_node_awaits_replacement(c, id) &&
           (n == NULL || (!n->leaving && n->fencing.state != FENCING_UNDER_WAY));
}

bool member_is_spare(const struct machine *m)
{
    const struct daemon *boss = newest_leader();
    const struct raft *r = boss != NULL ? &boss->consensus->raft : NULL;
    unsigned left = 0;

    if (r == NULL || r->configuration_uncommitted_index != 0)
        return false;
    if (consensus_has_third_vote(boss->consensus))
        return host_of(boss->self) != m && keeps_vote(boss, boss->self) &&
               pair_lets_go_on(host_of(boss->self));
    for (unsigned i = 0; i < r->configuration.n; i++) {
        uint32_t id = (uint32_t)r->configuration.servers[i].id;
        left += r->configuration.servers[i].role == RAFT_VOTER && host_of(id) != m &&
                keeps_vote(boss, id);
    }
    return left > voters(r) / 2;
}

bool member_votes_with_others(const struct machine *m)
{
    const struct process *p = m->daemon;
    unsigned others = 0;

    if (p == NULL || !p->started || p->daemon->consensus == NULL)
        return false;
    const struct raft *r = &p->daemon->consensus->raft;
    for (unsigned i = 0; i < r->configuration.n; i++)
        others += r->configuration.servers[i].role == RAFT_VOTER &&
                  host_of((uint32_t)r->configuration.servers[i].id) != m;
    return others > 0;
}

/* All are there, and as many as can be are voters, an odd number: node/quorum/membership/voters.h
 * sees to it. */
static bool is_balanced(const struct consensus *c)
{
    const struct raft *r = &c->raft;
    bool is_pair = consensus_has_third_vote(c);

    for (unsigned i = 0; i < r->configuration.n; i++)
        if (r->configuration.servers[i].role == RAFT_SPARE)
            return false;
    return r->configuration.n == sim.profile.machines + is_pair &&
           voters(r) == (is_pair ? 3 : (sim.profile.machines - 1) / 2 * 2 + 1) &&
           r->configuration_uncommitted_index == 0;
}

bool member_restore(struct machine *leader)
{
    const struct raft *r = &leader->daemon->daemon->consensus->raft;

    if (leader_chooses_voters())
        return is_balanced(leader->daemon->daemon->consensus);
    for (uint32_t id = 1; id <= sim.profile.machines; id++) {
        const struct raft_server *s = server_of(r, id);
        if (s != NULL && s->role == RAFT_VOTER)
            continue;
        member_change(leader, &sim.machines[id], s == NULL ? "add" : "promote");
        return false;
    }
    return r->configuration_uncommitted_index == 0;
}
