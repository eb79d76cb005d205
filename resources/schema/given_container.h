/* Parses and checks the properties of a container, as far as that needs no engine. Pure. A returned
 * text is an error message, and NULL means valid. Results are allocated in the arena. */
#ifndef HOLDFAST_RESOURCES_SCHEMA_GIVEN_CONTAINER_H
#define HOLDFAST_RESOURCES_SCHEMA_GIVEN_CONTAINER_H

#include "resources/schema/types.h"

/* An item of the property Ports: a range of `count` consecutive ports. */
struct given_ports {
    const char *address; /* The host address to listen on; "": all addresses. */
    const char *protocol;
    unsigned outside, inside, count;
};

const char *given_parse_ports(const char *text, struct arena *a, struct given_ports *ret);
/* Split Command into words, with NULL after the last. Returns NULL if a quote is not closed. */
const char **given_split_command(const char *text, struct arena *a);

const char *given_check_command(const char *text, struct arena *a);
const char *given_check_container_name(const char *text, struct arena *a);
const char *given_check_container_options(const char *text, struct arena *a);
const char *given_check_image(const char *text, struct arena *a);
const char *given_check_ports(const char *text, struct arena *a);
const char *given_check_socket(const char *text, struct arena *a);
const char *given_check_volume(const char *text, struct arena *a);
const char *given_check_docker(const struct type *t, const struct value *properties,
                               struct arena *a);

#endif
