/* Exports, plans and applies definitions through API calls to a cluster, using definition.h. The
 * program supplies the transport and the error reporting, as callbacks in a struct remote.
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
    struct value params; /* The API call's parameters, as a map. */
    bool changing;       /* The call is a change, which the program must make exactly-once. */
    const char *about;   /* The subject of a failure, such as "group web"; may be NULL. */
    /* Return whether the error `code` is expected, and must not be reported. May be NULL. */
    bool (*tolerates)(uint32_t code);
    uint32_t refused; /* The program sets this to the code of a tolerated refusal. */
};

/* The place in a definition file that caused an error. */
struct blame {
    const char *key;   /* A setting, or the name of an object; NULL: unknown. */
    unsigned line;     /* The line number in the TOML text; 0: unknown. */
    const char *cause; /* The error text without place and step; NULL: use the full text. */
};

struct remote {
    /* Make an API call, and allocate its reply in `a`. Returns false for a tolerated error, and
     * after reporting any other failure. */
    bool (*call)(struct remote *r, struct remote_call *call, struct arena *a,
                 const struct value **ret);
    /* Report a failure. `about` may be NULL; `remedy` NULL: the usual advice for the code. Texts
     * may hold control characters, and are valid during the call only. */
    void (*refuse)(struct remote *r, const char *about, uint32_t code, const char *cause,
                   const char *remedy);
    /* Report a warning from the cluster that the plan did not predict. May be NULL. */
    void (*warn)(struct remote *r, const char *line);
    void *data;           /* The program's context for the callbacks above. */
    struct arena *arena;  /* All results are allocated here. */
    uint64_t deadline_ms; /* Deadline of waits for operations (clock_boot_ms()); 0: none. */
    const char *outcome;  /* For `refuse`: the outcome of the failed operation, or NULL. */
    struct blame blame;   /* For `refuse`: where in the definition file the error is. */
    bool stale;           /* Reads may be answered by a node without quorum. */
    bool exports_guests;  /* An export has the XML of held guests, which may be private. */
};

/* A definition and its plan. The caller sets the first seven members; plan_parse_toml() may set
 * `toml` for it. */
struct planned {
    const char *path; /* The definition's name in messages. */
    struct toml toml;
    /* The log index of an earlier plan or export; 0: none. The plan is refused if an object that
     * the definition names has changed since. */
    uint64_t approved_index;
    bool risk_running_twice; /* Pass `risk_running_twice` with the steps (docs/api/calls.md). */
    bool ignores_locks;      /* Let the steps pass the locks of resources. */
    bool discards_states;    /* Let the steps delete saved guests. */
    bool is_for_apply;       /* The caller will apply the plan, so it needs the rights for that. */
    uint64_t index;          /* The log index at planning time. */
    struct plan plan;
    struct value effects; /* A sorted map of the groups that change, as whatif.run reports them. */
    /* An array of {action, name, group, node}: the starts and stops of resources, in order. */
    struct value transitions;
    bool lacks_transitions; /* The dry run dropped events, so `transitions` is incomplete. */
    struct value deferred;  /* A sorted map of the resources whose changes wait for a start. */
    struct value stopped; /* A sorted map from the resources that the steps stop to their groups. */
    struct value unstarted;          /* A sorted map of the resources that apply will not start. */
    struct value warnings;           /* An array of texts; plan_apply_steps() may add more. */
    struct value predicted_warnings; /* Warnings of the dry run, so that none is repeated. */
    struct value disk_guards;        /* An array of the predicted disk protection of new disks. */
    struct value predicted;          /* The resources whose disk protection was predicted. */
    struct value take_over;          /* An array of TakeOverFinding. */
    bool is_rehearsed;               /* false: the dry run could not cover all steps. */
    unsigned steps_done;
    uint64_t *indexes;                /* The log index of each executed step. */
    struct expectation *expectations; /* Object versions, to detect concurrent changes. */
    unsigned expectation_count;
};

/* Export the definition of the groups `names`, or of the whole cluster if `count` is 0. *ret_index
 * gets the log index of the export. `ret_index` may be NULL. */
bool remote_export_definition(struct remote *r, const char *const names[], unsigned count,
                              struct value *ret, uint64_t *ret_index);

/* Export the definition of the node `name`, and its log index. */
bool remote_export_node(struct remote *r, const char *name, struct value *ret, uint64_t *ret_index);

bool plan_parse_toml(struct remote *r, struct planned *p, const char *text, size_t len);
/* Make the plan, and check it in a dry run. Fails if the definition is invalid, or the cluster
 * would refuse a step. Nothing is to be deleted unless `deletes`. */
bool plan_compute_and_simulate(struct remote *r, struct planned *p, bool deletes);
/* Execute the plan's steps. Returns when the last operations have begun. A step is refused if
 * another client has changed its object since the plan was made; a start or stop also if another
 * client has started or stopped its group. No step follows a stop that has not succeeded. */
bool plan_apply_steps(struct remote *r, struct planned *p);
/* Get the operation IDs of the plan's starts, and of the stops that the apply has not awaited. */
struct value plan_list_operation_ids(struct arena *a, const struct planned *p);
/* Record that the caller itself changed the object of `about`, and so its group, at the log index
 * `index`, so that the change does not count as a concurrent one. */
void plan_record_own_change(struct planned *p, const struct step *about, uint64_t index);
bool step_sets_desired_state(const struct step *step);
/* Wait until the plan's operations have finished. Fails unless all resources are then online or
 * offline as the definition says, whether or not a step was about them. The failure names each
 * group that is not. */
bool plan_await_desired_states(struct remote *r, const struct planned *p);

/* Get {index, differences, steps, groups, resources, unmet, warnings, rehearsed, applied} of
 * docs/reference/definition-files.md. */
struct value plan_build_report(struct arena *a, const struct planned *p, bool applied);
/* Get an array of {kind, name, group, state, text}: the resources that still differ from the
 * definition after the steps. `text` is a sentence with the command that fixes that. */
struct value plan_list_unmet_goals(struct arena *a, const struct planned *p);
bool plan_change_waits_for_start(const struct planned *p, const struct difference *d);
/* Format an object's label for messages, such as "resource db" or "cluster". */
const char *make_object_label(struct arena *a, const char *noun, const char *name);

#endif
