/* Runs an administrator's tool, such as lvm or multipathd, and keeps its output. Blocks. */
#ifndef HOLDFAST_RESOURCES_OS_RESERVATIONS_TOOL_H
#define HOLDFAST_RESOURCES_OS_RESERVATIONS_TOOL_H

#include "base/value.h"

enum { TOOL_MS = 90000, TOOL_NO_ANSWER = -1, TOOL_NOT_FOUND = 127 };

struct tool_output {
    int status;         /* The exit status, or TOOL_NO_ANSWER. */
    const char *output; /* Standard output and standard error, combined. */
};

/* Return after `limit_ms`, even if the tool hangs in the kernel; its wait for a CPU does not count.
 * The tool dies with the caller. */
struct tool_output tool_capture(const char *const *argv, unsigned limit_ms, struct arena *a);
#define TOOL_RUN(a, ...) tool_capture((const char *const[]){__VA_ARGS__, NULL}, TOOL_MS, a)
/* Get the end of the tool's output as one short, printable line. */
const char *tool_output_line(struct tool_output r, struct arena *a);

#endif
