/* Looks at the processes of a service through /proc. */
#ifndef HOLDFAST_RESOURCES_INSPECT_DISCOVERY_PROCESSES_H
#define HOLDFAST_RESOURCES_INSPECT_DISCOVERY_PROCESSES_H

#include "resources/inspect/discovery/sockets.h"
#include "resources/inspect/discovery/subject.h"

/* A path that a process uses. The strings live in the subject's arena. */
struct process_path {
    const char *own;    /* As the process sees it. */
    const char *path;   /* As this node sees it; NULL if it is in a container's own layer. */
    const char *volume; /* The directory of this node that is mounted elsewhere for it, or NULL. */
    unsigned use;       /* RECORD_WRITE or RECORD_WORKS_IN. */
};

/* Note the programs, accounts, start time, command lines and ports of `s->pids`. `on_path`, unless
 * it is NULL, gets their working directories, and the files and volumes that they can write. */
void processes_observe(struct subject *s,
                       void (*on_path)(struct subject *s, const struct process_path *p));

/* Note where `s->pids` listen, and what they are connected to, among `sockets`. */
void processes_note_sockets(struct subject *s, const struct local_socket *sockets);

/* Set the `other_writer` of each directory of `s->data`. */
void processes_find_other_writers(struct subject *s);

#endif
