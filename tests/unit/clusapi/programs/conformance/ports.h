/* Waits for notifications. Each wait skips what comes before the notification that it wants. */
#ifndef CONFORMANCE_PORTS_H
#define CONFORMANCE_PORTS_H

#include "world.h"

/* The last notification. Its buffer is in `out`, with `size` bytes. */
extern struct told {
    DWORD_PTR key;
    WCHAR id[ROOM], parent[ROOM], name[ROOM], type[ROOM];
} told;

/* Return whether a port of the first version reports `flag` for `name` in time. */
BOOL hears(HCHANGE port, DWORD flag, LPCWSTR name);
/* The same for the second version; `name` NULL is any. */
BOOL hears_v2(HCHANGE port, CLUSTER_OBJECT_TYPE type, LONGLONG flag, LPCWSTR name);
#define HEARS(port, flag, name) CHECK(hears(port, CLUSTER_CHANGE_##flag, name))
#define HEARS_V2(port, type, flag, name) \
    CHECK(hears_v2(port, CLUSTER_OBJECT_TYPE_##type, CLUSTER_CHANGE_##flag##_V2, name))

/* Make a port of the second version for all changes of all objects. */
HCHANGE port_for_all(DWORD_PTR key);

#endif
