/* Shared by probes.c (what is probed when), stops.c (stopping what was found) and requests.c (the
 * probes for a call). */
#ifndef HOLDFAST_NODE_CHECKS_UNMANAGED_PROBES_PRIVATE_H
#define HOLDFAST_NODE_CHECKS_UNMANAGED_PROBES_PRIVATE_H

#include <uthash.h>

#include "groupmgr/groupmgr.h"
#include "node/checks/unmanaged/probes.h"
#include "node/checks/unmanaged/task.h"

enum { PROBES_RUNNING_MAX = 8, STOPS_RUNNING_MAX = 8 };

/* A resource that this node probes, or whose service the search has found here. Times are those of
 * the loop. */
struct watched {
    uint64_t id;
    struct probes *probes;
    uint64_t pass;     /* Number of the last pass that visited the resource. */
    uint64_t settings; /* The resource's `changed_index` when the last probe began. */
    uint64_t began_ms; /* When the last probe began; 0: one is due. */
    uint64_t began_in; /* The resource's `operation` then. */
    uint64_t serial;   /* The value of `probes->started` then. */
    unsigned requests; /* How many requests wait for a probe. */
    bool has_answered; /* A probe has ended, or the cluster has run the resource here. */

    bool is_found;
    uint64_t found_in;   /* The `began_in` of the last probe that has found the instance. */
    bool came_with_node; /* The instance was there when the node joined, or came up in its boot. */
    bool was_stopped;    /* An instance was stopped, so a later one has another origin. */
    unsigned stops;      /* How often the stop of this instance was tried. */
    uint64_t stop_at_ms; /* The earliest time of the next try. */
    char *stop_note;     /* Why the instance was not stopped; NULL: no stop has ended. */
    char *stopped;       /* Describes the instance while it is being stopped. */

    enum { WATCHED_IDLE, WATCHED_PROBING, WATCHED_AWAITING_STATE, WATCHED_STOPPING } activity;
    struct probe_task *task;     /* NULL unless probing or stopping. */
    struct watched *next_active; /* In the list of those that are not idle. */
    UT_hash_handle hh;
};

struct probes {
    struct standby_config config;
    struct standby *standby;
    const struct executor *executor;
    uv_timer_t timer;
    bool closing;
    bool changed;            /* A finding has changed since they were published. */
    struct watched *watched; /* Hash table, keyed by resource id. */
    struct watched *active;
    unsigned probing, stopping;
    unsigned probed, probed_in_pass; /* The probed resources of the last pass, and of this one. */
    uint64_t started;                /* How many probes have begun. */
    uint64_t next_group;             /* Id of the next group to visit; 0: the first. */
    uint64_t pass;
    uint64_t joined_ms; /* When this daemon first saw its node as a member; 0: not yet. */
    uint64_t joined_in; /* The node's incarnation then. It is a log index, like a resource's id. */
    bool follows_boot;  /* The machine had just booted when this daemon started. */
    struct probe_request *requests;
};

/* probes.c */

const struct cluster *probes_cluster(const struct probes *p);
/* Get this node if it may run tasks: it is a member, and has read the log. Otherwise NULL. */
const struct node *probes_own_node(const struct probes *p);
/* Return whether a task for `r`, which may be NULL, may run on this node now. */
bool probes_may_touch(const struct probes *p, const struct resource *r);
/* Return whether the machine's boot may still be starting services. */
bool probes_boot_is_recent(const struct probes *p);
struct watched *watched_find(const struct probes *p, uint64_t id); /* NULL if there is none. */
struct watched *watched_find_or_add(struct probes *p, uint64_t id);
void watched_set_activity(struct watched *w, unsigned activity);
void watched_set_found(struct watched *w, bool is_found);
void watched_start_probe(struct watched *w, const struct resource *r);
/* Add the finding of `w`, if it has one, to `list`. */
void watched_add_finding(const struct watched *w, struct check_results *list);
void probes_publish(struct probes *p);

/* stops.c */

/* Begin to stop one instance of the resources of `g`, if that is due. */
void stops_begin_in_group(struct probes *p, const struct group *g);
/* Return whether the state allows a stop of the instance that `w` has found. */
bool stop_is_allowed(const struct watched *w);

/* requests.c */

/* Start the probes that requests wait for, and answer the requests that are done. */
void requests_advance(struct probes *p);

#endif
