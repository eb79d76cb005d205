/* The network adapters of a machine (node/network/adapters.h): eth0 carries the cluster, and eth1
 * is there, without a link, or gone. Without the feature `linked`, nodes say nothing of their
 * interfaces. */
#include "node/network/adapters.h"

#include <stdlib.h>

#include "base/memory.h"
#include "node/network/neighbour_probe.h"
#include "tests/sim/redirect.h"
#include "tests/sim/sim.h"
#include "tests/sim/switches.h"

enum { LOOK_EVERY_MS = 700 };

struct adapters {
    uv_timer_t timer;
    struct adapter adapters[2];
    struct adapter_address addresses[2];
    struct ip_address own;
    struct adapter_scan_result news;
    void (*looked)(void *data);
    void *data;
};

/* As under a network manager, eth1 has its address only while it has a link. */
static void on_look(uv_timer_t *timer)
{
    const struct machine *m = sim.current->machine;
    struct adapters *a = timer->data;

    for (uint8_t i = 0; i < 2; i++) {
        a->adapters[i] = (struct adapter){.index = i,
                                          .name = {'e', 't', 'h', (char)('0' + i)},
                                          .has_link = i == 0 || m->eth1 == ETH1_UP};
        a->addresses[i] =
            (struct adapter_address){.adapter = i, .address = {4, 24, {10, i, 0, (uint8_t)m->id}}};
    }
    a->own = a->addresses[0].address;
    a->own.prefix_length = 32;
    a->news.survey = (struct adapter_survey){a->adapters,  m->eth1 == ETH1_GONE ? 1 : 2,
                                             a->addresses, m->eth1 == ETH1_UP ? 2 : 1,
                                             &a->own,      1};
    adapters_choose_interfaces(&a->news.survey, &a->news.choice);
    a->looked(a->data);
}

struct adapters *adapters_open(uv_loop_t *loop, const char *own_address, void (*looked)(void *data),
                               void *data)
{
    struct adapters *a = xcalloc(1, sizeof *a);

    (void)own_address;
    a->looked = looked;
    a->data = data;
    if (sim.profile.linked == 0)
        return a;
    uv_timer_init(loop, &a->timer);
    a->timer.data = a;
    uv_timer_start(&a->timer, on_look, 0, LOOK_EVERY_MS);
    return a;
}

void adapters_close(struct adapters *a)
{
    if (sim.profile.linked != 0)
        uv_close((uv_handle_t *)&a->timer, NULL);
}

void adapters_free(struct adapters *a)
{
    free(a);
}

void adapters_set_settle_time(struct adapters *a, unsigned ms)
{
    (void)a;
    (void)ms;
}

const struct adapter_scan_result *adapters_last_scan(const struct adapters *a)
{
    return a->news.choice.count > 0 ? &a->news : NULL;
}

/* Each network has a client, which answers unless the machine's port is dead. The addresses are
 * 10.NETWORK.0.MACHINE. */
void neighbour_probe_run(struct neighbour_probe *p)
{
    unsigned network = p->own.address.bytes[1];
    bool works = !switch_port_is_dead(network, p->own.address.bytes[3]);

    for (unsigned i = 0; i < p->peer_count; i++)
        p->peer_answers[i] = works && !switch_port_is_dead(network, p->members[i].address.bytes[3]);
    p->knows_outsider = true;
    if (works && p->outside_ms != 0)
        p->heard = HEARING_NEIGHBOUR;
}
