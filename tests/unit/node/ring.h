/* A keyring in a directory of its own. */
#ifndef HOLDFAST_TESTS_UNIT_NODE_RING_H
#define HOLDFAST_TESTS_UNIT_NODE_RING_H

#include "node/host/config/config.h"
#include "node/host/identity/keyring.h"

struct ring {
    char dir[64];
    struct config config;
    struct keyring *k;
};

void ring_setup(struct ring *r, uint32_t id); /* Of an open cluster. */
/* Read the directory again, as a daemon that starts. Returns the code of keyring_open(). */
uint32_t ring_restart(struct ring *r);
void ring_teardown(struct ring *r);

#endif
