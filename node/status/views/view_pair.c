#include "node/status/views/view_pair.h"

#include "node/host/config/config.h"

struct pair view_get_pair(const struct view *v)
{
    struct pair p = {0};

    if (!tiebreaker_get_status(v->tiebreaker, &p.status))
        return (struct pair){0};
    p.kind = p.status.setting->kind;
    p.location = p.status.setting->location;
    p.status.setting = NULL;
    p.votes = p.status.phase != PAIR_UNSEATED;
    p.is_bystander = p.votes && p.status.self.node != v->self;
    p.self_name = replica_label(v->replica, p.status.self.node);
    p.peer_name = replica_label(v->replica, p.status.peer.node);
    const unsigned lease_ms = v->config->timing.lease_ms;
    const unsigned wait_ms = pair_time_before_claim_ms(&v->config->timing);
    p.claim_limit_ms = lease_ms > wait_ms ? lease_ms - wait_ms : 0;
    return p;
}

static void write_side(const struct pair *p, const struct tiebreaker_side *side, struct sink *s)
{
    sink_map(s, 7);
    sink_kv_str(s, "name", pair_name_of(p, side));
    sink_kv_bool(s, "known", side->is_known);
    sink_kv_bool(s, "can_go_on", pair_can_go_on(p, side));
    sink_kv_bool(s, "armed", side->is_known && side->is_armed);
    sink_kv_bool(s, "lost_claims", side->is_known && side->has_lost_claims);
    sink_kv_uint(s, "delay_ms", side->is_known ? side->delay_ms : 0);
    sink_kv_str(s, "problem", side->is_known && side->problem[0] != '\0' ? side->problem : NULL);
}

void view_tiebreaker(const struct view *v, struct sink *s)
{
    const struct pair p = view_get_pair(v);
    const struct tiebreaker_side *winner = pair_find_winner(&p);
    const struct tiebreaker_side *first =
        p.status.self.node < p.status.peer.node ? &p.status.self : &p.status.peer;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    sink_str(s, "tiebreaker");
    if (p.kind == TIEBREAKER_NONE) {
        sink_nil(s);
        return;
    }
    sink_map_begin(s);
    sink_kv_str(s, "kind", tiebreaker_kind_name(p.kind));
    sink_kv_str(s, "location", p.location[0] != '\0' ? p.location : NULL);
    sink_kv_str(s, "phase", pair_phase_name(p.status.phase));
    sink_kv_uint(s, "round", p.status.round);
    sink_kv_uint(s, "since_ms", p.status.since_ms);
    sink_kv_bool(s, "votes", p.votes);
    sink_kv_str(s, "latest", winner != NULL ? pair_name_of(&p, winner) : NULL);
    sink_kv_str(s, "text", pair_summarize(&p, &a));
    sink_kv_array(s, "nodes", p.votes ? 2 : 0);
    if (p.votes) {
        write_side(&p, first, s);
        write_side(&p, pair_other(&p, first), s);
    }
    sink_end(s);
}
