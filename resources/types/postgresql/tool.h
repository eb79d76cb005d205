/* Runs PostgreSQL's programs as the user of the database, in the background or to completion.
 * Unlike resources/driver/program.h, this keeps their output out of the resource's log. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_TOOL_H
#define HOLDFAST_RESOURCES_POSTGRESQL_TOOL_H

#include "base/os/spawn.h"
#include "resources/types/postgresql/instance.h"

/* A list of arguments, NULL after the last. */
#define ARGV(...) ((const char *const[]){__VA_ARGS__, NULL})

struct tool {
    bool is_pending; /* It was started, and its result has not been taken. */
    struct spawn child;
    int output;
};

struct tool_result {
    bool has_succeeded;
    const char *output; /* The last part of the output; in the instance's arena. */
};

const char *const *argv_join(struct instance *in, const char *const *first,
                             const char *const *second);
/* Execute `argv` in a child that writes to `output`. A program without a slash is one of
 * PostgreSQL's. The process outlives the driver, unless `is_tool`. Returns 0 or an errno. */
int tool_spawn(struct instance *in, struct spawn *child, const char *const *argv, int output,
               uint32_t limit_ms, bool is_tool);

/* Start a program in the background. A failure to start shows up in the program's result. */
void tool_start(struct instance *in, struct tool *t, const char *const *argv);
/* The same, with the file that gets the output, which `t` takes. */
void tool_start_into(struct instance *in, struct tool *t, const char *const *argv, int output,
                     uint32_t limit_ms);
/* Return whether the program has exited. `ret` gets the output so far. */
bool tool_exited(struct instance *in, struct tool *t, struct tool_result *ret);
void tool_kill(struct tool *t);
/* Run a program to completion, or kill it after `limit_ms`, not counting its wait for a CPU. */
struct tool_result tool_run(struct instance *in, const char *const *argv, uint32_t limit_ms);
/* Get the line of `output` that says what went wrong: the last error, or else the last line. It is
 * marked as a private quote (resources/schema/quote.h). */
const char *tool_error_line(struct instance *in, const char *output);

#endif
