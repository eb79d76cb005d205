/* Publishes this server's address and key on request: see clients/common/web_servers.h. */
#ifndef HOLDFAST_CLIENTS_WEB_ANNOUNCE_H
#define HOLDFAST_CLIENTS_WEB_ANNOUNCE_H

/* The thread that publishes them. `data` is the struct web. It returns after changes_stop(). */
void *announce_run(void *data);

#endif
