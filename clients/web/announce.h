/* Publishes this server's address and key on request: see clients/common/web_servers.h. */
#ifndef HOLDFAST_CLIENTS_WEB_ANNOUNCE_H
#define HOLDFAST_CLIENTS_WEB_ANNOUNCE_H

/* The thread that publishes address and key. `data` is the struct web. Ends at change_feed_stop().
 */
void *announce_thread_main(void *data);

#endif
