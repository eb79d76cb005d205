/* Asks the kernel what its SELinux policy would deny. Reads only /sys and /proc, so nothing here
 * waits for a disk. Any thread. */
#ifndef HOLDFAST_RESOURCES_OS_SELINUX_H
#define HOLDFAST_RESOURCES_OS_SELINUX_H

enum { SELINUX_LABEL_BYTES = 256 };

#define SELINUX_DRBD_REMEDY "semanage permissive -a drbd_t"

bool selinux_is_enforcing(void);
/* Return whether processes of the type `domain` would be denied `permission` on an object of
 * `class_name` with `label`. False also if the policy has no such type, or it is permissive. */
bool selinux_denies(const char *domain, const char *label, const char *class_name,
                    const char *permission);
/* Return whether DRBD's handlers, which the kernel starts in DRBD's domain, could not connect to a
 * daemon in this process's domain. */
bool selinux_blocks_drbd_handlers(void);

#endif
