#include "node/network/link_watch.h"

#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "net/housekeeping.h"
#include "node/network/link_probe.h"
#include "node/replica/replica.h"

/* A round lasts LinkProbeInterval. */
enum {
    /* With 5 % loss in each direction and the default interval, seven probes in a row go unanswered
     * about once in two months. A move needs four more. */
    DOUBTFUL_ROUNDS = 2,
    SILENT_ROUNDS = 7,
    /* Switches with dynamic ARP inspection shut a port down at 15 ARP packets a second, answers
     * included. So a port that works asks one target, in every second round. */
    USUAL_PACE_ROUNDS = 2,
    RECOVERED_MS = 3000,
    FIRST_ANSWER_MS = 10000, /* After this time, a port that nobody answers is asked seldom. */
    SLOW_PACE_MS = 30000,
    LIST_MS = 1000, /* The list of ports follows the state this often at most. */
    ANSWERS_PER_ROUND_MAX = 512,
};

struct port_state {
    uint64_t interface; /* 0: this entry is free. */
    struct interface_facts own;
    unsigned adapter;
    struct {
        struct ip_address address;
        uint8_t hardware[ETH_ALEN];
        bool has_answered; /* The last probe of this target. */
    } targets[PORT_TARGETS_MAX];
    unsigned target_count, next_target;
    bool was_asked, has_ever_answered;
    uint64_t rounds; /* Since the port is watched. */
    unsigned unanswered, recovered_rounds;
};

struct link_watch {
    struct replica *replica;
    uint32_t self;
    void (*changed)(void *data);
    void *data;
    uv_timer_t timer;
    bool is_scheduled, closing;
    struct link_sockets sockets;
    struct floating_ports ports;
    uint64_t listed_index, listed_ms; /* The state from which `ports` was made, and when. */
    struct port_state states[NODE_INTERFACES_MAX]; /* At the same positions as `ports`. */
};

static unsigned get_round_ms(const struct link_watch *w)
{
    return cluster_settings(replica_cluster(w->replica))->link_probe_ms;
}

static unsigned rounds_in(const struct link_watch *w, unsigned ms)
{
    return ms / get_round_ms(w);
}

static const struct net_interface *find_own_interface(const struct link_watch *w, uint64_t id)
{
    const struct node *self = cluster_node(replica_cluster(w->replica), w->self);

    for (unsigned k = 0; self != NULL && k < self->interface_count; k++)
        if (self->interfaces[k]->id == id)
            return self->interfaces[k];
    return NULL;
}

static const struct port_state *find_state(const struct link_watch *w, uint64_t interface)
{
    for (unsigned i = 0; interface != 0 && i < w->ports.count; i++)
        if (w->states[i].interface == interface)
            return &w->states[i];
    return NULL;
}

/* -------------------------------------------------------------------- the list */

/* A port starts afresh without a carrier, or with nobody to ask. */
static struct port_state follow_port(const struct link_watch *w, const struct floating_port *port)
{
    const struct net_interface *own = find_own_interface(w, port->interface);
    const struct port_state *former = find_state(w, port->interface);

    if (own == NULL || !own->facts.has_link || port->target_count == 0)
        return (struct port_state){0};
    struct port_state s = former != NULL ? *former : (struct port_state){.interface = own->id};

    s.own = own->facts;
    s.adapter = link_adapter_index(own->facts.adapter);
    s.target_count = port->target_count;
    for (unsigned i = 0; i < port->target_count; i++) {
        if (memcmp(&s.targets[i].address, &port->targets[i], sizeof port->targets[i]) != 0)
            s.targets[i].has_answered = false;
        s.targets[i].address = port->targets[i];
    }
    return s;
}

