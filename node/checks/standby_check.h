/* One check of whether this node could start a resource. Loop thread. */
#ifndef HOLDFAST_NODE_CHECKS_STANDBY_CHECK_H
#define HOLDFAST_NODE_CHECKS_STANDBY_CHECK_H

#include "groupmgr/state/placement/groups_together.h"
#include "groupmgr/state/resources/alternatives.h"
#include "node/checks/standby.h"
#include "resources/driver/standby_config_test.h"
#include "resources/schema/types.h"

/* The words before the answer of the second check of a running guest. */
#define STANDBY_RUNNING_GUEST "the guest could not keep its memory there: "

struct standby_check;

struct standby_answer {
    struct standby *standby;
    uint64_t resource;
    /* "" if the resource could start, NULL if the check itself failed, or else the missing
     * prerequisite, which then replaces the prediction in `disk`. */
    const char *lack;
    struct disk_report disk;
    const char *output; /* All that was printed, in any encoding; NULL if the check has failed. */
    enum config_test_outcome config_test;
    const char *config_failure; /* The clause for the failure of that test. */
    bool has_missed_guest;      /* The second check of a guest was due, and has given no result. */
    bool is_killed;
};
typedef void (*standby_check_done)(const struct standby_answer *answer, void *data);
/* Get the kind of result that a `lack` is. A mere warning, "WORD=...", has passed. */
enum result_kind standby_answer_kind(const char *lack);

static inline bool node_may_run_resource(const struct node *n, const struct resource *r)
{
    return !n->witness && group_is_allowed_on(r->group, n) && !resource_is_unused_on(r, n);
}

/* Return whether the type of `r` has prerequisites beyond being installed on the node. */
static inline bool standby_check_applies(const struct resource *r)
{
    return strcmp(r->type, "Dummy") != 0;
}

/* Return whether a program checks `r`: the driver of its type, or the monitor for a process. */
static inline bool standby_check_has_program(const struct resource *r)
{
    const struct type *t = type_find(r->type);

    return t != NULL && (t->driver != NULL || t == type_find("process"));
}

static inline bool resource_is_active_on_node(const struct resource *r, uint32_t node)
{
    return r->group->owner == node && r->state != RESOURCE_FAILED && r->state != RESOURCE_OFFLINE;
}

/* Return whether a periodic standby check on `node` also blocks other starts of `r` there. */
bool must_block_manual_unit_start(const struct resource *r, uint32_t node);
/* Get the type or node setting that `r` needs and this node lacks (in the arena); NULL: none. */
const char *find_missing_type_or_setting(const struct standby_config *config,
                                         const struct resource *r, struct arena *a);
/* Return whether `r` is a service, and not merely an address, a disk or the like. */
bool resource_may_create_prerequisites(const struct resource *r);
/* Return whether `r` depends on a service, whose start may create what `r` still lacks. */
bool resource_depends_on_program(const struct resource *r);
/* Return whether `g` needs another group on the same node. */
bool group_follows_another(const struct group *g);

enum standby_depth {
    STANDBY_REGULAR,
    /* A deeper check, whose result may be a mere warning (resources/driver/standby_question.h).
     * Only callers with full access may see that result. */
    STANDBY_THOROUGH,
    STANDBY_DEEP,        /* Like STANDBY_THOROUGH, but the result has no output of the service. */
    STANDBY_STRICT,      /* Like STANDBY_REGULAR, but ignores resource_depends_on_program(). */
    STANDBY_CONFIG_TEST, /* On the owner: like STANDBY_REGULAR, with the configuration test. */
    /* Like STANDBY_REGULAR, but a move waits for the result, and would boot or resume a guest. */
    STANDBY_BEFORE_START,
    STANDBY_BEFORE_RESUME,
    STANDBY_RUNNING_XML, /* On the owner: no check, but the output is the running guest. */
    STANDBY_PROBE,       /* Like STANDBY_THOROUGH, but calls the driver's probe(). */
    /* The rest are the tasks of resources/driver/unmanaged_task.h. */
    STANDBY_FIND,
    STANDBY_STOP,
    STANDBY_STOP_IF_FROM_BOOT, /* Spare an instance that is known to be younger than the boot. */
};
/* Get the map that the program of a check of `r` would read, in the arena. */
const struct value *standby_check_input(const struct standby_config *config,
                                        const struct resource *r, enum standby_depth depth,
                                        struct arena *a);
/* Start a check of `r`. `done` is called once, later.
 *
 * If a guest could boot here, but runs elsewhere and would keep its memory in a move, a second
 * check follows with the XML that its owner gives. A fault of that one begins with
 * STANDBY_RUNNING_GUEST. */
struct standby_check *standby_check_start(struct standby *s, const struct resource *r,
                                          enum standby_depth depth, standby_check_done done,
                                          void *data);
void standby_check_kill(struct standby_check *k);

/* Write the node-independent input for a check of `r`, which need not exist yet. */
void standby_write_check_input(const struct cluster *c, const struct resource *r, struct sink *s);
/* Run a check with such an input, or with one that has a `task`. `done` is called once. The check
 * fails from inside if too many of them run, or if `s` or `question` is NULL. */
void standby_check_on_request(struct standby *s, const struct value *question,
                              standby_check_done done, void *data);

#endif
