/* Definitions: a cluster's desired configuration, as a tree of base/value.h.
 * docs/reference/definition-files.md has its form and the rules.
 *
 *     text <-> toml.h <-> tree --- from_tree.c ---> entries (entry.h) --+
 *                         tree <-- to_tree.c --+                        +--> steps.c --> plan
 *     answers of a node ------ from_cluster.c -+--> entries ------------+
 *
 * Pure: no I/O, and no knowledge of TOML or of calls (remote.h has those). All results are in the
 * arena, and borrow from the arguments. Any thread. */
#ifndef HOLDFAST_CLIENTS_DEFINITION_DEFINITION_H
#define HOLDFAST_CLIENTS_DEFINITION_DEFINITION_H

#include "base/value.h"

/* A cluster's objects, as the answers to calls of docs/api/calls.md. A nil counts as an empty
 * answer. */
struct cluster_answers {
    struct value cluster;   /* cluster.get */
    struct value nodes;     /* node.list */
    struct value networks;  /* network.list */
    struct value fencing;   /* fence.list */
    struct value groups;    /* An array: group.get of the groups to export, or of a tree's. */
    struct value resources; /* resource.list; names suffice. Only for a plan. */
    struct value types;     /* A map: type.get for each name of definition_family_types(); nil for a
                             * type that exists and cannot be described. */
    uint32_t group_count;   /* Of the whole cluster. Only for a plan. */
};

/* Get the names of the members of families (ocf:...) that `tree` or the groups of `answers` use,
 * as an array. `tree` may be NULL, or invalid. */
struct value definition_family_types(struct arena *a, const struct value *tree,
                                     const struct cluster_answers *answers);

/* Get the definition of all that is in `answers`. */
struct value definition_export(struct arena *a, const struct cluster_answers *answers);

/* ------------------------------------------------------------------ plans */

enum difference_kind { DIFFERENCE_NEW, DIFFERENCE_CHANGED, DIFFERENCE_DELETED, DIFFERENCE_KEPT };

/* An object that differs from the definition. DIFFERENCE_KEPT: it would be deleted, if that were
 * allowed. */
struct difference {
    enum difference_kind kind;
    const char *noun, *name; /* "resource", "db"; the cluster's name is "". */
    const char *group;       /* Of a resource; otherwise NULL. */
    /* An array of maps {name, from, to}, with values as a tree has them, and nil for none. Secrets
     * are masked. */
    struct value settings;
    bool runs; /* The object is a resource that runs now. */
};

/* One step of a plan: a call that changes the cluster. */
struct step {
    const char *method;
    struct value params; /* May hold secrets. */
    const char *noun;    /* Of the object that the call is about. */
    const char *name;    /* Of that object; the tree's own pointer, if it has the object. */
    const char *group;   /* The group concerned, or NULL. Equal groups have equal pointers. */
    const char *family;  /* Like `group`, but equal for groups that dependencies connect. */
    const char *type;    /* Of the resource that the call is about, or NULL. */
    /* A step may run when the operations of all earlier batches have finished. From batch 1 on, its
     * group must have no other operation in progress either. */
    unsigned batch;
};

/* How a resource still differs from the definition after all steps. */
enum shortfall {
    SHORTFALL_NONE,
    SHORTFALL_NOT_STARTED,   /* Desired state is online, but it has failed or waits. */
    SHORTFALL_NOT_STOPPED,   /* Desired state is offline, but it runs. */
    SHORTFALL_NOT_RESTARTED, /* The resource runs with former properties. */
};

/* The desired outcome for one resource of the definition. */
struct goal {
    const char *name, *group; /* Pointers as in struct step. */
    bool is_online, is_offline; /* Both false: unspecified, or a provider is to be offline. */
    bool is_of_whole_group; /* All resources of its group are to be online. */
    bool is_held;           /* The cluster is stopped, so apply starts nothing. */
    bool needs_new_apply;   /* `cluster start` may not start the resource either. */
    bool is_reverted;       /* The tree restores the properties that the resource runs with. */
    const char *state;      /* The state that it has now; NULL: it is new. */
    enum shortfall shortfall;
};

struct plan {
    struct goal *goals; /* Ordered so that a group's goals are adjacent. */
    unsigned goal_count;
    struct difference *differences;
    unsigned difference_count;
    struct step *steps; /* In the order in which to take them. */
    unsigned step_count;
    struct value warnings; /* An array of texts: resources that were probably renamed. */
};

/* The first reason why a tree cannot be applied. It quotes no secret. */
struct definition_fault {
    const char *key; /* The tree's own pointer to the faulty key. */
    const char *cause, *remedy;
};

/* Find how the cluster differs from the map `tree`, and the calls that fix that. Nothing is deleted
 * unless `deletes`. Returns false and fills `fault` if the tree is invalid for this cluster. The
 * cluster may still refuse a step, which whatif.run reports beforehand.
 *
 * If the steps are interrupted anywhere, a new plan has the rest. */
bool definition_plan(struct arena *a, const struct value *tree,
                     const struct cluster_answers *answers, bool deletes, struct plan *ret,
                     struct definition_fault *fault);

#endif
