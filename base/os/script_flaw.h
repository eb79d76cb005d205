/* Explains why a script that exists does not run. The kernel only says "No such file or directory"
 * then, and means the interpreter. Reads the file, so it may block. Any thread. */
#ifndef HOLDFAST_BASE_OS_SCRIPT_FLAW_H
#define HOLDFAST_BASE_OS_SCRIPT_FLAW_H

/* Return why the script at `path` cannot run and how to fix it, as a static text to print after its
 * name: "has Windows line endings ...". NULL: its first line is fine, or `path` is not a readable
 * script. $PATH is not searched. */
const char *script_flaw(const char *path);

#endif
