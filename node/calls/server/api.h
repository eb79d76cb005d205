/* The API server: answers every method of docs/api/calls.md, on the Unix socket and on TCP. The
 * same TCP port takes the calls and raft connections of other nodes. api/calls.def lists all
 * methods.
 *
 * The caller's right is checked first (node/calls/server/permissions.h). Then the input is checked
 * as a whole, before anything else happens: names, flags, property lists, types. In an open cluster
 * every client that can reach the TCP port may make changes. Therefore TCP listens on loopback
 * unless configured otherwise. Loop thread. */
#ifndef HOLDFAST_NODE_CALLS_SERVER_API_H
#define HOLDFAST_NODE_CALLS_SERVER_API_H

#include <stdint.h>
#include <uv.h>

#include "groupmgr/groupmgr.h"
#include "net/address.h"

struct aio_limit;
struct api;
struct relay;
struct type_report;
struct consensus;
struct fence;
struct keyring;
struct credential;
struct bootstrap_keys;
struct rollback;
struct metrics;
struct peers;
struct pulse;
struct loop_latency;
struct replica;
struct request;

/* How the server reaches the handlers of calls, which are above it: node/calls/calls.h. */
struct api_calls {
    /* Called for each request or notification whose permission and parameters are valid. */
    void (*serve)(const struct request *r);
    /* Called by api_open(), api_close() and api_free(), for the state that calls keep. */
    void (*open)(struct api *a);
    void (*close)(struct api *a);
    void (*release)(struct api *a);
};

struct api_config {
    uv_loop_t *loop;
    const char *socket; /* Borrowed, like all texts here. */
    const struct address *listen;
    const struct address *reached; /* A second address to listen on, unless its host is "". */
    const char *cluster; /* The cluster's name as typed in the file: base/format/config_text.h. */
    const char *disk;
    const char *raft_dir;
    uint32_t self;
    uint32_t epoch;    /* See consensus/storage/epoch.h. */
    uint64_t founders; /* See consensus/storage/bootstrap_id.h. */
    unsigned lease_ms;
    const struct config *file; /* Configuration that this node was started with. */
    struct keyring *keyring;
    const struct credential *credential; /* Of the configuration file: credential.h. */
    struct bootstrap_keys *founding;
    struct replica *replica;
    struct loop_latency *gap;
    struct metrics *metrics;
    const struct aio_limit *aio_room;
    struct relay *relay;
    struct pulse *pulse;
    struct executor *executor;
    struct fence *fence;
    struct self_report *exposure;
    struct standby *standby;
    struct guest_tasks *guest_tasks;
    struct resets *resets;
    struct type_report *catalog;
    struct peers *peers;
    struct rollback *marks;
    struct witness_host *witness_host;
    struct tiebreaker *tiebreaker;
    bool witness; /* This node's file makes it a witness. */
    bool has_other_addresses; /* This node can work while the machine lacks `listen`. */
    const struct api_calls *calls;
    const char *(*refuse_peer)(uint32_t id, const char *disk, void *data);
    /* Continue the cluster with this node alone, as `epoch`. `lease_ms` is the longest lease in the
     * state at the end of the log. Returns 0 once the decision is on the disk: the process then
     * ends and is started again. If it returns an error code, nothing happens. */
    uint32_t (*recover)(uint32_t epoch, uint32_t lease_ms, void *data);
    /* Called when a node was accepted, with the address at which it can be dialled. */
    void (*learn)(uint32_t id, const char *address, void *data);
    void (*majority_ends)(uint32_t id, void *data); /* See daemon_stop_before_quorum_loss(). */
    void *data;
};

/* Open all servers. Returns 0, or a code with *ret_why (to free). */
[[nodiscard]] uint32_t api_open(const struct api_config *config, struct api **ret, char **ret_why);
/* Begin to answer calls; until then they get ERROR_NOT_READY. */
void api_start(struct api *a, struct consensus *consensus);
void api_close(struct api *a);
void api_free(struct api *a); /* Call it once the loop has run. */

/* A command was applied: end the connections of callers that have lost all access by it, and notify
 * the clients that follow events (events.follow). */
void api_on_command(struct api *a, const struct command *cmd, const struct reply *reply);
/* The keyring has changed: show its key to new callers, and close the connections of the nodes that
 * it refuses. */
void api_on_keys_changed(struct api *a);
/* The state was replaced by a snapshot: callers may have lost their rights. */
void api_on_restored(struct api *a);

#endif
