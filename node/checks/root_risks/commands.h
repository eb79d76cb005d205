/* Finds the programs of a shell command. It does not run the shell, so it sees no variable's value,
 * and not what a program runs in turn. May block. Any thread. */
#ifndef HOLDFAST_NODE_CHECKS_ROOT_RISKS_COMMANDS_H
#define HOLDFAST_NODE_CHECKS_ROOT_RISKS_COMMANDS_H

#include "node/checks/root_risks/paths.h"

/* Find a program or script of `line`, which begins in `directory`, that another user can change.
 * Its other words may be the service's data, which the service's user is meant to change. */
const struct exposure *find_exposed_program(const char *line, const char *directory,
                                            struct arena *a);

#endif
