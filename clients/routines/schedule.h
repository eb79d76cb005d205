/* All groups of a cluster, and the calls that stop or start them, in batches. The calls of one
 * batch run in parallel. Everything is in the routine's arena. */
#ifndef HOLDFAST_CLIENTS_ROUTINES_SCHEDULE_H
#define HOLDFAST_CLIENTS_ROUTINES_SCHEDULE_H

#include "clients/routines/stop_record.h"

/* How long a call waits for a group that is busy with another operation. */
enum { BUSY_MS_MAX = 10 * 60 * 1000 };

struct scheduled_group {
    const char *name;
    const struct value *view;    /* group.get */
    struct value resources;      /* Providers before their dependents. */
    struct scheduled_group *set; /* Of a member; otherwise NULL. */
    unsigned depth;              /* 1 without providers; otherwise greater than theirs. */
    unsigned calls, calls_done;
    struct setback setback; /* The group's first failure. */
};

struct scheduled_call {
    struct action action;
    struct scheduled_group *group;
    const char *entry; /* The object's name in the record. */
    uint64_t batch;
};

struct schedule {
    struct routine routine;
    bool hands_over;            /* A release or adoption: allowed in their modes. */
    uint64_t run;               /* Of stop_record_claim(). */
    const struct value *status; /* cluster.status */
    struct value record;        /* Of stop_record_read(). */
    struct value entries;       /* What a stop has added to the record, in order. */
    struct scheduled_group *groups;
    struct scheduled_call *calls;
    unsigned group_count, call_count;
    struct value positions; /* Private. */
};

/* While planning: read the groups and the stop record, and discard all scheduled calls. */
bool schedule_read(struct schedule *s);
/* Find a group by name; NULL if there is none. */
struct scheduled_group *schedule_find_group(const struct schedule *s, const char *name);
/* Return whether the desired state of `resource`, its own or that of its group `g`, is Online. */
bool schedule_desires(const struct scheduled_group *g, const struct value *resource);
/* Get the stop record's key for `object`, which is the view of `g` or one of its resources. */
const char *schedule_record_key(const struct schedule *s, const struct scheduled_group *g,
                                const struct value *object);
/* Get the key under which the stop record has the `wanted_index` of `g`. */
const char *schedule_index_key(const struct schedule *s, const struct scheduled_group *g);
/* Return whether anything but `cluster stop` has changed a desired state in `g` since a stop. */
bool schedule_changed_since_stop(const struct schedule *s, const struct scheduled_group *g);
/* Return whether `object`, as in schedule_record_key(), was taken offline after the stop. */
bool schedule_keeps_offline(const struct schedule *s, const struct scheduled_group *g,
                            const struct value *object);
/* Print the groups that have calls. `verb` says what the calls do: "stop". */
void schedule_announce(struct schedule *s, const char *verb);
/* Add the call `verb` ("online") for `object`, after the group's other calls. Lower stages go
 * first. The result is valid until the next call is added. */
struct scheduled_call *schedule_add(struct schedule *s, struct scheduled_group *g,
                                    const struct value *object, const char *verb, unsigned stage);

/* Try to begin `call`, whose batch began `waited_ms` ago. Returns false to be called again soon. */
typedef bool schedule_begin(struct schedule *s, struct scheduled_call *call, uint64_t waited_ms);
/* Make the calls and wait for their outcomes. Prints each group that is `done` ("stopped"). */
void schedule_run(struct schedule *s, schedule_begin *begin, const char *done);
/* Print the groups that have failed. The result lists all groups that had calls. */
struct routine_result schedule_finish(struct schedule *s, const char *verb, const char *success,
                                      const char *standing, const char *advice);

#endif
