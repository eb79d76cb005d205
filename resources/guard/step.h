/* Carries out a step of resources/schema/disk_step.h, in a process of its own.
 *
 * Invariant: a step never acts beside a resource of its own node, which the disk could not tell
 * from it. It claims the devices, so that no resource starts, and then checks the holder's key,
 * which an earlier start would have raised. */
#ifndef HOLDFAST_RESOURCES_GUARD_STEP_H
#define HOLDFAST_RESOURCES_GUARD_STEP_H

/* For driver_ops.command. */
int disk_step_main(int argc, char **argv);

#endif
