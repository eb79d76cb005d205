/* Runs one step of a disk test or release (resources/schema/disk_step.h) in its own process.
 *
 * Invariant: a step never runs beside a resource of the same node, since the disk could not tell
 * the two apart. The step opens the devices exclusively, so that no resource starts, and then
 * checks the holder's key, which an earlier start would have raised. */
#ifndef HOLDFAST_RESOURCES_DRIVER_DISK_FENCING_STEP_H
#define HOLDFAST_RESOURCES_DRIVER_DISK_FENCING_STEP_H

/* Entry point of the subcommand `drivers/disk step`. Returns the exit status. */
int disk_step_main(int argc, char **argv);

#endif
