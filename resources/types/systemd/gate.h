/* Keeps systemd from starting a unit except while its resource is starting or Online on this node.
 *
 * A drop-in in /run turns Restart= off, and ties the unit to two files in /run/holdfast-permits:
 *
 *   UNIT.start  is asserted by each start job. It exists only while starts are allowed. So a
 *               job that a hung systemd carries out later fails, as does a start on another node.
 *   UNIT.exec   is a link to /dev/null, and the standard input of each command of the unit. It
 *               stops a start that has passed the assertion, and is between two of its commands.
 *               It stays after a complete start, since ExecStop and ExecReload need it.
 *
 * Invariant: once the guardian has run the cleanups, no command of a start runs or can still run. A
 * new process joins the unit's cgroup, and then opens its standard input. The guardian removes the
 * files, and then empties the cgroup. So the process is either killed or finds no file.
 *
 * While the unit is up, the files are tied to the driver: they are links through /proc to one of
 * its descriptors. So `systemctl restart` works, but:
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
 * The drop-in stays after a stop. It goes on blocking other starts, and later starts need no
 * daemon-reload. boot_gate.h covers the time after a boot. Functions that return bool set errno. */
#ifndef HOLDFAST_RESOURCES_SYSTEMD_GATE_H
#define HOLDFAST_RESOURCES_SYSTEMD_GATE_H

#include "resources/driver/driver.h"
#include "resources/types/systemd/service.h"

#define PERMITS "/run/holdfast-permits"

/* Get the path PERMITS/UNIT.SUFFIX, in the arena of the current call. */
const char *permit_path(struct driver *d, const char *unit, const char *suffix);

/* Get the file of the PAM service by which the unit gets its HostName. */
const char *unit_pam_path(const char *unit, struct arena *a);

/* Point the permit file `path` to `target`, atomically. */
bool permit_link(struct driver *d, const char *path, const char *target);
/* Get a path of /dev/null that exists only while this process lives. */
const char *permit_of_driver(struct driver *d);

/* Reserve the unit for this process. Fails with EWOULDBLOCK if another resource has it. */
bool unit_reserve_for_driver(struct driver *d, const char *unit);
/* Keep other drivers from starting the unit until the returned descriptor is closed. Returns -1
 * with EWOULDBLOCK while another driver has the lock. */
int unit_take_start_lock(struct driver *d, const char *unit);

enum gate_drop_in {
    GATE_OWN,   /* Write the drop-in for this driver's unit, with Secrets and HostName. */
    GATE_PLAIN, /* Write the drop-in for the unit of another resource that has neither. */
    GATE_ANY,   /* Write the start-blocking drop-in only if the unit has none yet. */
};
/* Write the drop-in, have systemd load it if needed, and reread `s`. Returns 0 or -errno. */
int unit_load_drop_in(struct driver *d, struct manager *m, struct service *s,
                      enum gate_drop_in kind);
/* On a standby node, install the drop-in that keeps a stopped unit from starting there. */
void install_standby_drop_in(struct driver *d, struct manager *m, const struct service *s);
/* On a standby node that lacks the unit, install that drop-in ahead of it: a package starts its
 * service as it is installed. */
void install_drop_in_for_missing_unit(struct driver *d, const struct service *s);
bool unit_has_drop_in(const char *unit, struct arena *a);
/* Remove Holdfast's drop-in of the unit. The caller runs the daemon-reload. */
bool unit_remove_drop_in(struct driver *d, const char *unit);
bool unit_drop_in_is_loaded(const struct service *s, struct arena *a);
/* Return whether the loaded drop-in was written while the unit was missing, under a name that has
 * turned out to be an alias. It blocks starts too, until the unit's own drop-in replaces it. */
bool unit_has_drop_in_of_alias(const struct service *s, struct arena *a);
/* Return whether another file overrides Holdfast's drop-in, so that no daemon-reload helps. */
bool unit_drop_in_is_overridden(const struct service *s, struct arena *a);

/* Allow the unit to start: create both permit files, and record them for cleanup. */
bool unit_allow_start(struct driver *d, const char *unit);
bool unit_start_is_allowed(struct driver *d, const char *unit);
/* Allow starts of the unit only while this process lives. With `ties_commands` that goes for all
 * its commands; otherwise the unit must be idle. Replaces links to another unit's permit files. */
bool unit_tie_start_to_driver(struct driver *d, const char *unit, bool ties_commands);
bool unit_block_start(struct driver *d, const char *unit);
/* Let an active unit run ExecStop and the like, by giving it its own UNIT.exec permit file. */
bool unit_allow_commands(struct driver *d, const char *unit);

/* Link the permit files of `borrower` to those of `unit`, so that both are blocked together. */
bool unit_share_start_permission(struct driver *d, const char *unit, const char *borrower);
/* Remove a stopped unit's link to another unit's permit file. */
bool unit_revoke_shared_permission(struct driver *d, const char *borrower);
/* Return whether the unit's permit file for commands is a link to that of another unit. */
bool unit_has_shared_permission(struct driver *d, const char *borrower);
/* List the units whose permit file for commands links to that of `unit`; NULL after the last. */
const char **list_units_sharing_permission(struct driver *d, const char *unit);

#endif
