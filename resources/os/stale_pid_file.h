/* Recognizes a PID file that has outlasted its process, as in a crash of the machine, and whose
 * number now belongs to another process. Any thread. */
#ifndef HOLDFAST_RESOURCES_OS_STALE_PID_FILE_H
#define HOLDFAST_RESOURCES_OS_STALE_PID_FILE_H

/* Return whether the first line of `path` is the id of a process that was started after the file
 * was last written. Files in memory, as in /run, never count: no boot finds them, and a step of the
 * clock would make them seem old. */
bool pid_file_is_stale(const char *path);

#endif
