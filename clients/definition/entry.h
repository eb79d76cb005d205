/* The objects of a definition in a normal form, whether they come from a tree or from a cluster, so
 * that equal settings are equal values. Private to the files behind definition.h. */
#ifndef HOLDFAST_CLIENTS_DEFINITION_ENTRY_H
#define HOLDFAST_CLIENTS_DEFINITION_ENTRY_H

#include "clients/common/tree.h"
#include "clients/definition/definition.h"
#include "clients/definition/property.h"
#include "groupmgr/names.h"

enum entry_kind {
    ENTRY_CLUSTER,
    ENTRY_FENCE,
    ENTRY_NODE,
    ENTRY_NETWORK,
    ENTRY_GROUP,
    ENTRY_RESOURCE,
};
extern const char *const entry_nouns[ENTRY_RESOURCE + 1];

enum desired_state { DESIRED_AS_IS, DESIRED_OFFLINE, DESIRED_ONLINE, DESIRED_ABSENT };
extern const char *const desired_names[DESIRED_ABSENT + 1]; /* NULL for DESIRED_AS_IS. */

/* The kinds of dependencies between groups, with their words in a tree and in calls. */
enum group_link { LINK_ANY_NODE, LINK_SAME_NODE, LINK_START_ONLY, LINK_KINDS };
extern const struct link_words {
    const char *key, *kind;
} link_words[LINK_KINDS];

struct entries {
    struct entry *items; /* Sorted by name. */
    unsigned count;
};

struct entry {
    enum entry_kind kind;
    const char *name;
    struct value properties; /* A map, without defaults and without TerminateBudget. */
    struct value defaults;   /* A map of the properties that a tree sets to their defaults. */
    enum desired_state state; /* A resource without one of its own has that of its group. */
    struct value owners;      /* Preferred, or possible and sorted; nil: not given. */
    struct value levels;     /* Of a node: a map from "1" to "9" to arrays of fence devices. */
    const char *subnet;      /* Of a network; NULL: not given. */

    /* Of a group. */
    struct entries resources;
    bool start_is_coming;    /* The cluster may be about to start its resources. */
    struct entry **in_order; /* The resources, each after those that it needs. */
    struct value links;      /* A map from its providers to their enum group_link. */
    unsigned depth;          /* Length of the longest chain of its providers in the tree. */
    struct entry *relative;  /* The same for all groups that dependencies connect. */

    /* Of a resource. */
    const char *type_name;
    const struct type *type; /* NULL: unknown to this program. */
    bool has_budget;         /* false: `budget_ms` is the default for its type and properties. */
    uint32_t budget_ms;
    const char *needs, *needs_key; /* The expression, or ""; where it stands in the tree. */
    struct entry **providers;
    unsigned provider_count;
    const uint32_t *tokens; /* As in groupmgr/state/resources/expression.h. */
    unsigned token_count;
    enum { UNSEEN, VISITING, ORDERED } visit;   /* For needs.c and group_needs.c. */
    bool is_blocked;                            /* A provider should be offline. */
    bool runs;
    const char *present_state; /* As the cluster names it: "Failed". */
    bool has_pending;          /* The resource runs with properties that have been changed since. */
    /* The settings that it runs with; NULL unless `has_pending`, or if a secret hides them. */
    const struct entry *in_force;
    bool is_unstarted; /* The resource has not been started since its creation. */
    bool is_unused;    /* The resource is an alternative that does not fit its group's node. */
    bool awaits_cluster_start; /* `cluster stop` has taken the resource offline. */
    bool is_held;              /* It is defined as online, but the cluster is stopped. */
    bool lacks_start;          /* Never started, although its desired state is online. */
    /* COMPAT(level 4): RetryPeriodOnFailure has that level's default, and is not in `properties`. A
     * file that named it would keep the hour after the upgrade. */
    bool has_former_retry;
};

struct definition {
    struct entries of[ENTRY_GROUP + 1];
};

/* Add an entry that has only defaults. The result is valid until the next one is added. */
struct entry *entries_add(struct arena *a, struct entries *list, enum entry_kind kind,
                          const char *name);
void entries_sort(struct entries *list);
struct entry *entries_find(const struct entries *list, const char *name); /* NULL: none. */

/* Return whether `key` has a meaning of its own in the table of such an object. */
bool entry_key_is_reserved(enum entry_kind kind, const char *key);
/* Get the kind of dependency that a pair in the table of a group lists; LINK_KINDS: none. */
enum group_link entry_link_kind(const struct value_pair *p);
/* Get the sorted names of the providers of one kind; nil: none. */
struct value entry_links(struct arena *a, const struct entry *group, enum group_link kind);
/* Get `links` of an answer to group.get, which may be NULL. */
struct value links_of_answer(struct arena *a, const struct value *group);
/* Add the dependencies of `group` to its table. */
void entry_put_links(struct arena *a, const struct entry *group, struct value *table);
/* Get the type of that name; NULL if there is none. */
const struct type *entry_type_find(struct arena *a, const struct cluster_answers *answers,
                                   const char *name);
/* Get the name of a resource's type as people write it: "process". */
const char *entry_type_alias(const struct entry *r);

/* Fill `fault`, and return false. */
bool definition_refuse(struct definition_fault *fault, const char *key, const char *cause,
                       const char *remedy);

/* ------------------------------------------------------- entry_property.c */

#define BUDGET_PROPERTY "TerminateBudget"
#define RETRY_PROPERTY "RetryPeriodOnFailure"

/* Get the description of the property `name` of `e`. False if `e` cannot have it. */
bool entry_property_info(const struct entry *e, const char *name, struct property_info *ret);
/* Set a property of `e`; a number may be given as a keyword or duration. Returns NULL, or what is
 * wrong with the value. */
const char *entry_property_set(struct arena *a, struct entry *e, const struct property_info *info,
                               const struct value *given);
/* Sort the properties of `e` and derive its TerminateBudget, once all are set. */
void entry_properties_finish(struct entry *e);
/* Get the value of a property as people write it, with secrets masked; `v` nil: the default. */
struct value entry_property_display(struct arena *a, const struct entry *e, const char *name,
                                    struct value v);
/* Return whether the mask in this property stands for the present value. */
bool entry_property_may_be_masked(const struct entry *e, const struct property_info *info);

/* ---------------------------------------------------------------- needs.c */

/* Read `needs` of all resources of `group`, and normalize it. Fills `providers`, `tokens`,
 * `is_blocked` and `in_order`. */
bool needs_resolve(struct arena *a, struct entry *group, struct definition_fault *fault);
/* Set the desired state online for those providers in `group` that have no state in the tree, are
 * new or were never started, and are newly needed by a resource that keeps running. `present` is
 * the cluster's entry for the group. */
void needs_start_new_providers(const struct entry *group, const struct entry *present);
/* Get the expression for needing all of the array `names`; NULL if it is no such array. */
const char *needs_from_names(struct arena *a, const struct value *names);

/* ------------------------------------------- from_cluster.c, from_tree.c */

struct definition definition_from_cluster(struct arena *a, const struct cluster_answers *answers);
/* `present` is the definition of `answers`. */
bool definition_from_tree(struct arena *a, const struct value *tree,
                          const struct cluster_answers *answers, const struct definition *present,
                          struct definition *ret, struct definition_fault *fault);

#endif
