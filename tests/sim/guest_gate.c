/* Simulated nodes have no libvirt (node/checks/unmanaged/guest_gate.h). */
#include "node/checks/unmanaged/guest_gate.h"

#include <stddef.h>

struct guest_gate *guest_gate_open(uv_loop_t *loop, const struct config *file,
                                   const struct replica *replica, uint32_t self)
{
    (void)loop;
    (void)file;
    (void)replica;
    (void)self;
    return NULL;
}

void guest_gate_close(struct guest_gate *gate)
{
    (void)gate;
}

void guest_gate_free(struct guest_gate *gate)
{
    (void)gate;
}

void guest_gate_on_state_change(struct guest_gate *gate)
{
    (void)gate;
}

void guest_gate_on_evicted(struct guest_gate *gate)
{
    (void)gate;
}
