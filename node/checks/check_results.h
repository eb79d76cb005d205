/* Results of failover readiness checks: which prerequisite keeps which node from starting which
 * resource (node/checks/standby.h). Pure; any thread. */
#ifndef HOLDFAST_NODE_CHECKS_CHECK_RESULTS_H
#define HOLDFAST_NODE_CHECKS_CHECK_RESULTS_H

#include <stdint.h>

#include "base/disk_guard.h"
#include "base/value.h"

/* Predicts how a disk would be protected from two writers if its resource started on a node. The
 * check result's `text` gives the reason or, with DISK_GUARD_UNKNOWN, the missing prerequisite. */
struct guard_prediction {
    enum disk_fencing setting; /* The prediction holds only for this DiskFencing. */
    enum disk_guard guard;
    uint32_t flags;
};

/* In place of a resource's id: why the node could not be fenced, and why the others might elect no
 * leader without it. */
#define LOSS_UNFENCED UINT64_MAX
#define LOSS_CUT_OFF (UINT64_MAX - 1)

/* The beginnings of those texts that do not say that the start itself would fail. */
#define LACK_UNLIKE_OWNER "unlike on "
#define LACK_PULLS "a start would depend on a registry: "
#define LACK_RUNNING_GUEST "the guest could not keep its memory there: "

struct check_result {
    uint32_t node;
    uint64_t resource;
    char *text; /* Owned: "interface eth1 has no carrier". */
    struct guard_prediction prediction;
};

/* A zeroed struct is an empty list. */
struct check_results {
    struct check_result *items;
    unsigned count, capacity;
    uint64_t digest; /* Equal for lists that have the same pairs of node and resource. */
};

/* Add an entry with a copy of `text`. Call check_results_sort() after the last addition. */
struct check_result *check_results_add(struct check_results *l, uint32_t node, uint64_t resource,
                                       const char *text);
void check_results_add_all(struct check_results *l,
                           const struct check_results *from); /* `from` may be NULL. */
void check_results_sort(struct check_results *l);             /* By node, then by resource. */
void check_results_drop_node(struct check_results *l, uint32_t node);
/* Get the prerequisite of `resource` that `node` is missing; NULL: none is known. */
const char *check_results_find_text(const struct check_results *l, uint32_t node,
                                    uint64_t resource);
/* Like check_results_find_text(), for the whole item. `l` may be NULL. */
const struct check_result *check_results_find(const struct check_results *l, uint32_t node,
                                              uint64_t resource);
/* Return whether `text` says only that the node lacks the image that the owner runs. */
bool lack_is_about_image(const char *text);
/* Return whether the start would work, but clients could not use the resource. */
bool lack_is_about_usability(const char *text);
/* Return whether a guest could boot, but could not be resumed or migrated there. */
bool lack_is_about_running_guest(const char *text);
/* Return whether `text` is of one of these kinds, or begins with LACK_UNLIKE_OWNER. */
bool lack_may_allow_start(const char *text);
void check_results_release(struct check_results *l);

enum { CHECK_RESULTS_SENT_MAX = 100 };
/* Write the first results of `node` as the pair `key` of a map. Returns their number. */
unsigned check_results_write(const struct check_results *l, uint32_t node, const char *key,
                             struct sink *s);
/* Add the results in the pair `key` of `map` (untrusted, or NULL) as those of `node`, and sort. */
void check_results_read(struct check_results *l, uint32_t node, const char *key,
                        const struct value *map);

struct cluster;
/* Merge the check results `checked` (or NULL) and all refused starts into a sorted list. */
struct check_results check_results_with_refused_starts(const struct check_results *checked,
                                                       const struct cluster *c);

#endif
