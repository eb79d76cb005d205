/* Validates the properties of a process: see `fault` in struct type_property. Pure. */
#ifndef HOLDFAST_RESOURCES_TYPES_PROCESS_GIVEN_H
#define HOLDFAST_RESOURCES_TYPES_PROCESS_GIVEN_H

#include "base/value.h"

const char *given_rlimit_fault(const char *text, struct arena *a);
const char *given_environment_file_fault(const char *text, struct arena *a);
/* Validate the name of a user or of a group. */
const char *given_account_fault(const char *text, struct arena *a);
/* Validate a path that no shell reads. It may be relative. */
const char *given_literal_path_fault(const char *text, struct arena *a);
/* Validate a command for /bin/sh. This finds only a first line that is certainly incomplete: the
 * shell differs between nodes, and runs the lines before a wrong one. (given_shell.c) */
const char *given_shell_command_fault(const char *text, struct arena *a);

#endif
