/* Keeps systemd from starting a unit except while its resource is starting or Online on this node.
 *
 * A drop-in in /run turns Restart= off, and ties the unit to two files in /run/holdfast-permits:
 *
 *   UNIT.start  is asserted by each start job. It exists only while the gate is open or tied. So a
 *               job that a hung systemd carries out later fails, as does a start on another node.
 *   UNIT.exec   is a link to /dev/null, and the standard input of each command of the unit. It
 *               stops a start that has passed the assertion, and is between two of its commands.
 *               It stays after a complete start, since ExecStop and ExecReload need it.
 *
 * Invariant: once the guardian has released the holds, no command of a start runs or can still run.
 * A new process joins the unit's cgroup, and then opens its standard input. The guardian removes
 * the files, and then empties the cgroup. So the process is either killed or finds no file.
 *
 * While the unit is up, the gate is tied: the links lead through /proc to a descriptor of the
 * driver. So `systemctl restart` works, but:
 *
 * Invariant: without a living driver, no restart starts the unit. Only an owner has a driver. At
 * lease expiry the guardian kills the driver, and kills or freezes the cgroup once more when the
 * driver is dead. So the argument above holds for a suspension too, with guardians of all releases,
 * and if all of Holdfast is killed. UNIT.start stays held, in case the driver hangs in the kernel.
 *
 * A unit that runs a command after a kill needs UNIT.exec for that, so its driver ties that link
 * only when systemd signals a job. If the driver sleeps through the restart's whole stop, and is
 * killed after the assertion and between two commands, that start goes on.
 *
 * The drop-in stays until the next boot. It goes on blocking other starts, and later starts need no
 * daemon-reload. Functions that return bool set errno. */
#ifndef HOLDFAST_RESOURCES_SYSTEMD_GATE_H
#define HOLDFAST_RESOURCES_SYSTEMD_GATE_H

#include "resources/driver/driver.h"
#include "resources/types/systemd/service.h"

#define PERMITS "/run/holdfast-permits"

/* Reserve the unit for this process. Fails with EWOULDBLOCK if another resource has it. */
bool gate_reserve_unit(struct driver *d, const char *unit);
/* Keep other drivers from starting the unit until the returned descriptor is closed. Returns -1
 * with EWOULDBLOCK while another one does so. */
int gate_lock_start(struct driver *d, const char *unit);

enum gate_drop_in {
    GATE_OWN,   /* With the driver's Secrets. */
    GATE_PLAIN, /* For another resource, which has no Secrets. */
    GATE_ANY,   /* For another resource; a drop-in that is there stays. */
};
/* Write the drop-in, have systemd load it if need be, and read `s` again. Returns as
 * manager_call(). */
int gate_load(struct driver *d, struct manager *m, struct service *s, enum gate_drop_in kind);
/* In could_start(): give a unit that is down the drop-in, since its resource runs elsewhere. */
void gate_install_on_standby(struct driver *d, struct manager *m, const struct service *s);
/* Return whether the unit has the drop-in, and so is or was a resource. */
bool gate_exists(const char *unit, struct arena *a);
/* Remove the drop-in. The caller has systemd reload. */
bool gate_remove(struct driver *d, const char *unit);
/* Return whether systemd has loaded the drop-in. */
bool gate_is_loaded(const struct service *s, struct arena *a);
/* Return whether another file undoes the drop-in, so that no reload helps. */
bool gate_is_overridden(const struct service *s, struct arena *a);

/* Permit the unit to start: take holds on both permit files, and create them. */
bool gate_open(struct driver *d, const char *unit);
bool gate_is_open(struct driver *d, const char *unit);
/* Permit starts for as long as this process lives. With `ties_commands` that goes for all commands
 * of the unit; otherwise the unit must be idle. Ends a loan. */
bool gate_tie_to_driver(struct driver *d, const char *unit, bool ties_commands);
/* Refuse further start jobs. */
bool gate_close(struct driver *d, const char *unit);
/* Let the unit run commands. Only for a unit that is up. Ends a loan. */
bool gate_allow_commands(struct driver *d, const char *unit);

/* Make the files of `borrower` links to those of `unit`, so that both gates close together. */
bool gate_lend_permits(struct driver *d, const char *unit, const char *borrower);
/* Take the permit back from a unit that is down. */
bool gate_end_loan(struct driver *d, const char *borrower);
/* Return whether the unit runs its commands by the permit of another unit. */
bool gate_is_lent(struct driver *d, const char *borrower);
/* List the units that run their commands by the permit of `unit`; NULL after the last. */
const char **gate_borrowers(struct driver *d, const char *unit);

#endif
