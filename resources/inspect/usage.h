/* `holdfast-monitor usage` tells which ports the services of a group offer now, and which data on
 * the group's storage they use. It is a process of its own, because storage may hang. Its input and
 * its output are one MessagePack map each.
 *
 *   {dir, node, mounts, may_differ, ports, resources: [{id, run, guardian}]}
 *     dir    the data directory
 *     ports  [{port, udp}] that the definitions name
 *
 *   -> {ports, held, named}
 *     ports  [{port, udp, bound, ephemeral}]. `bound` is the address of a listener, or ""
 *     held   the directories in which a file is open for writing; if there is none, the working
 *            directories. Logs and lock files do not count
 *     named  [{name, path}]: the paths that are named after this node, and have a file that was
 *            used since the oldest process began. `name` has * for the node's name */
#ifndef HOLDFAST_RESOURCES_INSPECT_USAGE_H
#define HOLDFAST_RESOURCES_INSPECT_USAGE_H

#define USAGE_VERB "usage"

/* Returns the exit status: 0, or 2 if the input is malformed. */
int usage_main(void);

#endif
