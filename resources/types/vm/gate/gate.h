/* Keeps libvirt from starting, restoring or receiving a guest where the cluster does not want it.
 *
 * libvirt runs a hook (hook.c) before each of these. The hook ignores a guest that the node's list
 * (list.h) lacks. It admits a listed guest in three cases:
 *
 *   - The guest's permit file is locked. The driver locks it while its resource runs on this node.
 *   - The guest arrives by live migration, with a ticket of Holdfast in its XML.
 *   - The cluster, asked with quorum, says that the guest may run here (verdict.c).
 *
 * Invariant: libvirt starts a listed guest only on its owner. The lock ends with the driver, and a
 * guardian kills the driver before the group may start elsewhere. The list is durable and grants
 * nothing, and a daemon without quorum admits nothing. So a node that has crashed, is cut off or
 * has no daemon refuses, whatever it last knew. A migration cannot run the guest twice, since its
 * source stops. A start that has passed the hook is covered by guest.h and absence.h.
 *
 * Holdfast's own starts and migrations need only the first two cases, so they ask no daemon. */
#ifndef HOLDFAST_RESOURCES_VM_GATE_H
#define HOLDFAST_RESOURCES_VM_GATE_H

#include "resources/types/vm/guest.h"

/* The suffix of the permit file, which lies beside libvirt's runtime files of the guest. */
#define GATE_PERMIT_SUFFIX "permit"
/* The driver's subcommand that the hook runs. */
#define GATE_VERDICT_COMMAND "judge-start"

/* Let libvirt start the guest on this node until this process exits. Does nothing unless the guest
 * is claimed. Repeats cost little. Never call it from clean_up(), which may run without a lease. */
void gate_permit_starts(const struct guest *g);
/* Remove the ticket of a finished migration from the guest, so that it admits no other one. */
void gate_remove_ticket(const struct guest *g);

/* Run the subcommands of the gate, as driver_ops.command. */
int gate_run_command(int argc, char **argv);

#endif
