/* The file that lists the guests for which libvirt needs the cluster's consent (gate.h). It has a
 * line for each, with the fields of `struct listed_guest` between tabs. */
#ifndef HOLDFAST_RESOURCES_VM_GATE_LIST_H
#define HOLDFAST_RESOURCES_VM_GATE_LIST_H

#include "base/value.h"

struct listed_guest {
    const char *key; /* The name or UUID, as libvirt prints it; NULL: not known, so not written. */
    uint64_t id;     /* The resource's id. */
    uint64_t domain; /* A digest of the property Domain that has led to `key`. */
    const char *owner; /* The group's owner when the list was written. */
    const char *resource;
    struct listed_guest *next;
};

/* Read the list into the arena; NULL if it is empty or cannot be read. */
struct listed_guest *gate_list_read(const char *path, struct arena *a);
/* Replace the list durably, unless it is up to date. Returns false with errno. */
bool gate_list_write(const char *path, const struct listed_guest *first, struct arena *a);

#endif
