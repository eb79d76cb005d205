/* Keeps systemd from starting a unit except while a driver waits for that start.
 *
 * A drop-in in /run turns Restart= off, and ties the unit to two files in /run/holdfast-permits:
 *
 *   UNIT.start  is asserted by each start job. It exists only while the gate is open. So a job that
 *               a hung systemd carries out later fails, as does a start by hand, socket or timer.
 *   UNIT.exec   is a link to /dev/null, and the standard input of each command of the unit. It
 *               stops a start that has passed the assertion, and is between two of its commands.
 *               It stays after a complete start, since ExecStop and ExecReload need it.
 *
 * Invariant: once the guardian has ended the holds, no command of a start runs or can still run. A
 * new process joins the unit's cgroup, and then opens its standard input. The guardian removes the
 * files, and then empties the cgroup. So the process is either killed or finds no file.
 *
 * The drop-in stays until the next boot. It goes on guarding the node, and later starts need no
 * daemon-reload. Functions that return bool set errno. */
#ifndef HOLDFAST_RESOURCES_SYSTEMD_GATE_H
#define HOLDFAST_RESOURCES_SYSTEMD_GATE_H

#include "resources/driver/driver.h"
#include "resources/types/systemd/service.h"

/* Get the service that Holdfast itself runs in; "" if it runs in none. */
const char *gate_node_unit(struct arena *a);
/* Reserve the unit for this process. Fails with EWOULDBLOCK if another resource has it. */
bool gate_reserve(struct driver *d, const char *unit);

/* Write the drop-in, unless it is there already. */
bool gate_install(struct driver *d, const char *unit);
/* Return whether systemd has loaded the drop-in. */
bool gate_is_loaded(const struct service *s, struct arena *a);

/* Hold both files, and make them. */
bool gate_open(struct driver *d, const char *unit);
/* Refuse further start jobs. Once the unit is then seen to be up, drop the HOLD_PERMITs. */
bool gate_close(struct driver *d, const char *unit);
/* Let the unit run commands. Only for a unit that is up. */
bool gate_allow_commands(struct driver *d, const char *unit);

#endif
