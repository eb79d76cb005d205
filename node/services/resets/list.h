/* Sets of the TCP connections of one address. A list never changes, so a thread may read one while
 * the loop holds a reference. Each function that returns a list returns a reference. Pure. */
#ifndef HOLDFAST_NODE_SERVICES_RESETS_LIST_H
#define HOLDFAST_NODE_SERVICES_RESETS_LIST_H

#include <netinet/in.h>

#include "base/bytes.h"

/* A floating IP lists up to CONNECTIONS_MAX open connections, and as many that await a reset. */
enum { CONNECTIONS_MAX = 65536, LISTED_MAX = 2 * CONNECTIONS_MAX, CHANGES_MAX = 2 * LISTED_MAX };

/* One TCP connection. Nodes send and store these 20 bytes unconverted. */
struct listed {
    struct in6_addr client; /* The client's address; IPv4 is stored as ::ffff:a.b.c.d. */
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
/* Make a sorted list without duplicates from the unsorted `items`, and release that buffer. */
struct list *list_sort(struct bytes *items);
/* Parse a connection list from untrusted bytes; NULL if it is invalid or exceeds `count_max`. */
struct list *list_read(const void *data, size_t len, size_t count_max);
/* Combine two connection lists into at most `count_max` entries. LIST_CHANGES is the symmetric
 * difference, so it both computes and applies a list of changes. */
struct list *list_combine(const struct list *a, unsigned how, const struct list *b,
                          size_t count_max);
struct list *list_ref(struct list *l);
/* Drop the reference in `*place`, and put `l` there. Either may be NULL. */
void list_replace(struct list **place, struct list *l);

#endif
