/* Files of variables for a service, like those of systemd's EnvironmentFile. Blocks, and changes
 * the environment of the process: call it between fork() and exec(). */
#ifndef HOLDFAST_RESOURCES_ENVIRONMENT_FILE_H
#define HOLDFAST_RESOURCES_ENVIRONMENT_FILE_H

#include <stddef.h>

/* Set the variables of the file at `path`, except those of Holdfast (HOLDFAST_...) that are set
 * already. environment_file_parser.h has the syntax.
 *
 * Returns false with errno if the file cannot be read; EFBIG if it has more than 1 MiB, EINVAL if
 * it has an error. `problem` gets the message for that, or else for the first ambiguous line, or
 * else "". */
bool environment_file_load(const char *path, char *problem, size_t size);

#endif
