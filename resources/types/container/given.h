/* Reads and checks the properties of a container, as far as that needs no engine. Pure. A returned
 * text is an error message, and NULL means valid. Results live in `a`. */
#ifndef HOLDFAST_RESOURCES_CONTAINER_GIVEN_H
#define HOLDFAST_RESOURCES_CONTAINER_GIVEN_H

#include "resources/schema/types.h"

/* An item of Ports: `count` consecutive ports. */
struct given_ports {
    const char *address; /* "": all of the node's. */
    const char *protocol;
    unsigned outside, inside, count;
};

const char *given_ports_read(const char *text, struct arena *a, struct given_ports *ret);
/* Split Command into words, with NULL after the last. Returns NULL if a quote is not closed. */
const char **given_command_words(const char *text, struct arena *a);

const char *given_command_fault(const char *text, struct arena *a);
const char *given_container_name_fault(const char *text, struct arena *a);
const char *given_container_options_fault(const char *text, struct arena *a);
const char *given_image_fault(const char *text, struct arena *a);
const char *given_ports_fault(const char *text, struct arena *a);
const char *given_socket_fault(const char *text, struct arena *a);
const char *given_volume_fault(const char *text, struct arena *a);
/* Validate the properties of a "docker" resource together. */
const char *given_docker_fault(const struct type *t, const struct value *properties,
                               struct arena *a);

#endif
