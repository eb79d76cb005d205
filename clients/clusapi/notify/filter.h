/* Decides which changes a registration gets. Pure. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_NOTIFY_FILTER_H
#define HOLDFAST_CLIENTS_CLUSAPI_NOTIFY_FILTER_H

#include "clients/clusapi/notify/queue.h"

/* Get the flag with which `r` is notified of `n`; 0 if it is not notified. */
uint64_t filter_match(enum port_version version, const struct registration *r,
                      const struct notice *n);
/* Get the flag of `r` that asks for the closing of its handle; 0 if it has none. */
uint64_t filter_close_flag(enum port_version version, const struct registration *r);
/* Return whether `r` asks for anything that is kept in the registry. */
bool filter_needs_registry(enum port_version version, const struct registration *r);
/* Get all flags that a registration for one object of `type` may have; 0 if there is no such
 * type. */
uint64_t filter_valid(enum port_version version, DWORD type);

/* The V2 flags that most types of objects have, under different numbers. */
struct type_flags {
    uint64_t all, deleted, state, common, private, close;
    uint64_t added; /* A flag of the type `added_to`. */
    CLUSTER_OBJECT_TYPE added_to;
};
const struct type_flags *filter_flags(CLUSTER_OBJECT_TYPE type);
/* Get the type of the objects behind handles of `kind`; CLUSTER_OBJECT_TYPE_NONE for others. */
CLUSTER_OBJECT_TYPE filter_type_of(enum handle_kind kind);

#endif
