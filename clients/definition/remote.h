/* Exports, plans and applies definitions by calls to a cluster, around the pure definition.h. How a
 * call travels and how a failure is reported is up to the program: it fills in a struct remote.
 *
 * The functions block. One that returns false has reported its failure exactly once: by `call`, or
 * by `refuse`. Any thread. */
#ifndef HOLDFAST_CLIENTS_DEFINITION_REMOTE_H
#define HOLDFAST_CLIENTS_DEFINITION_REMOTE_H

#include "clients/definition/definition.h"
#include "clients/definition/toml.h"

/* One call of docs/api/calls.md. */
struct remote_call {
    const char *method;
    struct value params; /* A map. */
    bool changing;       /* The program adds what makes a change happen once. */
    const char *about;   /* The subject of a failure, such as "group web"; may be NULL. */
    /* Return whether a node's refusal with `code` is an answer, and no failure. May be NULL. */
    bool (*tolerates)(uint32_t code);
    uint32_t refused; /* The program sets this to the code of a tolerated refusal. */
};

/* The place in a definition that a refusal is about. */
struct blame {
    const char *key;   /* A setting, or the name of an object; NULL: unknown. */
    unsigned line;     /* Of the TOML text; 0: none. */
    const char *cause; /* Without the place and the step; NULL: the cause of the refusal. */
};

struct remote {
    /* Make the call, and put its answer into `a`. Returns false for a tolerated refusal, and after
     * reporting any other failure. */
    bool (*call)(struct remote *r, struct remote_call *call, struct arena *a,
                 const struct value **ret);
    /* Report a failure. `about` may be NULL; `remedy` NULL: the usual advice for the code. Texts
     * may hold control characters, and are valid during the call only. */
    void (*refuse)(struct remote *r, const char *about, uint32_t code, const char *cause,
                   const char *remedy);
    /* Report a warning that a step was answered with, and that the plan did not have. May be NULL.
     */
    void (*warn)(struct remote *r, const char *line);
    void *data;           /* For the three functions. */
    struct arena *arena;  /* Gets all results. */
    uint64_t deadline_ms; /* Deadline of waits for operations (clock_boot_ms()); 0: none. */
    const char *outcome;  /* For `refuse`: the outcome of the failed operation, or NULL. */
    struct blame blame;   /* For `refuse`. */
    bool stale;           /* A node without quorum may answer the reads. */
};

/* A definition and its plan. The caller sets the first four members; planned_read() may set
 * `toml` for it. */
struct planned {
    const char *path; /* The definition's name in messages. */
    struct toml toml;
    /* The `index` of an earlier plan or export; 0: none. The plan is refused if something that the
     * definition names has been changed since. */
    uint64_t approved_index;
    bool risk_running_twice; /* The steps get this parameter: docs/api/calls.md. */
    uint64_t index; /* At which this plan was made; 0 below functional level 3. */
    struct plan plan;
    struct value effects; /* A sorted map of the groups that change, as whatif.run reports them. */
    /* An array of {action, name, group, node}: the starts and stops of resources, in order. */
    struct value transitions;
    bool lacks_transitions; /* Private to transitions.c. */
    struct value deferred; /* A sorted map of the resources whose changes wait for a start. */
    struct value stopped; /* A sorted map from the resources that the steps stop to their groups. */
    struct value unstarted; /* A sorted map of the resources with SHORTFALL_NOT_STARTED. */
    struct value warnings;  /* An array of texts; planned_apply() may add more. */
    struct value predicted_warnings; /* Private to warnings.c. */
    struct value disk_guards; /* An array of DiskGuard, for the disks that the steps create. */
    struct value predicted;   /* Private to disk_guards.c. */
    bool is_rehearsed;        /* false: the dry run could not cover all steps. */
    unsigned steps_done;
    uint64_t *indexes;                /* Of the commands of the steps that are done. */
    struct expectation *expectations; /* Private to condition.c. */
    unsigned expectation_count;
};

/* Get the definition of the groups `names`, or of the whole cluster if `count` is 0.
 * *ret_index is as the `index` of a plan. `ret_index` may be NULL. */
bool remote_export(struct remote *r, const char *const names[], unsigned count, struct value *ret,
                   uint64_t *ret_index);

/* Get the definition of the node `name`, in the same way. */
bool remote_export_node(struct remote *r, const char *name, struct value *ret, uint64_t *ret_index);

/* Read the `len` bytes of `text` as TOML. */
bool planned_read(struct remote *r, struct planned *p, const char *text, size_t len);
/* Make the plan, and check it in a dry run. Fails if the definition is invalid, or the cluster
 * would refuse a step. Nothing is to be deleted unless `deletes`. */
bool planned_make(struct remote *r, struct planned *p, bool deletes);
/* Execute the plan's steps. Returns when the last operations have begun. A step is refused if
 * somebody else has changed its object since the plan was made; a start or stop also if somebody
 * else has started or stopped its group. No step follows a stop whose outcome is not done. */
bool planned_apply(struct remote *r, struct planned *p);
/* Get an array of the ids of the starts, and of the stops that planned_apply() has not awaited. */
struct value planned_operations(struct arena *a, const struct planned *p);
/* Note that the caller itself has changed the object of `about`, and so its group, by the command
 * `index`, so that this change refuses no step. */
void planned_note_change(struct planned *p, const struct step *about, uint64_t index);
/* Return whether `step` starts or stops something, or sets its desired state. */
bool step_sets_desired_state(const struct step *step);
/* Wait until the plan's operations have finished. Fails unless all resources are then online or
 * offline as the definition says, whether or not a step was about them. The failure names each
 * group that is not. */
bool planned_await(struct remote *r, const struct planned *p);

/* Get {index, differences, steps, groups, resources, unmet, warnings, rehearsed, applied} of
 * docs/reference/definition-files.md. */
struct value planned_document(struct arena *a, const struct planned *p, bool applied);
/* Get an array of {kind, name, group, state, text}: the resources that still differ from the
 * definition after the steps. `text` is a sentence with the command that fixes that. */
struct value planned_unmet(struct arena *a, const struct planned *p);
/* Return whether the change `d` is in force only from the resource's next start. */
bool planned_defers(const struct planned *p, const struct difference *d);
/* Get "resource db", or "cluster". */
const char *planned_object(struct arena *a, const char *noun, const char *name);

#endif
