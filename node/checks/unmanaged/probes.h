/* CHECK_PROBE: probes this node for the services of agents and scripts that run outside the
 * cluster's control, and stops unmanaged instances as groupmgr/state/resources/unmanaged.h allows.
 * CHECK_SEARCH finds those of the other types. The findings of both are in CHECK_UNMANAGED. A run
 * of a job is one probe or one stop: a task of resources/driver/unmanaged_task.h.
 *
 * A resource is probed when this daemon first sees it, when its settings change, a few times after
 * a boot, before calls (node/calls/unmanaged_check.h), and otherwise rarely.
 *
 * Invariant: a task never runs beside the cluster's own instance on this node, so a stop cannot hit
 * that instance. A task begins only while neither the state nor the monitor has the resource here.
 * The executor starts a resource only after the state says so, and probe_is_obsolete() has the task
 * killed before the executor sees that state. The start does not wait. A task also dies with this
 * daemon, and the programs that survive it can no longer act: resources/driver/syscall_guard.h.
 *
 * Invariant: a stop never hits the instance of another node. Nothing is probed or stopped on a
 * machine that has two nodes, and resources/driver/unmanaged_task.h excludes other machines.
 *
 * A stop follows a read barrier, so it is decided on the current state. It is killed as soon as the
 * state no longer allows it. Loop thread. */
#ifndef HOLDFAST_NODE_CHECKS_UNMANAGED_PROBES_H
#define HOLDFAST_NODE_CHECKS_UNMANAGED_PROBES_H

#include "node/checks/queue.h"

/* Search this node now for unmanaged services of the resources whose ids are in the array `ids`
 * (untrusted). Also probe those that the cluster does not run yet, or that an earlier probe has
 * found. Returns false if `s` is NULL or too many requests wait. Otherwise `done` is called once,
 * perhaps from inside, and borrows `found`. */
typedef void (*standby_found_unmanaged)(const struct check_results *found, void *data);
bool standby_find_unmanaged(struct standby *s, const struct value *ids,
                            standby_found_unmanaged done, void *data);

/* The state of a job. Times are those of the loop. */
struct watched {
    struct check_job *job;
    bool is_counted;   /* The job is one of the `probed`. */
    bool is_current;   /* false: a probe is due at once. */
    uint64_t settings; /* The resource's `changed_index` when the last probe began. */
    uint64_t began_in; /* The resource's `operation` then. */
    uint64_t serial;   /* The value of `started` then. */
    bool has_answered; /* A probe has ended, or the cluster has run the resource here. */

    bool is_found;
    uint64_t found_in;   /* The `began_in` of the last probe that has found the instance. */
    bool came_with_node; /* The instance was there when the node joined, or came up in its boot. */
    bool was_stopped;    /* An instance was stopped, so a later one has another origin. */
    bool is_stopping;    /* The present run is a stop. */
    unsigned stops;      /* How often the stop of this instance was tried. */
    uint64_t stop_at_ms; /* The earliest time of the next try. */
    char *stop_note;     /* Why the instance was not stopped; NULL: no stop has ended. */
    char *stopped;       /* Describes the instance while the task stops it. */
    struct watched *prev, *next; /* In `found`. */
};

struct unmanaged_state {
    struct check_results in_pass; /* The findings of the present pass of CHECK_SEARCH. */
    uint64_t next_group;          /* The id of the group with which that pass goes on; 0: none. */
    struct watched *found;
    struct probe_request *requests;
    unsigned searching, stopping, probed;
    uint64_t started;   /* How many probes have begun. */
    uint64_t joined_ms; /* When this daemon first saw its node as a member; 0: not yet. */
    uint64_t joined_in; /* The node's incarnation then. It is a log index, like a resource's id. */
    bool follows_boot;  /* The machine had just booted when this daemon started. */
};

bool probes_cover(const struct node *self, const struct resource *r);
enum check_need probes_need(struct check_job *job, const struct resource *r);
void probes_run(struct check_job *job, const struct resource *r);
bool probe_is_obsolete(struct check_job *job);
void probes_release(struct check_job *job);

bool machine_has_just_booted(void);
void probes_note_join(struct standby *s);
/* Begin the stops that are due, publish the findings, and advance the requests. */
void probes_tick(struct standby *s);
/* Start the probes that requests wait for, and answer the requests that are done. */
void probes_advance_requests(struct standby *s);

/* ------------------------------- for stops.c, requests.c and standby_unmanaged.c */

/* Return whether a task for `r`, which may be NULL, may run on this node now. */
bool probes_may_touch(const struct standby *s, const struct resource *r);
/* Return whether the machine's boot may still be starting services. */
bool probes_boot_is_recent(const struct standby *s);
unsigned probes_count_running(const struct standby *s);
void probes_publish(struct standby *s);
/* Get the clause that follows `word` in the answer of a task; NULL if it has another word. */
const char *probe_answer_after(const struct standby_answer *answer, const char *word);
struct watched *watched_of(struct check_job *job); /* NULL gives NULL. */
void watched_set_found(struct watched *w, bool is_found);
/* Add the finding of `w`, if it has one, to `list`. */
void watched_add_finding(const struct watched *w, struct check_results *list);

/* Begin to stop one instance of the resources of `g`, if that is due. */
void stops_begin_in_group(struct standby *s, const struct group *g);
void stop_run(struct watched *w);
/* Return whether the state allows a stop of the instance that `w` has found. */
bool stop_is_allowed(const struct watched *w);

/* Like standby_find_unmanaged(), without probes and without a limit. */
void search_resources(struct standby *s, const struct value *ids, standby_found_unmanaged done,
                      void *data);

#endif
