/* The resource type "Dummy": runs nothing, and otherwise behaves as its private properties say
 * (type_dummy.c lists them). For tests and demonstrations.
 *
 * Its offline instruction, named "Dummy" (or "dummy", its alias), is a DWORD or an SZ. To show that
 * it was read, the resource quotes it in its last report and appends it to the file RecordFile (if
 * RecordFile is not set, to a file in the monitor's directory). */
#ifndef HOLDFAST_RESOURCES_DUMMY_HANDLER_H
#define HOLDFAST_RESOURCES_DUMMY_HANDLER_H

#include "resources/driver/handler/handler.h"

extern const struct handler_ops dummy_handler;

/* Function numbers of the codes that programs may send (CONTROL_USER). */
enum dummy_function {
    DUMMY_FUNCTION_ECHO = 1,  /* Answer with the input. */
    DUMMY_FUNCTION_FAIL = 2,  /* Answer with the error code in the input, a DWORD. */
    DUMMY_FUNCTION_COUNT = 3, /* Answer with a DWORD: the earlier controls of these three functions
                               * in this run. */
};

/* Whole codes for tests of the monitor, which programs cannot send. The input is ignored. */
enum dummy_control {
    DUMMY_CONTROL_LOCK = 1,
    DUMMY_CONTROL_UNLOCK = 2,
    DUMMY_CONTROL_FAIL = 3,
    DUMMY_CONTROL_GUEST_FAIL = 4, /* Report that something within the resource has failed. */
    DUMMY_CONTROL_GUEST_RECOVER = 5,
};

#endif
