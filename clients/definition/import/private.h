/* The importer's model, and its passes. import.c runs them in order.
 *
 * Each primitive becomes a service, and so does its promoted role. Constraints become links between
 * services. Services start in the groups that the CIB gives them, colocations merge some groups,
 * and only then does a link become a dependency within a group or between two.
 *
 * Nothing is dropped silently: report.c names every element and attribute that no pass read.
 * Nothing changes silently either: defaults.c reports the defaults that the CIB relies on. */
#ifndef HOLDFAST_CLIENTS_DEFINITION_IMPORT_PRIVATE_H
#define HOLDFAST_CLIENTS_DEFINITION_IMPORT_PRIVATE_H

#include <setjmp.h>

#include "base/text.h"
#include "clients/common/tree.h"
#include "clients/definition/import/xml.h"
#include "groupmgr/state/names.h"

enum { SCORE_INFINITY = 1000000, ON_ALL_NODES = -1, PRIORITY_USUAL = 2000 };
enum { BUDGET_MS_MAX = 600000 };

/* A growing list of pointers, allocated in the arena. */
struct list {
    void **items;
    unsigned count;
};

/* Loop over a list as `type *item`, including the items that are added during the loop. */
/* NOLINTBEGIN(bugprone-macro-parentheses): `item` is declared. */
#define EACH(type, item, list)                                                                    \
    for (unsigned item##_at = 0, item##_once = 1; item##_once; item##_once = 0)                   \
        for (struct type * item; item##_at < (list).count && (item = (list).items[item##_at], 1); \
             item##_at++)
/* NOLINTEND(bugprone-macro-parentheses) */

/* An nvpair of the CIB, or an XML attribute that is treated as an nvpair. */
struct setting {
    const char *name, *value;
    struct xml *xml;
    bool is_taken;
};

struct cib_node {
    const char *name;
    struct xml *xml;
    unsigned index;
    uint64_t bit; /* The node's bit in a mask of nodes. */
    bool is_standby;
    struct list attributes, capacities; /* Lists of struct setting. */
    struct value table;
};

/* A primitive, group, clone or bundle. */
struct cib_resource {
    struct xml *xml, *template;
    struct cib_resource *parent, *clone; /* `clone`: the enclosing clone, or itself; or NULL. */
    const char *class, *provider, *type; /* The agent; "" unless the resource is a primitive. */
    struct list meta;                    /* The meta attributes, including inherited values. */
    struct list services, promotions;    /* The Holdfast resources made from its primitives. */
    bool has_score;                      /* Some node has a promotion score for the resource. */
    bool is_loose; /* A group with collocated=false, or a clone of such a group. */
};

/* A Holdfast resource that the import creates. */
struct service {
    const char *name;
    struct cib_resource *primitive;
    struct service *copy; /* If this stands for a promoted role: the cloned resource. */
    struct new_group *group;
    struct value table;
    struct xml *location; /* The last location with a positive score for the resource, or NULL. */
    bool is_left_out, is_stopped;
    unsigned depth; /* The length of the resource's longest dependency chain. */
    int stickiness, priority;
    struct list utilization; /* A list of struct setting. */
    struct list links;       /* The constraints by which other resources depend on this one. */
    struct list needs;       /* The resources in the same group that this one depends on. */
    unsigned visit;
    uint64_t running, failed; /* Masks of nodes, from the CIB's status. */
    uint64_t barred;          /* Nodes whose permanent attributes fail the group's conditions. */
    uint64_t given_up;        /* Nodes from which Pacemaker bans the resource after failures. */
    int failures_max;         /* The migration-threshold; 0: no limit. */
    bool failures_expire;     /* The primitive has a failure-timeout. */
    uint32_t stop_ms;         /* For a promoted role: the time to demote and stop the instance. */
    uint64_t failed_start_ms; /* The longest time from a failure until the restart fails too. */
    uint32_t expiry_hours;    /* The failure-timeout, for FailoverPeriod; 0: the default. */
    struct xml *migration;    /* The allow-migrate nvpair of a VirtualDomain, or NULL. */
    uint32_t transfer_ms;     /* The timeout of a VM's start or migration; 0: not given. */
};

/* A Holdfast group that the import creates. A group without resources is not written. */
struct new_group {
    const char *name;
    struct xml *xml; /* The element that the group is named after. */
    int copies;      /* The number of clone instances; 0: not a clone. */
    struct list services;
    uint64_t allowed;            /* The mask of nodes that may run the group. */
    uint64_t offered, exclusive; /* Nodes that locations name; nodes with exclusive discovery. */
    uint64_t admitted;           /* In an opt-in cluster: the nodes that locations allow. */
    struct value admission;      /* The attribute conditions that `admitted` nodes must meet. */
    bool is_exclusive;
    bool moves_promotion; /* This group, or one colocated with it, has a promoted role. */
    int scores[NODES_MAX];
    struct value required, preferred; /* Arrays of conditions. */
    struct value apart, together;     /* Arrays of class names. */
    bool gives_way;
    int priority;
    struct list links;        /* The constraints that involve a resource of this group. */
    struct list dependencies; /* Constraints that became dependencies, one per provider group. */
    unsigned visit;
    bool is_candidate, has_component; /* For merge.c. */
    uint64_t running;                 /* The mask of nodes that run any of its resources. */
    bool runs_whole;
};

/* The kinds of constraint between two resources. In a cycle, the kind listed first is kept. */
enum link_kind {
    LINK_COPY,         /* A promoted role depends on its clone instance. */
    LINK_ORDER,        /* Mandatory and symmetrical. */
    LINK_ADDRESS_STOP, /* An IP address must stop after a clone's demotion. */
    LINK_START,        /* A mandatory order of starts only. */
    LINK_COLOCATION,   /* Mandatory. */
    LINK_STOP,         /* An order of stops only. */
    LINK_OPTIONAL,     /* An optional order of starts. */
    LINK_TOGETHER,
    LINK_NEVER_TOGETHER,
    LINK_APART,
    LINK_LEAVE, /* The dependent should stop after the provider has started. */
};

struct link {
    enum link_kind kind;
    struct service *dependent, *provider;
    struct xml *xml;
    bool is_same_node;
    struct xml *set; /* The resource set whose members are all anti-colocated; or NULL. */
};

struct import {
    struct arena *arena;
    struct imported result;
    struct import_error *error;
    jmp_buf refused;
    uint64_t work;
    size_t bytes_before; /* The arena's size before the import. */
    bool with_secrets;

    struct xml *configuration, *status;
    struct list ids; /* Elements, sorted by id. */
    struct list options, nodes, resources, devices, services, groups, links;
    uint64_t all_nodes, fenced_nodes;
    struct value transients; /* The names of the transient node attributes in the CIB's status. */
    bool is_opt_in, uses_capacity, is_fencing_enabled;
    uint32_t sbd_wait_ms;  /* The time until a lost node has reset itself; 0: no SBD. */
    bool has_witness_disk; /* The report proposes one in place of SBD's disk. */
    struct list dampenings;
    struct default_use *default_uses;
    struct value cluster, fences; /* The definition's tables [cluster] and [fence]. */
    struct value tasks;
    struct value calls;                                   /* API calls for `cluster adopt`. */
    struct value group_names, service_names, class_names; /* For make_unique_name(). */
    struct value quantities;                              /* The names in utilizations. */
    bool is_unsettled;   /* The CIB's status shows a group that `cluster adopt` cannot take over. */
    struct list scratch; /* The queue of graph searches, with space for all groups or services. */
    unsigned visit;      /* The number of the current graph search. */
};

#define FENCE_DELAY_TEXT "settles fence races, which Holdfast does without a setting"

#define TEXT(im, ...) arena_printf((im)->arena, __VA_ARGS__)

/* --------------------------------------------------------------- import.c */

/* Abandon the import with longjmp(). So a pass may hold nothing but arena memory when it calls this
 * function, or any other that takes `im`. `e`, the offending element, may be NULL. */
_Noreturn void import_refuse(struct import *im, const struct xml *e, const char *cause);
/* Count steps of work, and abandon the import if time or memory are used up. References in a CIB
 * multiply, so the file's size bounds neither. */
void import_count_work(struct import *im, uint64_t steps);
void list_add(struct import *im, struct list *list, void *item);
/* Make the name `desired` unique, by appending a number if the map `taken` has it (ignoring case),
 * and add the result to the map. */
const char *make_unique_name(struct import *im, struct value *taken, const char *desired);
void add_unique(struct import *im, struct value *texts, const char *text);
void table_put(struct import *im, struct value *table, const char *key, struct value v);
void table_set(struct import *im, struct value *table, const char *key, const char *text);
/* Find the CIB element with this id whose tag is among `names`, or NULL. */
struct xml *element_find(struct import *im, const char *names, const char *id);
/* Follow the id-ref of an element, if any. A missing target is reported, and gives NULL. */
struct xml *element_resolve_id_ref(struct import *im, struct xml *e);

/* --------------------------------------------------------------- report.c */

/* Record how a CIB element was translated. The report shows only its worst result, with reasons. */
void report(struct import *im, struct xml *e, enum fate fate, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
void report_carried_over(struct import *im, struct xml *e);
/* Report the settings and operations within an element as not needed, unless a pass uses them. */
void report_children_not_needed(struct import *im, struct xml *e, const char *why);
/* Warn that a rule will not follow later changes of `attribute`; nothing if that is NULL. */
void report_rule_evaluated_once(struct import *im, struct xml *e, const char *attribute);
void report_todo(struct import *im, const char *text);
/* Append an entry to the import report. `e` is NULL for an operator's task. */
void report_add_entry(struct import *im, struct xml *e, enum fate fate, const char *text);
void report_finish(struct import *im);

/* ------------------------------------------------------------- settings.c */

/* Return whether `word` matches one of the space-separated `words`, ignoring case and the
 * difference of - and _. A word in the list may begin or end with *. NULL matches nothing. */
bool word_in(const char *word, const char *words);
bool is_true(const char *text);
/* Return whether `text` is a short word of ASCII letters, digits and _-. */
bool is_plain_word(const char *text);
bool score_parse(const char *text, int *ret);
int score_add(int a, int b);
bool interval_parse(const char *text, uint32_t *ret_ms);
const char *duration_text(struct import *im, uint32_t ms);

/* The node, resource or operation that a rule is evaluated for. Each member may be NULL. */
struct subject {
    const struct cib_node *node;
    const struct cib_resource *resource;
    const char *action;
    uint32_t interval_ms;
    bool is_live;            /* Treat permanent node attributes as changeable, too. */
    const char **ret_frozen; /* Receives an attribute that was taken as constant, but can change. */
};

void setting_add(struct import *im, struct list *settings, struct setting s);
/* Add the value of a cluster option, if it is set, to `settings` under the name `name`. */
void setting_add_option(struct import *im, struct list *settings, const char *option,
                        const char *name);
/* Collect the nvpairs of the `set_name` elements in `owner` whose rules match `subject`. */
void settings_collect(struct import *im, struct list *settings, struct xml *owner,
                      const char *set_name, struct subject subject);
/* Find the first setting whose name is among the space-separated `names`, or NULL. */
struct setting *setting_find(struct import *im, const struct list *settings, const char *names);
/* Find a setting, and report it as carried over. The functions for flags, scores and durations
 * report an invalid value as dropped, and return `fallback` or 0. */
struct setting *setting_consume(struct import *im, const struct list *settings, const char *names);
bool setting_flag(struct import *im, const struct list *settings, const char *names, bool fallback);
int setting_score(struct import *im, const struct list *settings, const char *names, int fallback);
uint32_t setting_consume_ms(struct import *im, const struct list *settings, const char *names);

/* How to report settings that are not translated. A table ends with the names "*". */
struct report_rule {
    const char *names, *values;
    enum fate fate;
    const char *text;
};
#define FALSE_WORDS "false no off n 0"

/* Report each untranslated setting with the text of the first matching row of `rules`. */
void settings_report_unused(struct import *im, const struct list *settings,
                            const struct report_rule *rules);
/* Get the value of an agent's parameter, or asterisks if it is a password. */
const char *setting_value_or_mask(struct import *im, const struct setting *s, const char *owner);

/* ------------------------------------------------------------- defaults.c */

/* The kind of object that a default of Pacemaker applies to. */
enum scope {
    OF_CLUSTER,
    OF_FENCING,
    OF_DEVICE,
    OF_RESOURCE,
    OF_RESTARTED, /* A resource without a migration-threshold, whose failed start is fatal. */
    OF_SINGLE,    /* A resource outside a clone. */
    OF_GROUP,
    OF_CLONE,
    OF_CLONED_AGENT,
    OF_PROMOTABLE,
    OF_AGENT,
    OF_OPERATION,
    OF_AGENT_TIMEOUT,
    OF_UNIT_TIMEOUT,
    OF_UNMONITORED,
    OF_START,
    OF_UNIT_MONITOR,
    OF_AGENT_MONITOR,
    OF_STOP,
    OF_FENCED_STOP,
    OF_PROMOTE,
    OF_DEMOTE,
    OF_UNDAMPENED, /* A group whose Requires names an attribute that no known agent dampens. */
};

/* Apply each Pacemaker default of `scope` that `settings` omits or repeats: mark the setting as
 * used, add the equivalent property to `table`, and add a report entry that names the resource `s`.
 * `settings` and `s` may be NULL, and so may `table` if the scope has no property. */
void defaults_apply(struct import *im, enum scope scope, const struct list *settings,
                    struct service *s, struct value *table);
void defaults_report(struct import *im);

/* ---------------------------------------------------------------- rules.c */

/* A rule of the CIB, reduced to conditions on the attributes that can change. */
struct reduced_rule {
    const char *obstacle; /* Why the rule cannot be expressed as conditions; or NULL. */
    bool is_false;
    struct value conditions; /* All conditions must hold. Empty: the rule is true. */
    const char *assumed;     /* A node attribute that only the conditions need, not the CIB rule. */
};

struct reduced_rule rule_reduce(struct import *im, struct xml *rule, struct subject subject,
                                bool negate);
/* Return whether known resource agents write this node attribute. */
bool attribute_is_set_by_agent(const char *name);
bool attribute_is_fixed(struct import *im, const char *name);
/* Return whether `name` has only characters that Requires and NAME=VALUE lists allow. */
bool attribute_name_fits_condition(const char *name);
/* Get the value of a permanent or built-in node attribute, or NULL. */
const char *node_attribute_value(struct import *im, const struct cib_node *node, const char *name);

/* ------------------------------------------------------------ acl_scope.c */

/* The part of the CIB that a permission of an ACL refers to. */
struct acl_scope {
    enum {
        ACL_OTHER,
        ACL_STATE,    /* A resource's target-role, by which users start and stop it. */
        ACL_RESOURCE, /* A resource's whole configuration. */
        ACL_EVERYTHING,
    } part;
    const struct cib_resource *resource; /* NULL: all resources. */
    bool is_each_resource; /* It selects each resource or its state, not an element around them. */
};

struct acl_scope acl_scope_read(struct import *im, struct xml *permission);

/* ----------------------------------------------------------------- passes */

void read_cluster_options(struct import *im);
void translate_remaining_options(struct import *im);
void read_cib_nodes(struct import *im);
/* Return whether a Holdfast attribute can have this name and value. */
bool attribute_is_importable(const struct setting *s);
struct cib_node *find_cib_node(struct import *im, const char *name);

void resources_read(struct import *im);
/* Collect the nvpairs of a CIB resource, of its template and of its enclosing groups and clones. */
struct list gather_nvpairs(struct import *im, struct cib_resource *r, const char *set_name);
void exclude_service_from_import(struct import *im, struct service *s, const char *why);
/* Translate a primitive into the properties of `s`, and of its promoted role (may be NULL). */
void service_translate(struct import *im, struct service *s, struct service *promotion);
void operations_translate(struct import *im, struct service *s, struct service *promotion);

/* Replace the agent pingd, which needs a daemon of Pacemaker, by ping. */
void replace_pingd_with_ping(struct import *im, struct cib_resource *r, struct list *parameters);
void dampening_read(struct import *im, struct cib_resource *r, const struct list *parameters);
void dampening_write(struct import *im, struct new_group *g, struct value *table);

void fencing_read(struct import *im);
bool sbd_is_agent(const char *agent);
void sbd_read_option(struct import *im);
void sbd_read_device(struct import *im, struct cib_resource *r, const struct list *parameters);
void apply_sbd_as_self_fencing(struct import *im);
void propose_witness(struct import *im); /* After fencing_read(). */

/* Resources that a constraint treats alike. */
struct resource_set {
    struct list resources;
    const char *role, *action;
    bool is_sequential;
    struct xml *set; /* Its resource_set, or NULL. */
};
#define PROMOTED_WORDS "Promoted Master"
#define UNPROMOTED_WORDS "Unpromoted Slave"

/* Get the resource sets of a constraint; without any, one set made from its attribute `rsc`. */
struct list constraint_sets(struct import *im, struct xml *constraint, const char *role_attribute);
void add_constraint_pair(struct import *im, struct link link);
/* Return whether a constraint forbids its dependent to run without its provider. */
bool constraint_is_mandatory(const struct link *l);
/* Read orders, colocations and tickets. Then remove the resources that cannot be imported from
 * their groups, along with their dependents and their constraints. */
void constraints_read(struct import *im);

/* Return whether the extended regular expression matches. A bad pattern is reported for `e`. */
bool pattern_matches(struct import *im, struct xml *e, const char *pattern, const char *text);
void locations_read(struct import *im);
void groups_merge(struct import *im);
void translate_dependencies(struct import *im);
/* Return whether the resource `first` is `other`, or depends on it directly or indirectly. */
bool service_depends_on(struct import *im, struct service *first, const struct service *other);
/* The properties that a resource keeps when a built-in type replaces its agent. */
#define NEUTRAL_KEYS "Description Restart* Retry* *PollInterval"
void replace_route_and_dns_agents(struct import *im);
void guests_translate(struct import *im);
void translate_affinities(struct import *im);
void description_copy(struct import *im, struct xml *e, struct value *table);
void definition_write(struct import *im);
void translate_acls(struct import *im); /* Runs after the groups are final. */
/* Have `cluster adopt` set an attribute that an agent writes. If the definition had it, `apply`
 * would restore it after the agent has deleted it. `node` is NULL for a cluster attribute. */
void add_attribute_to_adoption(struct import *im, const struct setting *s,
                               const struct cib_node *node, bool is_temporary);
void status_read(struct import *im);
/* Keep each resource stopped that Pacemaker starts on no node until a cleanup. Runs after groups
 * and dependencies are final: failures must not change the definition. */
void keep_failed_services_stopped(struct import *im);
void report_adoption_impossible(struct import *im, const char *name, const char *why);
void build_adoption_data(struct import *im);

#endif
