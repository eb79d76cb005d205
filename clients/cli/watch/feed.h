/* The tasks of the query workers of `holdfast watch`: keep an answer up to date, or run `why`. */
#ifndef HOLDFAST_CLIENTS_CLI_WATCH_FEED_H
#define HOLDFAST_CLIENTS_CLI_WATCH_FEED_H

#include "clients/cli/cli.h"

/* The error message for a node that refuses cluster.overview with ERROR_INVALID_FUNCTION. */
extern const char feed_too_old[];

/* Wait a moment for a node that has quorum; `cli` is then connected to it, and its replica is
 * current. Returns false if there is none. Reports nothing. */
bool feed_seek_quorum(struct cli *cli);

/* For query_worker_start(): make the read `method`, a string, again whenever an event has happened
 * or the quorum has come or gone, for ever and at whichever node answers. Each message is
 *
 *     {answer, lost, age_ms, changed, address}
 *
 * `lost` is nil, or why no node answers; `answer` is then the last one, which is `age_ms` old, or
 * nil. `changed`: more than time has led to the answer. `address`: the position of its node. */
void feed_follow(struct cli *cli, int fd, const void *method);

struct why_question {
    const char *kind, *name;
    unsigned address; /* Position of the node to ask first. */
};
/* For query_worker_start(): send, as one text, what `holdfast why` prints. */
void feed_send_why(struct cli *cli, int fd, const void *question);

#endif
