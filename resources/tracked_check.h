/* `holdfast-monitor track INTERVAL_MS TIMEOUT_MS USER TCP HTTP COMMAND` repeats the tracked check
 * of a group, and prints each result as a line: a value of
 * groupmgr/state/placement/tracked_check.h's attribute. An argument that is not set is empty. The
 * process exits when nobody reads its output any more.
 *
 * A result never quotes the command's output, since every user may read it. */
#ifndef HOLDFAST_RESOURCES_TRACKED_CHECK_H
#define HOLDFAST_RESOURCES_TRACKED_CHECK_H

enum { TRACKED_CHECK_ARGUMENTS = 6 };

int tracked_check_main(char *const arguments[TRACKED_CHECK_ARGUMENTS]);

#endif
