/* Lets libvirt judge a guest's XML, without defining or starting anything. libvirt parses and
 * validates the XML, and prepares a start as far as QEMU's command line. That covers the emulator,
 * the machine type, the CPU model, firmware, device models and secrets. It looks at no disk,
 * network or host device: see prerequisites.h. Blocks while libvirtd hangs. */
#ifndef HOLDFAST_RESOURCES_VM_CHECKS_DRY_RUN_H
#define HOLDFAST_RESOURCES_VM_CHECKS_DRY_RUN_H

#include "base/format/xml.h"
#include "resources/types/vm/connection.h"

struct dry_run {
    enum {
        DRY_RUN_PASSED,
        DRY_RUN_REJECTED,
        DRY_RUN_LACKS, /* Failed for want of something that another program could create. */
        DRY_RUN_UNANSWERED,
    } result;
    /* QEMU's command line if the run has passed, which is private. Otherwise libvirt's error, with
     * the guest's passwords and cookies masked. That of a rejection is private too, because it can
     * quote any part of the XML. In the arena of the XML. */
    const char *text;
};

struct dry_run dry_run_guest(virConnectPtr connection, const struct xml *domain);

#endif
