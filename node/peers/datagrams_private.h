/* What the files of datagrams.h share with each other, and with peers.c. */
#ifndef HOLDFAST_NODE_PEERS_DATAGRAMS_PRIVATE_H
#define HOLDFAST_NODE_PEERS_DATAGRAMS_PRIVATE_H

#include "node/peers/datagrams.h"

struct datagrams *datagrams_open(struct peers *peers);
void datagrams_free(struct datagrams *d);

#endif
