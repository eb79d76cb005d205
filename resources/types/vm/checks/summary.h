/* The command `summarize` of the driver: resources/driver/guest_summary.h. */
#ifndef HOLDFAST_RESOURCES_VM_CHECKS_SUMMARY_H
#define HOLDFAST_RESOURCES_VM_CHECKS_SUMMARY_H

/* Returns the exit status. Blocks while libvirtd or the storage hangs. */
int summary_run_command(void);

#endif
