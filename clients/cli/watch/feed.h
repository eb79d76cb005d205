/* The background queries of `holdfast watch`: keep a result up to date, or run `why`. */
#ifndef HOLDFAST_CLIENTS_CLI_WATCH_FEED_H
#define HOLDFAST_CLIENTS_CLI_WATCH_FEED_H

#include "clients/cli/cli.h"

/* The error message for a node that refuses cluster.overview with ERROR_INVALID_FUNCTION. */
extern const char feed_too_old[];

/* Wait a moment for a node that has quorum; `cli` is then connected to it, and its replica is
 * current. Returns false if there is none. Prints no errors. */
bool connect_to_quorate_node(struct cli *cli);

/* For query_worker_start(): make the read `method`, a string, again whenever an event has happened
 * or the quorum has come or gone, for ever and at whichever node answers. Each message is
 *
 *     {answer, lost, age_ms, changed, address}
 *
 * `lost` is nil, or why no node answers; `answer` is then the last one, which is `age_ms` old, or
 * nil. `changed`: more than time has led to the answer. `address`: the position of its node. */
void stream_query_results(struct cli *cli, int fd, const void *method);

struct why_question {
    const char *kind, *name;
    unsigned address; /* The index in cli->addresses of the node to ask first. */
};
/* For query_worker_start(): run `holdfast why`, and send its output to the parent process. */
void run_why_query_in_worker(struct cli *cli, int fd, const void *question);

#endif
