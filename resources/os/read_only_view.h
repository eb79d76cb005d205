/* A mount namespace in which a program can change no file of the machine. Needs CAP_SYS_ADMIN. Call
 * these functions only after a fork. */
#ifndef HOLDFAST_RESOURCES_OS_READ_ONLY_VIEW_H
#define HOLDFAST_RESOURCES_OS_READ_ONLY_VIEW_H

/* Make all mounts read-only for this process and its children. */
bool read_only_view_enter(void);
/* In that view, let `directory` seem writable; up to 16 MiB of changes stay in memory. The mounts
 * and sockets below it are hidden. Returns false, and leaves it read-only, if that is not possible,
 * or if the directory is on another file system than those of /, /run and /var. */
bool read_only_view_add_overlay(const char *directory);

#endif
