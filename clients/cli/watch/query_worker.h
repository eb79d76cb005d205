/* A child process that queries the cluster, and sends the results through a pipe. Calls block for
 * seconds while a node hangs, and the keyboard must work meanwhile; a process, unlike a thread, can
 * be killed at any point. A zeroed struct is a worker that does not run. */
#ifndef HOLDFAST_CLIENTS_CLI_WATCH_QUERY_WORKER_H
#define HOLDFAST_CLIENTS_CLI_WATCH_QUERY_WORKER_H

#include "base/os/spawn.h"
#include "clients/cli/cli.h"
#include "net/message.h"

struct query_worker {
    struct spawn child; /* `child.fd` is readable when query_worker_read() has work. */
    struct arena arena;
    const struct value *latest; /* The worker's newest message; NULL: none yet. */
};

/* Run `ask` in a child, with its own copy of `cli`, which must not be connected. Any earlier child
 * is killed. `ask` sends with query_worker_send() on `fd`. Returns false if no process can be made.
 */
bool query_worker_start(struct query_worker *a, struct cli *cli,
                        void (*ask)(struct cli *, int fd, const void *), const void *data);
/* In the worker process: send the message to the parent, and release it. */
void query_worker_send(int fd, struct message *m);
/* Read the worker's pending messages. Returns whether `latest` has been replaced; the former
 * message is then freed. If the worker process has exited, `child.pid` becomes 0. */
bool query_worker_read(struct query_worker *a);
void query_worker_release(struct query_worker *a);

#endif
