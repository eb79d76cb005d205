/* Validates the properties of a process resource. Pure. Functions return an error or NULL. */
#ifndef HOLDFAST_RESOURCES_SCHEMA_GIVEN_PROCESS_H
#define HOLDFAST_RESOURCES_SCHEMA_GIVEN_PROCESS_H

#include "base/value.h"

const char *given_check_rlimit(const char *text, struct arena *a);
const char *given_check_environment_file(const char *text, struct arena *a);
const char *given_check_account(const char *text, struct arena *a);
/* Validate a path that is used without shell expansion. It may be relative. */
const char *given_check_literal_path(const char *text, struct arena *a);
/* Validate a command for /bin/sh. Only a first line that is certainly incomplete is refused: shells
 * differ between nodes, and run the lines before a syntax error. (given_process_shell.c) */
const char *given_check_shell_command(const char *text, struct arena *a);

#endif
