/* `drivers/vm update-gate`: writes this node's list of guests, and installs the hook (gate.h). The
 * daemon runs it: node/checks/unmanaged/guest_gate.h. Standard input is MessagePack:
 *
 *   {node, list, socket, guests: [{id, resource, owner, properties}]}
 *
 * A line of output says why libvirt refuses nothing. The exit status is 0 unless another try may do
 * more. */
#ifndef HOLDFAST_RESOURCES_VM_GATE_UPDATE_H
#define HOLDFAST_RESOURCES_VM_GATE_UPDATE_H

/* `program` is the path of this driver. Returns the exit status. May block. */
int gate_update_main(const char *program);

#endif
