/* Decides for the hook whether libvirt may start a listed guest that has no permit (gate.h). */
#ifndef HOLDFAST_RESOURCES_VM_GATE_VERDICT_H
#define HOLDFAST_RESOURCES_VM_GATE_VERDICT_H

struct start_attempt {
    const char *list, *socket, *node; /* As in struct hook_settings. */
    const char *name, *uuid;          /* The guest's. */
    /* "prepare", "restore" or "migrate", with "-with-ticket" if the guest's XML has a ticket. */
    const char *step;
};

/* Returns the exit status: 0 admits the guest, and 1 comes with the reason on standard error. */
int gate_verdict_main(const struct start_attempt *attempt);

#endif