static bool update_list(struct link_watch *w, uint64_t now_ms)
{
    const struct cluster *c = replica_cluster(w->replica);
    const struct node *self = cluster_node(c, w->self);
    struct port_state states[NODE_INTERFACES_MAX] = {0};
    struct floating_ports ports = {0};

    if (cluster_index(c) == w->listed_index || !replica_is_live(w->replica) ||
        now_ms < w->listed_ms + LIST_MS)
        return false;
    w->listed_index = cluster_index(c);
    w->listed_ms = now_ms;
    if (self != NULL)
        floating_ports_find(c, self, &ports);
    for (unsigned i = 0; i < ports.count; i++)
        states[i] = follow_port(w, &ports.items[i]);
    bool matters = ports.count > 0 || w->ports.count > 0;

    memcpy(w->states, states, sizeof states);
    w->ports = ports;
    return matters;
}

/* --------------------------------------------------------------------- a round */

static void note_answer(struct link_watch *w, const struct link_answer *answer, uint32_t *answered)
{
    for (unsigned i = 0; i < w->ports.count; i++) {
        struct port_state *s = &w->states[i];

        for (unsigned k = 0; s->adapter == answer->adapter && k < s->target_count; k++) {
            if (memcmp(s->targets[k].address.bytes, answer->from.bytes,
                       sizeof answer->from.bytes) != 0)
                continue;
            s->targets[k].has_answered = true;
            memcpy(s->targets[k].hardware, answer->hardware, ETH_ALEN);
            *answered |= UINT32_C(1) << i;
        }
    }
}

static void count_round(const struct link_watch *w, struct port_state *s, bool is_answered)
{
    s->recovered_rounds -= s->recovered_rounds > 0;
    s->rounds++;
    if (!s->was_asked && !is_answered) /* The kernel's own requests are answered, too. */
        return;
    s->next_target += !is_answered;
    if (is_answered && s->has_ever_answered && s->unanswered >= SILENT_ROUNDS)
        s->recovered_rounds = rounds_in(w, RECOVERED_MS);
    s->has_ever_answered |= is_answered;
    s->unanswered = is_answered ? 0 : s->unanswered + (s->unanswered < UINT32_MAX);
}

/* Return whether a node without an address in the network of `own` has reported `hearing`. */
static bool some_unnumbered_port_hears(const struct net_interface *own,
                                       enum interface_hearing hearing)
{
    for (unsigned k = 0; own != NULL && k < own->network->interface_count; k++) {
        const struct net_interface *other = own->network->interfaces[k];

        if (other->state >= INTERFACE_UNREACHABLE && other->facts.is_unnumbered &&
            other->facts.hearing == hearing)
            return true;
    }
    return false;
}

/* A gateway that restarts may check whether its address is free, and would take a request without a
 * sender for a rival's check (RFC 5227, 2.1.1). So leave it alone while it answers no node. */
static unsigned rounds_between_probes(const struct link_watch *w, const struct port_state *s)
{
    if (s->unanswered == 0)
        return USUAL_PACE_ROUNDS;
    if (s->own.is_unnumbered && s->unanswered > SILENT_ROUNDS)
        return some_unnumbered_port_hears(find_own_interface(w, s->interface), HEARING_GATEWAY)
                   ? 1
                   : rounds_in(w, SLOW_PACE_MS);
    return s->has_ever_answered || s->rounds < rounds_in(w, FIRST_ANSWER_MS)
               ? 1
               : rounds_in(w, SLOW_PACE_MS);
}

/* Stay with a target while it answers, and ask it directly, to spare the network broadcasts. */
static void send_probe(struct link_watch *w, struct port_state *s)
{
    s->was_asked = false;
    if (s->target_count == 0 || s->rounds % rounds_between_probes(w, s) != 0)
        return;
    unsigned k = s->next_target % s->target_count;

    s->was_asked = link_probe_send(
        &w->sockets,
        &(struct link_question){s->adapter, &s->own, &s->targets[k].address,
                                s->targets[k].has_answered ? s->targets[k].hardware : NULL});
    s->targets[k].has_answered = false;
}

