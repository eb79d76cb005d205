/* The quick probes of a machine's ports (node/network/link_probe.h). A machine answers unless its
 * port or the asker's is dead. The addresses are 10.NETWORK.0.MACHINE. */
#include "node/network/link_probe.h"

#include "tests/sim/sim.h"
#include "tests/sim/switches.h"

enum { ANSWERS_MAX = 16 };

static struct inbox {
    struct link_answer answers[ANSWERS_MAX];
    unsigned count;
} inboxes[MACHINES_MAX + 1];

unsigned link_adapter_index(const char *name)
{
    return 1U + (unsigned)(name[3] - '0');
}

bool link_probe_send(struct link_sockets *s, const struct link_question *q)
{
    struct inbox *inbox = &inboxes[sim.current->machine->id];
    unsigned network = q->own->address.bytes[1];

    if (s->arp < 0) /* A new daemon gets no answers of the last one. */
        inbox->count = 0;
    s->arp = 0;
    if (inbox->count < ANSWERS_MAX && !switch_port_is_dead(network, q->own->address.bytes[3]) &&
        !switch_port_is_dead(network, q->target->bytes[3]))
        inbox->answers[inbox->count++] = (struct link_answer){q->adapter, *q->target, {0}};
    return true;
}

bool link_probe_receive(const struct link_sockets *s, struct link_answer *ret)
{
    struct inbox *inbox = &inboxes[sim.current->machine->id];

    if (s->arp < 0 || inbox->count == 0)
        return false;
    *ret = inbox->answers[--inbox->count];
    return true;
}

void link_sockets_close(struct link_sockets *s)
{
    (void)s;
}
