/* The standby check of an agent. It does not run the agent: even validate-all may change the node.
 */
#ifndef HOLDFAST_RESOURCES_OCF_STANDBY_H
#define HOLDFAST_RESOURCES_OCF_STANDBY_H

#include "resources/driver/driver.h"

enum driver_outcome ocf_could_start(struct driver *d);

#endif