static void on_round_timer(uv_timer_t *timer)
{
    struct link_watch *w = timer->data;
    struct link_answer answer;
    uint32_t answered = 0;
    bool has_news = false, has_work = false;

    for (unsigned i = 0; i < ANSWERS_PER_ROUND_MAX && link_probe_receive(&w->sockets, &answer); i++)
        note_answer(w, &answer, &answered);
    for (unsigned i = 0; i < w->ports.count; i++) {
        struct port_state *s = &w->states[i];
        bool is_answered = (answered >> i & 1) != 0;

        has_news |= (s->was_asked || is_answered) && (s->unanswered > 0 || !s->has_ever_answered);
        count_round(w, s, is_answered);
        has_news |= s->recovered_rounds > 0 || s->rounds == rounds_in(w, FIRST_ANSWER_MS);
    }
    has_news |= update_list(w, uv_now(timer->loop));
    for (unsigned i = 0; i < w->ports.count; i++) {
        send_probe(w, &w->states[i]);
        has_work |= w->states[i].target_count > 0;
    }
    w->is_scheduled = has_work || cluster_index(replica_cluster(w->replica)) != w->listed_index;
    if (w->is_scheduled)
        housekeeping_schedule(timer, on_round_timer, get_round_ms(w));
    if (has_news)
        w->changed(w->data);
}

void link_watch_on_state_change(struct link_watch *w)
{
    if (w->is_scheduled || w->closing)
        return;
    w->is_scheduled = true;
    housekeeping_schedule(&w->timer, on_round_timer, LIST_MS);
}

/* --------------------------------------------------------------------- results */

const struct floating_ports *link_watch_ports(const struct link_watch *w)
{
    return w->listed_index != 0 ? &w->ports : NULL;
}

enum link_verdict link_watch_verdict(const struct link_watch *w, uint64_t interface)
{
    const struct port_state *s = find_state(w, interface);

    if (s == NULL || !s->has_ever_answered)
        return LINK_UNKNOWN;
    if (s->unanswered >= DOUBTFUL_ROUNDS)
        return s->unanswered >= SILENT_ROUNDS ? LINK_SILENT : LINK_DOUBTFUL;
    return s->recovered_rounds > 0 ? LINK_RECOVERED : LINK_ANSWERS;
}

void link_watch_fill_unnumbered(const struct link_watch *w, const struct floating_port *port,
                                struct interface_facts *facts)
{
    const struct net_interface *own = find_own_interface(w, port->interface);
    const struct port_state *s = find_state(w, port->interface);

    if (own == NULL || !facts->has_link || port->target_count == 0)
        return;
    unsigned unanswered = s != NULL ? s->unanswered : 0;
    bool has_answered = s != NULL && s->has_ever_answered;
    bool is_known_to_answer = has_answered || some_unnumbered_port_hears(own, HEARING_GATEWAY) ||
                              some_unnumbered_port_hears(own, HEARING_NOTHING);

    if (unanswered >= SILENT_ROUNDS && is_known_to_answer) {
        facts->hearing = HEARING_NOTHING;
    } else if (has_answered) {
        facts->hearing = HEARING_GATEWAY;
    } else if (s == NULL ||
               s->rounds < rounds_in(w, FIRST_ANSWER_MS)) { /* The link or daemon is new. */
        facts->hearing = own->facts.hearing;
        facts->awaits_probe = own->facts.awaits_probe || !own->facts.has_link;
    }
    facts->is_isolated = facts->hearing == HEARING_NOTHING;
    facts->unreached = facts->is_isolated ? w->self : 0;
}

/* --------------------------------------------------------- opening and closing */

struct link_watch *link_watch_open(uv_loop_t *loop, struct replica *replica, uint32_t self,
                                   void (*changed)(void *data), void *data)
{
    struct link_watch *w = xcalloc(1, sizeof *w);

    w->replica = replica;
    w->self = self;
    w->changed = changed;
    w->data = data;
    w->sockets = (struct link_sockets){-1, -1};
    uv_timer_init(loop, &w->timer);
    w->timer.data = w;
    return w;
}

void link_watch_close(struct link_watch *w)
{
    w->closing = true;
    uv_close((uv_handle_t *)&w->timer, NULL);
}

void link_watch_free(struct link_watch *w)
{
    link_sockets_close(&w->sockets);
    free(w);
}
