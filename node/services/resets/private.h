/* Internals of resetting TCP clients after an IP failover: resets.c schedules the socket scans,
 * floating_ip.c updates the connection lists, exchange.c replicates and store.c saves them. */
#ifndef HOLDFAST_NODE_SERVICES_RESETS_PRIVATE_H
#define HOLDFAST_NODE_SERVICES_RESETS_PRIVATE_H

#include <uthash.h>

#include "groupmgr/groupmgr.h"
#include "node/services/resets/resets.h"
#include "node/services/resets/sample.h"

/* Another node that keeps a copy of an address's connection list, as the owner sees it. */
struct holder {
    struct floating_ip *ip;
    uint32_t node;
    struct list *has; /* The list that the node had last, or probably has. */
    uint64_t due_ms;  /* When to compare the lists again if nothing changes. */

    /* A transfer is under way while `target` is not NULL. */
    struct list *target, *changes;
    size_t sent;
    struct bytes received;
};

struct floating_ip {
    struct resets *resets;
    uint64_t resource;
    struct in6_addr address; /* The floating IP; IPv4 is stored as ::ffff:a.b.c.d. */
    struct list *list;       /* The stale TCP connections, and those of the last scan. */
    struct list *stale;

    bool is_defined;        /* The last sync found the address in the replicated state. */
    bool is_here;           /* The address runs, starts or stops on this node. */
    uint64_t run;           /* Id of the IP's start operation while Online here; else 0. */
    bool awaits_dependents; /* The IP is Online here, and a dependent resource is stopping. */
    bool owes_sample;
    bool is_sampled;      /* A worker thread is using `sample`. */
    uint64_t sampled_run; /* The value of `run` when `sample` began. */
    struct sample sample;

    bool was_present;     /* The IP was up here at the last connection scan. */
    uint32_t packets;     /* The interface's packet counter at the last sample. */
    uint64_t received_ms; /* When the packet counter last changed. */
    bool is_silent;    /* At the last sample, clients may have been unable to reach the address. */
    bool has_received; /* Packets have arrived since tickle ACKs were last sent. */
    unsigned round, rounds_left;
    uint64_t round_ms; /* When the next round of tickle ACKs is due. */

    struct holder holders[NODES_MAX];
    unsigned transfers;
    struct bytes incoming; /* The chunks of list changes received from the owner so far. */
    UT_hash_handle hh;
};

struct resets {
    struct resets_config config;
    struct floating_ip *ips; /* Hash table, keyed by resource id. */
    uv_timer_t timer;
    bool closing;

    uv_work_t sampling;
    struct sample *samples;      /* The connection scans in progress; or NULL. */
    uint64_t cpu_ms, sampled_ms; /* CPU time and end time of the last sampling. */
    uint64_t resumptions;        /* executor_resumption_count() at the last sample. */

    uv_work_t storing;
    bool is_unstored, is_storing;
    struct bytes file;
};

/* resets.c */
void resets_sample_connections_soon(struct resets *s);

/* floating_ip.c */
struct floating_ip *floating_ip_find(const struct resets *s, uint64_t resource);
struct floating_ip *floating_ip_add(struct resets *s, uint64_t resource,
                                    const struct in6_addr *address);
void floating_ip_remove(struct floating_ip *ip);
void floating_ip_set_connections(struct floating_ip *ip,
                                 struct list *list); /* Takes the reference. */
/* Record whether the address is on this node, according to the state. */
void floating_ip_set_location(struct floating_ip *ip, bool is_here, uint64_t run);
/* Add the connections that only list `other` has, as stale. Returns whether there were any. */
bool floating_ip_merge_connections(struct floating_ip *ip, const struct list *other);
/* Get when the next round of tickle ACKs is due; UINT64_MAX: there is none. */
uint64_t floating_ip_next_tickle_ms(const struct floating_ip *ip);
void floating_ip_begin_tcp_scan(struct floating_ip *ip, uint64_t now_ms);
void floating_ip_finish_tcp_scan(struct floating_ip *ip, uint64_t now_ms);

/* exchange.c: update the connection list on the other possible owners of the address. */
void replicate_connection_list(struct floating_ip *ip);

/* store.c */
void store_read(struct resets *s);  /* Load the connection lists from disk. Blocks. */
void store_write(struct resets *s); /* Save the connection lists, if one has changed. */

#endif
