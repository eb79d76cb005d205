/* The daemon's side of resources/inspect/recorder/protocol.h: owns the kernel's queues, and starts,
 * feeds and supervises the recorder process. Nothing here waits for that process. Loop thread. */
#ifndef HOLDFAST_NODE_CHECKS_FILES_RECORDER_LINK_H
#define HOLDFAST_NODE_CHECKS_FILES_RECORDER_LINK_H

#include <uv.h>

#include "net/message.h"

struct recorder_link;

struct recorder_link_config {
    uv_loop_t *loop;
    const char *program, *data_dir;
    /* A new recorder process follows one that has failed, and needs the state of all resources. */
    void (*connected)(void *data);
    /* The recorder process has failed, and its events are lost. */
    void (*interrupted)(void *data);
    void (*stored)(uint64_t id, uint64_t start, bool is_stored, void *data);
    /* List the mount points that are never watched, in the arena, with NULL after the last. */
    const char **(*list_cluster_mounts)(struct arena *a, void *data);
    void *data;
};

struct recorder_link *recorder_link_open(const struct recorder_link_config *config);
void recorder_link_close(struct recorder_link *l);
void recorder_link_free(struct recorder_link *l);

/* Say whether any service runs. The process exits a minute after the last one. */
void recorder_link_set_needed(struct recorder_link *l, bool is_needed);
/* Turn the queues on for a start, and raise the serial. Returns false if that is not possible. A
 * new process is started a moment later, so as not to compete with the service, unless
 * `is_urgent`. */
bool recorder_link_watch(struct recorder_link *l, bool is_urgent);
uint64_t recorder_link_serial(const struct recorder_link *l);
/* Send and release a message. It is dropped if there is no process, and none is about to start. */
void recorder_link_send(struct recorder_link *l, struct message *m);
/* Get a clause that says why this node cannot record at present; NULL if it can. */
const char *recorder_link_obstacle(const struct recorder_link *l);

#endif
