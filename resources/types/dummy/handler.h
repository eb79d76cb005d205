/* The resource type "Dummy": runs nothing, and otherwise behaves as its private properties say
 * (type.c lists them). For tests and demonstrations.
 *
 * Its offline instruction, named "Dummy" (or "dummy", its alias), is a DWORD or an SZ. To show that
 * it was read, the resource quotes it in its last report and appends it to the file RecordFile (if
 * RecordFile is not set, to a file in the monitor's folder). */
#ifndef HOLDFAST_RESOURCES_DUMMY_HANDLER_H
#define HOLDFAST_RESOURCES_DUMMY_HANDLER_H

#include "resources/types/handler.h"

extern const struct handler_ops dummy_handler;

/* Codes for control(). They work while the resource is online; the input is ignored. */
enum dummy_control {
    DUMMY_CONTROL_LOCK = 1,
    DUMMY_CONTROL_UNLOCK = 2,
    DUMMY_CONTROL_FAIL = 3,
    DUMMY_CONTROL_GUEST_FAIL = 4, /* Report that something within the resource has failed. */
    DUMMY_CONTROL_GUEST_RECOVER = 5,
};

#endif
