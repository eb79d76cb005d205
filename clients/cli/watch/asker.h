/* A child process that asks the cluster, and sends what it learns through a pipe. Calls block for
 * seconds while a node hangs, and the keys must work meanwhile; a process, unlike a thread, can be
 * killed at any point. A zeroed struct is an asker that does not run. */
#ifndef HOLDFAST_CLIENTS_CLI_WATCH_ASKER_H
#define HOLDFAST_CLIENTS_CLI_WATCH_ASKER_H

#include <sys/types.h>

#include "clients/cli/cli.h"
#include "net/message.h"

struct asker {
    pid_t pid; /* 0: it does not run. */
    int fd;    /* Readable when asker_read() has work. */
    struct bytes received;
    struct arena arena;
    const struct value *news; /* The newest message, in `arena`; NULL: none yet. */
};

/* Run `ask` in a child, with its own copy of `cli`, which must not be connected. Any earlier child
 * is killed. `ask` sends with asker_send() on `fd`. Returns false if no process can be made. */
bool asker_start(struct asker *a, struct cli *cli, void (*ask)(struct cli *, int fd, const void *),
                 const void *data);
/* In the child: send `m`, and release it. */
void asker_send(int fd, struct message *m);
/* Read what has come. Returns whether `news` has been replaced; the former one is then gone. If the
 * child has exited, `pid` becomes 0. */
bool asker_read(struct asker *a);
/* Kill the child; `news` stays. */
void asker_stop(struct asker *a);
void asker_release(struct asker *a);

#endif
