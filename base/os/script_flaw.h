/* Explains why a script that exists does not run. The kernel only says "No such file or directory"
 * then, and means the interpreter. Reads the file, so it may block. Any thread. */
#ifndef HOLDFAST_BASE_OS_SCRIPT_FLAW_H
#define HOLDFAST_BASE_OS_SCRIPT_FLAW_H

/* Get a static text with cause and remedy, to follow the script's name: "has Windows line endings
 * ...". NULL: nothing is wrong with its first line, or `path` is no script that can be read. A
 * name without a slash is not looked up. */
const char *script_flaw(const char *path);

#endif
