/* The parts of the command `cluster roll`. The roll is in clients/routines/roll/. */
#ifndef HOLDFAST_CLIENTS_CLI_ROUTINES_ROLL_COMMAND_H
#define HOLDFAST_CLIENTS_CLI_ROUTINES_ROLL_COMMAND_H

#include <signal.h>

#include "base/os/spawn.h"
#include "clients/cli/call/call.h"
#include "clients/cli/output/output.h"
#include "clients/routines/roll/roll.h"

/* The `data` of the struct roll. */
struct roll_process {
    struct cli *cli;
    sigset_t signals;   /* Blocked signals that stop the rolling restart. */
    struct spawn child; /* The subreaper of the running command. */
};

static inline struct cli *roll_cli(const struct roll *r)
{
    return ((const struct roll_process *)r->data)->cli;
}

/* --------------------------------------------------------------- report.c */

/* Print a line of the rolling restart's progress. `blocker` may be NULL. */
void roll_print_line(struct roll *r, const char *event, const struct roll_blocker *blocker,
                     const char *text);
/* Report r->blocker as the command's error. Returns `status`. */
int roll_report_error(struct roll *r, int status);

/* ---------------------------------------------------------------- child.c */

/* Check that the user's command exists and names the node. Returns CLI_DONE or CLI_USAGE. */
int roll_check_command(struct cli *cli);
/* Runs the words after `--` as a child process. */
extern const struct roll_command roll_child_command;

#endif
