/* Keeps the log of a service from filling the disk. The service holds its log open, so the log is
 * copied and then emptied. What the service writes between the two steps is lost. That is little,
 * and happens once in several MiB. Blocks for as long as the disk takes. Any thread. */
#ifndef HOLDFAST_RESOURCES_OS_LOGS_ROTATE_H
#define HOLDFAST_RESOURCES_OS_LOGS_ROTATE_H

#include <stdint.h>

#define LOG_ROTATED ".1" /* Suffix of the rotated log file. */

/* If `path` takes more than `most` bytes, copy its last `most` bytes to `path`.1, replacing that
 * file's content, and empty `path`. Returns 0 or an errno. If the copy fails, `path` is emptied
 * anyway, since a full disk would harm this node more. */
int log_rotate(const char *path, uint64_t most);

#endif
