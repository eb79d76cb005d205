/* Asks libvirt why QEMU has paused a guest after an error of a disk. Blocks; any thread. */
#ifndef HOLDFAST_RESOURCES_VM_OBSERVE_DISK_ERRORS_H
#define HOLDFAST_RESOURCES_VM_OBSERVE_DISK_ERRORS_H

#include "resources/types/vm/connection.h"

enum disk_error_kind {
    DISK_ERROR_NONE,
    DISK_ERROR_UNKNOWN,  /* libvirt has not answered. */
    DISK_ERROR_NO_SPACE, /* Each failed disk lacks space. QEMU repeats the writes at a resume. */
    DISK_ERROR_OTHER,
};

struct disk_error {
    enum disk_error_kind kind;
    char disk[32]; /* The target of a disk with that error, such as "vda"; "": none. */
};

struct disk_error disk_error_read(virDomainPtr domain);

#endif
