/* Finds and kills all descendants of a process, by a walk over /proc.
 *
 * A walk is not a snapshot: processes come and go meanwhile. To be sure that nothing is left, a
 * caller makes itself the descendants' reaper (PR_SET_CHILD_SUBREAPER) and repeats until it has no
 * children any more. One thread. */
#ifndef HOLDFAST_BASE_OS_TREE_H
#define HOLDFAST_BASE_OS_TREE_H

#include <stddef.h>
#include <sys/types.h>

struct tree_process {
    pid_t pid, parent, group;
    bool below; /* A descendant of the root of tree_mark(). */
};

/* A zeroed struct is a valid empty one. */
struct tree {
    struct tree_process *processes; /* Owned. */
    size_t count, size;
};

/* Fill the tree with the descendants of `root`, without `root` itself, and without the processes
 * `cut` and all below them. Where the kernel lists children (CONFIG_PROC_CHILDREN), the cost grows
 * with the number of descendants, otherwise with the number of all processes. Returns how many were
 * found. */
size_t tree_collect(struct tree *t, pid_t root, const pid_t *cut, size_t cut_count);

/* tree_scan() and tree_mark() are the fallback of tree_collect(). */

/* Fill the tree with all running processes. Unreadable ones are left out. */
void tree_scan(struct tree *t);
/* Mark all descendants of `root` but not `root`; the processes `cut` and all
 * below them are left out. Returns how many. */
size_t tree_mark(struct tree *t, pid_t root, const pid_t *cut, size_t cut_count);
/* Do one round of killing all descendants of `root` (`cut` as in tree_collect()): stop each one, so
 * that none can fork meanwhile, then send each SIGKILL. Returns their number, including dead ones
 * that are not yet reaped. */
size_t tree_kill(struct tree *t, pid_t root, const pid_t *cut, size_t cut_count);
/* Send SIGCONT to each stopped parent of a process below `root` that is in process `group`. */
void tree_continue_parents(pid_t root, pid_t group);
void tree_release(struct tree *t);
/* Return the parent of a process, or 0 if it has none in this PID namespace or does not exist. */
pid_t tree_parent(pid_t pid);

#endif
