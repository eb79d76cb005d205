/* Controls: requests that a program sends to the handler of one resource, as with
 * ClusterResourceControl. docs/types/README.md has the contract with users.
 *
 * Invariants, each with the place that keeps it. tests/unit/resources/control.c tests them.
 *
 * 1. A control begins only while its resource is online, the node has its lease, and the control's
 *    time is not over (monitor/host_control.c, monitor/unit_controls.c; for a process once more in
 *    guardian/child_control.c).
 * 2. A stop, a termination and lease expiry never wait for a control. The resource's
 *    controls are aborted as soon as it leaves the state online (monitor/unit.c).
 * 3. What a control starts is a descendant of the resource's guardian, and dies with the resource.
 * 4. Controls never delay a renewal or displace an order: none is sent to a monitor or a guardian
 *    that is behind with reading (control.c, guardian/control.c).
 * 5. A resource has one control or one check at a time. A check that is due waits for one control
 *    at most (monitor/unit_controls.c).
 * 6. The number of controls, their time, and their data in both directions are bounded.
 * 7. The outcome of a control never changes the state of the resource. */
#ifndef HOLDFAST_RESOURCES_SCHEMA_CONTROL_H
#define HOLDFAST_RESOURCES_SCHEMA_CONTROL_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

enum {
    CONTROL_BYTES_MAX = 65536, /* Size limit of the input, and of the output. */
    CONTROL_TEXT_BYTES_MAX = 400,
    CONTROLS_PER_RESOURCE_MAX = 8, /* Counts the running control and the queued ones. */
    CONTROL_USER = 1 << 21,        /* Set in all codes that programs may send. */
    CONTROL_STATUS_UNKNOWN = 3,    /* Exit status of a program that does not know the code. */
};

struct control {
    uint32_t code;
    const uint8_t *input;
    size_t len;
    uint64_t until_ms; /* The control's deadline, by clock_boot_ms(). */
};

struct control_answer {
    uint32_t code;
    const char *text; /* Why it has failed; NULL or "": the error's default text. */
    const uint8_t *output;
    size_t len;
    bool refused; /* No handler has seen the control, or will, so a retry is safe. */
};

/* Callback for the reply to a control request. `answer` is valid only during the call. */
typedef void (*control_done)(const struct control_answer *answer, void *data);

/* Get the function number of a control code: bits 2 to 19. */
static inline uint32_t control_code_function_number(uint32_t code)
{
    return (code >> 2) & 0x3ffff;
}

/* Read a control's input as one DWORD; false if it has another length. */
static inline bool control_read_dword(const struct control *c, uint32_t *ret)
{
    if (c->len != 4)
        return false;
    *ret = (uint32_t)little_endian(c->input, 4);
    return true;
}

static inline struct control_answer control_refusal(uint32_t code, const char *text)
{
    return (struct control_answer){.code = code, .text = text, .refused = true};
}

#endif
