/* The importer's model, and its passes. import.c runs them in order.
 *
 * Each primitive becomes a service, and so does its promoted role. Constraints become links between
 * services. Services start in the groups that the CIB gives them, colocations merge some groups,
 * and only then does a link become a dependency within a group or between two.
 *
 * Nothing is dropped silently: report.c names every element and attribute that no pass read.
 * Nothing changes silently either: defaults.c reports the defaults that the CIB relies on. */
#ifndef HOLDFAST_CLIENTS_IMPORT_PRIVATE_H
#define HOLDFAST_CLIENTS_IMPORT_PRIVATE_H

#include <setjmp.h>

#include "base/text.h"
#include "clients/common/tree.h"
#include "clients/import/xml.h"
#include "groupmgr/names.h"

enum { SCORE_INFINITY = 1000000, ON_ALL_NODES = -1, PRIORITY_USUAL = 2000 };
enum { BUDGET_MS_MAX = 600000 };

/* A growing list of pointers, in the arena. */
struct list {
    void **items;
    unsigned count;
};

/* Declare `struct type *item` for each item, including those that are added meanwhile. */
/* NOLINTBEGIN(bugprone-macro-parentheses): `item` is declared. */
#define EACH(type, item, list)                                                                    \
    for (unsigned item##_at = 0, item##_once = 1; item##_once; item##_once = 0)                   \
        for (struct type * item; item##_at < (list).count && (item = (list).items[item##_at], 1); \
             item##_at++)
/* NOLINTEND(bugprone-macro-parentheses) */

/* An nvpair, or an attribute that stands for one. */
struct setting {
    const char *name, *value;
    struct xml *xml;
    bool is_taken;
};

struct cib_node {
    const char *name;
    struct xml *xml;
    unsigned index;
    uint64_t bit; /* In a set of nodes. */
    bool is_standby;
    struct list attributes, capacities; /* Settings. */
    struct value table;
};

/* A primitive, group, clone or bundle. */
struct cib_resource {
    struct xml *xml, *template;
    struct cib_resource *parent, *clone; /* `clone`: itself or an ancestor, or NULL. */
    const char *class, *provider, *type; /* "" unless it is a primitive. */
    struct list meta;                    /* Settings, with the inherited ones. */
    struct list services, promotions;    /* Of all primitives in it, in order. */
    bool has_score;                      /* Some node has a promotion score for it. */
    bool is_loose;                       /* The services do not form one chain in one group. */
};

/* A resource of the definition. */
struct service {
    const char *name;
    struct cib_resource *primitive;
    struct service *copy; /* Set for a promotion: what it promotes. */
    struct new_group *group;
    struct value table;
    struct xml *location; /* The last constraint that gives it a positive score, or NULL. */
    bool is_left_out, is_stopped;
    unsigned depth; /* Of its longest dependency chain. */
    int stickiness, priority;
    struct list utilization; /* Settings. */
    struct list links;       /* Links in which this service is the provider. */
    struct list needs;       /* Services of its group. */
    unsigned visit;
    uint64_t running, failed; /* Nodes, by the CIB's status. */
    uint64_t barred;          /* Nodes whose permanent attributes fail its conditions. */
    uint32_t stop_ms;         /* For a promotion: the time to demote and stop its copy. */
    uint64_t failed_start_ms; /* The longest time from one failure to that of the restart. */
    uint32_t expiry_hours;    /* Until a failover no longer counts; 0: the default. */
    struct xml *migration;    /* The allow-migrate of a guest, or NULL. */
    uint32_t transfer_ms;     /* For a guest's start or migration; 0: not given. */
};

/* A group of the definition. It is not written if it has no services. */
struct new_group {
    const char *name;
    struct xml *xml; /* The element that the group is named after. */
    int copies;      /* 0: not a set. */
    struct list services;
    uint64_t allowed;            /* Its possible owners. */
    uint64_t offered, exclusive; /* Nodes that locations name; those with exclusive discovery. */
    uint64_t admitted;           /* In an opt-in cluster: the nodes that locations open to it, */
    struct value admission;      /* and on which conditions. */
    bool is_exclusive;
    bool moves_promotion; /* The group has a promotion, or one follows it. */
    int scores[NODES_MAX];
    struct value required, preferred; /* Arrays of conditions. */
    struct value apart, together;     /* Arrays of class names. */
    bool gives_way;
    int priority;
    struct list links;        /* Links with an end in this group. */
    struct list dependencies; /* The accepted links to other groups, one for each provider. */
    unsigned visit;
    bool is_candidate, has_component; /* For merge.c. */
    uint64_t running;                 /* For hand_over.c. */
    bool runs_whole;
};

/* If links form a cycle, the earlier kind wins. */
enum link_kind {
    LINK_COPY,         /* From a promotion to its copy. */
    LINK_ORDER,        /* Mandatory and symmetrical. */
    LINK_ADDRESS_STOP, /* The provider is an address, and stops after the demotion. */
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
    struct xml *set; /* The resource set whose members all keep apart; or NULL. */
};

struct import {
    struct arena *arena;
    struct imported result;
    struct import_error *error;
    jmp_buf refused;
    uint64_t work;
    size_t bytes_before; /* Of the arena. */
    bool with_secrets;

    struct xml *configuration, *status;
    struct list ids; /* Elements, sorted by id. */
    struct list options, nodes, resources, devices, services, groups, links;
    uint64_t all_nodes, fenced_nodes;
    struct value transients; /* The names of the node attributes in the status. */
    bool is_opt_in, uses_capacity, is_fencing_enabled;
    uint32_t sbd_wait_ms; /* Until a lost node has reset itself; 0: there is no SBD. */
    struct list dampenings;
    struct default_use *default_uses;
    struct value cluster, fences; /* Tables. */
    struct value tasks;
    struct value calls;                                   /* Of the hand-over. */
    struct value group_names, service_names, class_names; /* For make_unique_name(). */
    struct value quantities;                              /* The names in utilizations. */
    bool is_unsettled;   /* The status shows a group that cannot be handed over. */
    struct list scratch; /* For searches: has space for all groups or services. */
    unsigned visit;      /* The number of the current search. */
};

#define TEXT(im, ...) arena_printf((im)->arena, __VA_ARGS__)

/* --------------------------------------------------------------- import.c */

/* Abandon the import. A pass may hold nothing but memory of the arena when it calls this function,
 * or any other that takes `im`. `e` may be NULL. */
_Noreturn void import_refuse(struct import *im, const struct xml *e, const char *cause);
/* Count steps of work, and refuse if time or memory are used up. References multiply, so the size
 * of a file does not bound them. */
void import_count_work(struct import *im, uint64_t steps);
void list_add(struct import *im, struct list *list, void *item);
/* Get `desired`, with a number appended if the map `taken` has it in any case, and add the result
 * to the map. */
const char *make_unique_name(struct import *im, struct value *taken, const char *desired);
/* Append `text` to an array unless it is there. */
void add_unique(struct import *im, struct value *texts, const char *text);
/* Add a key to a table, or replace its value. */
void table_put(struct import *im, struct value *table, const char *key, struct value v);
void table_set(struct import *im, struct value *table, const char *key, const char *text);
/* Get the element with this id whose name is among `names`, or NULL. */
struct xml *element_find(struct import *im, const char *names, const char *id);
/* Get the target of the id-ref of `e`, or `e` if it has none. NULL: it is missing, and reported. */
struct xml *element_resolve(struct import *im, struct xml *e);

/* --------------------------------------------------------------- report.c */

/* Record how `e` was translated. The report gets its worst result, with the remarks on that. */
void report(struct import *im, struct xml *e, enum fate fate, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
void report_carried(struct import *im, struct xml *e);
/* Report the settings and operations below `e` as not needed, unless a pass uses them. */
void report_unused(struct import *im, struct xml *e, const char *why);
/* Report that a rule of `e` was evaluated only once, unless `attribute` is NULL. */
void report_evaluated_once(struct import *im, struct xml *e, const char *attribute);
void report_task(struct import *im, const char *text);
/* Append an entry at once. `e` is NULL for a task. */
void report_entry(struct import *im, struct xml *e, enum fate fate, const char *text);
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
    bool is_live;            /* Permanent attributes become conditions, too. */
    const char **ret_frozen; /* Gets an attribute that was taken as constant, but can change. */
};

/* Add a setting, unless `settings` has that name. */
void setting_add(struct import *im, struct list *settings, struct setting s);
/* Add an option of the cluster, if it is set, as the setting `name`. */
void setting_add_option(struct import *im, struct list *settings, const char *option,
                        const char *name);
/* Add the pairs of those children of `owner` that are named `set_name` and apply to `subject`. */
void settings_collect(struct import *im, struct list *settings, struct xml *owner,
                      const char *set_name, struct subject subject);
/* Get the first setting that is among `names`, or NULL. */
struct setting *setting_find(struct import *im, const struct list *settings, const char *names);
/* Find a setting, and report it as carried over. The typed variants drop an invalid value, and
 * return `fallback` or 0. */
struct setting *setting_take(struct import *im, const struct list *settings, const char *names);
bool setting_flag(struct import *im, const struct list *settings, const char *names, bool fallback);
int setting_score(struct import *im, const struct list *settings, const char *names, int fallback);
uint32_t setting_duration(struct import *im, const struct list *settings, const char *names);

/* How to report settings that are not translated. A table ends with the names "*". */
struct report_rule {
    const char *names, *values;
    enum fate fate;
    const char *text;
};
#define FALSE_WORDS "false no off n 0"

/* Report each setting that was not taken, by the first row of the table that matches. */
void settings_report_unused(struct import *im, const struct list *settings,
                            const struct report_rule *rules);
/* Get the value of an agent's parameter, or the mask if it is a password. */
const char *setting_masked(struct import *im, const struct setting *s, const char *owner);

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
    OF_UNDAMPENED, /* A group that requires an attribute which no known agent dampens. */
};

/* Apply each default of `scope` that `settings` omits or repeats: take the setting, add the
 * default's property to `table`, and give it an entry in the report, which names `s`. `settings`
 * and `s` may be NULL, and so may `table` if the scope has no property. */
void defaults_apply(struct import *im, enum scope scope, const struct list *settings,
                    struct service *s, struct value *table);
void defaults_report(struct import *im);

/* ---------------------------------------------------------------- rules.c */

/* A rule of the CIB, reduced to conditions on the attributes that can change. */
struct reduced_rule {
    const char *obstacle; /* Why no list of conditions expresses it; or NULL. */
    bool is_false;
    struct value conditions; /* All must hold. None: the rule is true. */
    const char *assumed;     /* An attribute that the conditions require, unlike the rule. */
};

struct reduced_rule rule_reduce(struct import *im, struct xml *rule, struct subject subject,
                                bool negate);
/* Return whether agents are known to write the attribute. */
bool attribute_is_set_by_agent(const char *name);
bool attribute_is_fixed(struct import *im, const char *name);
/* Return whether a condition, or a list of NAME=VALUE, can contain this name. */
bool attribute_name_fits(const char *name);
/* Get the value of a fixed attribute, or NULL. */
const char *node_attribute_value(struct import *im, const struct cib_node *node, const char *name);

/* ----------------------------------------------------------------- passes */

void options_read(struct import *im);
void options_finish(struct import *im);
void nodes_read(struct import *im);
/* Return whether a Holdfast attribute can have this name and value. */
bool attribute_is_importable(const struct setting *s);
struct cib_node *node_named(struct import *im, const char *name);

void resources_read(struct import *im);
/* Collect the settings of `r`, its template and its ancestors. */
struct list resource_settings(struct import *im, struct cib_resource *r, const char *set_name);
/* Omit the service from the definition, and report why. */
void service_leave_out(struct import *im, struct service *s, const char *why);
/* Fill the tables of a service and its promotion, which may be NULL. */
void service_translate(struct import *im, struct service *s, struct service *promotion);
void operations_translate(struct import *im, struct service *s, struct service *promotion);
/* Write the failure policy. The operations must have been translated. */
void recovery_translate(struct import *im, struct service *s);

/* Replace the agent pingd, which needs a daemon of Pacemaker, by ping. */
void pingd_replace(struct import *im, struct cib_resource *r, struct list *parameters);
void dampening_read(struct import *im, struct cib_resource *r, const struct list *parameters);
void dampening_write(struct import *im, struct new_group *g, struct value *table);

void fencing_read(struct import *im);
bool sbd_is_agent(const char *agent);
void sbd_read_option(struct import *im);
void sbd_read_device(struct import *im, struct cib_resource *r, const struct list *parameters);
void sbd_write(struct import *im);

/* Resources that a constraint treats alike. */
struct resource_set {
    struct list resources;
    const char *role, *action;
    bool is_sequential;
    struct xml *set; /* Its resource_set, or NULL. */
};
#define PROMOTED_WORDS "Promoted Master"
#define UNPROMOTED_WORDS "Unpromoted Slave"

/* Get the resource sets of a constraint, or else one set for its attribute `rsc`. */
struct list constraint_sets(struct import *im, struct xml *constraint, const char *role_attribute);
void link_add(struct import *im, struct link link);
/* Return whether the dependent cannot run without the provider. */
bool link_is_mandatory(const struct link *l);
/* Read orders, colocations and tickets. Then remove the services that are left out from their
 * groups, with all that need them, and their links. */
void constraints_read(struct import *im);

/* Return whether the extended regular expression matches. Reports `e` if it is unusable. */
bool pattern_matches(struct import *im, struct xml *e, const char *pattern, const char *text);
void locations_read(struct import *im);
bool imported_group_has_promotion(const struct new_group *g);
void groups_merge(struct import *im);
void dependencies_make(struct import *im);
/* Return whether `first` is `other`, or depends on it within their group, directly or not. */
bool service_needs(struct import *im, struct service *first, const struct service *other);
/* The keys that a service keeps when a native type replaces its agent. */
#define NEUTRAL_KEYS "Description Restart* Retry* *PollInterval"
void addresses_simplify(struct import *im);
void guests_translate(struct import *im);
void affinities_make(struct import *im);
void description_copy(struct import *im, struct xml *e, struct value *table);
void definition_write(struct import *im);
/* Set an agent's attribute by a command. In the definition, it would return when the agent deletes
 * it. `node` NULL: it is the cluster's. */
void hand_over_attribute(struct import *im, const struct setting *s, const struct cib_node *node,
                         bool is_temporary);
void status_read(struct import *im);
void hand_over_refuse(struct import *im, const char *name, const char *why);
void hand_over_write(struct import *im);

#endif
