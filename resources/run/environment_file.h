/* Files of variables for a service, like those of systemd's EnvironmentFile. Blocks, and changes
 * the environment of the process: call it between fork() and exec(). */
#ifndef HOLDFAST_RESOURCES_ENVIRONMENT_FILE_H
#define HOLDFAST_RESOURCES_ENVIRONMENT_FILE_H

#include <stdbool.h>

/* Set the variables of the file at `path`, but for those of Holdfast (HOLDFAST_...) that are set.
 *
 * Each line is NAME=VALUE, perhaps after "export". Quotes and backslashes are as in the shell,
 * blanks within a value need none, and nothing is expanded. Empty lines and those that begin with #
 * or ; are skipped; so is any other line, with a warning on standard error.
 *
 * Returns false with errno if the file cannot be read; EFBIG if it has more than 1 MiB. */
bool environment_file_load(const char *path);

#endif
