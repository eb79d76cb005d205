/* Lets a starting resource have its suspended earlier instance on the same machine killed. Nodes
 * share a machine in test clusters, where a frozen process would keep its ports and locks from its
 * successor. A start proves that the predecessor's node was declared down.
 *
 * The guardians meet at a socket in the cleanup records' directory, which only their user can
 * reach. It is named after the resource's `identity`; with 0 these functions do nothing. Guardians
 * only. */
#ifndef HOLDFAST_RESOURCES_GUARDIAN_SUCCESSOR_H
#define HOLDFAST_RESOURCES_GUARDIAN_SUCCESSOR_H

#include <stdint.h>

/* Get a socket that becomes readable when another node's instance is about to start; -1: none. */
int listen_for_new_instance(uint64_t identity);
/* Close the socket of listen_for_new_instance(), which lets a waiting new instance start. */
void close_new_instance_listener(uint64_t identity, int fd);
/* Notify a suspended instance of the same resource, and wait a few seconds at most for its exit. */
void notify_suspended_instance(uint64_t identity);

#endif
