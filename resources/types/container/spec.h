/* Turns a resource's properties into the body of the request that creates its container. Labels on
 * the container say whose it is, and with which configuration it was made. Asks no engine. */
#ifndef HOLDFAST_RESOURCES_CONTAINER_SPEC_H
#define HOLDFAST_RESOURCES_CONTAINER_SPEC_H

#include <jansson.h>

#include "resources/driver/driver.h"

/* The path of the start permit file inside the container (container_holds.h). */
#define SPEC_PERMIT_TARGET "/.holdfast-permit"

enum spec_match {
    SPEC_FOREIGN,       /* Not created for a resource of this name. */
    SPEC_SAME_RESOURCE, /* Created for this resource name by another node on this machine. */
    SPEC_SAME_NODE,     /* Made by this node, with other properties or another fencing token. */
    SPEC_SAME,
};

/* Get the container's name. Valid during the driver's call. */
const char *spec_container_name(struct driver *d);
/* Build the JSON body of the create request; the caller owns it. Fails on an invalid property. */
enum driver_outcome spec_build_create_request(struct driver *d, const char *permit, json_t **ret);
/* Compare the engine's description of a container with `spec`. With NULL for `spec` the result is
 * SPEC_SAME_NODE at most. */
enum spec_match spec_match(const struct driver *d, const json_t *spec, const json_t *container);

#endif
