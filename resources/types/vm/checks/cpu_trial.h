/* Finds out which CPU features a guest gets on this node, by asking a QEMU that has the guest's CPU
 * and nothing else: no disk, no network, and it never executes an instruction. Only for x86.
 *
 * virConnectCompareHypervisorCPU() would not do. It compares with the model `host`, which lacks
 * features that QEMU gives to named models on that very machine, and it cannot tell what a
 * host-passthrough guest has. Equal nodes give equal results here, so they raise no false alarm.
 *
 * A trial blocks for a fraction of a second. Guests with the same CPU share its result for ten
 * minutes, so that the routine checks stay cheap. */
#ifndef HOLDFAST_RESOURCES_VM_CHECKS_CPU_TRIAL_H
#define HOLDFAST_RESOURCES_VM_CHECKS_CPU_TRIAL_H

#include "resources/types/vm/guest.h"

/* Each member has QEMU's names of features, separated by spaces. */
struct cpu_features {
    const char *enabled, *disabled;
    const char *unavailable; /* The guest's CPU asks for them, and this node cannot provide them. */
};

/* `command` is QEMU's command line from dry_run.h. Returns false if QEMU gives no answer. */
bool cpu_trial_run(const struct guest *g, const char *command, bool must_be_fresh,
                   struct cpu_features *ret);

#endif
