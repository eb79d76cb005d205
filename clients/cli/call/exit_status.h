/* The exit statuses of the command, and the report of a failed call. */
#ifndef HOLDFAST_CLIENTS_CLI_CALL_EXIT_STATUS_H
#define HOLDFAST_CLIENTS_CLI_CALL_EXIT_STATUS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/format/reason.h"

struct cli;

/* Exit statuses, a contract with scripts: see docs/reference/cli.md. */
enum cli_exit {
    CLI_DONE = 0,
    CLI_FAILED = 1, /* Refused, or the result is not the one asked for. */
    CLI_USAGE = 2,
    CLI_NO_CLUSTER = 3,
    CLI_TIMED_OUT = 4,
    CLI_DIFFERS = 5, /* `plan` has found differences. */
};

/* How a call to the cluster ended. */
struct call_outcome {
    uint32_t code;       /* 0: done. */
    bool from_node;      /* The code is a node's answer. */
    bool maybe_done;     /* A changing call was sent and not answered. */
    const char *message; /* In the arena; "" if none. */
    struct reason reason;
};

/* Advice for the case that the node we asked is refused by another node. */
extern const char refused_node_remedy[];

/* Report why the call that concerns `about` failed. Returns an enum cli_exit. */
int exit_status_tell(struct cli *cli, const char *about, const struct call_outcome *o);

#endif
