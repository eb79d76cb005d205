/* Installs the hook that libvirt runs before it starts a guest (gate.h). */
#ifndef HOLDFAST_RESOURCES_VM_GATE_HOOK_H
#define HOLDFAST_RESOURCES_VM_GATE_HOOK_H

#include "base/value.h"

/* The node's settings that the hook needs. The paths are absolute. */
struct hook_settings {
    const char *program; /* This driver. */
    const char *list, *socket, *node;
};

enum hook_result {
    HOOK_INSTALLED,
    HOOK_NO_LIBVIRT, /* libvirtd does not answer, and nothing was changed. */
    HOOK_FAILED,
};

/* Make sure that the libvirtd at `uri` runs the present hook. The list must exist. With
 * HOOK_FAILED, *ret_why has the cause, in the arena. Blocks while libvirtd hangs. */
enum hook_result gate_install_hook(const char *uri, const struct hook_settings *settings,
                                   struct arena *a, const char **ret_why);

#endif
