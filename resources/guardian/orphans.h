/* Kills services that an earlier monitor of the same directory started and that still run. Such
 * services exist only if that monitor and its guardians were killed at once on a machine that
 * allows no PID namespace (pid_namespace.h).
 *
 * Services are recognized by a variable in their environment, which their children inherit. A
 * process that clears its environment is not found. Services of nodes in containers are spared,
 * even if their directory has the same path. Any thread. */
#ifndef HOLDFAST_RESOURCES_LEFTOVER_H
#define HOLDFAST_RESOURCES_LEFTOVER_H

/* Environment variable that holds the directory of the monitor process. */
#define ORPHANS_VARIABLE "HOLDFAST_FOLDER"

/* Kill all processes whose ORPHANS_VARIABLE is `dir`, an absolute path without symbolic links. Call
 * it only before this monitor process starts anything. Returns how many there were. */
unsigned orphans_kill(const char *dir);

#endif
