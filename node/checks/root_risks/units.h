/* Finds what root uses for a systemd unit. It reads the unit's files instead of asking systemd, so
 * that it needs no driver, and sees an edit before the next reload. May block. Any thread. */
#ifndef HOLDFAST_NODE_CHECKS_ROOT_RISKS_UNITS_H
#define HOLDFAST_NODE_CHECKS_ROOT_RISKS_UNITS_H

#include "node/checks/root_risks/paths.h"

/* Find a unit file, drop-in, environment file or program of root that another user can change. For
 * a timer, those of its service count too. */
const struct exposure *find_exposed_file_of_unit(const char *name, struct arena *a);

#endif
