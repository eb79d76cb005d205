/* Warns when this machine runs out of asynchronous I/O requests. Raft needs them to write its log.
 *
 * All programs share what fs.aio-max-nr allows; databases can take all of it. If none are left, a
 * daemon cannot start (EXIT_TEMPORARY), and a running daemon exits when it begins the next segment
 * of its log. Therefore the daemon checks at its start and every ten minutes, and warns in time.
 * Loop thread. */
#ifndef HOLDFAST_NODE_HOST_AIO_LIMIT_H
#define HOLDFAST_NODE_HOST_AIO_LIMIT_H

#include <uv.h>

struct aio_limit {
    uv_timer_t timer;
    char text[300]; /* The warning; "": none. */
};

void aio_limit_open(struct aio_limit *r, uv_loop_t *loop);
void aio_limit_close(struct aio_limit *r);
/* Return the warning that fs.aio-max-nr is nearly used up; NULL if it is not. */
const char *aio_limit_get_warning(const struct aio_limit *r);

/* Read `aio-nr` and `aio-max-nr` in `dir`. Log when the warning begins, and when it ends. */
void aio_limit_check(struct aio_limit *r, const char *dir);

#endif
