/* The daemon's side of resources/inspect/recorder/protocol.h: owns the kernel's queues, and starts,
 * feeds and supervises the recorder process. Nothing here waits for that process. Loop thread. */
#ifndef HOLDFAST_NODE_CHECKS_FILES_RECORDER_LINK_H
#define HOLDFAST_NODE_CHECKS_FILES_RECORDER_LINK_H

#include <uv.h>

#include "net/message.h"
#include "resources/inspect/recorder/protocol.h"

struct mount_entry;
struct recorder_link;

struct recorder_link_config {
    uv_loop_t *loop;
    const char *program, *data_dir;
    /* A new recorder process follows one that has failed, and needs the state of all resources. */
    void (*connected)(void *data);
    /* The recorder process has failed, and its events are lost. */
    void (*interrupted)(void *data);
    void (*stored)(uint64_t id, uint64_t start, bool is_stored, void *data);
    /* The resource has data at `path`, or no longer has. */
    void (*found)(uint64_t id, const char *path, bool has_data, void *data);
    /* See recorder_link_await_end(). It must not call the link. */
    void (*ended)(uint64_t id, void *data);
    /* Return whether the mount moves with a group, and so is never watched. */
    bool (*is_cluster_mount)(const struct mount_entry *m, void *data);
    void *data;
};

struct recorder_link *recorder_link_open(const struct recorder_link_config *config);
void recorder_link_close(struct recorder_link *l);
void recorder_link_free(struct recorder_link *l);

/* Say whether any service runs. The process exits a minute after the last one. */
void recorder_link_set_needed(struct recorder_link *l, bool is_needed);
/* Turn the queues on for a start, and raise the serial if the start is recorded. Returns false if
 * that is not possible. A new process is started a moment later, so as not to compete with the
 * service, unless that is a script. */
bool recorder_link_watch(struct recorder_link *l, enum service_kind kind);
/* Have `ended` called when the process has answered the end of resource `id`, has failed, or has
 * answered no end for two seconds. Returns false, and calls nothing, if there is no process. */
bool recorder_link_await_end(struct recorder_link *l, uint64_t id);
uint64_t recorder_link_serial(const struct recorder_link *l);
/* Send and release a message. It is dropped if there is no process, and none is about to start. */
void recorder_link_send(struct recorder_link *l, struct message *m);
/* Get a clause that says why this node cannot record at present; NULL if it can. */
const char *recorder_link_obstacle(const struct recorder_link *l);

#endif
