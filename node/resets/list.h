/* Sets of the TCP connections of one address. A list never changes, so a thread may read one while
 * the loop holds a reference. Each function that returns a list returns a reference. Pure. */
#ifndef HOLDFAST_NODE_RESETS_LIST_H
#define HOLDFAST_NODE_RESETS_LIST_H

#include <netinet/in.h>

#include "base/bytes.h"

/* For an address, the limit of the sampled connections, and that of the stale ones. */
enum { CONNECTIONS_MAX = 65536, LISTED_MAX = 2 * CONNECTIONS_MAX, CHANGES_MAX = 2 * LISTED_MAX };

/* Nodes send and store these 20 bytes as they are. */
struct listed {
    struct in6_addr client; /* IPv4 is mapped. */
    in_port_t client_port, port;
};

struct list {
    unsigned references;
    size_t count;
    uint64_t digest;
    struct listed items[]; /* Ascending by memcmp(), each once. */
};

/* What list_combine() keeps. */
enum { LIST_MINUS = 1, LIST_CHANGES = 3, LIST_UNION = 7 };

struct list *list_empty(void);
/* Make a list of `items`, which are in any order, and release them. */
struct list *list_sort(struct bytes *items);
/* Read untrusted bytes; NULL if they are not the items of a list, or more than `count_max`. */
struct list *list_read(const void *data, size_t len, size_t count_max);
/* Combine two lists, and cut the result at `count_max`. LIST_CHANGES keeps what is in only one of
 * them, so it also applies such changes. */
struct list *list_combine(const struct list *a, unsigned how, const struct list *b,
                          size_t count_max);
struct list *list_ref(struct list *l);
/* Drop the reference in `*place`, and put `l` there. Either may be NULL. */
void list_replace(struct list **place, struct list *l);

#endif
