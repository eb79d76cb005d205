/* Reports to peers how far this node's log reaches, and notes what they send (rollback.h). */
#include "net/rpc/rpc.h"
#include "node/membership/rollback_private.h"
#include "node/peers/peers.h"

void rollback_on_reach(struct rollback *m, uint32_t id, const struct reach *reach)
{
    mark_store_reach(m->config.store, id, reach);
    if (id == m->config.self)
        m->reach = *reach;
}

void rollback_on_reached(struct rollback *m, uint32_t id, const struct value *params)
{
    struct reach reach;

    if (value_get_uint(params, "term", &reach.term) &&
        value_get_uint(params, "index", &reach.index))
        mark_store_reach(m->config.store, id, &reach);
}

unsigned marks_choose_hearers(struct rollback *m, struct other *ret[OTHERS_MAX])
{
    unsigned count = 0, first = m->turn;
    bool turn_is_taken = false;

    for (unsigned n = 0; n < m->other_count; n++) {
        unsigned i = (first + n) % m->other_count;
        struct other *o = &m->others[i];

        if (!o->server || !o->keeps || o->is_old || !reach_is_less(&o->told, &m->reach))
            continue;
        if (m->self_votes || o->voter) {
            ret[count++] = o;
        } else if (!turn_is_taken) {
            ret[count++] = o;
            turn_is_taken = true;
            m->turn = i + 1;
        }
    }
    return count;
}

void marks_send_reach(struct rollback *m)
{
    struct other *hearers[OTHERS_MAX];
    unsigned count = marks_choose_hearers(m, hearers);
    struct message params;
    struct sink *s = message_begin_map(&params);

    sink_kv_uint(s, "term", m->reach.term);
    sink_kv_uint(s, "index", m->reach.index);
    for (unsigned i = 0; i < count; i++) {
        struct rpc_conn *conn = peers_get(m->config.peers, hearers[i]->id);

        if (conn == NULL)
            continue;
        rpc_notify(conn, "peer.reached", message_bytes(&params));
        hearers[i]->told = m->reach;
    }
    message_release(&params);
}
