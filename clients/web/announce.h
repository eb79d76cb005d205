/* Answers the question of clients/common/web_servers.h for this holdfast-web. */
#ifndef HOLDFAST_CLIENTS_WEB_ANNOUNCE_H
#define HOLDFAST_CLIENTS_WEB_ANNOUNCE_H

/* The thread that answers. `data` is the struct web. It returns after changes_stop(). */
void *announce_run(void *data);

#endif
