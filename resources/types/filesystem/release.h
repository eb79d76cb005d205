/* Takes a mounted "File System" offline gracefully. Blocks. */
#ifndef HOLDFAST_RESOURCES_FILESYSTEM_RELEASE_H
#define HOLDFAST_RESOURCES_FILESYSTEM_RELEASE_H

#include "resources/driver/driver.h"

enum { PAUSE_MS = 10, PAUSE_MS_MAX = 200 };

/* Sleep for `*pause_ms`, which begins at PAUSE_MS, and make the next pause longer. */
void sleep_with_backoff(int *pause_ms);
/* Kill the mount's users, with SIGKILL after `grace_ms`, and unmount. Keeps the cleanup record. */
enum driver_outcome release_mount(struct driver *d, const struct hold *hold, uint32_t grace_ms);

#endif
