/* Decides which changes match a registration of a notification port. No I/O. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_NOTIFY_FILTER_H
#define HOLDFAST_CLIENTS_CLUSAPI_NOTIFY_FILTER_H

#include "clients/clusapi/notify/queue.h"

/* Get the flag with which the registration `r` reports the change `n`; 0 if it does not match. */
uint64_t filter_match(enum port_version version, const struct registration *r,
                      const struct notice *n);
/* Get the registration's HANDLE_CLOSE flag; 0 if it did not ask for that notification. */
uint64_t filter_get_handle_close_flag(enum port_version version, const struct registration *r);
bool filter_needs_registry(enum port_version version, const struct registration *r);
/* Get all flags that a registration for one object of `type` may have; 0 if there is no such
 * type. */
uint64_t filter_get_valid_flags(enum port_version version, DWORD type);

/* The version 2 notification flags that most object types have, each with its own values. */
struct type_flags {
    uint64_t all, deleted, state, common, private, close;
    uint64_t added; /* The flag for a new object, reported on the type `added_to`. */
    CLUSTER_OBJECT_TYPE added_to;
};
const struct type_flags *filter_flags(CLUSTER_OBJECT_TYPE type);
/* Get the type of the objects behind handles of `kind`; CLUSTER_OBJECT_TYPE_NONE for others. */
CLUSTER_OBJECT_TYPE to_object_type(enum handle_kind kind);

#endif
