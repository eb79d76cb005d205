/* Functions of driver.c that are private to this directory. */
#ifndef HOLDFAST_RESOURCES_DRIVER_PRIVATE_H
#define HOLDFAST_RESOURCES_DRIVER_PRIVATE_H

#include "resources/driver/protocol.h"

/* Send `request` to the monitor process during a driver call, and wait for the reply. */
void driver_ask_monitor(enum driver_news request, struct driver_reply *ret);

#endif
